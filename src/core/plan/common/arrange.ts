// Orders the phases of a plan. A single node replaces its files and then restarts its processes. Several nodes use the rolling
// order while etcd has a quorum, and the outage order otherwise. Pure.
//
//   first    snapshot ─▶ back-up ─▶ archive ─▶ issue ─▶ stage ─▶ swap and prove on nodes that distribute certificates
//   rolling  per control-plane node: gate, swap, prove, restarts, gate (dedicated etcd nodes first) ─▶ workers
//   outage   swap and prove on all control-plane nodes ─▶ kubelets ─▶ etcd ─▶ quorum gate ─▶ API servers
//            ─▶ issue, stage and swap the deferred certificates ─▶ schedulers
//            ─▶ workers ─▶ wait for enough ready nodes ─▶ controller-managers get their kubeconfigs and restart
//            (if only static pods need repair, the schedulers restart together with the controller-managers)
//   single   swap, prove, restarts
//   last     verify the running processes on all control-plane nodes ─▶ count ready nodes, if workers were restarted
//   workers  in batches: swap, prove, restart the kubelet, verify, wait until the node is ready
import { type Facts, isSlotRefused } from "../../checks/facts.ts";
import {
  sortByRestartOrder,
  controllerManagerConsumer,
  findConsumerKind,
} from "../../checks/nodes/consumers.ts";
import { assessQuorum, isReachable } from "../../checks/nodes/failure-evidence.ts";
import { quorumSize, countVoters } from "../../checks/nodes/quorum.ts";
import type { NodeName } from "../../model/address.ts";
import type { ApiEndpoint, LoadBalancerSettings } from "../../model/cluster/api-endpoint.ts";
import type { LiveFacts, LiveInventory, ProcessSlot } from "../../model/cluster/live.ts";
import type { MemberReading, OutsideMember } from "../../model/cluster/quorum.ts";
import type { BatchSize, MinReady } from "../../model/cluster/readiness.ts";
import type { CodedError } from "../../model/errors.ts";
import type { RestartStep, GateMember, GateStep, PlanCluster } from "../../model/plan/live-step.ts";
import type { Phase, PhaseId, Step } from "../../model/plan/plan.ts";
import type { Reason } from "../../model/reason.ts";
import type { SignedInstall } from "../external-ca/match-signed-certificates.ts";
import { type FileSteps, buildPhase } from "./build-phase.ts";
import { deferCertificates } from "./defer-certificates.ts";
import { findDelayedKubeconfigs, isDelayedStep } from "./delayed-kubeconfigs.ts";
import { etcdAccess } from "./etcd-access.ts";
import type { LiveSteps } from "./live-steps.ts";
import {
  type ReadinessApis,
  resolveBatchSize,
  clusterReady,
  defaultBatch,
  defaultMinReady,
  countToleratedFailures,
  nodeReady,
} from "./readiness.ts";
import { isUnverified } from "./steps.ts";
import { listStaleIssuers } from "./token-keys.ts";

/**
 * The inputs of the planner other than stored files: running processes, the state of etcd, and the operator's cluster options.
 */
export interface ClusterPlanInput {
  /** True for a single-node plan: nothing is known about other nodes, and etcd's health is not checked before it is stopped. */
  readonly isSingleNode?: true;
  /** The running processes of each node that may be probed. */
  readonly live: readonly LiveFacts[];
  /** False with `--no-snapshot`. */
  readonly takesSnapshot: boolean;
  /** The state of etcd's members at planning time. */
  readonly members: readonly MemberReading[];
  /**
   * The voting etcd members on nodes that the plan does not include. Listed only if etcd has no quorum and the operator
   * has not accepted an outage.
   */
  readonly outsideMembers?: readonly OutsideMember[];
  readonly acceptOutage: boolean;
  /** True if the operator has accepted that the processes which do not respond are restarted. */
  readonly restartsSilent?: boolean;
  /** True if no kubelet can reach the API before it restarts. The plan then uses the outage order even if etcd is healthy. */
  readonly isDown?: boolean;
  /** Nodes that could not be read. */
  readonly unreachable: readonly {
    readonly node: NodeName;
    readonly reason: Reason;
    readonly error?: CodedError;
  }[];
  /** True if the operator chose to continue without the unreachable nodes. */
  readonly skipsUnreachable: boolean;
  /** Nodes whose only role in the cluster file is worker. */
  readonly workers?: readonly NodeName[];
  /** The number or share of nodes that must be ready before controller-managers start. Null disables the wait. */
  readonly minReady?: MinReady | null;
  readonly batch?: BatchSize;
  /** How clients reach the API. Absent unless there are several API servers, of which clients accept one. */
  readonly endpoints?: readonly ApiEndpoint[] | undefined;
  readonly loadBalancer?: LoadBalancerSettings | undefined;
  /** True for a script or a runbook, which does not act on the endpoints. */
  readonly isByHand?: boolean | undefined;
}

/** The timeout of an etcd health check. A restarted member needs time to reach its peers and for a leader election. */
const gateSeconds = 90;

/**
 * Returns the cluster section of a plan: the order of renewal (`rolling` or `outage`), and the etcd members that the run's health
 * checks query.
 */
export function buildPlanCluster(
  facts: Facts,
  part: ClusterPlanInput,
  installs: readonly SignedInstall[] = [],
): PlanCluster {
  const members = part.live.flatMap((live): readonly GateMember[] => {
    const access = etcdAccess(facts, live, installs);
    return access === null ? [] : [{ node: live.inventory.node, access }];
  });
  const order = part.isDown === true || needsOutage(facts, part) ? "outage" : "rolling";
  return { order, members, acceptOutage: part.acceptOutage };
}

/** Returns the batch size and the number of tolerated failures for workers, or an empty object if no worker has steps. */
export function planWorkerBatches(
  { batch = defaultBatch }: ClusterPlanInput,
  phases: readonly Phase[],
): Pick<PlanCluster, "workers"> {
  const workers = phases.filter(({ id }) => id === "workers").flatMap(({ nodes }) => nodes).length;
  if (workers === 0) return {};
  return { workers: { batch: resolveBatchSize(batch, workers), tolerated: countToleratedFailures(workers) } };
}

/**
 * Checks whether the plan must recover etcd from an outage. That is the case if its quorum is known to be lost, or if too few members
 * have valid certificates to keep the quorum once they reconnect.
 */
function needsOutage(facts: Facts, part: ClusterPlanInput): boolean {
  const quorum = assessQuorum(facts, part);
  if (quorum === "bad" || (quorum === "unknown" && part.acceptOutage && mayBeHung(part))) return true;
  const etcds = part.live.flatMap(({ inventory }) =>
    inventory.processes.filter((each) => each.consumer === "etcd"),
  );
  const valid = etcds.filter(({ reads }) => !reads.some((slot) => isSlotRefused(facts, slot)));
  return etcds.length > 0 && valid.length < quorumSize(etcds.length);
}

/** Checks whether no etcd member works although all can be reached. Only then may the operator declare an outage. */
export function mayBeHung({ live, members }: ClusterPlanInput): boolean {
  return countVoters(members).healthy === 0 && live.every((one) => isReachable(one, "etcd"));
}

/** The steps and the node data from which `arrange` builds the ordered phases of a plan. */
export interface ArrangeInput {
  readonly facts: Facts;
  /** The phases that change files. Their step IDs begin with the node name. */
  readonly files: readonly Phase[];
  readonly live: ReadonlyMap<NodeName, LiveSteps>;
  readonly cluster: PlanCluster;
  readonly part: ClusterPlanInput;
  /** API servers that can be queried for node readiness. */
  readonly apis: ReadinessApis["apis"];
}

/** Returns all phases of a plan in execution order. */
export function arrange(parts: ArrangeInput): readonly Phase[] {
  const { facts, files, live, cluster, part } = parts;
  const order = orderNodes(facts);
  const sources = distributorNodes(facts, part);
  const workers = findWorkerNodes(part, order).filter((node) => !sources.includes(node));
  const controlPlaneNodes = order.filter((node) => !workers.includes(node) && !sources.includes(node));
  const of = (id: PhaseId): ReadonlyMap<NodeName, readonly Step[]> =>
    new Map(files.find((each) => each.id === id)?.nodes.map(({ node, steps }) => [node, steps]) ?? []);
  const everywhere = (id: PhaseId): readonly Phase[] =>
    buildPhase(id, order, (node) => of(id).get(node) ?? []);
  const steps = { swaps: of("swap"), proofs: of("prove") };
  const nodeRestarts = (node: NodeName): readonly Step[] => live.get(node)?.restartSteps ?? [];
  const repaired = buildWorkerPhases(parts, workers, steps);
  const changes = part.isSingleNode
    ? [...everywhere("swap"), ...everywhere("prove"), ...buildPhase("restart", order, nodeRestarts)]
    : cluster.order === "rolling"
      ? [...rolling(parts, controlPlaneNodes, steps), ...repaired]
      : outage(parts, controlPlaneNodes, { ...steps, workers: repaired });
  const phases = [
    ...snapshot(parts, order),
    ...everywhere("back-up"),
    ...everywhere("archive"),
    ...everywhere("issue"),
    ...everywhere("stage"),
    ...buildPhase("swap", sources, (node) => steps.swaps.get(node) ?? []),
    ...buildPhase("prove", sources, (node) => steps.proofs.get(node) ?? []),
    ...changes,
    ...buildPhase("prove-live", controlPlaneNodes, (node) => live.get(node)?.proof ?? []),
    ...(workers.some((node) => nodeRestarts(node).length > 0)
      ? buildReadinessPhase(parts, controlPlaneNodes, { need: null, name: "count" })
      : []),
  ];
  return part.isSingleNode || cluster.order === "rolling" ? phases : deferCertificates(phases, part.live);
}

/** Returns the nodes that distribute certificates and run no process that might need a restart. */
function distributorNodes(
  { inventory }: Facts,
  { isSingleNode: isAlone, live }: ClusterPlanInput,
): readonly NodeName[] {
  if (isAlone) return [];
  const isQuiet = (node: NodeName): boolean =>
    live.every((each) => each.inventory.node !== node || each.inventory.processes.length === 0);
  return inventory.nodes.flatMap(({ node, handsOut }) => (handsOut === true && isQuiet(node) ? [node] : []));
}

/** Returns the nodes in cluster file order, with dedicated etcd nodes first because API servers depend on them. */
export function orderNodes(facts: Facts): readonly NodeName[] {
  const nodes = facts.inventory.nodes.map(({ node }) => node);
  const hosts = new Set(etcdHosts(facts));
  return [...nodes.filter((node) => hosts.has(node)), ...nodes.filter((node) => !hosts.has(node))];
}

/** Returns the nodes that run an etcd member and no API server. */
function etcdHosts(facts: Facts): readonly NodeName[] {
  return facts.inventory.nodes.flatMap(({ node, consumers }) => {
    const names = new Set(consumers.map(({ name }) => name));
    return names.has("etcd") && !names.has("kube-apiserver") ? [node] : [];
  });
}

/** Returns a phase that counts ready nodes, run on the first node with an API server. Empty if no API server can be queried. */
function buildReadinessPhase(
  { apis, facts, part }: ArrangeInput,
  nodes: readonly NodeName[],
  options: { readonly need: MinReady | null; readonly name: string },
): readonly Phase[] {
  const hosts = new Set(etcdHosts(facts));
  const first = nodes.find((node) => !hosts.has(node));
  if (first === undefined || apis.length === 0) return [];
  return buildPhase("ready", [first], (node) => [
    clusterReady(node, { apis, without: skipped(part), ...options }),
  ]);
}

function skipped({ unreachable, skipsUnreachable }: ClusterPlanInput): readonly NodeName[] {
  return skipsUnreachable ? unreachable.map(({ node }) => node) : [];
}

/**
 * Chooses the node that takes the etcd snapshot; one member's snapshot covers the cluster. Among the members with the newest
 * data, prefers a running one that can be queried, then any running one, then a stopped one. Returns undefined if no node has a
 * snapshot step.
 */
export function snapshotNode(
  { live, part }: Pick<ArrangeInput, "live" | "part">,
  order: readonly NodeName[],
): NodeName | undefined {
  const all = order.filter((node) => (live.get(node)?.snapshot ?? []).length > 0);
  const newest = all.filter(
    (node) =>
      live.get(node)?.refusals.length === 0 &&
      part.members.some((one) => one.node === node && one.hasNewestData),
  );
  const candidates = newest.length > 0 ? newest : all;
  const running = candidates.filter((node) =>
    part.live.some((each) => each.inventory.node === node && each.processes.get("etcd")?.state === "running"),
  );
  const queryable = running.find((node) => live.get(node)?.refusals.length === 0);
  return queryable ?? running[0] ?? candidates[0];
}

function snapshot({ live, part }: ArrangeInput, order: readonly NodeName[]): readonly Phase[] {
  const chosen = snapshotNode({ live, part }, order);
  if (chosen === undefined) return [];
  return buildPhase("snapshot", [chosen], (node) => live.get(node)?.snapshot ?? []);
}

/**
 * Returns the rolling phases: all dedicated etcd nodes first, then the nodes with API servers. An API server with an outdated
 * service account key precedes the others, so that their kubelets request new tokens after its restart.
 */
function rolling(parts: ArrangeInput, order: readonly NodeName[], steps: FileSteps): readonly Phase[] {
  const hosts = etcdHosts(parts.facts);
  const issuers = listStaleIssuers(parts.facts, parts.part.live);
  return [
    order.filter((node) => hosts.includes(node)),
    order.filter((node) => issuers.includes(node)),
    order.filter((node) => !hosts.includes(node) && !issuers.includes(node)),
  ].flatMap((nodes) => buildRollPhases(parts, nodes, steps));
}

function buildRollPhases(
  { live, cluster, part }: ArrangeInput,
  order: readonly NodeName[],
  { swaps, proofs }: FileSteps,
): readonly Phase[] {
  const gated = cluster.members.length > 0;
  // With an unreachable control-plane node, not all members can be healthy. The gate then requires only a quorum.
  const unreachableControlPlanes = part.unreachable.filter(
    ({ node }) => part.workers?.includes(node) !== true,
  );
  const demand = unreachableControlPlanes.length > 0 ? "quorum" : "stable";
  return buildPhase("roll", order, (node) => {
    const work = [
      ...(swaps.get(node) ?? []),
      ...(proofs.get(node) ?? []),
      ...(live.get(node)?.restartSteps ?? []),
    ];
    if (work.length === 0 || !gated) return work;
    return [gate(node, "before", demand), ...work, gate(node, "after", demand)];
  });
}

function gate(node: NodeName, when: string, demand: GateStep["demand"]): GateStep {
  return { kind: "gate", id: `${node}/gate/${when}`, demand, timeoutSeconds: gateSeconds };
}

function outage(
  parts: ArrangeInput,
  order: readonly NodeName[],
  { swaps, proofs, workers }: FileSteps & { readonly workers: readonly Phase[] },
): readonly Phase[] {
  const { live, cluster, part } = parts;
  // A healthy kubelet is not the first process restarted on its node; see `inRestartOrder`.
  const isDeferred = (step: RestartStep, index: number): boolean => step.consumer === "kubelet" && index > 0;
  const restarts = (matches: typeof isDeferred): readonly Phase[] =>
    buildPhase("restart", order, (node) =>
      (live.get(node)?.restartSteps ?? []).filter(matches).map(withoutEtcdHealthCheck),
    );
  const restartPhases = (consumer: string): readonly Phase[] =>
    restarts((step, index) => step.consumer === consumer && !isDeferred(step, index));
  const stopped = [...live.values()].flatMap((each) =>
    each.restartSteps.map((step) => ({ name: step.consumer, order: step.order })),
  );
  // The schedulers keep their place if workers, kubelets or a profile's own processes have to be repaired too.
  const isSchedulerAwaited =
    workers.length > 0 || stopped.some(({ name }) => name === "kubelet" || !findConsumerKind(name));
  const last = new Set([...(isSchedulerAwaited ? [] : ["kube-scheduler"]), controllerManagerConsumer]);
  // etcd is always in the order, because the quorum gate follows it even if it is not restarted.
  const before = sortByRestartOrder(
    [...new Set(["etcd", ...stopped.map(({ name }) => name)])],
    stopped,
  ).filter((name) => !last.has(name));
  const { minReady = defaultMinReady } = part;
  const waitsForNodes = restartPhases(controllerManagerConsumer).length > 0 && minReady !== null;
  const enough = waitsForNodes ? buildReadinessPhase(parts, order, { need: minReady, name: "enough" }) : [];
  const delayed = enough.length === 0 ? new Set<string>() : findDelayedKubeconfigs(parts.facts, part.live);
  const files = (isLate: boolean): readonly Phase[] => [
    ...buildPhase("swap", order, (node) =>
      (swaps.get(node) ?? []).filter((step) => isDelayedStep(delayed, step) === isLate),
    ),
    ...buildPhase("prove", order, (node) =>
      (proofs.get(node) ?? []).filter((step) => isDelayedStep(delayed, step) === isLate),
    ),
  ];
  const [first] = cluster.members;
  const quorum = first ? buildPhase("gate", [first.node], (node) => [gate(node, "quorum", "quorum")]) : [];
  return [
    ...files(false),
    ...before.flatMap((consumer) => [...restartPhases(consumer), ...(consumer === "etcd" ? quorum : [])]),
    ...restarts(isDeferred),
    ...workers,
    ...enough,
    ...files(true),
    ...restarts(({ consumer }) => last.has(consumer)),
  ];
}

/**
 * Removes the health check from an etcd restart and keeps the certificate check. A member is unhealthy until its peers return.
 */
function withoutEtcdHealthCheck(step: RestartStep): RestartStep {
  return step.consumer === "etcd" ? { ...step, health: { form: "none" }, access: null } : step;
}

/**
 * Returns the nodes whose etcd member the plan stops, if stopping these members makes etcd lose quorum. Returns an empty list if
 * the plan causes no loss of quorum.
 */
export function outageMembers(
  phases: readonly Phase[],
  { members, isQuorumLost }: OutageCase,
): readonly NodeName[] {
  // A quorum that is already lost cannot be lost by the plan.
  if (isQuorumLost) return [];
  const tolerance = members.length - quorumSize(members.length);
  const stopped = phases.flatMap(({ nodes }) =>
    nodes.filter(({ steps }) =>
      steps.some((step) => step.kind === "bounce" && step.consumer === "etcd" && step.when === "always"),
    ),
  );
  return tolerance === 0 || phases.some(({ id }) => id === "restart") ? stopped.map(({ node }) => node) : [];
}

interface OutageCase {
  readonly members: PlanCluster["members"];
  readonly isQuorumLost: boolean;
}

/**
 * Returns the worker nodes, on which no other node depends. Nodes are classified by their running processes, because a node that
 * the cluster file lists as a worker may have joined the control plane later. The cluster file is used only for nodes whose
 * processes are unknown.
 */
export function findWorkerNodes(
  { live, workers = [] }: ClusterPlanInput,
  order: readonly NodeName[],
): readonly NodeName[] {
  return order.filter((node) => {
    const seen = live.find(({ inventory }) => inventory.node === node)?.inventory;
    if (seen === undefined || seen.processes.length === 0) return workers.includes(node);
    return (
      seen.etcd === null &&
      seen.processes.every((one) => one.consumer === "kubelet" || one.isOther === true || isAddOn(one, seen))
    );
  });
}

/**
 * Neither a kube-proxy unit nor a process that only the profile defines turns a worker into a control-plane node. Hosts without
 * a kubelet are restarted one at a time.
 */
function isAddOn({ consumer, declared, unit }: ProcessSlot, { processes }: LiveInventory): boolean {
  const hasKubelet = processes.some((one) => one.consumer === "kubelet");
  const isProxyUnit = consumer === "kube-proxy" && unit !== undefined;
  return hasKubelet && (isProxyUnit || (declared !== undefined && findConsumerKind(consumer) === undefined));
}

/** Returns one phase for each batch of worker nodes. Workers for which the plan has no steps are omitted. */
export function buildWorkerPhases(
  { live, apis, part: { batch = defaultBatch } }: ArrangeInput,
  workers: readonly NodeName[],
  { swaps, proofs }: FileSteps,
): readonly Phase[] {
  const stepsOf = (node: NodeName): readonly Step[] => {
    const { restarts = [], restartSteps = [], proof = [] } = live.get(node) ?? {};
    const work = [...(swaps.get(node) ?? []), ...(proofs.get(node) ?? []), ...restartSteps, ...proof];
    // A kubelet whose certificate stays expired or damaged cannot report its node's status.
    const kubelet = restartSteps.find(({ consumer }) => consumer === "kubelet");
    const isLeftDown = kubelet
      ? isUnverified(kubelet)
      : proof.some(({ health }) =>
          health.some(({ consumer, check }) => consumer === "kubelet" && check.form === "none"),
        );
    const cannotRestart = restarts.some(
      ({ consumer, reasons }) => consumer === "kubelet" && reasons.some(({ code }) => code === "cannot-load"),
    );
    const reports = restartSteps.length > 0 && !isLeftDown && !cannotRestart && apis.length > 0;
    return reports ? [...work, nodeReady(node, { apis, without: [] })] : work;
  };
  const busy = workers.filter((node) => stepsOf(node).length > 0);
  const size = resolveBatchSize(batch, busy.length);
  return Array.from({ length: Math.ceil(busy.length / size) }, (_, index) =>
    buildPhase("workers", busy.slice(index * size, (index + 1) * size), stepsOf),
  ).flat();
}
