// Discovery of where etcd is: beside the API server, on other hosts, or alone on this one.
import { addressAt } from "../../core/model/address.ts";
import { type Discovery, flagValue, pathIn } from "./context.ts";
import { isWorker } from "./parts.ts";
import { isWorkerByFiles } from "./worker-files.ts";

/**
 * `stacked`: a member is here, or belongs here, by whatever means it runs. `elsewhere`: the API server's etcd runs on other hosts (facts/kubeadm 1.4, last row).
 * `alone`: a host of etcd and nothing else, as kubeadm's guide for external etcd makes it (kubelet with etcd.yaml only), or as a unit of
 * systemd; the host of such a unit may be a worker, or run a control plane that kubeadm has not made.
 */
export type EtcdPlace = "stacked" | "elsewhere" | "alone";

export async function etcdPlace(discovery: Discovery, runsElsewhere = false): Promise<EtcdPlace> {
  const apiserver = discovery.pods.get("kube-apiserver");
  if (discovery.profile.processes === "units" && discovery.pods.has("etcd"))
    return apiserver === undefined ? "alone" : "stacked";
  // An API server that is no static pod, with nothing of kubeadm's beside it: what can be renewed here is etcd's at most.
  if (runsElsewhere && apiserver?.unit === undefined && (await isAlone(discovery))) return "alone";
  // It is here then, and `check` says why its certificates are not known: kubeadm's are not missing.
  const isUnclear = discovery.notes.some(({ code }) => code === "etcd-unit-unclear");
  if (discovery.pods.has("etcd") || isUnclear) {
    if (await isAlone(discovery)) return "alone";
    return isUnclear ? "elsewhere" : "stacked";
  }
  const servers = apiserver ? flagValue(apiserver.pod, "etcd-servers") : undefined;
  if (!apiserver || servers === undefined || /127\.0\.0\.1|localhost|\[::1\]/.test(servers)) return "stacked";
  const address = addressAt(discovery.view, apiserver.manifest);
  discovery.notes.push({ code: "external-etcd", address, detail: servers });
  return "elsewhere";
}

/** Nothing of a control plane is there, not even broken: a master that lost its manifests still has its CA and kubeconfigs. */
async function isAlone(discovery: Discovery): Promise<boolean> {
  const { profile, view } = discovery;
  const etcd = discovery.pods.get("etcd");
  if (etcd?.unit !== undefined && (await isWorker(discovery)) && (await isWorkerByFiles(discovery)))
    return true;
  const isUnit = etcd === undefined || etcd.unit !== undefined;
  const authorities = profile.authorities.filter(({ part }) => part !== "etcd");
  const ofControlPlane = [
    ...profile.consumers.filter(({ name }) => name !== "etcd").map(({ manifest }) => manifest),
    // Workers have these: a CA without its key, and the kubelet's kubeconfig.
    ...authorities.map(({ certificate, key }) => (isUnit ? key : certificate)),
    ...profile.certificates.filter(({ part }) => part === undefined).map(({ certificate }) => certificate),
    ...profile.kubeconfigs.filter(({ role }) => !isUnit || role !== "kubelet").map(({ path }) => path),
  ];
  for (const template of ofControlPlane) {
    const reading = await view.read(pathIn(discovery, template));
    if (reading.state !== "absent" || reading.danglingLink !== null) return false;
  }
  return true;
}
