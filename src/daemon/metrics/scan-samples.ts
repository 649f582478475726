// The metrics of a scan, with the names and labels of `check -o prometheus`. The label `cluster` is the id of the cluster file.
import { listAlertedCertificates, listInClusterSamples } from "../../report/metrics/in-cluster-metrics.ts";
import {
  inSeconds,
  type Labels,
  labelText,
  metricLines,
  type MetricName,
  type Sample,
  type Samples,
} from "../../report/metrics/metric-text.ts";
import { certificateLabels, findingSamples, gapSamples, isUnread } from "../../report/metrics/prometheus.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { listAllFindings, listFindings } from "../policy/findings.ts";

export function toSourceLabels(cluster: string): Labels {
  return { source_kind: "cluster", source_name: cluster };
}

/** Returns the text of the metrics that do not change until the next scan. */
export function renderScanMetrics(
  cluster: string,
  scan: ScanResult,
): readonly (readonly [MetricName, string])[] {
  const { at, certificates, served } = scan;
  const files = new Set(certificates.map(({ node, path }) => `${node}:${path}`)).size;
  const samples: Samples = [
    ...(scan.inCluster ? listInClusterSamples(cluster, scan.inCluster) : []),
    ["perennial_coverage_gaps", gapSamples({ cluster, findings: listAllFindings(scan) })],
    ["x509_source_bundles", [[toSourceLabels(cluster), files]]],
    ["perennial_check_timestamp_seconds", [[{ cluster }, inSeconds(at)]]],
    [
      "perennial_node_last_read_timestamp_seconds",
      certificates.flatMap(({ node, readAt }): readonly Sample[] =>
        readAt === undefined ? [] : [[{ cluster, node }, inSeconds(readAt)]],
      ),
    ],
    [
      "perennial_served_not_after_timestamp_seconds",
      served.map(({ node, subject, notAfter, isStored }) => [
        withoutEmpty({
          cluster,
          node,
          served_by: subject,
          stored: isStored === null ? "" : String(isStored),
        }),
        inSeconds(notAfter),
      ]),
    ],
    [
      "perennial_process_old",
      listFindings(scan, "process-holds-old").map(({ node, params: { consumer, because } }) => [
        { cluster, node, process: consumer, because },
        1,
      ]),
    ],
    [
      "perennial_clock_jump_seconds",
      listFindings(scan, "clock-ahead").map(({ node, params: { now, seenAt } }) => [
        { cluster, node },
        inSeconds(now - seenAt),
      ]),
    ],
    [
      "perennial_lock_timestamp_seconds",
      listFindings(scan, "run-locked").map(({ node, params: { run, holder, sinceAt } }) => [
        { cluster, node, run, holder },
        inSeconds(sinceAt),
      ]),
    ],
  ];
  return [
    ...renderCertificates({ ...scan, cluster }),
    ...samples.map(([name, all]) => [name, metricLines(name, all)] as const),
  ];
}

/** Returns the number of findings. `scan` has been advanced to the current time, as for the cluster's status. */
export function listFindingSamples(cluster: string, scan: ScanResult): Samples {
  const inCluster = (scan.inCluster?.findingCounts ?? []).map(({ count, ...labels }): Sample => [
    { cluster, ...labels },
    count,
  ]);
  return [["perennial_findings", [...findingSamples({ ...scan, cluster }), ...inCluster]]];
}

function renderCertificates(scan: ScanResult): readonly (readonly [MetricName, string])[] {
  const lines = { x509_cert_not_after: "", x509_cert_not_before: "", x509_cert_error: "" };
  const seen = new Set<string>();
  const inCluster = scan.inCluster ? listAlertedCertificates(scan.cluster, scan.inCluster) : [];
  const certificates = [
    ...scan.certificates.map((one) => ({ ...one, labels: certificateLabels(one, scan) })),
    ...inCluster.map((one) => ({ ...one, state: "ok" as const })),
  ];
  for (const certificate of certificates) {
    const { notAfter, notBefore, state } = certificate;
    const labels = labelText(withoutEmpty(certificate.labels));
    if (seen.has(labels)) continue;
    seen.add(labels);
    if (notAfter !== null)
      lines.x509_cert_not_after += `x509_cert_not_after${labels} ${inSeconds(notAfter)}\n`;
    if (notBefore !== null)
      lines.x509_cert_not_before += `x509_cert_not_before${labels} ${inSeconds(notBefore)}\n`;
    if (isUnread(state)) lines.x509_cert_error += `x509_cert_error${labels} 1\n`;
  }
  return (["x509_cert_not_after", "x509_cert_not_before", "x509_cert_error"] as const).map((name) => [
    name,
    lines[name],
  ]);
}

/** Prometheus treats an empty label as absent, and omitting them shortens the text of a large fleet. */
function withoutEmpty(labels: Labels): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([, value]) => value !== ""));
}
