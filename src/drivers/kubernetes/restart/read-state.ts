// Reads what `chooseRestart` has to know about a workload.
import { matchesSelector, mayIntercept } from "../../../core/checks/in-cluster/admission.ts";
import type { Caller } from "../../../core/checks/in-cluster/facts.ts";
import {
  findEtcd,
  type WorkloadState,
  wouldStopAll,
  countReady,
} from "../../../core/checks/restart/choose-restart.ts";
import { replicaKey } from "../../../core/checks/restart/owned-pods.ts";
import type { Controller } from "../../../core/model/cluster/controller.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import { retiringLabel } from "../../../core/model/plan/repair.ts";
import type { RequiredAccess } from "../../../core/plan/repair/required-access.ts";
import type { BackendRestart, RestartRequest } from "../../../engine/ports/cluster-api.ts";
import { type KubeClient, refusalStatus } from "../client/client.ts";
import { parseCallers } from "../in-cluster/parse-callers.ts";
import { listDisruptionBudgets } from "../resources/disruption-budgets.ts";
import { parseNamespace } from "../resources/namespaces.ts";
import { parseNode } from "../resources/nodes.ts";
import { listPods, readPod } from "../resources/pods.ts";
import { formatLabelSelector } from "../resources/schema.ts";
import { readService } from "../resources/services.ts";
import { listSelectedPods } from "../resources/workloads.ts";
import { replicaSetLabel } from "./retiring-pods.ts";

/** Returns the pods of a workload, including terminating ones. A selector may also match the pods of other workloads. */
export async function listOwnPods(
  client: KubeClient,
  { workload, controller }: Pick<WorkloadState, "workload" | "controller">,
): Promise<readonly Pod[]> {
  if (controller !== null)
    return (await listSelectedPods(client, controller)).filter((pod) => belongsTo(pod, controller));
  if (workload.owner === undefined) return [(await readPod(client, workload)) ?? []].flat();
  return (await listPods(client, workload.namespace)).filter(
    (pod) => replicaKey(pod.workload) === replicaKey(workload),
  );
}

function belongsTo({ workload, labels }: Pod, controller: Controller): boolean {
  if (retiringLabel in labels) return false;
  // A pod that was just reinstated has no owner until its ReplicaSet adopts it.
  if (workload.kind === "pod")
    return (
      workload.owner === undefined && (controller.workload.kind !== "deployment" || replicaSetLabel in labels)
    );
  return formatWorkload(workload) === formatWorkload(controller.workload);
}

interface StateRequest extends Pick<RestartRequest, "workload" | "pods" | "skippedNodes"> {
  readonly backend?: Pick<BackendRestart, "keepsReadyPod">;
}

export async function readWorkloadState(
  client: KubeClient,
  request: StateRequest,
  controller: Controller | null,
): Promise<WorkloadState> {
  const { workload, skippedNodes = [] } = request;
  const { namespace } = workload;
  const all = await listOwnPods(client, { workload, controller });
  const pods = all.filter(({ isActive }) => isActive);
  const stale = pods.filter(
    ({ uid, node }) => (request.pods?.includes(uid) ?? true) && !skippedNodes.includes(node),
  );
  const members = { workload, controller, pods, stale };
  const [budgets, offlineNodes, staysOnNode, mayDeletePods, admits] = await Promise.all([
    readBudgets(client, namespace, stale),
    findOfflineNodes(client, all, skippedNodes),
    findEtcd(members).some(({ lifetime }) => lifetime === "node") && hasOneNode(client, members),
    mayChangePods(client, namespace, "delete"),
    readAdmits(client, request, members),
  ]);
  return { ...members, ...budgets, offlineNodes, staysOnNode, mayDeletePods, admits };
}

type Budgets = Pick<WorkloadState, "hasBudget" | "budgetFailure">;

/** Only a denied list is tolerated, because the Role of a Job lacks that permission unless a budget existed at its creation. */
async function readBudgets(client: KubeClient, namespace: string, pods: readonly Pod[]): Promise<Budgets> {
  const budgets = await orError(listDisruptionBudgets(client, namespace));
  if (!isAppError(budgets)) {
    const selectors = budgets.flatMap(({ spec }) => spec.selector ?? []);
    return { hasBudget: selectors.some((one) => pods.some(({ labels }) => matchesSelector(one, labels))) };
  }
  if (refusalStatus(budgets) !== 403) throw budgets;
  // An eviction applies the budgets that this user cannot list.
  if (await mayChangePods(client, namespace, "evict")) return { hasBudget: true };
  return { hasBudget: false, budgetFailure: toFailureReason(budgets) };
}

type PodVerb = "patch" | "delete" | "evict";

export function podAccess(namespace: string, verb: PodVerb): RequiredAccess & { readonly namespace: string } {
  const action =
    verb === "evict" ? { verb: "create", resource: "pods/eviction" } : { verb, resource: "pods" };
  return { ...action, group: "", namespace, name: "" };
}

export function mayChangePods(client: KubeClient, namespace: string, verb: PodVerb): Promise<boolean> {
  return client.isAllowed(podAccess(namespace, verb));
}

/** Returns the name of a budget that covers a Ready pod, and that allows no disruption even if all its pods are Ready. */
export async function findStrictBudget(
  client: KubeClient,
  { workload, stale }: WorkloadState,
): Promise<string | undefined> {
  const budgets = await unlessForbidden(listDisruptionBudgets(client, workload.namespace));
  return budgets?.find(
    ({ spec: { selector }, status: { expectedPods, desiredHealthy } }) =>
      expectedPods > 0 &&
      desiredHealthy >= expectedPods &&
      selector !== null &&
      stale.some(({ isReady, labels }) => isReady && matchesSelector(selector, labels)),
  )?.metadata.name;
}

type Members = Pick<WorkloadState, "controller" | "pods" | "stale">;

async function readAdmits(
  client: KubeClient,
  { backend }: StateRequest,
  members: Members,
): Promise<WorkloadState["admits"]> {
  // The plan of a repair has evaluated the webhooks, and may have suspended them.
  if (backend !== undefined) return backend.keepsReadyPod ? "own-pods" : "no-pods";
  if (!wouldStopAll(members)) return "no-pods";
  return (await unlessForbidden(findAdmittedPods(client, members.pods))) ?? "no-pods";
}

/** The node controller marks the pods of an unreachable node as not Ready, so only the nodes of such pods are read. */
async function findOfflineNodes(
  client: KubeClient,
  pods: readonly Pod[],
  skipped: readonly string[],
): Promise<readonly string[]> {
  const offline = skipped.filter((name) => pods.some(({ node }) => node === name));
  for (const name of distinct(pods.flatMap(({ isReady, node }) => (isReady || node === "" ? [] : node)))) {
    const node = await unlessForbidden(client.get(`/api/v1/nodes/${name}`));
    if (node !== null && parseNode(node).isUnreachable) offline.push(name);
  }
  return distinct(offline);
}

/** Checks whether a new pod can only run on the old pod's node. Without permission to list nodes, only the template can show that. */
async function hasOneNode(client: KubeClient, { controller, pods }: Members): Promise<boolean> {
  if (controller === null) return false;
  const { workload, template, nodeSelector: labelSelector } = controller;
  if (workload.kind === "daemonset") return true;
  const isOnlyNode = (name: string): boolean => pods.every(({ node }) => node === "" || node === name);
  if (template.node !== "") return isOnlyNode(template.node);
  const name = await unlessForbidden(findOnlyNode(client, labelSelector));
  return name !== null && isOnlyNode(name);
}

/** Returns the name of the node that a selector matches, or null unless it matches exactly one. Stops reading at the second. */
async function findOnlyNode(client: KubeClient, labelSelector: string): Promise<string | null> {
  const names = new Set<string>();
  for await (const page of client.pages("/api/v1/nodes", labelSelector === "" ? {} : { labelSelector })) {
    for (const item of page) names.add(parseNode(item).name);
    if (names.size > 1) return null;
  }
  return [...names][0] ?? null;
}

async function unlessForbidden<T>(response: Promise<T>): Promise<T | null> {
  try {
    return await response;
  } catch (error) {
    if (refusalStatus(error) === 403) return null;
    throw error;
  }
}

const anyPod = {
  group: "",
  resource: "pods",
  operations: ["CREATE"],
  namespace: { labels: null },
  labels: null,
};

/** Finds out whether the creation of pods depends on a webhook that a workload serves. */
async function findAdmittedPods(client: KubeClient, pods: readonly Pod[]): Promise<WorkloadState["admits"]> {
  const [pod] = pods;
  if (pod === undefined) return "no-pods";
  let admits: WorkloadState["admits"] = "no-pods";
  for (const { address, admission } of await listWebhooks(client)) {
    if (admission?.failurePolicy !== "Fail" || !mayIntercept(admission, anyPod)) continue;
    if (address.kind !== "service" || address.namespace !== pod.namespace) continue;
    if (!(await areOnlyEndpoints(client, address, pods))) continue;
    const { labels } = parseNamespace(await client.get(`/api/v1/namespaces/${pod.namespace}`)).metadata;
    if (mayIntercept(admission, { ...anyPod, namespace: { labels }, labels: pod.labels })) return "own-pods";
    admits = "other-pods";
  }
  return admits;
}

async function listWebhooks(client: KubeClient): Promise<readonly Caller[]> {
  const lists = (["validating", "mutating"] as const).map(async (kind) => {
    const { items } = await client.list(`/apis/admissionregistration.k8s.io/v1/${kind}webhookconfigurations`);
    return items.flatMap((item) => parseCallers(kind, item)).map(({ caller }) => caller);
  });
  return (await Promise.all(lists)).flat();
}

async function areOnlyEndpoints(
  client: KubeClient,
  { namespace, name }: Pick<Pod, "namespace" | "name">,
  pods: readonly Pod[],
): Promise<boolean> {
  const selector = (await readService(client, { namespace, name }))?.spec.selector ?? {};
  const labelSelector = formatLabelSelector({ matchLabels: selector });
  if (labelSelector === "") return false;
  const selected = await listPods(client, namespace, { labelSelector });
  const others = selected.filter(({ uid }) => !pods.some((pod) => pod.uid === uid));
  return others.length < selected.length && countReady(others) === 0;
}
