// Determines the earliest time at which pods could have loaded the current certificate of the cluster CA. Pure.
import { dayMs } from "../../model/duration.ts";
import type { PublishedCa } from "../../model/pki/ca-copies.ts";
import type { Certificate } from "../../pki/certificate.ts";

/**
 * Returns the earliest time at which a pod could have loaded the current CA certificate. The last write to the `kube-root-ca.crt`
 * ConfigMap is more accurate than `notBefore`, because `notBefore` is backdated and the controller-manager publishes the
 * certificate only after it restarts. However, an upgrade to Kubernetes 1.22 also rewrites the ConfigMap to add an annotation.
 * The write time is therefore used only if the certificate was issued after the ConfigMap was created, or less than a day before
 * the write.
 */
export function availableSince({ notBefore }: Certificate, published: PublishedCa | undefined): number {
  if (published?.writtenAt == null || published.writtenAt <= published.createdAt) return notBefore;
  const isRenewal = notBefore > published.createdAt || published.writtenAt - notBefore < dayMs;
  return isRenewal ? Math.max(notBefore, published.writtenAt) : notBefore;
}
