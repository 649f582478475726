// Renders the default progress of a run: one line per phase, or per node in a rolling renewal, with its duration.
// Unexpected events are printed at once, as `--verbose` prints them (events-text.ts).
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { RunEvent } from "../../../core/model/run/event.ts";
import { safeData } from "../../escape.ts";
import { type Messages, messagesFor } from "../../messages.ts";
import { createProgress, type Progress, type ProgressLine, type ProgressOptions } from "./events-text.ts";

export interface ShortProgress extends Progress {
  /** Returns a line that names what the current phase waits for, followed by the activities `awaited`. Empty between phases. */
  waitingLines(awaited?: string): readonly ProgressLine[];
}

/** The events that will be summarized in one line. */
interface Section {
  label: string;
  readonly startedAt: number;
  /** The lines of the verbose output that already summarize this phase. */
  readonly texts: string[];
  readonly events: RunEvent[];
  /** The nodes, processes and workloads that have started and not yet finished. */
  readonly pending: Set<string>;
}

/** Phases for which the detailed progress has a single line. */
const summarizedPhases: ReadonlySet<string> = new Set([
  "snapshot",
  "back-up",
  "archive",
  "issue",
  "stage",
  "swap",
  "remove",
  "gate",
  "ready",
]);

/**
 * Creates the timed progress reporter of a run. `now` returns the current time in ms. With `isVerbose`, it prints every detailed
 * line, followed by the duration of each phase.
 */
export function createShortProgress(
  options: ProgressOptions & { readonly now: () => number; readonly isVerbose?: boolean },
): ShortProgress {
  const { now, isVerbose = false } = options;
  const messages = messagesFor(options.lang);
  const words = messages.runs.shortProgress;
  const detailed = createProgress(options);
  const secondsSince = (at: number): string => (Math.max(0, now() - at) / 1000).toFixed(1);
  let run = { label: "renew", startedAt: now() };
  let section: Section | null = null;

  const close = (isComplete: boolean): readonly ProgressLine[] => {
    if (section === null) return [];
    const { label, startedAt, texts } = section;
    const [first, ...others] = isComplete ? summarize(section, messages) : texts;
    section = null;
    if (first === undefined || (isVerbose && !isComplete)) return [];
    if (isVerbose && !isOfNodes(label)) return [{ phase: label, text: words.took(secondsSince(startedAt)) }];
    return [words.timed(first, secondsSince(startedAt)), ...others].map((text) => ({ phase: label, text }));
  };

  return {
    linesFor(original) {
      const event = safeData(original);
      if (event.type === "run-started" || event.type === "run-resumed")
        run = { label: event.type === "run-started" ? "renew" : "resume", startedAt: now() };
      const lines = detailed.linesFor(original);
      const held = lines.filter((line) => section !== null && isSummary(line, event, section));
      section?.texts.push(...held.map(({ text }) => text));
      const label = nextLabel(event, section);
      const isCounted = (section !== null || label !== null) && isRoutine(event);
      const shown = isCounted ? [] : lines.filter((line) => !held.includes(line));
      const closed = label === null ? [] : [...close(true)];
      if (label !== null) section = { label, startedAt: now(), texts: [], events: [], pending: new Set() };
      if (section !== null) {
        record(section, event);
        if (isLastNode(event, section)) return [...(isVerbose ? lines : shown), ...close(true)];
        if (isFailure(event, section)) closed.push(...close(false));
        if (event.type === "run-ended")
          closed.push(...close(event.outcome === "succeeded" || section.label === "rollback"));
      }
      if (!isVerbose) return [...closed, ...shown, ...finalLines(event)];
      // The last line of an event that starts a section belongs to the new section.
      const end = label === null || event.type === "phase-started" ? lines.length : -1;
      return [...lines.slice(0, end), ...closed, ...lines.slice(end), ...finalLines(event)];
    },
    waitingLines(awaited = "") {
      if (section === null) return [];
      const pending = [...section.pending];
      const names = pending.filter((name) => !pending.some((other) => other.startsWith(`${name} `)));
      const text = words.waiting([...names, awaited].filter(Boolean).join(messages.plan.comma));
      return [{ phase: section.label, text: words.timed(text, secondsSince(section.startedAt)) }];
    },
  };

  function finalLines(event: RunEvent): readonly ProgressLine[] {
    if (event.type !== "run-ended" || event.outcome !== "succeeded") return [];
    return [{ phase: run.label, text: words.finished(secondsSince(run.startedAt)) }];
  }
}

function isOfNodes(label: string): boolean {
  return label === "roll" || label === "workers";
}

/** Returns the label of the section that an event starts, or null if it belongs to the current one. */
function nextLabel(event: RunEvent, section: Section | null): string | null {
  const current = section?.label;
  if (event.type === "rollback-started") return "rollback";
  if (event.type === "stage-entered")
    return current === "api" && event.stage.startsWith("key-") ? null : "api";
  // A node is assumed to be a worker until its `roll` phase starts. The workers of a batch share a section.
  if (event.type === "node-started") return current === "workers" ? null : "workers";
  if (event.type !== "phase-started" || event.phase === "roll" || current === "api") return null;
  if (event.phase === "prove" && current === "swap") return null;
  return event.phase === "prove-live" ? "prove" : event.phase;
}

/** Checks whether a detailed line is the summary of the section's phase. */
function isSummary({ phase }: ProgressLine, event: RunEvent, { label }: Section): boolean {
  if (phase !== label) return false;
  if (event.type === "run-ended") return label !== "ready";
  return summarizedPhases.has(label) && event.type !== "step-failed";
}

/** Checks whether an event is part of normal progress, and therefore has no line of its own. */
function isRoutine(event: RunEvent): boolean {
  if (event.type === "process") return event.state !== "unblocked" && event.isUnverified !== true;
  if (event.type === "endpoint") return event.state === "verified";
  if (event.type === "object-updated") return event.reason === null;
  if (event.type === "workload") return event.state !== "not-ready";
  return [
    "proved",
    "live-proved",
    "leading",
    "node-started",
    "node-done",
    "gate-passed",
    "nodes-ready",
    "stage-entered",
  ].includes(event.type);
}

function record(section: Section, event: RunEvent): void {
  const track = (name: string, isPending: boolean): void => {
    if (isPending) section.pending.add(name);
    else section.pending.delete(name);
  };
  section.events.push(event);
  if (event.type === "phase-started" && event.phase === "roll") section.label = "roll";
  if (event.type === "node-started" || event.type === "node-done" || event.type === "worker-failed")
    track(event.node, event.type === "node-started");
  if (event.type === "worker-failed")
    for (const name of section.pending) if (name.startsWith(`${event.node} `)) track(name, false);
  if (event.type === "workload") track(formatWorkload(event.workload), event.state === "restarting");
  if (event.type === "repair" && "workload" in event)
    track(formatWorkload(event.workload), event.what === "restarting");
  if (event.type !== "process") return;
  // A rollback reports no health, so its processes are done once they have started.
  const doneStates = ["well", "reloaded", ...(section.label === "rollback" ? ["returned"] : [])];
  track([event.node ?? [], event.consumer].flat().join(" "), !doneStates.includes(event.state));
}

/** Checks whether an event finishes a node of a rolling renewal, or the last worker of a batch. */
function isLastNode({ type }: RunEvent, { events }: Section): boolean {
  const isEnd = (one: RunEvent["type"]): boolean => one === "node-done" || one === "worker-failed";
  if (!isEnd(type)) return false;
  const started = events.filter((event) => event.type === "node-started");
  return events.filter((event) => isEnd(event.type)).length >= started.length;
}

/** Checks whether an event ends a phase prematurely. A rollback continues after a process has failed to start. */
function isFailure(event: RunEvent, { label, pending }: Section): boolean {
  if (event.type !== "step-failed" || event.staysDown !== undefined) return false;
  // The failure of one worker does not stop its batch.
  return !(label === "workers" && pending.has(event.step));
}

/** Returns the lines of a completed section. Empty if it did nothing, as in a resumed run. */
function summarize({ label, texts, events }: Section, messages: Messages): readonly string[] {
  const { shortProgress: words } = messages.runs;
  const { comma, joiner } = messages.plan;
  const joined = (parts: readonly string[]): readonly string[] =>
    parts.length === 0 ? [] : [parts.join(joiner)];
  switch (label) {
    case "swap":
      return events.some(({ type }) => type === "proved") ? texts.map(words.verified) : texts;
    case "restart":
    case "rollback":
      return joined([...texts, ...restartSummary(events, messages)]);
    case "roll":
    case "workers": {
      const nodes = events.flatMap((event) => (event.type === "node-done" ? [event.node] : []));
      if (nodes.length === 0) return [];
      // The files of a node that failed are rolled back, so they are not counted.
      const files = events.filter(
        (event) =>
          event.type === "step-done" &&
          event.step.kind === "swap" &&
          event.changed &&
          nodes.includes(parseAddress(event.step.object).node),
      ).length;
      const replaced = files === 0 ? [] : [messages.runs.events.phases.swap(files, 0)];
      const isUpdate = events.some((event) => event.type === "node-done" && event.renewsNothing);
      return joined([words[isUpdate ? "updated" : "renewed"](nodes.toSorted().join(comma)), ...replaced]);
    }
    case "prove": {
      const checks = events.filter((event) => event.type === "live-proved");
      const served = checks.flatMap((check) => check.served).length;
      return checks.length === 0
        ? []
        : [
            messages.live.events.proved(
              served,
              checks.some(({ wrote }) => wrote),
              null,
            ),
          ];
    }
    case "api": {
      const updated = events.filter((event) => event.type === "object-updated" && event.reason === null);
      const restarted = events.filter((event) => event.type === "workload" && event.state === "ready");
      return [words.api(updated.length, restarted.length)];
    }
    default:
      return texts;
  }
}

/** Describes the processes that were restarted, and those that reloaded their certificates. */
function restartSummary(events: readonly RunEvent[], { runs, plan }: Messages): readonly string[] {
  const processes = events.filter((event) => event.type === "process");
  const list = (names: readonly string[]): string => [...new Set(names)].join(plan.comma);
  const describe = (state: "well" | "reloaded", verb: "restarted" | "reloaded"): readonly string[] => {
    const done = processes.filter((event) => event.state === state);
    const nodes = done.flatMap(({ node }) => node ?? []).toSorted();
    return done.length === 0
      ? []
      : [runs.shortProgress[verb](list(done.map(({ consumer }) => consumer)), list(nodes))];
  };
  return [...describe("well", "restarted"), ...describe("reloaded", "reloaded")];
}
