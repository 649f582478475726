// Implements `diagnose` for one node: reads logs and combines them with the node's certificate data, if there is any.
import { isAppError } from "../../../core/model/errors.ts";
import type { ClockWitness } from "../../../core/model/clock.ts";
import type { DiagnoseResult, Symptom } from "../../../core/model/diagnosis.ts";
import type { AnyFinding } from "../../../core/model/finding.ts";
import type { ApiOutage } from "../../../core/model/outage.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { check } from "../../../core/policy/check.ts";
import { componentOfFile } from "../../../core/policy/diagnose/component-of-file.ts";
import { diagnose } from "../../../core/policy/diagnose/diagnose.ts";
import { adminFile, type NodeKnowledge } from "../../../core/policy/diagnose/knowledge.ts";
import type { LogSource } from "../../../core/policy/diagnose/log-lines.ts";
import { createLogReader } from "../../../core/policy/diagnose/log-reader.ts";
import type { LocalTime } from "../../../core/policy/diagnose/log-times.ts";
import { chooseOverallStep } from "../../../core/policy/diagnose/steps.ts";
import { recogniseLine } from "../../../core/policy/diagnose/symptoms.ts";
import { type Tally, createTally } from "../../../core/policy/diagnose/tally.ts";
import { readLogFile } from "../../../drivers/discovery/logs-files.ts";
import { componentStarts, listeningPorts, ownAddresses } from "../../../drivers/discovery/local-processes.ts";
import { readJournal } from "../../../drivers/discovery/logs-journal.ts";
import { nodeLogs } from "../../../drivers/discovery/logs.ts";
import { type TextReadResult, readText } from "../../../drivers/shared/files/text-input.ts";
import { type CollectedNode, isCollected } from "../../target/collected-node.ts";
import { type ProfileChoice, gather } from "../../snapshot/gather.ts";
import { nodeKnowledge } from "../../snapshot/node-knowledge.ts";
import type { ReadableNode } from "../../target/place.ts";
import type { ReadPlace, UnreadPlace } from "../../snapshot/snapshot.ts";
import type { NextStep } from "../../../core/model/next-step.ts";
import type { ReasonOrText } from "../../../core/model/reason.ts";
import { decideNextStep } from "../check/next-step.ts";

export interface DiagnoseRequest {
  /** The log files on this machine, or `-` for standard input. If empty, the node's own logs are read. */
  readonly files: readonly string[];
  readonly choice: ProfileChoice;
  /** The time of the diagnosis, in ms since the epoch. */
  readonly at: number;
  readonly withinMs: number;
  /** Collects independent evidence of the current time. Undefined if no machine can be queried. */
  readonly collectClockWitnesses?: (facts: Facts) => Promise<readonly ClockWitness[] | undefined>;
  /** Probes the API server. Undefined if there is no running node to probe. */
  readonly findOutage?: (facts: Facts, findings: readonly AnyFinding[]) => Promise<ApiOutage | null>;
  /** Decides the next step for the stored certificates. By default it is decided from the facts of this node alone. */
  readonly decide?: (facts: Facts, findings: readonly AnyFinding[]) => Promise<NextStep>;
  /** Whether a run is unfinished, and the time of the last verified run. Undefined if no journals are available. */
  readonly runs?: Pick<NodeKnowledge, "isBusy" | "proved">;
  /** The result of reading the node, if the caller has already done that. */
  readonly read?: ReadPlace | UnreadPlace;
  /** The findings from comparing the cluster's nodes with each other, for all nodes. */
  readonly differences?: readonly AnyFinding[];
}

export interface LogInputs {
  /** Streams standard input. */
  input(): AsyncIterable<Uint8Array>;
  readonly signal: AbortSignal;
}

/**
 * Diagnoses one node. If the root directory contains no Kubernetes node files, only the logs are evaluated.
 * Logs of a node reached over SSH are not read. Logs that were found automatically but cannot be read are listed in `unread`.
 * @throws AppError `not-a-node` if there is neither a node nor a log, `input-unreadable` if a log file given by the operator
 *   cannot be read
 */
export async function diagnoseNode(
  local: ReadableNode,
  request: DiagnoseRequest,
  inputs: LogInputs,
): Promise<DiagnoseResult> {
  const known = await knowledgeOf(local, request);
  const collected = collector(isRunning(local) ? localTimeBefore(request.at) : undefined);
  if (request.files.length > 0) await readNamed(request.files, inputs, collected);
  else if (isCollected(local)) readCollected(local, collected);
  else if (local.isLocal) await readFound(local, { ...inputs, units: unitsOf(known.node) }, collected);
  else if (local.logs && known.node !== null) {
    const nodes = known.node.facts.inventory.nodes.flatMap(({ consumers }) => consumers);
    const manifests = nodes.flatMap(({ manifest }) => manifest?.path ?? []);
    for await (const { text, ...source } of local.logs(manifests)) addText(text, source, collected);
  }
  const { tally, sources, unread, unreadable } = collected;
  if (known.node === null && sources.length === 0) throw known.error;
  const node = known.node && { ...known.node, lastErrors: tally.lastErrors() };
  const diagnoses = diagnose([...unreadable, ...tally.symptoms()], node, tally.newest);
  return {
    at: request.at,
    node: known.node?.facts.inventory.nodes[0]?.node ?? null,
    root: local.root,
    ...(known.node && adminFile(known.node)),
    sources,
    unread,
    lines: tally.lines,
    diagnoses,
    next: chooseOverallStep(diagnoses, known.node),
  };
}

type KnowledgeResult = { readonly node: NodeKnowledge } | { readonly node: null; readonly error: unknown };

async function knowledgeOf(local: ReadableNode, request: DiagnoseRequest): Promise<KnowledgeResult> {
  const { choice, withinMs, runs } = request;
  try {
    const read = await readFacts(local, request);
    // If no certificate is outside its validity period, the clock is irrelevant, so do not wait for other machines.
    const clock = check(read, { withinMs }).some(isOfTime)
      ? await request.collectClockWitnesses?.(read)
      : undefined;
    const facts = clock === undefined ? read : { ...read, clock };
    const differences = (request.differences ?? []).filter(
      ({ node }) => node === facts.inventory.nodes[0]?.node,
    );
    const findings = [...check(facts, { withinMs }), ...differences];
    const known = nodeKnowledge(local, facts, { findings });
    const outage = runs?.isBusy === true ? null : await request.findOutage?.(facts, findings);
    const next = request.decide
      ? await request.decide(facts, findings)
      : (
          await decideNextStep(findings, {
            session: null,
            facts,
            withinMs,
            collected: { node: local, choice },
          })
        ).next;
    return {
      node: {
        ...known,
        next,
        ...liveKnowledge(local, request),
        ...runs,
        ...(outage && { outage }),
      },
    };
  } catch (error) {
    if (isAppError(error, "not-a-node") || isAppError(error, "not-kubeadm")) return { node: null, error };
    throw error;
  }
}

async function readFacts(local: ReadableNode, { read, choice, at }: DiagnoseRequest): Promise<Facts> {
  if (read !== undefined && "error" in read) throw read.error;
  return (read ?? (await gather(local, choice, at, { recreationSourcesOnlyIfLost: true }))).facts;
}

function isOfTime({ code }: AnyFinding): boolean {
  return /^(?:certificate|authority)-(?:expired|not-yet-valid)$/.test(code);
}

/** Checks whether the node is this machine. */
function isRunning({ isLocal, root }: ReadableNode): boolean {
  return isLocal === true && root === "/";
}

function liveKnowledge(
  local: ReadableNode,
  { files }: DiagnoseRequest,
): Partial<Pick<NodeKnowledge, "areLogsRead" | "startedAt" | "localNetwork" | "canProbe">> {
  const areLogsRead = files.length === 0;
  if (!isRunning(local)) return { areLogsRead, ...(local.logs ? { canProbe: true } : {}) };
  const localNetwork = { listening: listeningPorts(), addresses: ownAddresses() };
  return { areLogsRead, startedAt: componentStarts(), localNetwork };
}

/** Resolves log timestamps without a year to the latest such date. Up to a day ahead is accepted as a time zone difference. */
function localTimeBefore(now: number): LocalTime {
  const day = 86_400_000;
  return ({ month, day: date, clock }) => {
    const [hours = 0, minutes = 0, seconds = 0] = clock.split(":").map(Number);
    const year = new Date(now).getFullYear();
    const inYear = (one: number): number => new Date(one, month - 1, date, hours, minutes, seconds).getTime();
    return inYear(year) > now + day ? inYear(year - 1) : inYear(year);
  };
}

interface Collector {
  readonly tally: Tally;
  readonly sources: string[];
  readonly unread: { source: string; reason: ReasonOrText }[];
  /** One symptom for each log file that the operator specified and that is not text. */
  readonly unreadable: Symptom[];
  readonly localTime: LocalTime | undefined;
}

function collector(localTime: LocalTime | undefined): Collector {
  return { tally: createTally(recogniseLine), sources: [], unread: [], unreadable: [], localTime };
}

async function readNamed(files: readonly string[], inputs: LogInputs, found: Collector): Promise<void> {
  for (const file of files) {
    found.sources.push(file);
    const lines = readerFor({ source: file, component: componentOfFile(file) }, found);
    const chunks = file === "-" ? inputs.input() : readLogFile(file, inputs.signal);
    const end = await readText(chunks, (text) => {
      inputs.signal.throwIfAborted();
      lines.push(text);
    });
    lines.end();
    if (end.state !== "read") found.unreadable.push(unreadableLog(file, end));
  }
}

function unreadableLog(source: string, end: Exclude<TextReadResult, { readonly state: "read" }>): Symptom {
  const unread =
    end.state === "damaged"
      ? ({ form: "damaged", isPacked: false } as const)
      : { form: end.form, isPacked: end.isPacked };
  return {
    code: "unreadable",
    component: null,
    params: { unread },
    count: 1,
    lastAt: null,
    source,
    line: 0,
    text: "",
  };
}

function readCollected({ collected }: CollectedNode, found: Collector): void {
  for (const { source, component, text } of collected.logs) addText(text, { source, component }, found);
}

function unitsOf(node: NodeKnowledge | null): readonly string[] {
  const processes = node?.facts.inventory.nodes.flatMap((one) => one.processes ?? []) ?? [];
  return [
    ...processes
      .filter(({ runBy, component }) => runBy === "unit" && component !== null)
      .map(({ name }) => name),
    ...(node?.facts.inventory.nodes.flatMap(({ owner }) => owner?.unit ?? []) ?? []),
  ];
}

async function readFound(
  local: ReadableNode,
  { signal, units }: LogInputs & { readonly units: readonly string[] },
  found: Collector,
): Promise<void> {
  for (const piece of nodeLogs(local.root)) {
    signal.throwIfAborted();
    if (piece.state === "unread") found.unread.push({ source: piece.source, reason: piece.reason });
    else addText(piece.text, piece, found);
  }
  if (local.root !== "/") return;
  const journal = await readJournal({ signal, units });
  signal.throwIfAborted();
  if (journal.state === "read") addText(journal.text, { source: "journal", component: null }, found);
  // A missing journalctl is not an error, because the machine may not use systemd.
  else if (journal.reason !== "ENOENT") found.unread.push({ source: "journal", reason: journal.reason });
}

function addText(text: string, { source, component }: LogSource, found: Collector): void {
  found.sources.push(source);
  const lines = readerFor({ source, component }, found);
  lines.push(text);
  lines.end();
}

function readerFor(source: LogSource, { tally, localTime }: Collector): ReturnType<typeof createLogReader> {
  return createLogReader({ ...source, ...(localTime === undefined ? {} : { localTime }) }, tally);
}
