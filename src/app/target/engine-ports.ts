// Builds the interfaces (ports) that the engine needs for a run, from the real drivers.
import { profileOfPlan } from "./profile-registry.ts";
import { parseAddress, type NodeName } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import type { LiveInventory } from "../../core/model/live.ts";
import type { Plan } from "../../core/model/plan.ts";
import { clusterStateSubdirectory } from "../../core/model/state-paths.ts";
import { makeReason } from "../../core/model/reason.ts";
import { withPlannedProcesses } from "../../core/plan/planned-processes.ts";
import { commandsInPlan, hasLiveSteps, nodesOfStage, listLockedNodes } from "../../core/plan/steps.ts";
import { systemProcesses } from "../../drivers/shared/processes.ts";
import {
  failpointsFromEnvironment,
  systemClock,
  systemRandomness,
  threadPoolKeyGenerator,
} from "../../drivers/shared/system-ports.ts";
import type { EtcdPorts } from "../../engine/steps/processes/etcd-target.ts";
import { plannedEtcdMembers } from "../../engine/steps/processes/members.ts";
import type { EnginePorts } from "../../engine/ports/engine-ports.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import { archivesOfPlan } from "./archive-of-plan.ts";
import { type ProfileChoice, gatherLiveInventory } from "../snapshot/gather.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { stateOfNodes, storeOfNodes } from "./node-ports.ts";
import type { Place, PlaceStore } from "./place.ts";
import { type Readers, localReaders, readersOfNodes, routedStore } from "./routed-store.ts";
import { runCopies } from "./run-copies.ts";
import { mainState, placeOfNode, type Session, singlePlace } from "./target.ts";
import { toolVersion } from "../version.ts";

/** A node's name and the connection through which its files and processes are accessed, locally or over SSH. */
export interface NamedPlace {
  readonly place: Place;
  readonly name: NodeName;
}

export type Stores = ReadonlyMap<NodeName, PlaceStore>;

/** Opens the file store of each node in `nodes`, runs `action` with the stores, and closes them. */
export async function withStores<T>(
  nodes: readonly NamedPlace[],
  action: (stores: Stores) => Promise<T>,
): Promise<T> {
  const stores = new Map(nodes.map(({ place, name }) => [name, place.openStore(name)]));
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
  session: Session,
  plan: Plan,
  action: (ports: EnginePorts, stores: Stores) => Promise<T>,
): Promise<T> {
  const own = listAffectedNodes(plan);
  const all = resolvePlaces(session, [...own, ...plannedEtcdMembers({ plan }).map(({ node }) => node)]);
  const live = hasLiveSteps(plan) ? await livePorts(all, plan, session.choice) : null;
  const nodes = resolvePlaces(session, own);
  // Also open nodes that are only read. Querying an etcd member needs a certificate from the CA on its node, and the API stages
  // read certificates and kubeconfigs of further nodes. These nodes are neither locked nor written to.
  const read = resolvePlaces(session, [
    ...all.map(({ name }) => name),
    ...(plan.stages ?? []).flatMap(nodesOfStage),
    ...(plan.repair?.place.id === "cluster" ? plan.repair.place.servers.map(({ node }) => node) : []),
  ]);
  return withStores(read, async (stores) => {
    const ports = buildEnginePorts(session, { nodes, stores, live });
    if (plan.repair) {
      const { connectPlanApi } = await import("./cluster-apis.ts");
      const api = await connectPlanApi(session, ports.store, plan.repair.place);
      return action({ ...ports, api }, stores).finally(() => api.close());
    }
    const archives = await archivesOfPlan(plan, ports.failpoints);
    return action({ ...ports, ...archives, ...(await apiPorts(session, plan, ports)) }, stores);
  });
}

async function apiPorts(
  session: Session,
  { stages }: Plan,
  { store }: EnginePorts,
): Promise<Pick<EnginePorts, "apis">> {
  if (stages === undefined || !session.places.some(({ canConnect }) => canConnect)) return {};
  return { apis: (await import("./cluster-apis.ts")).openClusterApis(session, store) };
}

/** Runs `action` with interfaces that access only the files on a plan's nodes. No process is contacted. */
export async function withFilesOf<T>(
  session: Session,
  plan: Plan,
  action: (ports: EnginePorts) => Promise<T>,
): Promise<T> {
  const nodes = resolvePlaces(session, listAffectedNodes(plan));
  return withStores(nodes, (stores) => action(buildEnginePorts(session, { nodes, stores, live: null })));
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
 * Returns the session's nodes that are named in `names`, sorted and without duplicates.
 * @throws AppError `plan-invalid` for an unknown node
 */
export function resolvePlaces(session: Session, names: readonly NodeName[]): readonly NamedPlace[] {
  return [...new Set(names)].toSorted().map((name) => ({ name, place: placeOfNode(session, name) }));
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
  session: Session,
  names: readonly NodeName[] = session.places.map(({ nodeName = "" }) => nodeName),
): EnginePorts {
  return buildEnginePorts(session, { nodes: resolvePlaces(session, names), stores: new Map(), live: null });
}

export function buildEnginePorts(session: Session, { nodes, stores, live }: Opened): EnginePorts {
  return {
    ...systemPorts(),
    store: routedStore(storeOfNodes(stores), buildReaders(session, stores)),
    ...(session.cluster === null
      ? singleNodePorts(session)
      : clusterRunPorts(session, session.cluster.name, nodes)),
    failpoints: failpointsFromEnvironment(session.environment),
    audience: { emit: () => {} },
    findPlanProfile: (plan) => profileOfPlan(plan)?.profile ?? null,
    toolVersion,
    ...(live === null ? {} : { live: (node: NodeName) => liveOn(live, node) }),
  };
}

export function systemPorts(): Omit<EtcdPorts, "store"> {
  return { clock: systemClock, randomness: systemRandomness, keys: threadPoolKeyGenerator() };
}

/**
 * Returns the functions that read externally signed certificates and their private keys.
 * The keys are read from the session's state directory for a single node, and from each node for a cluster.
 */
export function buildReaders({ cluster, stateDirectory }: Session, stores: Stores): Readers {
  return cluster === null ? localReaders(stateDirectory) : readersOfNodes(stores);
}

type RunPorts = Pick<EnginePorts, "state" | "locks" | "copies" | "processes">;

/**
 * Returns the run ports for a single node. The lock is in the node's own state directory, even if runs are stored elsewhere.
 * A session with only a kubeconfig has its lock in the session's state directory.
 */
function singleNodePorts(session: Session): RunPorts {
  if (session.kubeconfigOnly) return { processes: systemProcesses(), state: mainState(session) };
  return {
    processes: singlePlace(session).processes ?? systemProcesses(),
    state: mainState(session),
    locks: session.places.map((place) => ({ node: null, state: place.state("") })),
  };
}

/**
 * Returns the run ports for a cluster. The operator's machine stores plans and journals. Each node stores its backups, its
 * pending keys, a lock, and copies from which another operator can take over.
 */
function clusterRunPorts(session: Session, cluster: string, nodes: readonly NamedPlace[]): RunPorts {
  const main = mainState(session);
  const part = clusterStateSubdirectory(cluster);
  const runs = new Map(nodes.map(({ place, name }) => [name, place.state(part)]));
  const own = new Map(nodes.map(({ place, name }) => [name, place.state("")]));
  // The same path on another machine is a different directory.
  const isHere = (name: NodeName): boolean => placeOfNode(session, name).isRemote !== true;
  // If Perennial runs on one of the nodes, that node's state directory is the main one and needs no copy.
  const copied = [...runs].flatMap(([name, { path }]) => (isHere(name) && path === main.path ? [] : [name]));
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
    reason: makeReason("the processes of {} cannot be reached", node),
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
): Promise<ReadonlyMap<NodeName, LiveNodePorts> | null> {
  const { discoverLive } = await import("../../drivers/discovery/live.ts");
  const commands = commandsInPlan(plan);
  const loaded = profileOfPlan(plan);
  const choice = { id: plan.profile.id, params, ...(loaded && { loaded }) };
  const dialled = nodes.filter(({ place }) => place.canConnect);
  const found = await inParallel(dialled, maxConcurrentNodes, async ({ place, name }) => {
    const inventory = async (): Promise<LiveInventory> =>
      withPlannedProcesses(await gatherLiveInventory(place, choice, discoverLive), plan, name);
    const port = await place.live(await inventory(), commands);
    const isComplete = port === null || (await port.processes.restore()).length === 0;
    const whole = isComplete ? port : await place.live(await inventory(), commands);
    return whole === null ? [] : [[name, whole] as const];
  });
  return dialled.length === 0 ? null : new Map(found.flat());
}
