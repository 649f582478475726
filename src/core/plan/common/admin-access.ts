// Lists the permissions that a plan's steps need with the nodes' admin kubeconfigs. Pure.
import type { NodeName } from "../../model/address.ts";
import { distinctBy } from "../../model/distinct.ts";
import { groupBy } from "../../model/group-by.ts";
import type { ApiAccess } from "../../model/plan/live-step.ts";
import type { Step } from "../../model/plan/plan.ts";
import { csrApprovalAccess, type RequiredAccess } from "../repair/required-access.ts";

export interface AdminActions {
  readonly api: ApiAccess;
  readonly actions: readonly RequiredAccess[];
}

/** Returns the actions for each API server. A step that can use several servers is listed for its first. */
export function listAdminActions(
  steps: readonly { readonly node: NodeName; readonly step: Step }[],
): readonly AdminActions[] {
  const all = steps.flatMap(({ node, step }) => {
    const api =
      step.kind === "prove-live" ? step.api && { ...step.api, node } : "apis" in step && step.apis[0];
    return api ? listActions(step).map((action) => ({ api, action })) : [];
  });
  return [...groupBy(all, ({ api }) => api.node).values()].flatMap((own) => {
    const actions = distinctBy(
      own.map(({ action }) => action),
      (action) => JSON.stringify(action),
    );
    return own.slice(0, 1).map(({ api }) => ({ api, actions }));
  });
}

function onAll(verb: string, resource: string, namespace: string | null = null): RequiredAccess {
  return { verb, group: "", resource, namespace, name: "" };
}

function listActions(step: Step): readonly RequiredAccess[] {
  if (step.kind === "prove-live")
    return ["create", "delete"].map((verb) => onAll(verb, "configmaps", "kube-system"));
  if (step.kind === "ready") return [onAll("list", "nodes")];
  if (step.kind === "edit-config") return ["get", "patch"].map((verb) => ({ ...step.object, verb }));
  if (step.kind === "restart-proxy") return [onAll("list", "pods")];
  if (step.kind === "await-kubelet")
    return [onAll("get", "nodes"), ...(step.serving ? [csrApprovalAccess("")] : [])];
  return [];
}
