// Implements `verify`: runs `check`, then verifies the running nodes, the etcd cluster and the API.
import { AppError } from "../../../core/model/errors.ts";
import type { CheckResult } from "../../../core/model/check.ts";
import { type InClusterScope, wholeCluster } from "../../../core/model/in-cluster.ts";
import type { InClusterResult } from "../../../core/model/in-cluster-result.ts";
import type { LiveFacts } from "../../../core/model/live.ts";
import type { MemberReading } from "../../../core/model/quorum.ts";
import type {
  ObservationResult,
  VerificationResult,
  RunningState,
  ClusterScan,
} from "../../../core/model/verification.ts";
import { etcdAccess, etcdClient } from "../../../core/plan/etcd-access.ts";
import { decideRestarts } from "../../../core/plan/restarts.ts";
import { worstFirst, findWorstSeverity } from "../../../core/policy/check.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import {
  etcdClusterFindings,
  etcdClusterProofs,
  buildEtcdReport,
} from "../../../core/policy/verify/cluster.ts";
import { nodeProofs, sweepProofs } from "../../../core/policy/verify/proofs.ts";
import { sweepFindings } from "../../../core/policy/verify/sweep-findings.ts";
import { verify } from "../../../core/policy/verify/verify.ts";
import { openProbes, type ProbesOptions } from "../../../drivers/health/probes.ts";
import type { LiveNodePorts } from "../../../engine/ports/live.ts";
import { evaluateStored, withRunRecords } from "../check/check.ts";
import { findLocalApiOutage } from "../../snapshot/evidence.ts";
import { adaptToOpenRotations } from "../../../core/policy/open-rotation.ts";
import { checkThroughNodes, checkWithKubeconfig, withInCluster } from "../check/check-in-cluster.ts";
import type { ReadNodes } from "../../operations/renew/plan-stages.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import { storeOfNodes } from "../../target/node-ports.ts";
import { probeReadOnlyNode } from "../../snapshot/probes/read-only-node.ts";
import type { Place } from "../../target/place.ts";
import { mergePlaceFacts, type ReadPlaces } from "../../snapshot/snapshot.ts";
import { absentMembers, readEtcd, readRunning, type RunningPlace } from "../../snapshot/live.ts";
import type { Session } from "../../target/target.ts";
import { type NamedPlace, type Stores, withStores, systemPorts } from "../../target/engine-ports.ts";
import {
  type AdminApiAccess,
  openAdminAccess,
  sweepCluster,
  verifyApiWrite,
} from "../../snapshot/api/admin-access.ts";
import { verifyCopies } from "./verify-copies.ts";
import { withNextStep } from "../check/with-next-step.ts";

export interface VerifyRequest {
  /** The current time, in ms since the epoch. */
  readonly at: number;
  readonly withinMs: number;
  /** True to skip the test write to the API. */
  readonly isReadOnly: boolean;
  /** The part of the cluster whose webhooks, Secrets and other objects are checked. Default: all of it. */
  readonly scope?: InClusterScope;
  readonly signal: AbortSignal;
}

export interface VerifyResult {
  /** The findings about both stored files and running processes. */
  readonly check: CheckResult;
  readonly proofs: readonly VerificationResult[];
}

/** A running node whose processes and listeners have been queried. */
interface Running extends NamedPlace {
  readonly live: LiveFacts;
  readonly port: LiveNodePorts;
}

/**
 * Verifies the session's nodes.
 * With a cluster file, an unreachable node is reported as a finding and does not affect the other nodes.
 * @throws AppError `needs-probe` in files-only mode, `profiles-differ`, or the error that prevents reading a single node
 */
export async function verifyPlaces(session: Session, request: VerifyRequest): Promise<VerifyResult> {
  refuseFilesOnly(session);
  const { at, signal } = request;
  const places = await readRunning(session, { at, commands: {}, isReadOnly: true });
  signal.throwIfAborted();
  const check = await evaluateStored(session, await withRunRecords(session, places), request);
  const facts = mergePlaceFacts(session, places);
  const input = { session, facts, withinMs: request.withinMs, isVerified: true };
  if (facts === null) return { check: await withNextStep(check, input), proofs: [] };
  const nodes = places.read.flatMap(({ place, name, live }): readonly Running[] =>
    live === null ? [] : [{ place, name, live: live.facts, port: live.port }],
  );
  return withStores(places.read, async (stores) => {
    const read = await readMembers(places, facts, stores);
    const readNodes = { facts, live: nodes.map(({ live }) => live), store: storeOfNodes(stores) };
    const [api, copies, inCluster] = await Promise.all([
      runApiChecks(nodes, { facts, stores, request }),
      verifyCopies(session, readNodes, request),
      verifyInCluster(session, readNodes, request),
    ]);
    const states = nodes.map(stateOf(facts, read, api));
    // Without a cluster file only one member was queried, which is not enough to evaluate the etcd cluster.
    const clusterMembers = session.cluster === null ? [] : read;
    const owned = await inParallel(places.read, maxConcurrentNodes, async ({ place, name, live }) =>
      live === null ? [{ state: await probeReadOnlyNode(facts, name, openProbes(dialOf(place))), name }] : [],
    );
    const members = states.filter(({ client }) => client !== undefined);
    const member = members.find(({ etcd }) => etcd.state === "seen") ?? members[0];
    const findings = worstFirst([
      ...states.flatMap((state) => verify(facts, state)),
      ...owned.flat().flatMap((one) => verify(facts, one.state)),
      ...etcdClusterFindings(clusterMembers, member?.client),
      ...sweepFindings(api.sweep.answer, {
        node: api.sweep.node,
        path: api.admins.get(api.sweep.node)?.path,
        at: facts.at,
      }),
      // If the API is down, `sweepCluster` has already reported that.
      ...(copies.isUnreached && !hasListedNodes(api.sweep.answer)
        ? []
        : adaptToOpenRotations(copies.findings, facts)),
      ...check.findings,
    ]);
    const proofs = [
      ...states.flatMap((state) => proofsOf(facts, state, session)),
      ...owned.flat().flatMap((one) => proofsOf(facts, one.state, session)),
      ...etcdClusterProofs(clusterMembers),
      // Without a running node, `sweepCluster` was not called.
      ...(nodes.length === 0 ? [] : sweepProofs(api.sweep.answer, facts.at)),
      ...copies.proofs,
    ];
    const worst = findWorstSeverity(findings);
    const outage =
      worst === "critical" ? await findLocalApiOutage(session, places, check.findings) : undefined;
    const ofNodes = await withNextStep({ ...check, findings, worst }, { ...input, outage });
    // If the nodes could not be listed either, the API is down or this is a worker, which the findings above already cover.
    const isShown = inCluster !== null && (inCluster.isRead || hasListedNodes(api.sweep.answer));
    return { check: isShown ? withInCluster(ofNodes, inCluster.result) : ofNodes, proofs };
  });
}

/** Checks whether the session is that of a hosted control plane, for which the inside of the cluster is not checked. */
export function isHosted({ places }: Session): boolean {
  return places.some(({ storesObjects }) => storesObjects === true);
}

async function verifyInCluster(
  session: Session,
  nodes: ReadNodes,
  { at, withinMs, scope = wholeCluster, signal }: VerifyRequest,
): Promise<{ readonly result: InClusterResult; readonly isRead: boolean } | null> {
  // With `otherCluster`, the caller checks the inside of the selected cluster.
  if (isHosted(session) || session.otherCluster !== undefined) return null;
  const request = { at, withinMs, scope, signal, probes: true };
  return session.sameCluster === undefined
    ? checkThroughNodes(session, nodes, request)
    : { result: await checkWithKubeconfig(session, request), isRead: true };
}

/** Rejects nodes in files-only mode, because verification needs running processes. */
function refuseFilesOnly({ places }: Session): void {
  const trees = places.filter(({ canConnect }) => !canConnect);
  if (trees.length === 0) return;
  throw new AppError("needs-probe", { nodes: trees.flatMap(({ nodeName }) => nodeName ?? []) });
}

function dialOf({ dial }: Place): ProbesOptions {
  return dial === undefined ? {} : { dial };
}

/** Queries the etcd members. Members on nodes that could not be read count as unreachable. */
async function readMembers(
  places: ReadPlaces<RunningPlace>,
  facts: Facts,
  stores: Stores,
): Promise<readonly MemberReading[]> {
  const read = await readEtcd({ ...systemPorts(), store: storeOfNodes(stores) }, facts, places);
  return read.length === 0 ? [] : [...read, ...absentMembers(places)];
}
interface ApiCheckResults {
  readonly isReadOnly: boolean;
  readonly writes: ReadonlyMap<string, ObservationResult<true>>;
  readonly admins: ReadonlyMap<string, AdminApiAccess["admin"]>;
  readonly sweep: { readonly node: string; readonly answer: ObservationResult<ClusterScan> };
}

/** Makes a test write through every API server, and calls `sweepCluster` through the first one that responds. */
async function runApiChecks(
  nodes: readonly Running[],
  {
    facts,
    stores,
    request,
  }: { readonly facts: Facts; readonly stores: Stores; readonly request: VerifyRequest },
): Promise<ApiCheckResults> {
  const opened = await Promise.all(
    nodes.map(async (node): Promise<readonly (Running & { readonly api: AdminApiAccess })[]> => {
      const { live, place, name } = node;
      const store = stores.get(name);
      const api = store && (await openAdminAccess({ facts, live }, { store, dial: place.dial }));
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
      sweep: await sweepThroughAny(servers, request),
    };
  } finally {
    for (const { api } of servers) api.forget();
  }
}

async function sweepThroughAny(
  servers: readonly (Running & { readonly api: AdminApiAccess })[],
  { at, signal }: VerifyRequest,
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
    last = { node: name, answer: await sweepCluster(api, { at, startedAt, signal }) };
    if (hasListedNodes(last.answer)) return last;
  }
  return last;
}

function hasListedNodes(sweep: ObservationResult<ClusterScan>): boolean {
  return sweep.state === "seen" && sweep.value.nodes.state === "seen";
}

function stateOf(
  facts: Facts,
  read: readonly MemberReading[],
  { writes, admins, isReadOnly }: ApiCheckResults,
): (node: Running) => RunningState {
  return ({ live, name }) => ({
    live,
    restarts: decideRestarts({ facts, live, changed: new Set() }),
    etcd: buildEtcdReport(read, name),
    write: writes.get(name) ?? {
      state: "skipped",
      because: isReadOnly ? "read-only" : "no-identity",
    },
    admin: admins.get(name),
    ...etcdClient(name, etcdAccess(facts, live), live.processes.get("etcd")?.container),
    // The search for failing components is reported once for the whole cluster.
    sweep: { state: "skipped" },
  });
}

/** Returns a node's verification results, omitting those for components that it does not run. */
function proofsOf(facts: Facts, state: RunningState, { cluster }: Session): readonly VerificationResult[] {
  const { node, processes } = state.live.inventory;
  const has = (consumer: string): boolean => processes.some((each) => each.consumer === consumer);
  return nodeProofs(facts, state)
    .filter(({ kind }) => (kind !== "etcd" || has("etcd")) && (kind !== "write" || has("kube-apiserver")))
    .map((proof) => (cluster === null ? proof : { ...proof, node }));
}
