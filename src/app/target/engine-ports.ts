// Builds the interfaces (ports) that the engine needs for a run, from the real drivers.
import type { NodeName } from "../../core/model/address.ts";
import type { LiveInventory } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { makeReason } from "../../core/model/reason.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import { withPlannedProcesses } from "../../core/plan/common/planned-processes.ts";
import { commandsInPlan, hasLiveSteps, nodesOfStage, listLockedNodes } from "../../core/plan/common/steps.ts";
import { withKeyProgress } from "../../drivers/system/key-progress.ts";
import { systemProcesses } from "../../drivers/system/processes.ts";
import {
  failpointsFromEnvironment,
  systemClock,
  systemRandomness,
  threadPoolKeyGenerator,
} from "../../drivers/system/system-ports.ts";
import type { EnginePorts } from "../../engine/ports/engine-ports.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import type { EtcdPorts } from "../../engine/steps/processes/etcd-target.ts";
import { plannedEtcdMembers } from "../../engine/steps/processes/members.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { gatherLiveInventory } from "../snapshot/gather.ts";
import { toolVersion } from "../version.ts";
import { archivesOfPlan } from "./archive-of-plan.ts";
import { stateOfNodes, storeOfNodes } from "./node-ports.ts";
import type { Place, PlaceStore } from "./place.ts";
import { profileOfPlan, type ProfileChoice } from "./profile-registry.ts";
import { type Readers, localReaders, readersOfNodes, routedStore } from "./routed-store.ts";
import { runCopies } from "./run-copies.ts";
import { listWorkers, mainState, placeOfNode, type Target, singlePlace } from "./target.ts";

/** What a run need not find out again if it starts right after its snapshot. No guard compares these values. */
export interface RecentReads {
  /** The monotonic time of the snapshot, in ms. */
  readonly elapsedMs: number;
  readonly inventories: ReadonlyMap<NodeName, LiveInventory>;
  /** The URLs of the API servers that did not report their time during an outage. */
  readonly silentServers: ReadonlySet<string>;
  /** True if no run was open after the snapshot. The engine checks that again under the lock. */
  readonly hasNoOpenRun?: boolean;
}

/** A node's name and the connection through which its files and processes are accessed, locally or over SSH. */
export interface NamedPlace {
  readonly place: Place;
  readonly name: NodeName;
  /** The link targets that a plan allows. `resume` and `rollback` have no option for them. */
  readonly allowLinksTo?: readonly string[];
}

export type Stores = ReadonlyMap<NodeName, PlaceStore>;

/** Opens the file store of each node in `nodes`, runs `action` with the stores, and closes them. */
export async function withStores<T>(
  nodes: readonly NamedPlace[],
  action: (stores: Stores) => Promise<T>,
): Promise<T> {
  const stores = new Map(
    nodes.map(({ place, name, allowLinksTo }) => [name, place.openStore(name, allowLinksTo)]),
  );
  try {
    return await action(stores);
  } finally {
    for (const store of stores.values()) store.close();
  }
}

/**
 * Runs `action` with the interfaces that the engine needs to apply `plan` on all of its nodes.
 * A node that is needed only to query its etcd member is neither locked nor written to.
 */
export async function withPlan<T>(
  target: Target,
  plan: Plan,
  action: (ports: EnginePorts, stores: Stores) => Promise<T>,
  known?: RecentReads["inventories"],
): Promise<T> {
  const own = listAffectedNodes(plan);
  const servers = [...plannedEtcdMembers({ plan }), ...(plan.nodes?.routing?.backends ?? [])];
  const all = resolvePlaces(target, [...own, ...servers.map(({ node }) => node)]);
  const opened = hasLiveSteps(plan) ? await livePorts(all, plan, target.choice, known) : null;
  const live = opened && (await withEndpointClients(target, plan, opened));
  const nodes = resolvePlaces(target, own);
  // Also open nodes that are only read. Querying an etcd member needs a certificate from the CA on its node, and the API stages
  // read certificates and kubeconfigs of further nodes. These nodes are neither locked nor written to.
  const read = resolvePlaces(target, [
    ...all.map(({ name }) => name),
    ...(plan.stages ?? []).flatMap(nodesOfStage),
    ...(plan.repair?.place.id === "cluster" ? plan.repair.place.servers.map(({ node }) => node) : []),
  ]);
  return withStores(withLinksOf(plan, read), async (stores) => {
    const ports = buildEnginePorts(target, { nodes, stores, live });
    if (plan.repair) {
      const { connectPlanApi } = await import("./cluster-apis.ts");
      const api = await connectPlanApi(target, ports.store, plan.repair.place);
      return action({ ...ports, api }, stores).finally(() => api.close());
    }
    const archives = await archivesOfPlan(plan, ports.failpoints);
    const loadBalancer = target.cluster?.loadBalancer && {
      loadBalancer: (await import("./load-balancer.ts")).openLoadBalancer(target),
    };
    return action(
      { ...ports, ...archives, ...loadBalancer, ...(await apiPorts(target, plan, ports)) },
      stores,
    );
  });
}

/** Adds the workers from which the run only probes an endpoint. They are not contacted yet, so they cannot block a resume. */
async function withEndpointClients(
  target: Target,
  { nodes }: Plan,
  opened: ReadonlyMap<NodeName, LiveNodePorts>,
): Promise<ReadonlyMap<NodeName, LiveNodePorts>> {
  const clients = (nodes?.routing?.endpoints ?? [])
    .flatMap((one) => one.clients)
    .filter((node) => !opened.has(node));
  const all = new Map(opened);
  for (const { name, place } of resolvePlaces(target, clients)) {
    const port = await place.live({ node: name, processes: [], etcd: null, runtimeEndpoint: null }, {});
    if (port !== null) all.set(name, port);
  }
  return all;
}

async function apiPorts(
  target: Target,
  { stages, phases }: Plan,
  { store }: EnginePorts,
): Promise<Pick<EnginePorts, "apis">> {
  const isNeeded = stages !== undefined || phases.some(({ id }) => id === "configure");
  if (!isNeeded || !target.places.some(({ canConnect }) => canConnect)) return {};
  return { apis: (await import("./cluster-apis.ts")).openClusterApis(target, store) };
}

/** Runs `action` with interfaces that access only the files on a plan's nodes. No process is contacted. */
export async function withFilesOf<T>(
  target: Target,
  plan: Plan,
  action: (ports: EnginePorts) => Promise<T>,
): Promise<T> {
  const nodes = resolvePlaces(target, listAffectedNodes(plan));
  return withStores(withLinksOf(plan, nodes), (stores) =>
    action(buildEnginePorts(target, { nodes, stores, live: null })),
  );
}

/** Lets the stores of `nodes` write through the symbolic links that were allowed when `plan` was made. */
export function withLinksOf({ request }: Plan, nodes: readonly NamedPlace[]): readonly NamedPlace[] {
  return nodes.map((node) => ({ ...node, allowLinksTo: request.allowLinksTo }));
}

/**
 * Returns the names of the nodes on which a plan reads or writes files or runs steps. The list may contain duplicates. Reading a
 * certificate that an external CA has signed does not count.
 */
export function listAffectedNodes(plan: Plan): readonly NodeName[] {
  if (plan.repair?.place.id === "global") return [];
  return [
    ...plan.guards
      .map(({ address }) => parseAddress(address))
      .flatMap(({ store, node }) => (store === "answer" ? [] : [node])),
    ...plan.phases.flatMap(({ nodes }) => nodes.map(({ node }) => node)),
    ...(plan.stages ?? []).flatMap(listLockedNodes),
  ];
}

/**
 * Returns the target's nodes that are named in `names`, sorted and without duplicates.
 * @throws AppError `plan-invalid` for an unknown node
 */
export function resolvePlaces(target: Target, names: readonly NodeName[]): readonly NamedPlace[] {
  return [...new Set(names)].toSorted().map((name) => ({ name, place: placeOfNode(target, name) }));
}

interface Opened {
  readonly nodes: readonly NamedPlace[];
  readonly stores: Stores;
  readonly live: ReadonlyMap<NodeName, LiveNodePorts> | null;
}

/**
 * Returns the engine's interfaces for the nodes in `names` (default: all nodes), restricted to journals and locks. They give no
 * access to certificates or processes.
 */
export function statePorts(
  target: Target,
  names: readonly NodeName[] = target.places.map(({ nodeName = "" }) => nodeName),
): EnginePorts {
  return buildEnginePorts(target, { nodes: resolvePlaces(target, names), stores: new Map(), live: null });
}

export function buildEnginePorts(target: Target, { nodes, stores, live }: Opened): EnginePorts {
  return {
    ...systemPorts(),
    store: routedStore(storeOfNodes(stores), buildReaders(target, stores)),
    ...(target.kind !== "cluster"
      ? singleNodePorts(target)
      : clusterRunPorts(target, target.cluster.name, nodes)),
    failpoints: failpointsFromEnvironment(target.environment),
    audience: { emit: () => {} },
    findPlanProfile: (plan) => profileOfPlan(plan)?.profile ?? null,
    toolVersion,
    ...(live === null ? {} : { live: (node: NodeName) => liveOn(live, node) }),
  };
}

export function systemPorts(): Omit<EtcdPorts, "store"> {
  return {
    clock: systemClock,
    randomness: systemRandomness,
    keys: withKeyProgress(threadPoolKeyGenerator()),
  };
}

/**
 * Returns the functions that read externally signed certificates and their private keys.
 * The keys are read from the target's state directory for a single node, and from each node for a cluster.
 */
export function buildReaders(
  { kind, stateDirectory }: Target,
  stores: Parameters<typeof readersOfNodes>[0],
): Readers {
  return kind === "cluster" ? readersOfNodes(stores) : localReaders(stateDirectory);
}

type RunPorts = Pick<EnginePorts, "state" | "locks" | "copies" | "processes">;

/**
 * Returns the run ports for a single node. The lock is in the node's own state directory, even if runs are stored elsewhere.
 * A target with only a kubeconfig has its lock in the target's state directory.
 */
function singleNodePorts(target: Target): RunPorts {
  if (target.kind === "kubeconfig") return { processes: systemProcesses(), state: mainState(target) };
  return {
    processes: singlePlace(target).processes ?? systemProcesses(),
    state: mainState(target),
    locks: target.places.map((place) => ({ node: null, state: place.state("") })),
  };
}

/**
 * Returns the run ports for a cluster. The operator's machine stores plans and journals. Each node stores its backups, its
 * pending keys, a lock, and copies from which another operator can take over.
 */
function clusterRunPorts(target: Target, cluster: string, nodes: readonly NamedPlace[]): RunPorts {
  const main = mainState(target);
  const part = clusterStateSubdirectory(cluster);
  const runs = new Map(nodes.map(({ place, name }) => [name, place.state(part)]));
  const own = new Map(nodes.map(({ place, name }) => [name, place.state("")]));
  // The same path on another machine is a different directory.
  const isHere = (name: NodeName): boolean => placeOfNode(target, name).isRemote !== true;
  // If Perennial runs on one of the nodes, that node's state directory is the main one and needs no copy.
  const others = [...runs].flatMap(([name, { path }]) => (isHere(name) && path === main.path ? [] : [name]));
  const workers = new Set(listWorkers(target));
  const copied = others.toSorted((a, b) => Number(workers.has(a)) - Number(workers.has(b)));
  return {
    processes: systemProcesses(),
    state: stateOfNodes(main, { runs, own }),
    locks: [
      { node: null, state: main },
      ...[...own].map(([node, state]) => ({ node, state, isHere: isHere(node) })),
    ],
    copies: runCopies({ main, nodes: runs, copied, self: () => systemProcesses().self() }),
  };
}

function liveOn(live: ReadonlyMap<NodeName, LiveNodePorts>, node: NodeName): LiveNodePorts {
  const found = live.get(node);
  if (found) return found;
  throw new AppError("plan-invalid", {
    path: node,
    reason: makeReason("processes-inaccessible", { node }),
  });
}

/**
 * Opens the live ports of the nodes, or returns null in files-only mode. It first restores manifests that an interrupted restart
 * moved away, because discovery would otherwise miss their processes.
 */
async function livePorts(
  nodes: readonly NamedPlace[],
  plan: Plan,
  { params }: ProfileChoice,
  known: RecentReads["inventories"] | undefined,
): Promise<ReadonlyMap<NodeName, LiveNodePorts> | null> {
  const { discoverLive } = await import("../../drivers/discovery/processes/live.ts");
  const commands = commandsInPlan(plan);
  const loaded = profileOfPlan(plan);
  const choice = { id: plan.profile.id, params, ...(loaded && { loaded }) };
  const dialled = nodes.filter(({ place }) => place.canConnect);
  const found = await inParallel(dialled, maxConcurrentNodes, async ({ place, name }) => {
    const discover = (): Promise<LiveInventory> => gatherLiveInventory(place, choice, discoverLive);
    const open = (inventory: LiveInventory) =>
      place.live(withPlannedProcesses(inventory, plan, name), commands);
    const port = await open(known?.get(name) ?? (await discover()));
    const isComplete = port === null || (await port.processes.restore()).length === 0;
    const whole = isComplete ? port : await open(await discover());
    return whole === null ? [] : [[name, whole] as const];
  });
  return dialled.length === 0 ? null : new Map(found.flat());
}
