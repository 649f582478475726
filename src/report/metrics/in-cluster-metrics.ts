// The metrics of the certificates inside a cluster, for `check -o prometheus` and the daemon. Their number is bounded.
import type {
  CallerRow,
  CertificateLocation,
  InClusterCertificateRow,
  InClusterResult,
} from "../../core/model/checks/in-cluster-result.ts";
import type { ObjectRef } from "../../core/model/cluster/api-object.ts";
import { formatBackend } from "../../core/model/cluster/in-cluster.ts";
import { limitCertificates } from "../limit-certificates.ts";
import {
  inSeconds,
  type Labels,
  nameLabels,
  objectLabels,
  type Sample,
  type Samples,
} from "./metric-text.ts";

/** The maximum number of certificates, and of callers, that are exported for one cluster. */
export const maxInClusterRows = 250;

export type ExportedCertificate = Pick<
  InClusterCertificateRow,
  "location" | "subject" | "issuer" | "serialHex" | "notBefore" | "notAfter" | "alarm"
>;

export type ExportedCaller = Pick<CallerRow, "caller" | "backend" | "status" | "notAfter" | "alarm"> & {
  readonly effect: CallerRow["effect"]["code"];
};

/** The part of a result that the metrics need. The daemon stores it. */
export interface InClusterSummary {
  /** Those whose expiry needs attention come first. */
  readonly certificates: readonly ExportedCertificate[];
  /** The failing ones come first, then those whose expiry needs attention, then the earliest to expire. */
  readonly callers: readonly ExportedCaller[];
  /** The number of rows beyond the limit. */
  readonly omitted: { readonly certificates: number; readonly callers: number };
  readonly pendingCsrs: number;
  /** The number of items that were not checked, by resource. */
  readonly unchecked: Readonly<Record<string, number>>;
}

type Expiring = Pick<CallerRow, "alarm" | "notAfter">;

function byUrgency(a: Expiring, b: Expiring): number {
  const never = Number.MAX_SAFE_INTEGER;
  return Number(b.alarm) - Number(a.alarm) || (a.notAfter ?? never) - (b.notAfter ?? never);
}

function isFailing({ status, effect }: ExportedCaller): boolean {
  return status === "failing" && effect !== "none";
}

export function summarizeInCluster(
  result: Omit<InClusterResult, "findings" | "scope" | "connection" | "unchecked"> & {
    readonly connection: object | null;
    readonly unchecked: readonly { readonly what: string }[];
  },
): InClusterSummary {
  // The callers cover the certificates of pods, whose names change. A node exports the cluster CA from its file.
  const certificates = result.certificates.filter(
    ({ location: { kind } }) => kind !== "pod" && (kind !== "cluster-ca" || result.connection !== null),
  );
  const callers = result.callers.map(({ caller, backend, status, notAfter, alarm, effect }) => ({
    caller,
    backend,
    status,
    notAfter,
    alarm,
    effect: effect.code,
  }));
  const unchecked = new Map<string, number>();
  for (const { what } of result.unchecked) {
    const [resource = ""] = /^(?:pods\/portforward|[^/]*)/.exec(what) ?? [];
    unchecked.set(resource, (unchecked.get(resource) ?? 0) + 1);
  }
  const exported = limitCertificates(certificates, maxInClusterRows);
  return {
    certificates: exported.map(({ location, subject, issuer, serialHex, notBefore, notAfter, alarm }) => ({
      location,
      subject,
      issuer,
      serialHex,
      notBefore,
      notAfter,
      alarm,
    })),
    callers: callers
      .toSorted((a, b) => Number(isFailing(b)) - Number(isFailing(a)) || byUrgency(a, b))
      .slice(0, maxInClusterRows),
    omitted: {
      certificates: certificates.length - exported.length,
      callers: Math.max(0, callers.length - maxInClusterRows),
    },
    pendingCsrs: result.pendingCsrs,
    unchecked: Object.fromEntries(unchecked),
  };
}

export interface DatedSeries extends Pick<ExportedCertificate, "notBefore" | "notAfter"> {
  readonly labels: Labels;
}

/**
 * Returns the certificates that are exported as `x509_cert_*`. Existing rules alert on every series of these metrics, so
 * certificates whose expiry needs no attention have a separate metric.
 */
export function listAlertedCertificates(
  cluster: string,
  { certificates }: InClusterSummary,
): readonly DatedSeries[] {
  return certificates
    .filter(({ alarm }) => alarm)
    .map((row) => ({ ...row, labels: toCertificateLabels(cluster, row) }));
}

/** Returns the samples of all metrics other than `x509_cert_*`. */
export function listInClusterSamples(cluster: string, summary: InClusterSummary): Samples {
  const { certificates, callers, omitted, pendingCsrs, unchecked } = summary;
  const counts = (label: string, values: Readonly<Record<string, number>>): readonly Sample[] =>
    Object.entries(values).map(([name, count]) => [{ cluster, [label]: name }, count]);
  return [
    [
      "perennial_ignored_cert_not_after_timestamp_seconds",
      certificates
        .filter(({ alarm }) => !alarm)
        .map((row) => [toCertificateLabels(cluster, row), inSeconds(row.notAfter)]),
    ],
    [
      "perennial_caller_failing",
      callers
        .filter(({ status }) => status !== "unavailable" && status !== "unknown")
        .map((row) => [toCallerLabels(cluster, row), Number(row.status === "failing")]),
    ],
    [
      "perennial_caller_not_after_timestamp_seconds",
      callers.flatMap((row): readonly Sample[] =>
        row.alarm && row.notAfter !== null ? [[toCallerLabels(cluster, row), inSeconds(row.notAfter)]] : [],
      ),
    ],
    ["perennial_pending_kubelet_csrs", [[{ cluster }, pendingCsrs]]],
    ["perennial_unchecked_items", counts("resource", unchecked)],
    ["perennial_omitted_items", counts("kind", omitted)],
  ];
}

function toCallerLabels(cluster: string, { caller, backend, effect }: ExportedCaller): Labels {
  const { kind, object, webhook } = caller;
  return {
    cluster,
    kind,
    name: object.name,
    webhook: webhook ?? "",
    backend: formatBackend(backend),
    effect,
  };
}

function toCertificateLabels(cluster: string, row: ExportedCertificate): Labels {
  return { cluster, found_in: row.location.kind, ...nameLabels(row), ...toLocationLabels(row.location) };
}

const bundleKinds: Readonly<Record<string, string>> = {
  validatingwebhookconfigurations: "ValidatingWebhookConfiguration",
  mutatingwebhookconfigurations: "MutatingWebhookConfiguration",
  customresourcedefinitions: "CustomResourceDefinition",
  apiservices: "APIService",
};

function toBundleLabels({ resource, name }: ObjectRef): Labels {
  return { cabundle_resource_kind: bundleKinds[resource] ?? resource, cabundle_resource_name: name };
}

function toLocationLabels(location: CertificateLocation): Labels {
  if (location.kind === "object") return objectLabels(location.object, location.key);
  if (location.kind === "ca-bundle") return toBundleLabels(location.object);
  if (location.kind !== "kubeconfig") return {};
  const path = location.path ?? "";
  return {
    filename: path.slice(path.lastIndexOf("/") + 1),
    filepath: path,
    embedded_kind: location.role === "client" ? "user" : "cluster",
  };
}
