// Infers the role of a certificate file from the processes that refer to it.
import type { AffectedCertificate } from "../../model/checks/diagnosis.ts";
import type { NamedFile, ConfiguredProcess } from "../../model/cluster/processes.ts";
import { isInHome, isInUserHome } from "../../model/pki/kubeconfig-file.ts";
import {
  isWithheldOnExpiry,
  kubeletServerName,
  kubeletVerification,
} from "../certificates/kubelet-serving.ts";
import type { Facts } from "../facts.ts";
import { findPersonalUser } from "../kubeconfigs/user-credential.ts";
import { roleOfSlot } from "./slot-roles.ts";

/** Maps a component, file role and purpose to the name of the equivalent kubeadm slot. */
const slotFor: Readonly<Record<string, string>> = {
  "kube-apiserver certificate serving": "apiserver",
  "kube-apiserver certificate etcd-client": "apiserver-etcd-client",
  "kube-apiserver certificate kubelet-client": "apiserver-kubelet-client",
  "kube-apiserver certificate front-proxy-client": "front-proxy-client",
  "kube-apiserver authority client": "ca",
  "kube-apiserver authority etcd": "etcd-ca",
  "kube-apiserver authority requestheader-client": "front-proxy-ca",
  "etcd certificate serving": "etcd-server",
  "etcd certificate peer": "etcd-peer",
  "etcd authority trusted": "etcd-ca",
  "kube-controller-manager kubeconfig client": "controller-manager.conf",
  "kube-scheduler kubeconfig client": "scheduler.conf",
  "kubelet kubeconfig client": "kubelet.conf",
  "kubelet certificate serving": "kubelet-server",
};

/** Matches the pods that provide the API server's virtual IP or load balancer. */
const holdsAddress = /kube-vip|keepalived|haproxy/;

/** Checks whether a pod's name suggests that it provides the API server's virtual IP or load balancer. */
export function providesApiAddress(pod: string): boolean {
  return holdsAddress.test(pod);
}

/**
 * Returns the roles of the certificates, expressed as kubeadm's certificate names. The additional role `api-address` denotes the
 * credentials of a pod that provides the API server's virtual IP or load balancer.
 */
export function inferCertificateRoles(
  facts: Facts,
  certificates: readonly AffectedCertificate[],
): readonly string[] {
  const { inventory } = facts;
  return certificates.flatMap(({ slot, name: ownName, path }) => {
    const stored = facts.slots.get(slot ?? "");
    if (stored !== undefined && isInHome(ownName) && findPersonalUser(facts, stored) !== null)
      return ["user"];
    // A file that cannot be parsed does not show its user.
    if (stored === undefined && isInUserHome(path)) return ["user"];
    const name = stored === undefined ? ownName : roleOfSlot(facts, stored);
    const readers = inventory.nodes.flatMap(({ consumers }) =>
      consumers.filter(({ isOther, slots }) => isOther === true && slot !== null && slots.includes(slot)),
    );
    const named = inventory.nodes.flatMap(({ processes = [] }) =>
      processes.flatMap((one) => rolesIn(one, path)),
    );
    if (stored !== undefined && isWithheldOnExpiry(stored.slot)) return [kubeletServerName];
    const verification = kubeletVerification(inventory);
    if ([name, ...named].includes(kubeletServerName))
      return [verification === "verified" ? kubeletServerName : `${kubeletServerName}-${verification}`];
    const slotNode = inventory.nodes.find(({ node }) => slot?.startsWith(`${node}/`) === true);
    // A manager node's copies have no impact unless a process on that node reads them.
    const isRead =
      slotNode?.processes?.some(({ files }) => files.some((file) => file.path === path)) === true;
    if (slotNode?.handsOut === true && !isRead) return ["handed-out"];
    // On a worker, a certificate with a control-plane name belongs to another program, such as a network plugin.
    const isIssuedHere = slotNode?.certificates.some((one) => one.id === slot && one.management === "renew");
    if (slotNode?.isWorker === true && isIssuedHere === true && !isRead) return ["worker-client"];
    return [
      name,
      ...named,
      ...(readers.some((reader) => providesApiAddress(reader.name)) ? ["api-address"] : []),
    ];
  });
}

function rolesIn({ component, files }: ConfiguredProcess, path: string): readonly string[] {
  const hasPath = (file: NamedFile): boolean => file.path === path;
  return files
    .filter(hasPath)
    .flatMap(({ role, purpose }) => slotFor[`${component ?? ""} ${role} ${purpose}`] ?? []);
}
