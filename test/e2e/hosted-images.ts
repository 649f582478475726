// The images of the hosted control planes on the test cluster.
import type { Images } from "../support/hosted-objects.ts";
import type { Cluster } from "./cluster/cluster.ts";

export async function importImages(cluster: Cluster): Promise<Images> {
  const kubectl = "rig.invalid/kubectl:1";
  const { out } = await cluster.ssh("m1", "ctr -n k8s.io images ls -q");
  if (!out.includes(kubectl)) await cluster.addImage(kubectl, [`${cluster.directory}/local/bin/kubectl`]);
  return {
    etcd: cluster.image("etcd"),
    apiServer: cluster.image("kube-apiserver"),
    controllerManager: cluster.image("kube-controller-manager"),
    idle: cluster.image("tool"),
    kubectl,
  };
}
