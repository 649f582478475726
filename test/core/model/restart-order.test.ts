import { expect, it } from "vitest";
import { groupByRestartOrder, type Workload } from "../../../src/core/model/cluster/workload.ts";
import { parsePod } from "../../../src/drivers/kubernetes/resources/pods.ts";

function makeItem(kind: string, namespace: string, name: string, spec: object = {}): { workload: Workload } {
  const ownerReferences = [{ apiVersion: "apps/v1", kind, name, controller: true }];
  return { workload: parsePod({ metadata: { namespace, ownerReferences }, spec }).workload };
}

it("restarts a network plugin after kube-proxy and before the pods that need it, in any namespace", () => {
  const groups = groupByRestartOrder([
    makeItem("DaemonSet", "logging", "collector"),
    makeItem("StatefulSet", "kube-system", "dns"),
    makeItem("DaemonSet", "calico-system", "calico-node", { hostNetwork: true }),
    makeItem("DaemonSet", "kube-system", "kube-proxy", { hostNetwork: true }),
  ]);

  expect(groups.map((group) => group.map(({ workload }) => workload.name))).toEqual([
    ["kube-proxy"],
    ["calico-node"],
    ["dns"],
    ["collector"],
  ]);
});
