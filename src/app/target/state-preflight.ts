// Checks the free space in the state directories before a run. A journal that cannot be written stops the run midway, and a backup
// of etcd that fills a node's disk makes its kubelet evict pods.
import type { NodeName } from "../../core/model/address.ts";
import { distinct } from "../../core/model/distinct.ts";
import { AppError, type ErrorParams } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import { findUsedReserve, type NodeDisk } from "../../core/plan/common/disk-reserve.ts";
import {
  lockStateSpace,
  estimateNodeSpace,
  estimateStateSpace,
  type StateSpace,
} from "../../core/plan/common/state-space.ts";
import { listNodeSteps } from "../../core/plan/common/steps.ts";
import { diskSpaceAt, type DiskSpace } from "../../drivers/files/disk-space.ts";
import type { EnginePorts } from "../../engine/ports/engine-ports.ts";
import type { Store } from "../../engine/ports/store.ts";
import { willCopyFiles } from "../../engine/steps/files/snapshot.ts";
import { allInOrder, inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { placeOfNode, type Target } from "./target.ts";

type Shortage = ErrorParams["state-full"];

/** A directory that the run writes to. */
interface Destination extends Pick<Shortage, "path" | "keeps" | "node"> {
  readonly disk: DiskSpace | NodeDisk;
  /** The space for everything except etcd's data. */
  readonly need: StateSpace;
  /** Set if a streamed snapshot is stored here. */
  readonly holdsSnapshot?: true;
  /** The nodes whose copied etcd files are stored here. */
  readonly holdsCopiesOf: readonly NodeName[];
}

/**
 * Checks that there is enough free disk space on this machine and on each running node. A disk that cannot be measured passes. A
 * disk can still fill up later, in which case the run stops and can be rolled back.
 * @throws AppError `state-full`
 */
export async function preflightState(target: Target, plan: Plan, ports: EnginePorts): Promise<void> {
  const steps = ports.live === undefined ? [] : listNodeSteps(plan);
  const nodes = distinct(steps.map(({ node }) => node)).filter(
    (node) => placeOfNode(target, node).canConnect,
  );
  const snapshots = steps.flatMap(({ node, step }) =>
    step.kind === "snapshot" && nodes.includes(node) ? { node, step } : [],
  );
  const [here, onNodes, members] = await allInOrder([
    measureHere(target, plan, { ports, nodes }),
    measureNodes(target, plan, { ports, nodes }),
    inParallel(snapshots, maxConcurrentNodes, async ({ node, step }) => {
      const { dataDirectory } = step;
      const size =
        dataDirectory === null ? undefined : await ports.live?.(node).etcd.size?.({ ...step, dataDirectory });
      return { node, step, database: 0, all: 0, ...size };
    }),
  ]);
  const [first] = members;
  const find = (etcdBytes: (destination: Destination) => number): Shortage | undefined =>
    [...here, ...onNodes].flatMap((one) => findShortage(one, etcdBytes(one)) ?? [])[0];
  const withSnapshot = find(({ holdsSnapshot }) => (holdsSnapshot && first ? first.database : 0));
  const withCopies = find(({ holdsCopiesOf }) =>
    members.reduce((sum, { node, all }) => sum + (holdsCopiesOf.includes(node) ? all : 0), 0),
  );
  // The prediction can take seconds, so it is made only if it matters.
  if (withSnapshot === undefined && withCopies === undefined) return;
  const shortage =
    first && (await willCopyFiles({ plan, ports }, first.node, first.step)) ? withCopies : withSnapshot;
  if (shortage !== undefined) throw new AppError("state-full", shortage);
}

interface RunningNodes {
  readonly ports: EnginePorts;
  readonly nodes: readonly NodeName[];
}

/** Measures the main state directory, and the local lock directories on other file systems. */
async function measureHere(
  target: Target,
  plan: Plan,
  { ports, nodes }: RunningNodes,
): Promise<readonly Destination[]> {
  const { kind, places, stateDirectory: path } = target;
  const space = diskSpaceAt(path);
  const sizes = kind !== "cluster" ? await readWrittenSizes(plan, ports.store) : new Map<string, number>();
  const local = nodes.filter((node) => placeOfNode(target, node).isRemote !== true);
  const [node] = local;
  const withThresholds = node === undefined ? null : await ports.live?.(node).readDisk?.(path);
  const locks = places
    .filter(({ isLocal }) => isLocal)
    .map((place) => place.state("").path)
    .map((lock) => ({ path: lock, disk: diskSpaceAt(lock) }))
    .filter(({ disk }) => disk.device !== space.device);
  return [
    {
      path,
      keeps: "run",
      ...(withThresholds && node !== undefined && { node }),
      disk: withThresholds ?? space,
      need: estimateStateSpace(plan, sizes, space.blockBytes),
      holdsSnapshot: true,
      holdsCopiesOf: local,
    },
    ...locks.map((lock): Destination => ({
      ...lock,
      keeps: "lock",
      need: lockStateSpace,
      holdsCopiesOf: [],
    })),
  ];
}

/** Measures the directories in which the nodes of a cluster keep their own backups. */
async function measureNodes(
  target: Target,
  plan: Plan,
  { ports, nodes }: RunningNodes,
): Promise<readonly Destination[]> {
  if (target.kind !== "cluster") return [];
  const found = await inParallel(nodes, maxConcurrentNodes, async (node): Promise<readonly Destination[]> => {
    const place = placeOfNode(target, node);
    const { path } = place.state(clusterStateSubdirectory(target.cluster.name));
    const disk = await ports.live?.(node).readDisk?.(path);
    const holdsCopiesOf = place.isRemote ? [node] : [];
    return disk
      ? [{ path, keeps: "backup", node, disk, need: estimateNodeSpace(plan, node), holdsCopiesOf }]
      : [];
  });
  return found.flat();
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

/** Only etcd's data has to leave the kubelet's reserve free. The rest is small, and a repair cannot do without it. */
function findShortage({ path, keeps, node, disk, need }: Destination, etcdBytes: number): Shortage | null {
  const { path: on, freeBytes, freeFiles } = disk;
  const place = { path, keeps, on, ...(node !== undefined && { node }) };
  if (freeBytes !== null && freeBytes < need.bytes)
    return { ...place, lacks: "bytes", needed: need.bytes + etcdBytes, free: freeBytes };
  if (freeFiles !== null && freeFiles < need.files)
    return { ...place, lacks: "inodes", needed: need.files, free: freeFiles };
  if (etcdBytes === 0) return null;
  const forEtcd = { ...place, lacks: "bytes", needed: need.bytes + etcdBytes, isForEtcd: true } as const;
  if ("thresholds" in disk) {
    const reserve = findUsedReserve(disk, forEtcd.needed);
    if (reserve !== null) return { ...forEtcd, free: disk.availableBytes, reserve };
  }
  return freeBytes !== null && freeBytes < forEtcd.needed ? { ...forEtcd, free: freeBytes } : null;
}
