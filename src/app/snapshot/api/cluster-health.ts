// Reads what `verify` needs from the API. Three readers run in parallel and share their lists.
import {
  type HeldTrust,
  findBrokenTrust,
  findHeldTrust,
  listTrustDomains,
} from "../../../core/checks/verify/pod-trust.ts";
import type {
  ClusterScan,
  ObservationResult,
  RunningState,
} from "../../../core/model/checks/verification.ts";
import type { LiveFacts } from "../../../core/model/cluster/live.ts";
import type { BrokenTrust } from "../../../core/model/cluster/pod-trust.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import type { ApiAccess } from "../../../core/model/plan/live-step.ts";
import type { CopyStage, Survey } from "../../../core/model/plan/stage.ts";
import { draftStages } from "../../../core/plan/copies/stages.ts";
import {
  type ShareLists,
  createSharedLists,
  streamedResources,
} from "../../../drivers/kubernetes/shared-lists.ts";
import { openProbes } from "../../../drivers/network/probes.ts";
import type { LiveNodePorts } from "../../../engine/ports/live.ts";
import type { SearchObserver } from "../../../engine/stages/survey.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import type { NamedPlace } from "../../target/engine-ports.ts";
import { findOtherCluster, selectedKubeconfig } from "../../target/target.ts";
import { probeReadOnlyNode } from "../probes/read-only-node.ts";
import type { SnapshotWithFacts } from "../snapshot.ts";
import { readTrustHistory } from "../trust-history.ts";
import { type AdminApiAccess, openAdminAccess, sweepCluster, verifyApiWrite } from "./admin-access.ts";
import { type InClusterRequest, readOwnCluster } from "./in-cluster.ts";
import { previewStages, stagesFor } from "./stage-previews.ts";

export interface HealthRequest extends Omit<InClusterRequest, "probes"> {
  readonly withinMs: number;
  /** True to skip the test write to the API. */
  readonly isReadOnly: boolean;
}

export interface ClusterHealth {
  readonly api: ApiCheckResults;
  readonly copies: CopySearch | null;
  /** Null for a hosted control plane, and if a kubeconfig selects another cluster. */
  readonly inCluster: Awaited<ReturnType<typeof readOwnCluster>> | null;
  /** The listeners on the nodes of distributions that renew their own certificates. */
  readonly readOnlyNodes: readonly RunningState[];
}

/** @throws the signal's reason */
export async function readClusterHealth(
  snapshot: SnapshotWithFacts,
  request: HealthRequest,
): Promise<ClusterHealth> {
  const { target, facts, nodes } = snapshot;
  const { scope } = request;
  const run = createSharedLists();
  const readInside = (share?: ShareLists) => readOwnCluster(snapshot, { ...request, probes: true }, share);
  const isSkipped =
    target.places.some(({ storesObjects }) => storesObjects) || findOtherCluster(target) !== null;
  // The operator's kubeconfig can have other permissions, and can name another server.
  const isShared = selectedKubeconfig(target) === null;
  const [api, copies, inCluster, readOnlyNodes] = await Promise.all([
    run(["pods"], (share) => runApiChecks(snapshot, request, share)),
    run(streamedResources, (share) => searchCopies(snapshot, request, share)),
    isSkipped ? null : isShared ? run(listUnscopedResources(scope), readInside) : readInside(),
    inParallel(
      nodes.filter(({ live }) => live === null),
      maxConcurrentNodes,
      ({ name, place: { dial } }) => probeReadOnlyNode(facts, name, openProbes(dial ? { dial } : {})),
    ),
  ]);
  return { api, copies, inCluster, readOnlyNodes };
}

/** Returns the streamed resources that the check of `scope` still lists in full. */
function listUnscopedResources({ namespaces, selector }: HealthRequest["scope"]): typeof streamedResources {
  if (namespaces.length > 0) return ["definitions"];
  return streamedResources.filter((one) => selector === null || (one !== "secrets" && one !== "configmaps"));
}

export interface CopySearch {
  readonly stages: readonly CopyStage[];
  /** False for a hosted control plane, whose plans have no API stages. */
  readonly isPlanned: boolean;
  readonly server: ApiAccess;
  readonly surveys: readonly Survey[];
  readonly broken: readonly BrokenTrust[];
}

/**
 * Searches for outdated copies with the rules of `renew` without options, and compares what the pods have loaded with the servers
 * in the same pass. Returns null if no node has credentials for the API.
 */
async function searchCopies(
  snapshot: SnapshotWithFacts,
  { withinMs, signal }: HealthRequest,
  share: ShareLists,
): Promise<CopySearch | null> {
  const { facts, live, at } = snapshot;
  const selection = {
    request: { names: [], all: false, withinSeconds: withinMs / 1000 },
    replaced: new Set<string>(),
  };
  const planned = stagesFor(snapshot, selection);
  // Draft the stages for a hosted control plane too, to report the objects that contain its old CA certificate.
  const stages = planned.length > 0 ? planned : draftStages({ facts, live, ...selection });
  const [server] = stages[0]?.place.id === "cluster" ? stages[0].place.servers : [];
  if (server === undefined) return null;
  const { rotations, updates } = await readTrustHistory(snapshot);
  const domains = listTrustDomains(facts, live, rotations);
  const held: HeldTrust[] = [];
  let pods: readonly Pod[] = [];
  const observer: SearchObserver = {
    onObject: (object) => void held.push(...findHeldTrust(object, domains)),
    onPods: (listed) => void (pods = listed),
  };
  const surveys = await previewStages(snapshot, stages, { signal, observer, share });
  signal.throwIfAborted();
  return {
    stages,
    isPlanned: planned.length > 0,
    server,
    surveys,
    broken: findBrokenTrust(held, pods, { updates, at }),
  };
}

/** A running node whose processes and listeners have been queried. */
interface Running extends NamedPlace {
  readonly live: LiveFacts;
  readonly port: LiveNodePorts;
}

export interface ApiCheckResults {
  readonly isReadOnly: boolean;
  readonly writes: ReadonlyMap<string, ObservationResult<true>>;
  readonly admins: ReadonlyMap<string, AdminApiAccess["admin"]>;
  readonly sweep: { readonly node: string; readonly answer: ObservationResult<ClusterScan> };
}

/** Makes a test write through every API server, and calls `sweepCluster` through the first one that responds. */
async function runApiChecks(
  snapshot: SnapshotWithFacts,
  request: HealthRequest,
  share: ShareLists,
): Promise<ApiCheckResults> {
  const { facts, store } = snapshot;
  const nodes = snapshot.nodes.flatMap(({ place, name, live }): readonly Running[] =>
    live === null ? [] : [{ place, name, live: live.facts, port: live.port }],
  );
  const opened = await Promise.all(
    nodes.map(async (node): Promise<readonly (Running & { readonly api: AdminApiAccess })[]> => {
      const api = await openAdminAccess({ facts, live: node.live }, { store, dial: node.place.dial });
      return api ? [{ ...node, api }] : [];
    }),
  );
  const servers = opened.flat();
  try {
    const writes = request.isReadOnly
      ? []
      : await Promise.all(
          servers.map(async ({ name, port, api }): Promise<readonly [string, ObservationResult<true>]> => [
            name,
            await verifyApiWrite(port.api, api, request.signal),
          ]),
        );
    return {
      isReadOnly: request.isReadOnly,
      writes: new Map(writes),
      admins: new Map(servers.map(({ name, api }) => [name, api.admin])),
      sweep: await sweepThroughAny(servers, request, share),
    };
  } finally {
    for (const { api } of servers) api.forget();
  }
}

async function sweepThroughAny(
  servers: readonly (Running & { readonly api: AdminApiAccess })[],
  { at, signal }: HealthRequest,
  share: ShareLists,
): Promise<ApiCheckResults["sweep"]> {
  const starts = servers.flatMap(({ live }) =>
    [...live.processes.values()].flatMap((one) => one.startedAt ?? []),
  );
  const startedAt = starts.length === 0 ? null : Math.max(...starts);
  let last: ApiCheckResults["sweep"] = {
    node: servers[0]?.name ?? "",
    answer: { state: "skipped", because: "no-identity" },
  };
  for (const { name, api } of servers) {
    last = { node: name, answer: await sweepCluster(api, { at, startedAt, signal }, share) };
    if (hasListedNodes(last.answer)) return last;
  }
  return last;
}

export function hasListedNodes(sweep: ObservationResult<ClusterScan>): boolean {
  return sweep.state === "seen" && sweep.value.nodes.state === "seen";
}
