// Builds the steps that wait for nodes to become ready: the API servers to query, the threshold and the timeouts. Pure.
import { type Facts, type ObjectFacts, listLostAddresses } from "../../checks/facts.ts";
import { countRequiredNodes } from "../../checks/nodes/readiness.ts";
import { formatAddress, type NodeName } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { BatchSize, MinReady } from "../../model/cluster/readiness.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { ApiAccess, ReadyStep } from "../../model/plan/live-step.ts";
import { findAdminKubeconfig } from "./live-steps.ts";
import { staysUnhealthy } from "./still-expired.ts";

/**
 * The default share of nodes that must be Ready before controller-managers are started. A controller-manager slows or
 * stops evictions only if at least 55% of nodes are down (kube-controller-manager, --unhealthy-zone-threshold). If this
 * share were just over 50%, the controller-manager could start while almost half of the nodes are down, and would evict
 * their pods at full speed.
 */
export const defaultMinReady: MinReady = { form: "share", percent: 75 };
export const defaultBatch: BatchSize = { form: "nodes", count: 10 };

/**
 * A client detects a silently dropped connection after 30 + 15 s (k8s.io/apimachinery/pkg/util/net, ReadIdleTimeout,
 * PingTimeout).
 */
const settleSeconds = 45;
/** A kubelet renews its lease every 10 s and backs off for at most 7 s, so five minutes allow many attempts. */
const clusterSeconds = 300;
/** A restarted kubelet reports within seconds, or within a minute if it has to start its pods. */
const nodeSeconds = 120;
/** The share of workers that may fail (at least one). More failures suggest a cause that affects the others too. */
const toleratedPercent = 10;

/** The API servers that a run can query to find out whether nodes are Ready. */
export interface ReadinessApis {
  readonly apis: readonly ApiAccess[];
  /** The kubeconfigs in use, which the plan guards against changes. */
  readonly reads: readonly ObjectFacts[];
}

/**
 * Returns the API servers that a run can query for node readiness: those that will be healthy and whose node has an admin
 * kubeconfig. They are in node order.
 */
export function findReadinessApis(
  facts: Facts,
  live: readonly LiveFacts[],
  changed: ReadonlySet<SlotId>,
): ReadinessApis {
  const found = live.flatMap((each) => {
    const outcome = { facts, live: each, changed };
    const apiserver = each.inventory.processes.find(({ consumer }) => consumer === "kube-apiserver");
    const [first] = apiserver?.endpoints ?? [];
    const isStateKnown = each.processes.get("kube-apiserver")?.state !== "unknown";
    const admin = findAdminKubeconfig(outcome);
    if (!apiserver || !first || !isStateKnown || !admin || staysUnhealthy(outcome, apiserver)) return [];
    const { user, file, objects } = admin;
    const { node } = each.inventory;
    if (listLostAddresses(facts, node).includes(first.endpoint.host)) return [];
    return [{ api: { node, kubeconfig: formatAddress(file), user, endpoint: first.endpoint }, objects }];
  });
  return { apis: found.map(({ api }) => api), reads: found.flatMap(({ objects }) => objects) };
}

interface ReadinessTargets {
  readonly apis: readonly ApiAccess[];
  readonly without: readonly NodeName[];
}

/** Returns the step that waits for one node to become ready after its kubelet restarts. */
export function nodeReady(node: NodeName, { apis }: ReadinessTargets): ReadyStep {
  return {
    kind: "ready",
    id: `${node}/ready`,
    of: "node",
    need: null,
    without: [],
    settleSeconds: 0,
    timeoutSeconds: nodeSeconds,
    apis,
  };
}

/**
 * Returns a step that counts the cluster's Ready nodes and waits until there are as many as `need` requires. `name` makes
 * the step ID unique: use `enough` for the step before the controller-managers start, and `count` for the step at the end
 * of the run.
 */
export function clusterReady(
  node: NodeName,
  { apis, without, need, name }: ReadinessTargets & { readonly need: MinReady | null; readonly name: string },
): ReadyStep {
  return {
    kind: "ready",
    id: `${node}/ready/${name}`,
    of: "cluster",
    need,
    without,
    settleSeconds,
    timeoutSeconds: need === null ? settleSeconds : clusterSeconds,
    apis,
  };
}

/** Returns the number of workers in one batch, at least one. */
export function resolveBatchSize(size: BatchSize, workers: number): number {
  return Math.max(1, countRequiredNodes(size, workers));
}

/** Returns the number of workers that may fail before the run stops. */
export function countToleratedFailures(workers: number): number {
  return Math.max(1, Math.floor((workers * toleratedPercent) / 100));
}
