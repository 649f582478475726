// Reports unfinished runs, runs in progress, unreadable journals or locks, and large old runs. Pure.
import type { RunInterval } from "../../../core/checks/diagnose/knowledge.ts";
import { fileAddress } from "../../../core/model/address.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import type { NodeTarget } from "../../../core/model/cluster/cluster.ts";
import { codedError, type CodedError } from "../../../core/model/errors.ts";
import type { Actor } from "../../../core/model/run/run.ts";
import type { HeldLock } from "../../snapshot/run-records.ts";
import type { OpenRunState, RunGroupState } from "../../snapshot/run-states.ts";
import type { OldBackups } from "../../snapshot/snapshot.ts";
import type { RunPlace } from "../../target/run-copies.ts";

/**
 * Identifies a multi-node run whose record was found on one node: who started the run, on which machine and when (ms since
 * the epoch).
 */
interface RunOfCluster {
  readonly name: string;
  readonly user: string;
  readonly host: string;
  readonly startedAt: number;
  /** The path of the cluster file on `host`. Earlier releases did not record it. */
  readonly file?: string;
}

/**
 * The state of the process that holds a lock:
 * - `alive`: the process is running.
 * - `heard`: the process cannot be checked from this machine, but was recently active.
 * - `silent`: the process cannot be checked from this machine, and shows no recent activity or is on an unreachable node.
 */
type LockHolderState = "alive" | "heard" | "silent";

declare module "../../../core/model/checks/finding.ts" {
  interface FindingParams {
    /**
     * An unfinished run of the node or the cluster. For a cluster's run, the finding's `node` has the newest journal, and is empty
     * if the operator's machine has it.
     * - `own`: a node's own run, found while checking a cluster.
     * - `cluster`: a cluster's run, whose copy was found while checking a single node.
     * - `needsProbe`: the remaining steps need the running node, and `--root` makes no connections unless `--probe` is given.
     */
    "run-unfinished": {
      readonly run: string;
      readonly own?: NodeTarget;
      readonly cluster?: RunOfCluster;
      readonly needsProbe?: true;
      /** The run was interrupted before it changed anything. The next renewal closes it. */
      readonly isUntouched?: true;
      /** The run repairs a webhook or an aggregated API, or approves CSRs. */
      readonly isRepair?: true;
      /** Set if the run was resumed, and then failed on workers. */
      readonly hasStuckWorkers?: true;
    };
    /** An unfinished run whose lock is held by a process that is, or may be, alive. */
    "run-locked": {
      readonly run: string;
      readonly own?: NodeTarget;
      readonly cluster?: RunOfCluster;
      readonly needsProbe?: true;
      /** The command that holds the lock: `renew` or `rollback`. The timestamps below are from the holder's clock. */
      readonly what: string;
      readonly holder: string;
      readonly host: string;
      readonly pid: number;
      readonly sinceAt: number;
      /** The time of the newest journal entry, or else the time at which the lock was taken. */
      readonly heardAt: number;
      readonly life: LockHolderState;
      /** Set if the holder runs on this machine, and `runs follow` prints its output. */
      readonly canFollow?: true;
    };
    "old-runs-large": Omit<OldBackups, "node">;
    /** The stored runs could not be read, so an interrupted run may be hidden. `node` is empty for the operator's machine. */
    "runs-unreadable": { readonly error: CodedError };
    /** A run's journal is unreadable or damaged. `isEnded`: intact copies of it show that the run has finished. */
    "journal-unreadable": {
      readonly run: string;
      readonly own?: NodeTarget;
      readonly error: CodedError;
      readonly isEnded: boolean;
    };
  }
}

export interface RunFindings {
  readonly findings: readonly AnyFinding[];
  /** The IDs of runs that are or may be unfinished. Their temporary files are not reported as leftovers. */
  readonly open: readonly string[];
  /** The start and end, in ms since the epoch, of the newest run that was verified on running processes. */
  readonly proved: RunInterval | null;
}

/**
 * Returns findings about unfinished runs and unreadable journals or locks. Those from the operator's machine have no node name.
 * `unreachable` names the nodes that could not be read.
 */
export function evaluateRuns(
  groups: readonly RunGroupState[],
  unreachable: readonly string[] = [],
): RunFindings {
  const findings = groups.flatMap(({ open, held, faults, own, now }) => [
    ...(open ? [openFinding(open, holderAmong(held), { now, unreachable })] : []),
    ...faults.map((fault) => faultFinding(fault, own)),
  ]);
  return {
    // A state directory that cannot be opened returns the same error for every read.
    findings: [...new Map(findings.map((finding) => [findingKey(finding), finding])).values()],
    open: groups.flatMap(({ open, faults }) => [
      ...(open ? [open.run] : []),
      ...faults.flatMap(({ run, isEnded }) => (run === null || isEnded ? [] : [run])),
    ]),
    proved: groups.flatMap(({ verified }) => verified).toSorted((a, b) => b.until - a.until)[0] ?? null,
  };
}

/** Returns an informational finding, which affects neither the exit code nor the next step. */
export function oldBackupsFinding({ node, ...params }: OldBackups): AnyFinding {
  const address = fileAddress(node, params.path);
  return { code: "old-runs-large", severity: "info", node, slot: null, name: "runs", address, params };
}

function findingKey({ node, code, name, params }: AnyFinding): string {
  return JSON.stringify([node, code, name, params]);
}

/**
 * How long after its last activity a lock holder is assumed to be running, if its process cannot be checked. This is long because
 * the journal copies are updated only after each node has been renewed.
 */
const holderTimeoutMs = 30 * 60_000;

function openFinding(
  open: OpenRunState,
  held: HeldLock | null,
  { now, unreachable }: { readonly now: number; readonly unreachable: readonly string[] },
): AnyFinding {
  const { run, view, cluster } = open;
  const { actor, startedAt, clusterFile: file } = view;
  const whose = {
    ...(open.own && { own: open.own }),
    ...(cluster !== undefined && {
      cluster: { name: cluster, user: formatUser(actor), host: actor.host, startedAt, ...(file && { file }) },
    }),
    ...(open.needsProbe && { needsProbe: true as const }),
    ...(open.isRepair && { isRepair: true as const }),
  };
  const subject = subjectOf(open.from, run);
  if (held === null) {
    const params = {
      run,
      ...whose,
      ...(open.isUntouched ? { isUntouched: true as const } : {}),
      ...(view.hasStuckWorkers && { hasStuckWorkers: true as const }),
    };
    return { ...subject, code: "run-unfinished", severity: "critical", params };
  }
  const { holder, sinceAt, what } = held.record;
  const lastActiveAt = Math.max(open.heardAt, sinceAt);
  const isCutOff = unreachable.some((node) => `${holder.host}.`.startsWith(`${node}.`));
  const isProbablyRunning = now - lastActiveAt < holderTimeoutMs && !isCutOff;
  const life: LockHolderState = held.life === "alive" ? "alive" : isProbablyRunning ? "heard" : "silent";
  const { host, pid } = holder;
  return {
    ...subject,
    code: "run-locked",
    severity: life === "silent" ? "critical" : "warning",
    params: {
      run,
      ...whose,
      what,
      holder: formatUser(holder),
      host,
      pid,
      sinceAt,
      heardAt: lastActiveAt,
      life,
      ...(held.canFollow && { canFollow: true }),
    },
  };
}

/** Returns a lock whose holder may still be running. A holder that is known to have exited on one node is ignored on all nodes. */
function holderAmong(held: readonly HeldLock[]): HeldLock | null {
  const idOf = ({ holder }: HeldLock["record"]): string =>
    [holder.host, holder.bootId, holder.pid, holder.processStart].join(" ");
  const dead = new Set(held.filter(({ life }) => life === "dead").map(({ record }) => idOf(record)));
  const others = held.filter(({ record }) => !dead.has(idOf(record)));
  const newest = others.toSorted((a, b) => b.record.token - a.record.token);
  return newest.find(({ life }) => life === "alive") ?? newest[0] ?? null;
}

function formatUser({ user, sudoUser }: Actor): string {
  return sudoUser === null ? user : `${user} (${sudoUser})`;
}

function faultFinding(
  { place, run, error, isEnded }: RunGroupState["faults"][number],
  own: RunGroupState["own"],
): AnyFinding {
  const coded = codedError(error);
  if (run === null)
    return {
      ...subjectOf(place, "runs"),
      code: "runs-unreadable",
      severity: "warning",
      params: { error: coded },
    };
  return {
    ...subjectOf(place, run),
    code: "journal-unreadable",
    severity: isEnded ? "warning" : "critical",
    params: { run, ...(own && { own }), error: coded, isEnded },
  };
}

function subjectOf(
  { node, state }: RunPlace,
  name: string,
): Pick<AnyFinding, "node" | "slot" | "name" | "address"> {
  const named = node ?? "";
  return { node: named, slot: null, name, address: fileAddress(named, state.path) };
}
