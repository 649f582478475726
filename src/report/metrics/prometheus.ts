// Renders `check` as metrics for node_exporter's textfile collector. Names and labels follow enix/x509-certificate-exporter,
// so that its dashboard and rules work unchanged. The labels `cluster` and `node` and the `perennial_*` metrics
// are additions.
import { listCoverageGaps } from "../../core/checks/coverage-gaps.ts";
import { type Address, resolveAddress } from "../../core/model/address.ts";
import type {
  AuthorityRow,
  CertificateRow,
  CheckResult,
  StoredState,
} from "../../core/model/checks/check.ts";
import { groupBy } from "../../core/model/group-by.ts";
import { isExpired } from "../../core/model/pki/validity.ts";
import { listAlertedCertificates, listInClusterSamples, summarizeInCluster } from "./in-cluster-metrics.ts";
import {
  inSeconds,
  type Labels,
  metricHead,
  metricLines,
  type MetricName,
  nameLabels,
  objectLabels,
  type Sample,
} from "./metric-text.ts";

export interface UnreadCluster {
  /** The path of the cluster file. */
  readonly path: string;
}

/** Renders check results in the Prometheus text format. `unread` lists the cluster files that could not be checked. */
export function renderPrometheus(
  results: readonly CheckResult[],
  unread: readonly UnreadCluster[],
  at: number,
): string {
  const rows = results.flatMap((result) =>
    [...result.certificates, ...result.authorities].map((row) => ({
      row,
      labels: certificateLabels(labelled(row), result),
    })),
  );
  const summaries = results.flatMap(({ cluster, inCluster }) =>
    inCluster ? [{ cluster, summary: summarizeInCluster(inCluster) }] : [],
  );
  const dated = [
    ...rows.flatMap(({ row: { notBefore, notAfter }, labels }) =>
      notBefore === null || notAfter === null ? [] : [{ notBefore, notAfter, labels }],
    ),
    ...summaries.flatMap(({ cluster, summary }) => listAlertedCertificates(cluster, summary)),
  ];
  const inCluster = new Map<MetricName, readonly Sample[]>();
  for (const [name, samples] of summaries.flatMap((one) => listInClusterSamples(one.cluster, one.summary)))
    inCluster.set(name, [...(inCluster.get(name) ?? []), ...samples]);
  const of = (value: (row: (typeof dated)[number]) => number): readonly Sample[] =>
    dated.map((row) => [row.labels, value(row)]);
  const metrics: readonly (readonly [name: MetricName, samples: readonly Sample[]])[] = [
    ["x509_cert_not_after", of(({ notAfter }) => inSeconds(notAfter))],
    ["x509_cert_not_before", of(({ notBefore }) => inSeconds(notBefore))],
    ["x509_cert_expired", of((row) => (isExpired(row, at) ? 1 : 0))],
    ["x509_cert_expires_in_seconds", of(({ notAfter }) => inSeconds(notAfter - at))],
    ["x509_cert_valid_since_seconds", of(({ notBefore }) => inSeconds(at - notBefore))],
    [
      "x509_cert_error",
      rows.flatMap(({ row: { state }, labels }): readonly Sample[] => (isUnread(state) ? [[labels, 1]] : [])),
    ],
    ...inCluster,
    ["perennial_coverage_gaps", results.flatMap(gapSamples)],
    ["perennial_findings", results.flatMap(findingSamples)],
    ["perennial_check_timestamp_seconds", results.map(({ cluster }) => [{ cluster }, inSeconds(at)])],
    ["perennial_cluster_file_up", unread.map(({ path }) => [{ path }, 0])],
  ];
  return metrics
    .map(([name, samples]) => (samples.length === 0 ? "" : metricHead(name) + metricLines(name, samples)))
    .join("");
}

export function isUnread(state: StoredState): boolean {
  return state === "broken" || state === "unreadable";
}

/** Counts the required and the optional gaps. A complete check has no sample. */
export function gapSamples({
  cluster,
  findings,
}: Pick<CheckResult, "cluster" | "findings">): readonly Sample[] {
  const groups = groupBy(listCoverageGaps(findings), ({ isRequired }) => String(isRequired));
  return [...groups].map(([required, gaps]) => [{ cluster, required }, gaps.length]);
}

export function findingSamples({
  cluster,
  findings,
}: Pick<CheckResult, "cluster" | "findings">): readonly Sample[] {
  const counts = new Map<string, readonly [Labels, number]>();
  for (const { node, code, severity } of findings) {
    const labels = { cluster, node, code, severity };
    const key = JSON.stringify(labels);
    counts.set(key, [labels, (counts.get(key)?.[1] ?? 0) + 1]);
  }
  return [...counts.values()];
}

/** The certificate fields from which metric labels are built. */
export interface CertificateLabelFields extends Pick<
  CertificateRow,
  "node" | "path" | "serialHex" | "subject" | "issuer" | "name"
> {
  /** True if the certificate is embedded in a kubeconfig. */
  readonly isEmbedded: boolean;
}

function labelled(row: CertificateRow | AuthorityRow): CertificateLabelFields {
  // A control-plane CA is assumed to be self-signed.
  if (!("issuer" in row)) return { ...row, issuer: row.subject, isEmbedded: false };
  return { ...row, isEmbedded: isEmbedded(row) };
}

/** Checks whether a certificate is embedded in a kubeconfig: its key is in the same file, which is not a `.pem` file. */
export function isEmbedded({ path, keyPath }: Pick<CertificateRow, "path" | "keyPath">): boolean {
  return keyPath === path && !path.endsWith(".pem");
}

export function certificateLabels(
  { node, path, serialHex, subject, issuer, name, isEmbedded: inKubeconfig }: CertificateLabelFields,
  place: Pick<CheckResult, "cluster" | "storesObjects">,
): Labels {
  return {
    cluster: place.cluster,
    node,
    ...nameLabels({ serialHex, subject, issuer }),
    ...addressLabels(resolveAddress({ store: "file", node, path }, place)),
    embedded_kind: inKubeconfig ? "user" : "",
    embedded_key: inKubeconfig ? name : "",
  };
}

function addressLabels(address: Address): Labels {
  const path = address.kind === "object" ? "" : address.path;
  return {
    filename: path.slice(path.lastIndexOf("/") + 1),
    filepath: path,
    ...(address.kind === "object"
      ? objectLabels(address.object, address.field ?? "")
      : objectLabels(null, "")),
  };
}
