// Selects the findings and certificates of a scan that the status, the metrics and the notifications are derived from.
import { createHash } from "node:crypto";
import { type CoverageGap, listCoverageGaps } from "../../core/checks/coverage-gaps.ts";
import { fileAddress } from "../../core/model/address.ts";
import type { AnyFinding, FindingCode } from "../../core/model/checks/finding.ts";
import { groupBy } from "../../core/model/group-by.ts";
import type { ScannedCertificate, ScanResult } from "../model/scan-result.ts";

const expiringCodes: ReadonlySet<FindingCode> = new Set(["certificate-expiring", "authority-expiring"]);

/** Returns the scan as of `now`: a certificate that has expired since the scan gets the finding that `check` would report. */
export function advanceScan(scan: ScanResult, now: number): ScanResult {
  const lapsed = scan.certificates.filter(
    ({ state, notAfter, readAt = scan.at }) =>
      state === "ok" && notAfter !== null && readAt < notAfter && notAfter <= now,
  );
  if (lapsed.length === 0) return scan;
  const replaced = new Set<AnyFinding>();
  const added = lapsed.flatMap((certificate): readonly AnyFinding[] => {
    const { slot, node, name, path, kind, usedBy } = certificate;
    const warning = scan.findings.find((one) => one.slot === slot && expiringCodes.has(one.code));
    // The kubelet has probably rotated its certificate since the scan.
    if (certificate.management === "kubelet" && warning?.severity !== "warning") return [];
    const isUsed = kind === "authority" || isRenewable(certificate) || usedBy.length > 0;
    if (warning === undefined && !isUsed) return [];
    if (warning !== undefined) replaced.add(warning);
    const isUnusedCopy = !isUsed && certificate.management === "copy";
    return [
      {
        code: kind === "authority" ? "authority-expired" : "certificate-expired",
        severity: isUnusedCopy ? "warning" : "critical",
        node,
        slot,
        name,
        address: warning?.address ?? fileAddress(node, path),
        params: { notAfter: certificate.notAfter ?? now },
      },
    ];
  });
  return { ...scan, findings: [...added, ...scan.findings.filter((one) => !replaced.has(one))] };
}

/**
 * Adds the last known certificates of the nodes that `scan` could not reach, with their findings.
 * Their expiry alerts would otherwise resolve. Each gets the time at which it was read as `readAt`.
 */
export function keepUnreachableNodes(scan: ScanResult, previous: ScanResult | null): ScanResult {
  const nodes = listUnreachableNodes(scan);
  if (previous === null || nodes.length === 0) return scan;
  const known = new Set(scan.certificates.map(({ slot }) => slot));
  const kept = previous.certificates
    .filter(({ node, slot }) => nodes.includes(node) && !known.has(slot))
    .map((certificate) => ({ readAt: previous.at, ...certificate }));
  const slots = new Set<string | null>(kept.map(({ slot }) => slot));
  const findings = previous.findings.filter(
    ({ slot, code }) => slots.has(slot) && /^(?:certificate|authority)-expir/.test(code),
  );
  return {
    ...scan,
    certificates: [...scan.certificates, ...kept],
    findings: [...scan.findings, ...findings],
  };
}

export function isExpiryWarning({ code, severity }: AnyFinding): boolean {
  return expiringCodes.has(code) && severity === "warning";
}

/** Checks whether a finding only warns of an expiry that a scheduled renewal prevents. */
export function isScheduledExpiry(finding: AnyFinding, scheduledSlots: ReadonlySet<string | null>): boolean {
  return isExpiryWarning(finding) && scheduledSlots.has(finding.slot);
}

/** Groups findings by code. The expiry of copies forms a separate group, so that the counts equal those of the status and the plan. */
export function groupFindingsByCode(
  { certificates }: ScanResult,
  findings: readonly AnyFinding[],
): readonly (readonly AnyFinding[])[] {
  const copies = new Set(certificates.flatMap(({ slot, management }) => (management === "copy" ? slot : [])));
  const isCopy = ({ code, slot }: AnyFinding): boolean =>
    code.startsWith("certificate-expir") && copies.has(slot ?? "");
  const sorted = findings.toSorted((a, b) => Number(isCopy(a)) - Number(isCopy(b)));
  return [...groupBy(sorted, (one) => `${one.code} ${isCopy(one)}`).values()];
}

export function listUnreachableNodes(scan: ScanResult): readonly string[] {
  return listFindings(scan, "node-unreachable").map(({ node }) => node);
}

/** Returns the findings about the control plane, and those from inside the cluster. */
export function listAllFindings({ findings, inCluster }: ScanResult): readonly AnyFinding[] {
  return [...findings, ...(inCluster?.findings ?? [])];
}

export function listScanGaps(scan: ScanResult): readonly CoverageGap[] {
  return listCoverageGaps(listAllFindings(scan));
}

export function listFindings<C extends FindingCode>(
  { findings }: ScanResult,
  code: C,
): readonly Extract<AnyFinding, { readonly code: C }>[] {
  return findings.filter((one): one is Extract<AnyFinding, { readonly code: C }> => one.code === code);
}

/** Checks for a leaf certificate that a run renews, or a copy of one that a process loads. */
export function isRenewable({ kind, management, state, usedBy }: ScannedCertificate): boolean {
  if (kind !== "leaf" || state !== "ok") return false;
  return management === "renew" || (management === "copy" && usedBy.length > 0);
}

/** Checks whether exactly one node runs an API server. A stopped one is recognized by its serving certificate. */
export function hasSingleApiServer({ certificates }: ScanResult): boolean {
  const used = certificates.filter(
    ({ name, usedBy }) => name === "apiserver" || usedBy.includes("kube-apiserver"),
  );
  return new Set(used.map(({ node }) => node)).size === 1;
}

export function isReadableAuthority({ kind, state }: ScannedCertificate): boolean {
  return kind === "authority" && state === "ok";
}

/** Returns the certificates that have a finding with this code and one of these severities. */
export function listReported(
  scan: ScanResult,
  code: FindingCode,
  severities: readonly AnyFinding["severity"][],
): readonly ScannedCertificate[] {
  const reported = scan.findings.filter((one) => one.code === code && severities.includes(one.severity));
  if (reported.length === 0) return [];
  const slots = new Set(reported.map(({ slot }) => slot));
  return scan.certificates.filter(({ slot }) => slots.has(slot));
}

export type DatedCertificate = ScannedCertificate & { readonly notAfter: number };

/** Returns the certificates whose expiry date is known, earliest first. */
export function sortByExpiry(certificates: readonly ScannedCertificate[]): readonly DatedCertificate[] {
  return certificates
    .filter((one): one is DatedCertificate => one.notAfter !== null)
    .toSorted((a, b) => a.notAfter - b.notAfter);
}

/** Returns the unfinished run that has changed something. No other run can start before it is resumed or rolled back. */
export function findUnfinishedRun(scan: ScanResult) {
  return (
    listFindings(scan, "run-unfinished").find(({ params }) => params.isUntouched !== true)?.params ?? null
  );
}

/**
 * Returns the id of the unfinished run if the daemon may resume it. A run for a single node is resumed on that node. A repair
 * from the command line is resumed only there, because it may suspend a webhook or approve a CSR.
 */
export function findResumableRun(scan: ScanResult): string | null {
  const open = findUnfinishedRun(scan);
  if (open === null || open.isRepair) return null;
  return open.own !== undefined || open.cluster !== undefined ? null : open.run;
}

/** Returns the next step that `check` advised, if the daemon cannot perform it. */
export function findManualStep({ nextStep }: ScanResult): NonNullable<ScanResult["nextStep"]> | null {
  // `check` advises the status of an open rotation if it finds nothing due, but the policy can renew earlier.
  if (nextStep === undefined || nextStep.actions[0]?.code === "show-open-rotation") return null;
  return ["none", "renew", "resume", "update-copies"].includes(nextStep.code) ? null : nextStep;
}

/** Returns the smallest of the timestamps that are not null, or null if there is none. */
export function earliest(times: readonly (number | null)[]): number | null {
  return times.reduce<number | null>(
    (first, at) => (at !== null && at < (first ?? Infinity) ? at : first),
    null,
  );
}

/** Returns the kubelets' certificates that `check` warns about, because the kubelet does not rotate them. */
export function listUnrotated(scan: ScanResult): readonly ScannedCertificate[] {
  return listReported(scan, "certificate-expiring", ["warning"]).filter(
    ({ management }) => management === "kubelet",
  );
}

/** Returns a hash of the parts of a scan that a plan depends on. */
export function hashScan({ cluster, certificates, served, findings }: ScanResult): string {
  const parts = [
    cluster,
    certificates.map(({ slot, sha256, state }) => [slot, sha256, state]),
    served.filter(({ isStored }) => isStored === false).map(({ node, subject }) => [node, subject]),
    findings.filter(({ severity }) => severity !== "info").map(({ code, node, slot }) => [code, node, slot]),
  ];
  return createHash("sha256").update(JSON.stringify(parts)).digest("base64");
}
