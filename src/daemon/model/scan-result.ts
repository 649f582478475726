// The result of scanning a cluster. Timestamps are in ms since the epoch.
import type { StoredState } from "../../core/model/checks/check.ts";
import type { AnyFinding, Severity } from "../../core/model/checks/finding.ts";
import type { Capabilities } from "../../core/model/cluster/capabilities.ts";
import type { Management } from "../../core/model/pki/inventory.ts";
import type { InClusterSummary } from "../../report/metrics/in-cluster-metrics.ts";
import type { FindingContext } from "../../report/text/checks/finding-text.ts";
import type { NextStepJson } from "../../report/text/checks/next-step-text.ts";

/** A certificate at one location. Its dates are null if it could not be read. */
export interface ScannedCertificate {
  readonly slot: string;
  readonly kind: "leaf" | "authority";
  readonly node: string;
  readonly name: string;
  readonly state: StoredState;
  /** Null for a CA. */
  readonly management: Management | null;
  /** The names of the processes that load it; empty for a CA. */
  readonly usedBy: readonly string[];
  /** The name of the CA that signed it. For a CA, its own name. */
  readonly authority: string;
  readonly externallyManaged: boolean;
  readonly path: string;
  readonly notBefore: number | null;
  readonly notAfter: number | null;
  readonly subject: string;
  /** For a CA, its own subject. */
  readonly issuer: string;
  /** True if it is embedded in a kubeconfig. */
  readonly isEmbedded: boolean;
  readonly serialHex: string;
  readonly sha256: string;
  readonly sans: readonly string[];
  readonly usages: readonly string[];
  readonly keyAlgorithm: string;
  /** Set if its node was unreachable in this scan: the time of the earlier scan that this entry is from. */
  readonly readAt?: number;
}

/** A certificate that an endpoint presented. */
export interface ServedCertificate {
  readonly node: string;
  /** For example `kube-apiserver 10.0.0.11:6443`. */
  readonly subject: string;
  readonly serialHex: string;
  readonly notAfter: number;
  /** Whether it equals the certificate on disk; null if the process generated it. */
  readonly isStored: boolean | null;
}

/** The certificates that a process has loaded. */
export interface LoadedCertificates {
  readonly node: string;
  readonly consumer: string;
  readonly slots: readonly string[];
  /** Those of `slots` whose files have been replaced since. */
  readonly old: readonly string[];
}

/** The webhooks, aggregated APIs and other certificates inside a cluster. Its size does not grow with the cluster. */
export interface InClusterScan extends InClusterSummary {
  /** The number of pending CSRs that may be approved automatically. Set only if the cluster file enables that. */
  readonly confirmedCsrs?: number;
  /** The most urgent findings, ranked by effect. */
  readonly findings: readonly AnyFinding[];
  /** Counts all findings, including those that `findings` omits. */
  readonly findingCounts: readonly (Pick<AnyFinding, "node" | "code" | "severity"> & {
    readonly count: number;
  })[];
}

export interface ScanResult extends Capabilities {
  readonly at: number;
  /** The `name` in the cluster file. */
  readonly cluster: string;
  readonly profile: string;
  readonly nodes: readonly string[];
  readonly worst: Severity | null;
  readonly certificates: readonly ScannedCertificate[];
  readonly served: readonly ServedCertificate[];
  readonly loaded: readonly LoadedCertificates[];
  /** The findings about the control plane. Plans, approvals and waves depend only on these. */
  readonly findings: readonly AnyFinding[];
  /** The daemon reports these problems, and repairs them only on request. */
  readonly inCluster?: InClusterScan;
  /** The next step that the check advised. Simulated clusters have none. */
  readonly nextStep?: NextStepJson;
  /** The number of probes of running processes, by outcome. */
  readonly probes: { readonly proved: number; readonly failed: number; readonly skipped: number };
}

/** Values that many clusters have in common, such as paths. A full pool is emptied, which only reduces the sharing. */
const [texts, lists] = [new Map<string, string>(), new Map<string, readonly string[]>()];
const maxPoolSize = 100_000;

function intern<T>(pool: Map<string, T>, key: string, value: T): T {
  const found = pool.get(key);
  if (found !== undefined) return found;
  if (pool.size >= maxPoolSize) pool.clear();
  pool.set(key, value);
  return value;
}

/** Returns an equal scan that shares its common strings and lists with other scans, to save memory in a large fleet. */
export function internScan(scan: ScanResult): ScanResult {
  const text = (value: string): string => intern(texts, value, value);
  const list = (values: readonly string[]): readonly string[] => intern(lists, values.join("\0"), values);
  return {
    ...scan,
    certificates: scan.certificates.map((one) => ({
      ...one,
      slot: text(one.slot),
      node: text(one.node),
      name: text(one.name),
      authority: text(one.authority),
      path: text(one.path),
      subject: text(one.subject),
      issuer: text(one.issuer),
      usedBy: list(one.usedBy),
      usages: list(one.usages),
    })),
    loaded: scan.loaded.map((one) => ({ ...one, slots: list(one.slots), old: list(one.old) })),
  };
}

/** Returns the context in which the findings of a scan are rendered. */
export function toFindingContext(
  { at, nodes, runsWorkloads }: ScanResult,
  targetArgs: readonly string[],
): FindingContext {
  return { at, nodes, root: "/", ...(runsWorkloads && { runsWorkloads }), targetArgs };
}
