// Derives a run's progress from its output: the table of nodes and phases, etcd's quorum, and the verified certificates.
import { distinct } from "../../core/model/distinct.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import type { Language } from "../../report/language.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { columns, type PlanSummary, type RunColumn } from "../model/plan-summary.ts";
import type { RunLine } from "../model/run.ts";
import type { RunView } from "./documents.ts";

export interface RunOutput {
  readonly lines: readonly RunLine[];
  /** The output of the interrupted run that this one resumes, if the daemon ran it. */
  readonly resumed: RunOutput | null;
}

export interface TableInput {
  readonly plan: PlanSummary;
  readonly output: RunOutput;
  readonly startedAt: number;
  readonly isRunning: boolean;
}

type Cell = RunView["nodes"][number]["cells"][number];

interface Position {
  readonly node: string;
  readonly column: RunColumn;
}

/** The events that remain true when an interrupted run is resumed. */
const eventsKeptOnResume: ReadonlySet<RunEvent["type"]> = new Set([
  "step-done",
  "issued",
  "proved",
  "live-proved",
  "gate-passed",
  "node-done",
]);

export function listEvents(lines: readonly RunLine[]): readonly RunEvent[] {
  return lines.flatMap((line) => ("event" in line ? [line.event] : []));
}

/** Returns the lines with the progress of the resumed run. A run that had not staged all files starts again from the beginning. */
export function includeEarlierLines(plan: PlanSummary, { lines, resumed }: RunOutput): readonly RunLine[] {
  if (resumed === null) return lines;
  const earlier = includeEarlierLines(plan, resumed).filter(
    (line) => "event" in line && eventsKeptOnResume.has(line.event.type),
  );
  const done = findDoneSteps(earlier);
  const deferred = new Set(plan.deferred);
  const isStaged = plan.work.every(
    ({ column, ids }) => column !== "stage" || ids.every((id) => done.has(id) || deferred.has(id)),
  );
  return isStaged ? [...earlier, ...lines] : lines;
}

export function countNodesDone(plan: PlanSummary, lines: readonly RunLine[]): number {
  const [done, finished] = [findDoneSteps(lines), listNodes(lines, "node-done")];
  const hasDoneAllSteps = (node: string): boolean =>
    plan.work.every((work) => work.node !== node || work.ids.every((id) => done.has(id)));
  return plan.nodes.filter((node) => finished.includes(node) || hasDoneAllSteps(node)).length;
}

function listNodes(lines: readonly RunLine[], type: "node-started" | "node-done"): readonly string[] {
  return listEvents(lines).flatMap((event) => (event.type === type ? [event.node] : []));
}

/** Returns the time at which each step finished, by step id. */
function findDoneSteps(lines: readonly RunLine[]): ReadonlyMap<string, number> {
  return new Map(
    lines.flatMap((line) =>
      "event" in line && line.event.type === "step-done" ? [[line.event.step.id, line.at] as const] : [],
    ),
  );
}

export function listColumns({ work }: PlanSummary): readonly RunColumn[] {
  return columns.filter((column) => work.some((one) => one.column === column));
}

export function buildTable(
  { plan, output, startedAt, isRunning }: TableInput,
  lang: Language,
): RunView["nodes"] {
  const all = includeEarlierLines(plan, output);
  const events = listEvents(output.lines);
  const done = findDoneSteps(all);
  const failed = new Set(events.flatMap((event) => (event.type === "step-failed" ? [event.step] : [])));
  const [started, finished] = [listNodes(output.lines, "node-started"), listNodes(all, "node-done")];
  // The run chooses the order of the nodes while it runs, because etcd's leader goes last.
  const nodes = plan.order === "rolling" ? distinct([...finished, ...started, ...plan.nodes]) : plan.nodes;
  const restart = findRestart(plan, events);
  const active = started.find((node) => !finished.includes(node));
  const current = isRunning ? (restart ?? findNextStep(plan, done, active)) : undefined;
  const toCell = (node: string, column: RunColumn): Cell => {
    const ids = listStepIds(plan, { node, column });
    const times = ids.flatMap((id) => done.get(id) ?? []);
    if (ids.some((id) => failed.has(id)))
      return { state: "failed", text: serveMessages(lang).run.failed, seconds: null };
    if (times.length === ids.length)
      return { state: "done", text: "", seconds: measureSeconds(times, startedAt) };
    if (current?.node === node && current.column === column)
      return { state: "now", text: restart?.process ?? "", seconds: null };
    // A column can be partly done, because it has steps of several phases.
    return {
      state: "to-come",
      text: times.length === 0 ? "" : `${times.length}/${ids.length}`,
      seconds: null,
    };
  };
  return nodes.map((node) => ({ node, cells: listColumns(plan).map((column) => toCell(node, column)) }));
}

/** Returns the restart that is in progress. */
function findRestart(
  plan: PlanSummary,
  events: readonly RunEvent[],
): (Position & { readonly process: string }) | undefined {
  const last = events.findLast(({ type }) => type === "process" || type === "step-done");
  if (last?.type !== "process" || last.state === "well") return undefined;
  return { node: last.node ?? plan.nodes[0] ?? "", column: "restart", process: last.consumer };
}

function findNextStep(
  plan: PlanSummary,
  done: ReadonlyMap<string, number>,
  node: string | undefined,
): Position | undefined {
  return (plan.sequence ?? plan.work.flatMap(({ ids }) => ids))
    .filter((id) => !done.has(id))
    .map((id) => plan.work.find(({ ids }) => ids.includes(id)))
    .find((work) => node === undefined || work?.node === node);
}

/** Returns null for a single step, and for steps that span an interruption. */
function measureSeconds(times: readonly number[], startedAt: number): number | null {
  const [first, last] = [Math.min(...times), Math.max(...times)];
  return times.length < 2 || (first < startedAt && last >= startedAt)
    ? null
    : Math.round((last - first) / 1000);
}

/** Returns the steps of a cell. Steps that one node performs for all, such as a quorum check, count for every node. */
function listStepIds({ work }: PlanSummary, { node, column }: Position): readonly string[] {
  const inColumn = work.filter((one) => one.column === column);
  return inColumn.find((one) => one.node === node)?.ids ?? inColumn.flatMap(({ ids }) => ids);
}

/** Counts the etcd members that the run has not stopped, or that have recovered. */
export function deriveQuorum(
  { members, order }: PlanSummary,
  lines: readonly RunLine[],
): NonNullable<RunView["quorum"]> {
  const needed = Math.floor(members / 2) + 1;
  const events = listEvents(lines);
  // If all members restart together, none counts before a quorum check has passed.
  if (order === "outage" && !events.some(({ type }) => type === "gate-passed"))
    return { members, healthy: 0, needed };
  const stopped = new Set<string>();
  for (const event of events) {
    if (event.type !== "process" || event.consumer !== "etcd") continue;
    if (event.state === "stopping") stopped.add(event.node ?? "");
    if (event.state === "well") stopped.delete(event.node ?? "");
  }
  return { members, healthy: members - stopped.size, needed };
}

export function listVerifications({ proofs }: PlanSummary, lines: readonly RunLine[]): RunView["proofs"] {
  const events = listEvents(lines);
  const issued = new Map(
    events.flatMap((event) =>
      event.type === "issued" || event.type === "proved" ? [[event.issued.slot, event.issued] as const] : [],
    ),
  );
  const verified = events.flatMap((event) => (event.type === "live-proved" ? [event] : []));
  const hasEnded = events.some(({ type }) => type === "run-ended");
  return proofs.map(({ node, subject, slot, was, wasEnds = null }) => {
    const isServed = verified.some(
      (event) => (event.node ?? node) === node && event.served.includes(subject),
    );
    const outcome = isServed ? "proved" : hasEnded ? "failed" : "to-come";
    // The subject is `m1/etcd/10.0.0.11:2379`, and the node has its own column.
    const listener = subject.replace(`${node}/`, "").replace("/", " ");
    const { serialHex = "", notAfter = null } = issued.get(slot) ?? {};
    return { node, subject: listener, was, wasEnds, is: serialHex, isEnds: notAfter, outcome };
  });
}
