// Finds what still holds the certificate that the cluster CA had before it was renewed. Pure.
import { fileAddress } from "../../model/address.ts";
import type { CaCopies, PublishedCa, Workload } from "../../model/ca-copies.ts";
import type { AnyFinding } from "../../model/finding.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { findingOf } from "../finding-of.ts";
import { certificatesIn } from "../observe.ts";

const dayMs = 86_400_000;

export interface CurrentCa {
  readonly certificate: Certificate;
  /** The node that stores it, whose API server was queried. */
  readonly node: string;
  readonly caPath: string;
  /** The kubeconfig that was used. */
  readonly path: string;
}

/** `at` is the time of the check, in ms since the epoch. */
export function oldCaFindings(copies: CaCopies, current: CurrentCa, at: number): readonly AnyFinding[] {
  const { certificate, node, caPath, path } = current;
  const report = (name: string): ReturnType<typeof findingOf> =>
    findingOf({ id: `${node}/${name}`, node, name }, fileAddress(node, ""));
  const published = new Map(copies.published.map((one) => [one.namespace, one]));
  const unpublished = new Map(
    copies.published.flatMap(({ namespace, pem }) => {
      const expiry = oldExpiry(pem, certificate);
      return expiry === null ? [] : [[namespace, expiry] as const];
    }),
  );
  const stale = copies.clients.filter(
    ({ workload: { namespace }, startedAt }) =>
      unpublished.has(namespace) || startedAt < availableSince(certificate, published.get(namespace)),
  );
  const inClusterInfo = oldExpiry(copies.clusterInfo ?? "", certificate);
  const [notAfter = inClusterInfo] = unpublished.values();
  const severity = (expiry: number | null): "critical" | "warning" =>
    expiry !== null && expiry < at ? "critical" : "warning";
  const findings: AnyFinding[] = [];
  if (inClusterInfo !== null) {
    const params = { notAfter: inClusterInfo, caPath, path, askedOn: node };
    findings.push(report("cluster-info")("cluster-info-old-ca", severity(inClusterInfo), params));
  }
  if (stale.length > 0) {
    const workloads = uniqueWorkloads(stale.map(({ workload }) => workload));
    const isPublished = workloads.every(({ namespace }) => !unpublished.has(namespace));
    const params = { pods: stale.length, workloads, notAfter, isPublished, path, askedOn: node };
    findings.push(report("pods")("pods-old-ca", severity(notAfter), params));
  }
  return findings;
}

/** Returns when a bundle stops trusting the CA's key, if that is earlier than the current certificate expires. Otherwise returns null. */
function oldExpiry(pem: string, current: Certificate): number | null {
  const expiries = certificatesIn(new TextEncoder().encode(pem))
    .filter(({ spkiDer }) => isSamePublicKey(spkiDer, current.spkiDer))
    .map(({ notAfter }) => notAfter);
  const last = Math.max(...expiries);
  return expiries.length > 0 && last < current.notAfter ? last : null;
}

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

/** Lists kube-system first, because other pods reach the API through kube-proxy. */
function uniqueWorkloads(all: readonly Workload[]): readonly Workload[] {
  const key = ({ namespace, kind, name }: Workload): string =>
    `${namespace === "kube-system" ? "" : namespace} ${kind} ${name}`;
  return [...new Map(all.map((one) => [key(one), one]))]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, workload]) => workload);
}
