// Groups a cluster's expiry dates by day, for the timeline of the overview.
import type { RenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { dayMs } from "../../core/model/duration.ts";
import { groupBy } from "../../core/model/group-by.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { listReported, listUnrotated } from "../policy/findings.ts";
import { listInClusterExpiries } from "../policy/in-cluster.ts";
import { isRenewedAutomatically, renewalAt } from "../policy/renewal.ts";
import type { ExpiryMark } from "./documents.ts";

/** Returns the marks, earliest first. */
export function listExpiryMarks(
  scan: ScanResult | null,
  policy: RenewalPolicy,
  now: number,
): readonly ExpiryMark[] {
  if (scan === null) return [];
  const days = new Map<string, ExpiryMark>();
  // If another program renews all certificates, as in k3s, those that are only observed are the cluster's own.
  const showsObserved = !scan.certificates.some(({ management }) => management === "renew");
  // A kubelet rotates its own certificate, unless `check` reports it.
  const unrotated = new Set([
    ...listUnrotated(scan),
    ...listReported(scan, "certificate-expired", ["critical"]),
  ]);
  for (const certificate of scan.certificates) {
    const { kind, management, notAfter } = certificate;
    if (
      notAfter === null ||
      (management === "kubelet" && !unrotated.has(certificate)) ||
      (management === "observe" && !showsObserved)
    )
      continue;
    const key = `${kind} ${Math.floor(notAfter / dayMs)}`;
    const mark = days.get(key);
    const renewsAt =
      mark?.renewsAt ??
      (isRenewedAutomatically(certificate, policy) ? renewalAt(certificate, policy, now) : null);
    days.set(key, {
      at: Math.min(notAfter, mark?.at ?? notAfter),
      kind,
      count: (mark?.count ?? 0) + 1,
      renewsAt,
    });
  }
  return [...days.values(), ...listServedMarks(scan), ...listInClusterMarks(scan)].toSorted(
    (a, b) => a.at - b.at,
  );
}

/** A certificate that a process still presents expires for its clients, even if the file was renewed. */
function listServedMarks({ served }: ScanResult): readonly ExpiryMark[] {
  const outdated = served.filter(({ isStored }) => isStored === false);
  const expiries = new Map(
    outdated.map(({ node, serialHex, notAfter }) => [`${node} ${serialHex}`, notAfter]),
  );
  return [...expiries.values()].map((at) => ({ at, kind: "leaf", count: 1, renewsAt: null }));
}

/** The timeline of a cluster with nodes shows only the control plane, whose renewals the daemon schedules. */
function listInClusterMarks(scan: ScanResult): readonly ExpiryMark[] {
  if (scan.certificates.length > 0) return [];
  const days = groupBy([...new Set(listInClusterExpiries(scan))], (at) => Math.floor(at / dayMs));
  return [...days.values()].map((dates) => ({
    at: Math.min(...dates),
    kind: "leaf",
    count: dates.length,
    renewsAt: null,
  }));
}
