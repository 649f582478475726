// Converts the output of `verify -o json` or `check -o json` to a scan result.
import { resolveAddress } from "../../core/model/address.ts";
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import type { VerificationResult } from "../../core/model/checks/verification.ts";
import { decodeCapabilities } from "../../core/model/cluster/capabilities.ts";
import { decodeReasons } from "../../core/model/decode-reason.ts";
import { groupBy } from "../../core/model/group-by.ts";
import type { InClusterJson } from "../../report/json/in-cluster-json.ts";
import { summarizeInCluster } from "../../report/metrics/in-cluster-metrics.ts";
import { isEmbedded } from "../../report/metrics/prometheus.ts";
import type { verifyToJson } from "../../report/text/checks/verify-text.ts";
import { internScan, type ScanResult, type InClusterScan } from "../model/scan-result.ts";

type VerifyJson = ReturnType<typeof verifyToJson>;

/** The output of `verify -o json`, or that of `check`, which has no `proofs`. Its reasons are strings until they are decoded. */
export type ScanDocument = Omit<VerifyJson, "proofs"> & Partial<Pick<VerifyJson, "proofs">>;

type DocumentFinding = ScanDocument["findings"][number];

function parseTimestamp(text: string | null): number | null {
  if (text === null) return null;
  const at = Date.parse(text);
  return Number.isNaN(at) ? null : at;
}

export function parseScanDocument(document: ScanDocument): ScanResult {
  const { perennial, details, findings, inCluster, nextStep, proofs = [] } = document;
  const capabilities = decodeCapabilities(perennial);
  const count = (outcome: VerificationResult["outcome"]): number =>
    proofs.filter((proof) => proof.outcome === outcome).length;
  // The messages are left out, and rendered again in the language of each reader.
  const toFinding = ({ code, severity, node, slot, name, address, params, unwritten }: DocumentFinding) =>
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- Copying the fields loses the link between code and parameters.
    ({
      code,
      severity,
      node,
      slot,
      name,
      address: resolveAddress(address, capabilities),
      params: decodeReasons(params, code),
      ...(unwritten === undefined ? {} : { unwritten }),
    }) as AnyFinding;
  return internScan({
    at: parseTimestamp(perennial.at) ?? 0,
    cluster: perennial.cluster,
    profile: perennial.profile,
    ...capabilities,
    nodes: perennial.nodes,
    worst: perennial.worst,
    // A step inside the cluster must not replace the control plane's renewal.
    ...(nextStep && !nextStep.inCluster && { nextStep }),
    certificates: details.map((one) => ({
      slot: one.slot,
      kind: one.kind === "authority" ? ("authority" as const) : ("leaf" as const),
      node: one.node,
      name: one.name,
      state: one.state,
      management: one.kind === "authority" ? null : one.management,
      usedBy: one.kind === "authority" ? [] : one.usedBy,
      authority: one.kind === "authority" ? one.name : one.authority,
      externallyManaged: one.externallyManaged,
      path: one.path,
      notBefore: parseTimestamp(one.notBefore),
      notAfter: parseTimestamp(one.notAfter),
      subject: one.subject,
      issuer: one.kind === "authority" ? one.subject : one.issuer,
      isEmbedded: one.kind === "certificate" && isEmbedded(one),
      serialHex: one.serialHex,
      sha256: one.sha256,
      sans: one.kind === "authority" ? [] : one.sans,
      usages: one.kind === "authority" ? [] : one.usages,
      keyAlgorithm: one.keyAlgorithm,
    })),
    served: proofs.flatMap(({ node = "", subject, evidence }) => {
      if (evidence.code !== "serves") return [];
      const { serialHex, notAfter, isStored } = evidence;
      return [{ node, subject, serialHex, notAfter: parseTimestamp(notAfter) ?? 0, isStored }];
    }),
    loaded: proofs.flatMap(({ node = "", subject, evidence }) =>
      evidence.code === "runs" && evidence.reads.length > 0
        ? [{ node, consumer: subject, slots: evidence.reads, old: evidence.old }]
        : [],
    ),
    findings: findings.filter((one) => !one.inCluster).map(toFinding),
    ...(inCluster && {
      inCluster: toInClusterScan(inCluster, findings.filter((one) => one.inCluster).map(toFinding)),
    }),
    probes: { proved: count("proved"), failed: count("failed"), skipped: count("skipped") },
  });
}

const maxInClusterFindings = 100;

/**
 * Reduces the `inCluster` part of a scan's output to the bounded record that the daemon stores.
 * `findings` are ranked by effect.
 */
export function toInClusterScan(document: InClusterJson, findings: readonly AnyFinding[]): InClusterScan {
  const groups = groupBy(findings, ({ node, code, severity }) => `${node} ${code} ${severity}`);
  const summary = summarizeInCluster({
    ...document,
    certificates: document.certificates.map((row) => ({
      ...row,
      notBefore: Date.parse(row.notBefore),
      notAfter: Date.parse(row.notAfter),
    })),
    callers: document.callers.map((row) => ({
      ...row,
      notAfter: row.notAfter === null ? null : Date.parse(row.notAfter),
    })),
  });
  return {
    ...summary,
    ...(document.confirmedCsrs !== undefined && { confirmedCsrs: document.confirmedCsrs }),
    omitted: {
      ...summary.omitted,
      certificates: summary.omitted.certificates + document.omitted.certificates,
    },
    findings: findings.slice(0, maxInClusterFindings),
    findingCounts: [...groups.values()].flatMap((group) =>
      group.slice(0, 1).map(({ node, code, severity }) => ({ node, code, severity, count: group.length })),
    ),
  };
}
