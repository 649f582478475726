// Lists the permissions that a plan's steps need with the nodes' admin kubeconfigs. Pure.
import { findConsumerKind } from "../../checks/nodes/consumers.ts";
import type { NodeName } from "../../model/address.ts";
import { distinctBy } from "../../model/distinct.ts";
import { groupBy } from "../../model/group-by.ts";
import type { ApiAccess } from "../../model/plan/live-step.ts";
import type { Plan, Step } from "../../model/plan/plan.ts";
import { isCopyStage } from "../../model/plan/stage.ts";
import { csrApprovalAccess, type RequiredAccess } from "../repair/required-access.ts";

/** Each permission check opens a connection, and a cluster can have a copy in every namespace. */
const maxCheckedCopies = 8;

export interface AdminActions {
  readonly api: ApiAccess;
  readonly actions: readonly RequiredAccess[];
}

/** Returns the actions for each API server. A step that can use several servers is listed for its first. */
export function listAdminActions(
  steps: readonly { readonly node: NodeName; readonly step: Step }[],
): readonly AdminActions[] {
  const leaderActions = steps.flatMap(({ step }) => listLeaderActions(step));
  const all = steps.flatMap(({ node, step }) => {
    const api =
      step.kind === "prove-live" ? step.api && { ...step.api, node } : "apis" in step && step.apis[0];
    const actions = [...listActions(step), ...(step.kind === "prove-live" ? leaderActions : [])];
    return api ? actions.map((action) => ({ api, action })) : [];
  });
  return [...groupBy(all, ({ api }) => api.node).values()].flatMap((own) => {
    const actions = distinctBy(
      own.map(({ action }) => action),
      (action) => JSON.stringify(action),
    );
    return own.slice(0, 1).map(({ api }) => ({ api, actions }));
  });
}

/**
 * Returns the actions without which a stage that updates copies would leave the run open. A denied search, write or restart is
 * only reported as remaining work, so it must not prevent the renewal of the nodes.
 */
export function listCopyActions({ stages = [], preview = [] }: Plan): readonly AdminActions[] {
  return stages.filter(isCopyStage).flatMap(({ id, place }) => {
    const api = place.id === "cluster" ? place.servers[0] : undefined;
    const actions = (preview.find(({ stage }) => stage === id)?.copies ?? [])
      .filter(({ verdict }) => verdict === "update")
      .slice(0, maxCheckedCopies)
      .map(({ object }) => ({ ...object, verb: "get" }));
    return api && actions.length > 0 ? [{ api, actions }] : [];
  });
}

function onAll(verb: string, resource: string, namespace: string | null = null): RequiredAccess {
  return { verb, group: "", resource, namespace, name: "" };
}

/** Returns the actions that verify a restarted component's leader. Watching and releasing its Lease only save time. */
function listLeaderActions(step: Step): readonly RequiredAccess[] {
  if (step.kind !== "bounce" || findConsumerKind(step.consumer)?.usesLeaderElection !== true) return [];
  return [
    { ...onAll("get", "leases", "kube-system"), group: "coordination.k8s.io", name: step.consumer },
    onAll("list", "pods", "kube-system"),
  ];
}

/** Whether kube-proxy is rolled out or single pods are deleted is decided only at the restart. */
function listProxyActions(): readonly RequiredAccess[] {
  const daemonSet = { group: "apps", resource: "daemonsets", namespace: "kube-system", name: "kube-proxy" };
  return [
    ...["pods", "configmaps", "secrets"].map((resource) => onAll("list", resource)),
    ...["get", "patch"].map((verb) => ({ ...daemonSet, verb })),
    onAll("delete", "pods", "kube-system"),
  ];
}

function listActions(step: Step): readonly RequiredAccess[] {
  if (step.kind === "prove-live")
    return ["create", "delete"].map((verb) => onAll(verb, "configmaps", "kube-system"));
  if (step.kind === "ready") return [onAll("list", "nodes")];
  if (step.kind === "edit-config") return ["get", "patch"].map((verb) => ({ ...step.object, verb }));
  if (step.kind === "restart-proxy") return step.isForRollback ? [] : listProxyActions();
  if (step.kind === "await-kubelet")
    return [onAll("get", "nodes"), ...(step.serving ? [csrApprovalAccess("")] : [])];
  return [];
}
