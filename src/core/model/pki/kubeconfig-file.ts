// Locates the kubeconfig that a certificate belongs to.
import { type Address, fileAddress } from "../address.ts";
import type { CertificateSlot } from "./inventory.ts";

/** Returns the kubeconfig that embeds a certificate or refers to its file, or null if there is none. */
export function findKubeconfigFile({ holder, namedBy, origin, node }: CertificateSlot): Address | null {
  if (holder.form === "kubeconfig") return holder.file;
  if (namedBy !== undefined) return namedBy.file;
  return origin.kind === "kubeconfig" && origin.source !== undefined
    ? fileAddress(node, origin.source)
    : null;
}

/** Checks whether a path or a certificate's name is in a user's `.kube` directory. */
export function isInHome(name: string): boolean {
  return /(?:^|\/)\.kube\//.test(name);
}

/** Checks whether a path is in the `.kube` directory of a user other than root. */
export function isInUserHome(path: string): boolean {
  return isInHome(path) && !path.startsWith("/root/");
}

/** Checks whether a path is the file that kubectl reads by default. */
export function isDefaultKubeconfig(path: string): boolean {
  return /^\/(?:root|home\/[^/]+)\/\.kube\/config$/.test(path);
}
