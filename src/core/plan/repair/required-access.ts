// Lists the permissions without which a repair would stop halfway. Those on single pods depend on the restart method: see
// `ClusterApi.listRestartAccess`.
import type { ObjectName } from "../../model/cluster/api-object.ts";
import { workloadObject } from "../../model/cluster/workload.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { RepairStep } from "../../model/plan/repair.ts";

/** An action on an object, or on all objects of a namespace if `name` is empty. `resource` may include a subresource. */
export interface RequiredAccess extends ObjectName {
  readonly verb: string;
}

export function listRequiredAccess(steps: readonly RepairStep[]): readonly RequiredAccess[] {
  return distinctBy(steps.flatMap(accessOfStep), (access) => JSON.stringify(access));
}

function on(verb: string, { group, resource, namespace, name }: ObjectName): RequiredAccess {
  return { verb, group, resource, namespace, name };
}

export function csrApprovalAccess(name: string): RequiredAccess {
  return on("update", {
    group: "certificates.k8s.io",
    resource: "certificatesigningrequests/approval",
    namespace: null,
    name,
  });
}

function accessOfStep(step: RepairStep): readonly RequiredAccess[] {
  switch (step.kind) {
    case "issue-serving":
      return step.issuer.kind === "existing" ? [on("get", step.issuer.key.secret)] : [];
    case "edit-object":
      return [on("patch", step.object)];
    case "reload-backend": {
      const { namespace, name } = step.address;
      return [
        on("get", { group: "", resource: "services", namespace, name }),
        on("list", { group: "", resource: "pods", namespace, name: "" }),
        ...step.workloads
          .map(workloadObject)
          .flatMap((workload) => [on("get", workload), on("patch", workload)]),
      ];
    }
    case "verify-backend":
      return step.callers.map(({ object }) => on("get", object));
    case "approve-csr": {
      const base = { group: "certificates.k8s.io", namespace: null };
      return [
        csrApprovalAccess(step.name),
        on("approve", { ...base, resource: "signers", name: "kubernetes.io/kubelet-serving" }),
      ];
    }
  }
}
