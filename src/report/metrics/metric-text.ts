// The names of all metrics, the labels that they share, and the Prometheus text format.
import type { ObjectName } from "../../core/model/cluster/api-object.ts";

/** The parts of a distinguished name that become labels, as Go's pkix.Name calls them. */
const nameParts = ["C", "ST", "L", "O", "OU", "CN"] as const;

export type Labels = Readonly<Record<string, string>>;

/** The help text of every metric that `check -o prometheus` or the daemon exports. */
export const metricHelp = {
  x509_cert_not_after: "Expiry time of the certificate, as a Unix timestamp",
  x509_cert_not_before: "Start of the certificate's validity period, as a Unix timestamp",
  x509_cert_expired: "Whether the certificate has expired",
  x509_cert_expires_in_seconds: "Seconds until the certificate expires",
  x509_cert_valid_since_seconds: "Seconds since the certificate became valid",
  x509_cert_error: "Whether the certificate exists but cannot be read",
  perennial_ignored_cert_not_after_timestamp_seconds:
    "Expiry time of a certificate inside the cluster that is unused or that its owner renews on time, as a Unix timestamp",
  perennial_caller_failing: "Whether the API server's calls to a webhook or aggregated API fail",
  perennial_caller_not_after_timestamp_seconds:
    "First expiry time among the certificates of a webhook or aggregated API, as a Unix timestamp. Absent while their owner renews them on time",
  perennial_pending_kubelet_csrs:
    "Number of pending CertificateSigningRequests for kubelet serving certificates",
  perennial_unchecked_items: "Number of items inside the cluster that could not be checked",
  perennial_omitted_items:
    "Number of certificates or callers inside the cluster that exceed the limit of exported series",
  perennial_coverage_gaps: "Number of findings that report something that could not be checked",
  perennial_findings: "Number of findings in the last check",
  perennial_check_timestamp_seconds: "Time of the last check, as a Unix timestamp",
  perennial_cluster_file_up: "Whether the cluster file could be loaded and checked",
  perennial_cluster_file_conflict: "Whether the replicas have different copies of the cluster file",
  x509_source_up: "Whether the last scan of the cluster succeeded",
  x509_source_bundles: "Number of files and entries with certificates in the last scan",
  x509_source_errors_total: "Total number of failed scans",
  perennial_served_not_after_timestamp_seconds:
    "Expiry time of the served certificate, as a Unix timestamp. The stored label is false if the certificate on disk differs, and empty if the process generates its own",
  perennial_process_old: "Processes that still use an old certificate. The because label is the evidence",
  perennial_clock_jump_seconds:
    "Seconds between the last recorded activity on the node and its current time, if its clock may be ahead",
  perennial_lock_timestamp_seconds: "Time when the lock of a run was acquired, as a Unix timestamp",
  perennial_run: "State of the cluster's latest run",
  perennial_run_started_timestamp_seconds: "Start time of the cluster's latest run, as a Unix timestamp",
  perennial_plan_latest_start_timestamp_seconds:
    "Time by which a plan that is awaiting approval must start to prevent expiry, as a Unix timestamp",
  perennial_renewal_scheduled:
    "1 if all of the cluster's expiring certificates are scheduled to be renewed in time",
  perennial_cluster_status: "Status of the cluster, as shown in the dashboard",
  perennial_cluster_info: "Path of the cluster file, quoted for a shell",
  perennial_cluster_labels: "Labels of the cluster, each with the prefix label_",
  perennial_node_last_read_timestamp_seconds:
    "Time when an unreachable node was last read, as a Unix timestamp. Its certificate metrics are from that time",
  perennial_automatic_renewals_paused:
    "Clusters whose failed automatic run pauses the automatic renewals of all others",
  perennial_database_up: "Whether this replica can use its database",
  perennial_scan_backlog: "Number of clusters whose scan is due or in progress",
  perennial_scan_delay_seconds: "Seconds since the longest-waiting scan became due",
  perennial_notifications_pending: "Number of messages that a receiver has not accepted yet",
  perennial_notification_failures_total: "Number of failed requests to a receiver",
  perennial_notifications_dropped_total: "Number of messages dropped because a receiver kept rejecting them",
  perennial_build_info: "Versions of Perennial and Node.js",
  process_cpu_seconds_total: "Total user and system CPU time of the daemon in seconds",
  process_resident_memory_bytes: "Resident memory size of the daemon in bytes",
  process_start_time_seconds: "Start time of the daemon, as a Unix timestamp",
} as const;

export type MetricName = keyof typeof metricHelp;

export type Sample = readonly [labels: Labels, value: number];

export type Samples = readonly (readonly [MetricName, readonly Sample[]])[];

export function inSeconds(ms: number): number {
  return Math.floor(ms / 1000);
}

/** Returns the HELP and TYPE lines, which must appear once before the samples of a metric. */
export function metricHead(name: MetricName): string {
  return `# HELP ${name} ${metricHelp[name]}\n# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}\n`;
}

/**
 * Renders the samples of a metric. Only one sample is kept per label set, because collectors reject duplicates.
 * Duplicates occur if one certificate file has two uses.
 */
export function metricLines(name: MetricName, samples: readonly Sample[]): string {
  const distinct = new Map(samples.map(([labels, value]) => [labelText(labels), value]));
  return [...distinct].map(([labels, value]) => `${name}${labels} ${value}\n`).join("");
}

/** Formats labels as `{name="value",...}`. Returns an empty string if there are none. */
export function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

/** Returns the labels for the serial number, subject and issuer of a certificate. */
export function nameLabels({
  serialHex,
  subject,
  issuer,
}: Readonly<Record<"serialHex" | "subject" | "issuer", string>>): Labels {
  return {
    serial_number: serialHex === "" ? "" : BigInt(`0x${serialHex}`).toString(),
    ...partsOf("subject", subject),
    ...partsOf("issuer", issuer),
  };
}

/** Returns the labels for a key of a Secret or ConfigMap. Those that do not apply are empty. */
export function objectLabels(object: ObjectName | null, key: string): Labels {
  const toLabels = (prefix: string): Labels => {
    const isOwn = object?.resource === `${prefix}s`;
    return {
      [`${prefix}_namespace`]: isOwn ? (object.namespace ?? "") : "",
      [`${prefix}_name`]: isOwn ? object.name : "",
      [`${prefix}_key`]: isOwn ? key : "",
    };
  };
  return { ...toLabels("secret"), ...toLabels("configmap") };
}

/** Converts a name from `formatName`, such as `CN=x, OU=y + OU=z, O=w`, into labels whose names start with `prefix`. */
function partsOf(prefix: string, name: string): Labels {
  const found = [...name.matchAll(/(?:^|, | \+ )([A-Za-z0-9.]+)=(.*?)(?=(?:, | \+ )[A-Za-z0-9.]+=|$)/gs)];
  return Object.fromEntries(
    nameParts.map((part) => {
      const values = found.flatMap(([, type, value = ""]) => (type === part ? [value] : []));
      return [`${prefix}_${part}`, values.join(",")];
    }),
  );
}

/** Escapes a label value for the Prometheus text format. */
function escaped(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
