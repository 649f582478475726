// Reports unfinished runs, runs in progress, and unreadable journals or locks. This module is loaded only if runs exist.
import { fileAddress } from "../../core/model/address.ts";
import { type AppError, codedError, isAppError } from "../../core/model/errors.ts";
import type { AnyFinding, FindingParams, LockHolderState, NodeTarget } from "../../core/model/finding.ts";
import type { Actor } from "../../core/model/run.ts";
import { hasTouchedNothing, isOpen } from "../../engine/journal/derive-run.ts";
import type { RunInterval } from "../../core/policy/diagnose/knowledge.ts";
import { stateSubdirectory, readRunDetails } from "../../engine/journal/runs.ts";
import { clusterStateSubdirectory } from "../../core/model/state-paths.ts";
import { hasLiveSteps } from "../../core/plan/steps.ts";
import { systemClock } from "../../drivers/shared/system-ports.ts";
import {
  heldLock,
  type HeldLock,
  type NodeRunRecords,
  type CachedRunRecords,
  checkHolderLocally,
  openOrDeferError,
  orError,
} from "./run-records.ts";
import {
  type FoundRun,
  findOpenRun,
  type RunReadFailure,
  type RunPlace,
  surveyRuns,
} from "../target/run-copies.ts";
import { mainState, type Session } from "../target/target.ts";
import { formatReach } from "../target/format-reach.ts";

export interface RunFindings {
  readonly findings: readonly AnyFinding[];
  /** The IDs of runs that are or may be unfinished. Their temporary files are not reported as leftovers. */
  readonly open: readonly string[];
  /** The start and end, in ms since the epoch, of the newest run that was verified on running processes. */
  readonly proved: RunInterval | null;
}

interface RunGroup {
  /** The state directories that may hold journals of the same runs. */
  readonly places: readonly RunPlace[];
  /** The run lock of each state directory that these runs write to. */
  readonly locks: readonly { readonly place: RunPlace; readonly lock: HeldLock | AppError | null }[];
  /** The node that started these runs, if it started them without a cluster file and a whole cluster is being checked. */
  readonly own?: NodeTarget;
  /** The cluster's name, if these runs belong to a cluster that is not the one being checked. */
  readonly cluster?: string;
  /** True if the root is not `/`, so that connecting to the running node requires `--probe`. */
  readonly isBelowRoot?: boolean;
}

type NodeWithRuns = NodeRunRecords & { readonly runs: CachedRunRecords };

/**
 * Returns findings about unfinished runs on the session's nodes, whichever machine started them, and about unreadable journals or
 * locks. The newest intact copy of a journal determines the state of a run.
 * If a finding comes from a journal on the operator's machine, its node name is empty. Never rejects with an AppError.
 */
export async function evaluateRuns(session: Session, read: readonly NodeRunRecords[]): Promise<RunFindings> {
  const known = read.filter((each): each is NodeWithRuns => each.runs !== null);
  const own = session.cluster === null ? await ofNode(session, read) : await ofCluster(session, known);
  return evaluateRunGroups([own, ...known.flatMap((node) => otherRunGroups(session, node))]);
}

/**
 * Returns findings about the cluster-wide runs whose journals were copied to `node`.
 * Files that those runs have staged on the node still belong to them, and are not leftovers.
 */
export function evaluateClusterRuns(session: Session, node: NodeRunRecords): Promise<RunFindings> {
  return evaluateRunGroups(node.runs === null ? [] : otherRunGroups(session, { ...node, runs: node.runs }));
}

function provedAmong(found: readonly FoundRun[]): RunInterval | null {
  const spans = found.flatMap(
    ({ view: { state, steps, startedAt: from, endedAt: until } }): readonly RunInterval[] =>
      state === "succeeded" && until !== null && hasProof(steps) ? [{ from, until }] : [],
  );
  return latest(spans);
}

function hasProof(steps: FoundRun["view"]["steps"]): boolean {
  return [...steps].some(([id, { proof }]) => id.endsWith("/prove-live") && proof !== null);
}

function latest(spans: readonly RunInterval[]): RunInterval | null {
  return spans.toSorted((a, b) => b.until - a.until)[0] ?? null;
}

async function evaluateRunGroups(cases: readonly RunGroup[]): Promise<RunFindings> {
  // Use the real clock: the age of a lock does not depend on `--at`.
  const now = systemClock.now();
  const results = await Promise.all(cases.map((each) => evaluateRunGroup(each, now)));
  return {
    findings: withoutRepeats(results.flatMap(({ findings }) => findings)),
    open: results.flatMap(({ open }) => open),
    proved: latest(results.flatMap(({ proved }) => proved ?? [])),
  };
}

async function ofNode(session: Session, read: readonly NodeRunRecords[]): Promise<RunGroup> {
  const [{ place: node, name, runs } = { place: session.places[0], name: "", runs: null }] = read;
  const place: RunPlace = { node: name, state: stateOf(session) };
  // The lock is in the node's own state directory even if runs are stored elsewhere.
  const lock =
    runs === null ? await orError(heldLock(node?.state("") ?? place.state, checkHolderLocally)) : runs.lock;
  return { places: [place], locks: [{ place, lock }], isBelowRoot: hasTree(session) };
}

async function ofCluster(session: Session, known: readonly NodeWithRuns[]): Promise<RunGroup> {
  const main: RunPlace = { node: null, state: stateOf(session) };
  const part = clusterStateSubdirectory(session.cluster?.name ?? "");
  const copies = known
    .map(({ place, name, runs }) => ({ place, node: name, state: stateSubdirectory(runs.state, part) }))
    // If Perennial runs on one of the nodes, that node's state directory is the main one. Do not count it as a copy too.
    .filter(({ place, state }) => place.isRemote === true || state.path !== main.state.path);
  return {
    places: [main, ...copies],
    locks: [
      { place: main, lock: await orError(heldLock(main.state, checkHolderLocally)) },
      ...known.map(({ name, runs }) => ({ place: { node: name, state: runs.state }, lock: runs.lock })),
    ],
    isBelowRoot: hasTree(session),
  };
}

/**
 * Returns the runs on a node that the session did not select: single-node runs if a cluster is checked, and other clusters' runs.
 */
function otherRunGroups({ cluster }: Session, { place, name, runs }: NodeWithRuns): readonly RunGroup[] {
  const { state, clusters, lock } = runs;
  const isBelowRoot = place.root !== "/";
  const at = (found: RunPlace): RunGroup => ({
    places: [found],
    locks: [{ place: found, lock }],
    isBelowRoot,
  });
  const reach = place.node?.reach;
  return [
    ...(reach
      ? [{ ...at({ node: name, state }), own: { reach: reach.kind, where: formatReach(reach) } }]
      : []),
    ...clusters
      .filter((other) => other !== cluster?.name)
      .map((other) => ({
        ...at({ node: name, state: stateSubdirectory(state, clusterStateSubdirectory(other)) }),
        cluster: other,
      })),
  ];
}

function stateOf(session: Session): RunPlace["state"] {
  return openOrDeferError(() => mainState(session), session.stateDirectory);
}

function hasTree({ places }: Session): boolean {
  return places.some(({ root }) => root !== "/");
}

/**
 * How long after its last activity a lock holder is assumed to be running, if its process cannot be checked. This is long because
 * the journal copies are updated only after each node has been renewed.
 */
const holderTimeoutMs = 30 * 60_000;

async function evaluateRunGroup(group: RunGroup, now: number): Promise<RunFindings> {
  const { places, locks, own } = group;
  const { found, faults } = await surveyRuns(places);
  const ownParams = own === undefined ? {} : { own };
  const open = findOpenRun(found);
  const lockFaults = locks.flatMap(({ place, lock }) =>
    isAppError(lock) ? [{ place, run: null, error: lock }] : [],
  );
  const held = locks.flatMap(({ lock }) => (lock === null || isAppError(lock) ? [] : [lock]));
  const ended = new Set(found.filter(({ view }) => !isOpen(view)).map(({ run }) => run));
  const unknown = faults.flatMap(({ run }) => (run === null || ended.has(run) ? [] : [run]));
  return {
    findings: withoutRepeats([
      ...(open
        ? [openFinding(open, holderAmong(held), { now, ownership: await describeRunOwner(open, group) })]
        : []),
      ...[...faults, ...lockFaults].map((fault) =>
        faultFinding(fault, { isEnded: fault.run !== null && ended.has(fault.run), ownParams }),
      ),
    ]),
    open: [...(open ? [open.run] : []), ...unknown],
    proved: provedAmong(found),
  };
}

/** Removes duplicate findings. A state directory that cannot be opened returns the same error for every read. */
function withoutRepeats(findings: readonly AnyFinding[]): readonly AnyFinding[] {
  const byKey = new Map(findings.map((finding) => [findingKey(finding), finding]));
  return [...byKey.values()];
}

function findingKey({ node, code, name, params }: AnyFinding): string {
  return JSON.stringify([node, code, name, params]);
}

type OwnParams = Pick<FindingParams["run-unfinished"], "own">;
type RunOwnership = Omit<FindingParams["run-unfinished"], "run">;

/** Returns the node or cluster that an unfinished run belongs to, and whether the command that resumes it needs `--probe`. */
async function describeRunOwner(
  open: FoundRun,
  { places, own, cluster, isBelowRoot }: RunGroup,
): Promise<RunOwnership> {
  const { actor, startedAt } = open.view;
  // The connections to remote nodes are closed by now. An unreadable plan is left for `resume` and `rollback` to report.
  const [main] = own === undefined && cluster === undefined ? places : [];
  const source = isBelowRoot === true ? open.from : main;
  const details = source === undefined ? null : await orError(readRunDetails(source.state, open.run));
  const plan = details === null || isAppError(details) ? null : details.plan;
  return {
    ...(own === undefined ? {} : { own }),
    ...(cluster === undefined
      ? {}
      : { cluster: { name: cluster, user: formatUser(actor), host: actor.host, startedAt } }),
    ...(isBelowRoot === true && plan !== null && hasLiveSteps(plan) ? { needsProbe: true as const } : {}),
    ...(plan?.repair && { isRepair: true as const }),
  };
}

function openFinding(
  open: FoundRun,
  held: HeldLock | null,
  { now, ownership: whose }: { readonly now: number; readonly ownership: RunOwnership },
): AnyFinding {
  const { run, view } = open;
  const subject = subjectOf(open.from, run);
  if (held === null) {
    const params = {
      run,
      ...whose,
      ...(hasTouchedNothing(view) ? { isUntouched: true as const } : {}),
      ...(view.hasStuckWorkers && { hasStuckWorkers: true as const }),
    };
    return { ...subject, code: "run-unfinished", severity: "critical", params };
  }
  const { holder, sinceAt, what } = held.record;
  const lastActiveAt = Math.max(open.heardAt, sinceAt);
  const isRecentlyActive = now - lastActiveAt < holderTimeoutMs;
  const life: LockHolderState = held.life === "alive" ? "alive" : isRecentlyActive ? "heard" : "silent";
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
  { place, run, error }: RunReadFailure,
  { isEnded, ownParams: ofOwn }: { readonly isEnded: boolean; readonly ownParams: OwnParams },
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
    params: { run, ...ofOwn, error: coded, isEnded },
  };
}

function subjectOf(
  { node, state }: RunPlace,
  name: string,
): Pick<AnyFinding, "node" | "slot" | "name" | "address"> {
  const named = node ?? "";
  return { node: named, slot: null, name, address: fileAddress(named, state.path) };
}
