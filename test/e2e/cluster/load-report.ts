// Evaluates the output of `ha.sh load` against the availability guarantee in docs/guarantees.md. Times are Unix milliseconds.

export interface Write {
  readonly type: "write";
  readonly writer: string;
  /** The name of the object, which no other write uses. */
  readonly name: string;
  readonly started: number;
  readonly at: number;
  readonly retries: number;
  /** Absent if the write was acknowledged. */
  readonly error?: string;
  /** The HTTP status of a failed write, if it got a response. */
  readonly status?: number;
}

export type LoadEvent =
  | Write
  | { readonly type: "moved"; readonly at: number }
  | { readonly type: "ready" | "stopped"; readonly host: string; readonly at: number }
  | { readonly type: "term"; readonly term: number; readonly at: number };

interface WriterReport {
  readonly name: string;
  readonly writes: number;
  readonly failed: number;
  /** The number of writes that succeeded after a retry. */
  readonly retried: number;
  readonly longestGapMs: number;
}

interface Stop {
  readonly at: number;
  /** The host whose API server stopped, after those that had stopped before and were not ready yet. */
  readonly hosts: readonly string[];
}

export interface LoadReport {
  readonly writers: readonly WriterReport[];
  readonly failures: readonly Write[];
  /** The acknowledged objects that could not be read back. */
  readonly lost: readonly string[];
  readonly stops: readonly Stop[];
  /** The times of etcd's elections. */
  readonly elections: readonly number[];
  /** The times at which a virtual IP moved, which resets its connections. */
  readonly moves: readonly number[];
}

export interface LoadLimits {
  readonly maxGapMs?: number;
  /** The number of failed writes that one stop, election or move may cause. The default is one for each writer. */
  readonly maxFailures?: number;
}

export interface Violation {
  readonly rule:
    | "no-writes"
    | "lost-write"
    | "stopped-together"
    | "rejected"
    | "unexplained-failure"
    | "too-many-failures"
    | "long-gap";
  readonly detail: string;
}

const writerNames = ["kept-connection", "new-connections"];
/** Stops and elections are polled, so a writer can notice one before it is recorded. */
const recordingDelayMs = 1000;
/** A write that starts later than this after a stop or an election must succeed. */
const disruptionMs = 2000;

/** `stored` holds the names of the objects that exist after the load. */
export function summarizeLoad(events: readonly LoadEvent[], stored: ReadonlySet<string>): LoadReport {
  const writes: Write[] = [];
  const stops: Stop[] = [];
  const stopped = new Set<string>();
  const termStarts: number[] = [];
  let term = 0;
  for (const event of events.toSorted((a, b) => a.at - b.at)) {
    if (event.type === "write") writes.push(event);
    if (event.type === "ready") stopped.delete(event.host);
    if (event.type === "stopped") stops.push({ at: event.at, hosts: [...stopped.add(event.host)] });
    if (event.type === "term" && event.term > term) {
      term = event.term;
      termStarts.push(event.at);
    }
  }
  if (term === 0 || !events.some(({ type }) => type === "ready"))
    throw new Error("ha.sh load failed to observe etcd or the API servers");
  return {
    writers: writerNames.map((name) =>
      summarizeWriter(
        name,
        writes.filter(({ writer }) => writer === name),
      ),
    ),
    failures: writes.filter((write) => !isAcknowledged(write)),
    lost: writes
      .filter(isAcknowledged)
      .map(({ name }) => name)
      .filter((name) => !stored.has(name)),
    stops,
    elections: termStarts.slice(1),
    moves: events.flatMap(({ type, at }) => (type === "moved" ? at : [])),
  };
}

function summarizeWriter(name: string, writes: readonly Write[]): WriterReport {
  let [lastSuccess, longestGapMs] = [writes[0]?.started ?? 0, 0];
  for (const write of writes) {
    longestGapMs = Math.max(longestGapMs, write.at - lastSuccess);
    if (isAcknowledged(write)) lastSuccess = write.at;
  }
  const acknowledged = writes.filter(isAcknowledged);
  return {
    name,
    writes: writes.length,
    failed: writes.length - acknowledged.length,
    retried: acknowledged.filter(({ retries }) => retries > 0).length,
    longestGapMs,
  };
}

export function findViolations(report: LoadReport, limits: LoadLimits = {}): readonly Violation[] {
  const { maxGapMs = 2000, maxFailures = writerNames.length } = limits;
  const violations: Violation[] = [];
  const add = (rule: Violation["rule"], detail: string): void => void violations.push({ rule, detail });
  for (const name of report.lost) add("lost-write", name);
  for (const { at, hosts } of report.stops)
    if (hosts.length > 1) add("stopped-together", `${formatTime(at)} ${hosts.join(", ")}`);
  for (const { name, writes, failed, longestGapMs } of report.writers) {
    if (writes === failed) add("no-writes", name);
    if (longestGapMs > maxGapMs) add("long-gap", `${name}: ${longestGapMs} ms`);
  }

  const disruptions = [...report.stops.map(({ at }) => at), ...report.elections, ...report.moves]
    .toSorted((a, b) => a - b)
    .map((at) => ({ at, allowed: maxFailures }));
  for (const write of report.failures) {
    const near = disruptions.filter(
      ({ at }) => write.at >= at - recordingDelayMs && write.started <= at + disruptionMs,
    );
    const cause = near.find(({ allowed }) => allowed > 0);
    if (isRejected(write)) add("rejected", describeFailure(write));
    else if (cause !== undefined) cause.allowed--;
    else add(near.length > 0 ? "too-many-failures" : "unexplained-failure", describeFailure(write));
  }
  return violations;
}

export function describeLoad({ writers, failures, stops, elections, moves }: LoadReport): string {
  return [
    `${stops.length} stops of API servers, ${elections.length} etcd elections, ${moves.length} moves of the endpoint`,
    ...writers.map(
      ({ name, writes, failed, retried, longestGapMs }) =>
        `${name}: ${writes} writes, ${retried} retried, ${failed} failed, longest gap ${longestGapMs} ms`,
    ),
    ...failures.slice(0, 30).map(describeFailure),
  ].join("\n");
}

function isAcknowledged({ error }: Write): boolean {
  return error === undefined;
}

/** Checks for a failure that no restart excuses: a certificate error, also between an API server and etcd, or a status such as 401. */
function isRejected({ error = "", status }: Write): boolean {
  return /\b(?:x509|tls): /.test(error) || (status !== undefined && status < 500);
}

function describeFailure({ at, writer, error }: Write): string {
  return `${formatTime(at)} ${writer}: ${error}`;
}

function formatTime(at: number): string {
  return new Date(at).toISOString();
}
