// Checks the free space in the state directory before a run, because a journal that cannot be written stops the run midway.
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { lockStateSpace, estimateStateSpace, type StateSpace } from "../../core/plan/common/state-space.ts";
import { nodesOfSteps, snapshotSteps } from "../../core/plan/common/steps.ts";
import { diskSpaceAt, type DiskSpace } from "../../drivers/files/disk-space.ts";
import type { EnginePorts } from "../../engine/ports/engine-ports.ts";
import type { Store } from "../../engine/ports/store.ts";
import type { Target } from "./target.ts";

/**
 * Checks that there is enough free disk space for the state directory and the local lock files. For a cluster, backups are stored
 * on the nodes and are not counted. The disk can still fill up later, in which case the run stops and can be rolled back.
 * @throws AppError `state-full`
 */
export async function preflightState(
  target: Target,
  plan: Plan,
  { store, live }: Pick<EnginePorts, "store" | "live">,
): Promise<void> {
  const { kind, places, stateDirectory: path } = target;
  const space = diskSpaceAt(path);
  const sizes = kind !== "cluster" ? await readWrittenSizes(plan, store) : new Map<string, number>();
  refuseFull(space, estimateStateSpace(plan, sizes, space.blockBytes, await savedBytes(plan, live)), {
    path,
    keeps: "run",
  });
  for (const place of places.filter(({ isLocal }) => isLocal)) {
    const lock = place.state("").path;
    const lockSpace = diskSpaceAt(lock);
    if (lockSpace.device !== space.device)
      refuseFull(lockSpace, lockStateSpace, { path: lock, keeps: "lock" });
  }
}

/** Estimates the size of the etcd backup: the database for a snapshot, or all files for a local copy of a stopped member. */
async function savedBytes(plan: Plan, live: EnginePorts["live"]): Promise<number> {
  const [step] = snapshotSteps(plan);
  const directory = step?.dataDirectory ?? null;
  const node = step && nodesOfSteps(plan).get(step.id);
  if (live === undefined || node === undefined || directory === null) return 0;
  const { etcd, processes } = live(node);
  const size = await etcd.size?.(directory);
  if (size === undefined) return 0;
  const { instances } = await processes.observe("etcd");
  const isRunning = instances.some(({ state }) => state === "running");
  return isRunning || plan.nodes !== undefined ? size.database : size.all;
}

/** Returns the current sizes in bytes of the existing objects that the plan writes, keyed by `formatAddress`. */
export async function readWrittenSizes(plan: Plan, store: Store): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  for (const { address } of plan.guards.filter(({ use }) => use === "written")) {
    const observation = await store.read(parseAddress(address));
    if (observation.state === "absent") continue;
    sizes.set(address, observation.bytes.length);
    observation.bytes.fill(0);
  }
  return sizes;
}

function refuseFull(
  { path: on, freeBytes, freeFiles }: DiskSpace,
  need: StateSpace,
  target: { readonly path: string; readonly keeps: "run" | "lock" },
): void {
  if (freeBytes !== null && freeBytes < need.bytes)
    throw new AppError("state-full", { ...target, on, lacks: "bytes", needed: need.bytes, free: freeBytes });
  if (freeFiles !== null && freeFiles < need.files)
    throw new AppError("state-full", { ...target, on, lacks: "inodes", needed: need.files, free: freeFiles });
}
