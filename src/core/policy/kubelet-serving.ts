// Decides what depends on a kubelet's serving certificate. Pure.
import type { KubeletVerification } from "../model/finding.ts";
import type { CertificateSlot, Inventory } from "../model/inventory.ts";

export const kubeletServerName = "kubelet-server";

export function isKubeletServer({ name }: Pick<CertificateSlot, "name">): boolean {
  return name === kubeletServerName;
}

/**
 * Checks whether the kubelet stops serving the certificate when it expires. It does so with one that it requested from the API
 * (client-go util/certificate: `Current`), but not with a configured pair.
 */
export function isWithheldOnExpiry(slot: CertificateSlot): boolean {
  return isKubeletServer(slot) && slot.isRotatedByKubelet === true && slot.origin.kind === "default";
}

/** Determines whether API servers verify kubelets. That needs `--kubelet-certificate-authority`, which kubeadm does not set. */
export function kubeletVerification({ nodes }: Inventory): KubeletVerification {
  const servers = nodes
    .flatMap(({ processes = [] }) => processes)
    .filter(({ component }) => component === "kube-apiserver");
  const isSet = servers.some(({ files, unread }) =>
    [...files, ...unread].some(({ field }) => field === "--kubelet-certificate-authority"),
  );
  if (isSet) return "verified";
  return servers.some(({ files }) => files.length > 0) ? "unverified" : "unknown";
}
