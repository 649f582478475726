// Infers the role of a certificate on a distribution that Perennial only monitors, whose files do not have kubeadm's names.
import { extendedKeyUsages, isAuthority, subjectAltNames } from "../../pki/extensions.ts";
import { commonName, organizations, parseName } from "../../pki/names.ts";
import type { Facts, SlotFacts } from "../facts.ts";

const bySubject: ReadonlyMap<string, string> = new Map([
  ["system:kube-controller-manager", "controller-manager.conf"],
  ["system:kube-scheduler", "scheduler.conf"],
  ["system:apiserver", "apiserver-kubelet-client"],
  ["system:auth-proxy", "front-proxy-client"],
  ["front-proxy-client", "front-proxy-client"],
]);

/**
 * Returns kubeadm's name for the certificate that has the same role as the given certificate of another distribution. If there is
 * no equivalent, returns the certificate's own name.
 */
export function roleOfSlot({ inventory }: Facts, { slot, certificate }: SlotFacts): string {
  const isOwned = inventory.nodes.some(({ node, owner }) => node === slot.node && owner !== undefined);
  if (!isOwned || certificate.state !== "present") return slot.name;
  const { leaf } = certificate.value;
  if (isAuthority(leaf)) return slot.name;
  const subject = parseName(leaf.subjectDer);
  const name = commonName(subject) ?? "";
  const usages: readonly string[] = extendedKeyUsages(leaf)?.usages ?? [];
  // A certificate without extended key usages is valid for any purpose (RFC 5280 section 4.2.1.12).
  const isServer =
    usages.length > 0
      ? usages.includes("serverAuth")
      : slot.holder.form === "pem" && subjectAltNames(leaf).length > 0 && !slot.name.includes("client");
  if (slot.name.includes("etcd")) {
    if (!isServer) return "apiserver-etcd-client";
    return slot.name.includes("peer") ? "etcd-peer" : "etcd-server";
  }
  if (isServer && subjectAltNames(leaf).some(({ value }) => value === "kubernetes")) return "apiserver";
  if (isServer && /kubelet[^/]*$/.test(slot.name)) return "kubelet-server";
  if (name.startsWith("system:node:")) return "kubelet-client";
  return (
    bySubject.get(name) ?? (organizations(subject).includes("system:masters") ? "admin.conf" : slot.name)
  );
}
