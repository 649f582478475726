// Adds process restarts and verification to a plan's file changes, orders the nodes, and collects the resulting notices and
// refusals.
import type { Facts } from "../../checks/facts.ts";
import { controllerManagerConsumer } from "../../checks/nodes/consumers.ts";
import { assessQuorum } from "../../checks/nodes/failure-evidence.ts";
import { countVoters, quorumSize } from "../../checks/nodes/quorum.ts";
import type { NodeName } from "../../model/address.ts";
import type { CommandsByProcess, LiveFacts, RestartReason } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { PlanCluster } from "../../model/plan/live-step.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Phase } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import type { SignedInstall } from "../external-ca/match-signed-certificates.ts";
import { buildForgetSteps } from "../external-ca/signed-plan.ts";
import { refuseDamagedRestarts, refuseStrandedApiServer } from "../renew/damaged-restarts.ts";
import { describePlannedRouting, planRouting } from "./api-routing.ts";
import {
  arrange,
  planWorkerBatches,
  buildPlanCluster,
  type ClusterPlanInput,
  orderNodes,
  outageMembers,
  snapshotNode,
} from "./arrange.ts";
import { buildPhase } from "./build-phase.ts";
import { planEarlyWorkers } from "./early-workers.ts";
import { type LiveSteps, liveSteps, noLiveSteps } from "./live-steps.ts";
import { findWrittenCopies } from "./mounted-copies.ts";
import { budgetNotices, refuseWithoutKubelet, startNotices, startRefusals } from "./not-startable.ts";
import { refuseMissingMembers, refuseUnreachableQuorum } from "./quorum-refusals.ts";
import { type ReadinessApis, findReadinessApis, defaultMinReady } from "./readiness.ts";
import { listStaleIssuers } from "./token-keys.ts";
import {
  type ObservedCluster,
  findHungProcesses,
  refuseUnobserved,
  withDeclaredOutage,
} from "./unknown-health.ts";

/** The file changes and node data from which `planNodePhases` builds the ordered phases of a plan. */
export interface NodesPlanInput {
  readonly part: ClusterPlanInput;
  readonly files: readonly Phase[];
  /** The IDs of the certificates whose files the plan changes. */
  readonly changed: ReadonlySet<SlotId>;
  /** The externally signed certificates that the plan installs. */
  readonly installs: readonly SignedInstall[];
  /** Expiry date of the new certificates, ms since the epoch; absent if none is issued. */
  readonly renewedUntil?: number;
  /** False if the plan is already refused, in which case no steps are built. */
  readonly isPossible: boolean;
  /** The operator's custom commands for controlling processes on every node. */
  readonly commands: CommandsByProcess;
  /** The processes that must restart. The default reason is a key rotation. */
  readonly forced?:
    | readonly { readonly node: NodeName; readonly consumer: string; readonly reason?: RestartReason }[]
    | undefined;
}

/** The ordered phases of a plan, with the notices and refusals that the order causes. */
export interface NodesPlan {
  /** The cluster section of the plan, or null for a single node. */
  readonly cluster: PlanCluster | null;
  readonly phases: readonly Phase[];
  /** The restart decisions, inputs and notices of all nodes, merged. */
  readonly live: LiveSteps;
  readonly notices: readonly Notice[];
  readonly refusals: readonly Refusal[];
}

/** Adds the snapshot, restart and verification steps to the file phases, and orders them across all nodes. */
export function planNodePhases(facts: Facts, input: NodesPlanInput): NodesPlan {
  const { part, files, installs, isPossible } = input;
  const order = buildPlanCluster(facts, part, installs);
  const changed = new Set([...input.changed, ...findWrittenCopies(facts, part.live, files)]);
  const observed = { facts, part, isOutage: order.order === "outage" };
  const live = isPossible ? liveByNode(observed, { ...input, changed }) : new Map<NodeName, LiveSteps>();
  const known = findReadinessApis(facts, part.live, input.changed);
  const arranged = arrange({ facts, files, live, cluster: order, part, apis: known.apis });
  const phases = isPossible ? withPendingKeyRemoval(facts, arranged, { installs, part }) : [];
  const cluster = {
    ...order,
    ...planWorkerBatches(part, phases),
    ...(input.forced === undefined && planEarlyWorkers(facts, part.live, { order: order.order, phases })),
    ...planRouting(part, phases),
  };
  return {
    cluster: part.isSingleNode ? null : cluster,
    phases,
    live: { ...joined(live, part), reads: [...joined(live, part).reads, ...readsOf(phases, known)] },
    notices: [
      ...noticesOf(cluster, part, phases),
      ...describePlannedRouting(part, phases),
      ...readinessNotices(facts, { cluster, part }, phases),
      ...collectFromNodes(part, live, startNotices),
      ...collectFromNodes(part, live, budgetNotices),
    ],
    refusals: isPossible
      ? [
          ...refuseUnobserved({ ...observed, steps: live, forced: input.forced ?? [] }),
          ...refusalsOf(facts, cluster, part, phases),
          ...nodeRefusals(facts, part, live),
          ...collectFromNodes(part, live, startRefusals),
          ...refuseDamagedRestarts(facts, phases, part.live),
          ...(observed.isOutage && !part.isSingleNode
            ? collectFromNodes(part, live, (steps, own) => refuseStrandedApiServer(facts, steps, own))
            : []),
          ...collectFromNodes(part, live, ({ restartSteps }, own) =>
            refuseWithoutKubelet(
              { facts, live: own, changed },
              restartSteps.map(({ consumer }) => consumer),
            ),
          ),
        ]
      : [],
  };
}

/** Appends the steps that delete pending keys. They run last so that the signed certificates stay usable after a rollback. */
function withPendingKeyRemoval(
  facts: Facts,
  phases: readonly Phase[],
  { installs, part }: Pick<NodesPlanInput, "installs" | "part">,
): readonly Phase[] {
  const steps = buildForgetSteps(installs);
  const last = phases.at(-1);
  if (steps.length === 0 || !last) return phases;
  if (part.isSingleNode) {
    const nodes = last.nodes.map((each) => ({ ...each, steps: [...each.steps, ...steps] }));
    return [...phases.slice(0, -1), { ...last, nodes }];
  }
  const stepsOfNode = (node: NodeName): typeof steps => steps.filter(({ id }) => id.startsWith(`${node}/`));
  return [...phases, ...buildPhase("prove", orderNodes(facts), stepsOfNode)];
}

/** Returns the kubeconfigs that readiness steps use, if the plan has any such steps. */
function readsOf(phases: readonly Phase[], { reads }: ReadinessApis): ReadinessApis["reads"] {
  const steps = phases.flatMap(({ nodes }) => nodes.flatMap((each) => each.steps));
  return steps.some(({ kind }) => kind === "ready") ? reads : [];
}

/** Warns if controller-managers start without waiting for nodes to become ready. */
function readinessNotices(
  facts: Facts,
  { cluster, part }: { readonly cluster: PlanCluster; readonly part: ClusterPlanInput },
  phases: readonly Phase[],
): readonly Notice[] {
  const steps = phases.flatMap(({ nodes }) => nodes.flatMap((each) => each.steps));
  const started = phases
    .flatMap(({ nodes }) => nodes)
    .find((each) =>
      each.steps.some((step) => step.kind === "bounce" && step.consumer === controllerManagerConsumer),
    );
  const waitsForReadyNodes = steps.some((step) => step.kind === "ready" && step.need !== null);
  if (cluster.order !== "outage" || !started || waitsForReadyNodes || part.isSingleNode === true) return [];
  const { minReady = defaultMinReady } = part;
  if (minReady === null) return [{ code: "nodes-not-awaited", because: "not-wanted" }];
  const { node } = started;
  const holder = facts.slots.get(`${node}/controller-manager.conf`)?.slot.holder;
  const login = holder?.form === "kubeconfig" && { login: { node, path: holder.file.path } };
  return [{ code: "nodes-not-awaited", because: "not-askable", ...login }];
}

function liveByNode(
  observed: ObservedCluster,
  {
    part: { live, takesSnapshot, isSingleNode: isAlone },
    changed,
    installs,
    renewedUntil,
    commands,
    forced,
  }: NodesPlanInput,
): ReadonlyMap<NodeName, LiveSteps> {
  const { facts } = observed;
  const hasStaleIssuer = listStaleIssuers(facts, live).length > 0;
  return new Map(
    live.map((seen) => {
      const each = withDeclaredOutage(observed, seen);
      const { node } = each.inventory;
      const own = new Set([...changed].filter((slot) => slot.startsWith(`${node}/`)));
      const nodePart = { facts: each, takesSnapshot, isGated: isAlone !== true, commands };
      const consumers =
        forced &&
        new Map<string, RestartReason>(
          forced
            .filter((one) => one.node === node)
            .map(({ consumer, reason }) => [consumer, reason ?? { code: "key-rotation" }]),
        );
      return [
        node,
        liveSteps(facts, nodePart, {
          changed: own,
          installs,
          renewedUntil,
          forced: consumers,
          hasStaleIssuer,
          hung: findHungProcesses(observed, each),
        }),
      ];
    }),
  );
}

/** Calls `collect` with each node's steps and processes, and concatenates the results. */
function collectFromNodes<T>(
  part: ClusterPlanInput,
  live: ReadonlyMap<NodeName, LiveSteps>,
  collect: (steps: LiveSteps, facts: LiveFacts) => readonly T[],
): readonly T[] {
  return part.live.flatMap((facts) => collect(live.get(facts.inventory.node) ?? noLiveSteps, facts));
}

function joined(
  live: ReadonlyMap<NodeName, LiveSteps>,
  { isSingleNode: isAlone }: ClusterPlanInput,
): LiveSteps {
  const all = [...live];
  const notices = all.flatMap(([, steps]) => steps.notices);
  const loopback = "loopback-expires-first";
  return {
    ...noLiveSteps,
    restarts: all.flatMap(([node, { restarts }]) =>
      isAlone ? restarts : restarts.map((each) => ({ ...each, node })),
    ),
    reads: all.flatMap(([, { reads }]) => reads),
    // Every API server gives the same warning about its loopback certificate.
    notices: notices.filter(
      (notice) => notice.code !== loopback || notice === notices.find(({ code }) => code === loopback),
    ),
  };
}

/** Returns the refusals of all nodes. Only one node has to be able to take a snapshot. */
function nodeRefusals(
  facts: Facts,
  part: ClusterPlanInput,
  live: ReadonlyMap<NodeName, LiveSteps>,
): readonly Refusal[] {
  const chosen = snapshotNode({ live, part }, orderNodes(facts));
  return [...live].flatMap(([node, { refusals }]) =>
    refusals.filter(({ code }) => code !== "snapshot-impossible" || node === chosen),
  );
}

function noticesOf(
  cluster: PlanCluster,
  part: ClusterPlanInput,
  phases: readonly Phase[],
): readonly Notice[] {
  const restarts = phases
    .flatMap(({ nodes }) => nodes.flatMap(({ steps }) => steps))
    .filter(({ kind }) => kind === "bounce").length;
  const isInPods = part.live.some(({ inventory }) => inventory.processes.some((one) => one.isInPod));
  const hasQuorum = countVoters(part.members).healthy > 0;
  return [
    ...(isInPods && restarts > 0 ? [{ code: "api-pauses" as const }] : []),
    ...(cluster.order === "outage" && restarts > 0 && !isInPods && part.isSingleNode !== true
      ? [{ code: "outage-order" as const, hasQuorum, restarts }]
      : []),
    ...(part.unreachable.length > 0 && part.skipsUnreachable
      ? [{ code: "nodes-skipped" as const, nodes: part.unreachable.map(({ node }) => node) }]
      : []),
  ];
}

/** Returns the refusal for an unreachable node. */
export function refuseUnreachableNode({
  node,
  reason,
  error,
}: ClusterPlanInput["unreachable"][number]): Refusal<"node-unreachable"> {
  const refusal = { code: "node-unreachable" as const, nodes: [node], reason, canBeSkipped: true };
  return error === undefined ? refusal : { ...refusal, error };
}

function refusalsOf(
  facts: Facts,
  cluster: PlanCluster,
  part: ClusterPlanInput,
  phases: readonly Phase[],
): readonly Refusal[] {
  const { members } = cluster;
  const quorum = assessQuorum(facts, part);
  const stopped = part.acceptOutage ? [] : outageMembers(phases, { members, isQuorumLost: quorum === "bad" });
  const missing = part.skipsUnreachable ? [] : part.unreachable;
  const quorumRefusals = refuseUnreachableQuorum(cluster, part, quorum === "unknown");
  const isNeeded = quorumRefusals.length > 0;
  const outside = phases.length > 0 && !isNeeded ? refuseMissingMembers(part) : [];
  const absentNodeRefusals = [
    ...missing.map((each) => ({ ...refuseUnreachableNode(each), canBeSkipped: !isNeeded })),
    ...quorumRefusals,
    ...outside,
  ];
  if (stopped.length === 0) return absentNodeRefusals;
  return [
    ...absentNodeRefusals,
    {
      code: "outage-not-accepted",
      slots: stopped.map((node) => `${node}/etcd`),
      needed: quorumSize(members.length),
      voters: members.length,
    },
  ];
}
