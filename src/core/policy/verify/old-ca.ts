// Decides since when pods can have loaded the current certificate of the cluster CA. Pure.
import type { PublishedCa } from "../../model/ca-copies.ts";
import type { Certificate } from "../../pki/certificate.ts";

const dayMs = 86_400_000;

/**
 * Returns the time before which no pod can have loaded the current certificate. `notBefore` is backdated, and the controller-manager
 * publishes the certificate only after its own restart, so the last write of the ConfigMap is more exact. An upgrade to 1.22 also rewrites
 * the ConfigMap, to add an annotation. So the write counts only if the certificate is newer than the ConfigMap or was issued just before.
 */
export function availableSince({ notBefore }: Certificate, published: PublishedCa | undefined): number {
  if (published?.writtenAt == null || published.writtenAt <= published.createdAt) return notBefore;
  const isRenewal = notBefore > published.createdAt || published.writtenAt - notBefore < dayMs;
  return isRenewal ? Math.max(notBefore, published.writtenAt) : notBefore;
}
