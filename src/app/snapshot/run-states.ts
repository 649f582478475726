// Derives the state of runs from their journals and locks. This module is loaded only if runs exist.
import type { RunInterval } from "../../core/checks/diagnose/knowledge.ts";
import type { NodeTarget } from "../../core/model/cluster/cluster.ts";
import { type AppError, isAppError, orError } from "../../core/model/errors.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import { hasLiveSteps } from "../../core/plan/common/steps.ts";
import { checkHolderLocally } from "../../drivers/system/processes.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import { hasTouchedNothing, isOpen } from "../../engine/journal/derive-run.ts";
import { stateSubdirectory, readRunDetails, type ReadableState } from "../../engine/journal/runs.ts";
import { canFollow } from "../target/command-logs.ts";
import { formatReach } from "../target/format-reach.ts";
import {
  type FoundRun,
  findOpenRun,
  type RunReadFailure,
  type RunPlace,
  surveyRuns,
} from "../target/run-copies.ts";
import { type Target, singlePlace } from "../target/target.ts";
import {
  heldLock,
  type HeldLock,
  type NodeRunRecords,
  type CachedRunRecords,
  readRunRecords,
} from "./run-records.ts";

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

export interface OpenRunState extends FoundRun {
  readonly own: RunGroup["own"];
  readonly cluster: RunGroup["cluster"];
  readonly isUntouched: boolean;
  /** True if the command that resumes the run needs `--probe`. */
  readonly needsProbe: boolean;
  readonly isRepair: boolean;
}

/** The runs of one cluster, or those that one node has started for itself. */
export interface RunGroupState {
  readonly own: RunGroup["own"];
  readonly open: OpenRunState | undefined;
  readonly held: readonly HeldLock[];
  readonly faults: readonly (RunReadFailure & { readonly isEnded: boolean })[];
  /** The runs that were verified on running processes. */
  readonly verified: readonly RunInterval[];
  /** The real time of the reading. The age of a lock does not depend on `--at`. */
  readonly now: number;
}

/**
 * Returns the state of the runs on the target's nodes, whichever machine started them. The newest intact copy of a journal
 * determines the state of a run. Never rejects with an AppError.
 */
export async function readRunStates(
  target: Target,
  read: readonly NodeRunRecords[],
  main: ReadableState,
): Promise<readonly RunGroupState[]> {
  const known = read.filter((each): each is NodeWithRuns => each.runs !== null);
  const own = await (target.kind === "cluster" ? ofCluster(target, known, main) : ofNode(target, read, main));
  return Promise.all(
    [own, ...known.flatMap((node) => otherRunGroups(target, node))].map((group) => readGroup(target, group)),
  );
}

/** Returns the state of the cluster-wide runs whose journals were copied to a single node. */
export async function readClusterRunStates(target: Target): Promise<readonly RunGroupState[]> {
  const place = singlePlace(target);
  const runs = await readRunRecords(place, null);
  return runs === null
    ? []
    : Promise.all(otherRunGroups(target, { place, name: "", runs }).map((group) => readGroup(target, group)));
}

function hasProof(steps: FoundRun["view"]["steps"]): boolean {
  return [...steps].some(([id, { proof }]) => id.endsWith("/prove-live") && proof !== null);
}

async function ofNode(
  target: Target,
  read: readonly NodeRunRecords[],
  state: ReadableState,
): Promise<RunGroup> {
  const [{ place: node, name, runs } = { place: target.places[0], name: "", runs: null }] = read;
  const place: RunPlace = { node: name, state };
  // The lock is in the node's own state directory even if runs are stored elsewhere.
  const lock =
    runs === null ? await orError(heldLock(node?.state("") ?? place.state, checkHolderLocally)) : runs.lock;
  return { places: [place], locks: [{ place, lock }], isBelowRoot: hasTree(target) };
}

async function ofCluster(
  target: Target,
  known: readonly NodeWithRuns[],
  own: ReadableState,
): Promise<RunGroup> {
  const main: RunPlace = { node: null, state: own };
  const part = clusterStateSubdirectory(target.cluster?.name ?? "");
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
    isBelowRoot: hasTree(target),
  };
}

/**
 * Returns the runs on a node that the target did not select: single-node runs if a cluster is checked, and other clusters' runs.
 */
function otherRunGroups({ cluster }: Target, { place, name, runs }: NodeWithRuns): readonly RunGroup[] {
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

function hasTree({ places }: Target): boolean {
  return places.some(({ root }) => root !== "/");
}

async function readGroup(target: Target, group: RunGroup): Promise<RunGroupState> {
  const { places, locks, own } = group;
  const { found, faults } = await surveyRuns(places);
  const open = findOpenRun(found);
  const lockFaults = locks.flatMap(({ place, lock }) =>
    isAppError(lock) ? [{ place, run: null, error: lock }] : [],
  );
  const held = locks.flatMap(({ lock }) => (lock === null || isAppError(lock) ? [] : [lock]));
  const ended = new Set(found.filter(({ view }) => !isOpen(view)).map(({ run }) => run));
  return {
    own,
    open: open && (await readOpenRun(open, group)),
    held: await Promise.all(held.map((lock) => markFollowable(target, lock))),
    faults: [...faults, ...lockFaults].map((fault) => ({
      ...fault,
      isEnded: fault.run !== null && ended.has(fault.run),
    })),
    verified: found.flatMap(({ view: { state, steps, startedAt: from, endedAt: until } }) =>
      state === "succeeded" && until !== null && hasProof(steps) ? [{ from, until }] : [],
    ),
    now: systemClock.now(),
  };
}

async function markFollowable(target: Target, lock: HeldLock): Promise<HeldLock> {
  return lock.life === "alive" && (await canFollow(target, lock.record.holder))
    ? { ...lock, canFollow: true }
    : lock;
}

async function readOpenRun(
  open: FoundRun,
  { places, own, cluster, isBelowRoot }: RunGroup,
): Promise<OpenRunState> {
  // The connections to remote nodes are closed by now. An unreadable plan is left for `resume` and `rollback` to report.
  const [main] = own === undefined && cluster === undefined ? places : [];
  const source = isBelowRoot === true ? open.from : main;
  const details = source === undefined ? null : await orError(readRunDetails(source.state, open.run));
  const plan = details === null || isAppError(details) ? null : details.plan;
  return {
    ...open,
    own,
    cluster,
    isUntouched: hasTouchedNothing(open.view),
    needsProbe: isBelowRoot === true && plan !== null && hasLiveSteps(plan),
    isRepair: plan?.repair !== undefined,
  };
}
