// The result of checking the inside of a cluster: plain data for tables, JSON and metrics. Times are ms since the epoch.
import type { ObjectRef } from "../cluster/api-object.ts";
import {
  type BackendAddress,
  type CallEffect,
  type CallerRef,
  type CertificateOwner,
  type InClusterScope,
  type TlsFault,
  callerStatuses,
} from "../cluster/in-cluster.ts";
import type { UncheckedItem } from "../plan/stage.ts";
import type { Reason } from "../reason.ts";
import type { AnyFinding } from "./finding.ts";

/** Where a certificate was found. */
export type CertificateLocation =
  /** `path` is null for a pod's service account. */
  | { readonly kind: "kubeconfig"; readonly path: string | null; readonly role: "client" | "authority" }
  | { readonly kind: "api-server"; readonly server: string }
  | { readonly kind: "cluster-ca" }
  /** The `caBundle` of a webhook configuration, CustomResourceDefinition or APIService. */
  | { readonly kind: "ca-bundle"; readonly object: ObjectRef }
  /** The certificate that a backend's pod serves. */
  | { readonly kind: "pod"; readonly namespace: string; readonly name: string; readonly port: number | null }
  /** A key of a Secret or ConfigMap. */
  | { readonly kind: "object"; readonly object: ObjectRef; readonly key: string };

/** One certificate in one location. `location` and `sha256` together identify the row. */
export interface InClusterCertificateRow {
  readonly location: CertificateLocation;
  readonly subject: string;
  readonly issuer: string;
  readonly serialHex: string;
  /** The hex SHA-256 of the DER. */
  readonly sha256: string;
  readonly notBefore: number;
  readonly notAfter: number;
  readonly isCa: boolean;
  readonly owner: CertificateOwner | null;
  /** The workloads and other objects that use the certificate, as `KIND/[NAMESPACE/]NAME`; null if they are unknown. */
  readonly users: readonly string[] | null;
  /**
   * True if the expiry date needs an operator's attention, however distant it is. It is false if nothing depends on the
   * certificate, or if its owner is renewing it on time. Alert rules ignore such rows.
   */
  readonly alarm: boolean;
}

/** One webhook, conversion webhook or APIService in the scope. */
export interface CallerRow {
  readonly caller: CallerRef;
  readonly backend: BackendAddress;
  /**
   * - `at-risk`: calls succeed, but will fail once the pods restart, because their Secret is missing or would be rejected.
   * - `unknown`: no request reached the backend, and no Ready pod was probed or a handshake with one failed.
   * - `unavailable`: nothing receives the calls, but no request fails, as with a fail-open webhook that is scaled down.
   */
  readonly status: (typeof callerStatuses)[number];
  /** What happens while the status is `failing`. */
  readonly effect: CallEffect;
  /** Why the API server rejects the certificate. If the status is not `failing`, it will do so once the pods restart. */
  readonly fault: TlsFault | null;
  /**
   * The earliest expiry date among the certificates that calls depend on; null if it is unknown or irrelevant. If the serving
   * certificate is rejected for a reason other than an expiry, this is its own expiry date.
   */
  readonly notAfter: number | null;
  /** As in `InClusterCertificateRow`, for `notAfter`. */
  readonly alarm: boolean;
  readonly owner: CertificateOwner | null;
  /** The Secret with the serving certificate. */
  readonly secret: ObjectRef | null;
  /** The number of the backend's pods, and of those whose certificate was read. */
  readonly pods: number;
  readonly podsChecked: number;
}

export interface InClusterResult {
  /** The kubeconfig in use; null if the API was reached through a node. */
  readonly connection: {
    /** null for a pod's service account. */
    readonly path: string | null;
    readonly context: string | null;
    readonly server: string;
    /** Why the API could not be queried. If set, only the kubeconfig and the server's certificate were checked. */
    readonly failure: Reason | null;
  } | null;
  readonly scope: InClusterScope;
  /** Ranked by effect, the most urgent first. `CheckResult.findings` includes them. */
  readonly findings: readonly AnyFinding[];
  readonly certificates: readonly InClusterCertificateRow[];
  readonly callers: readonly CallerRow[];
  /** The number of pending CSRs for kubelet serving certificates. */
  readonly pendingCsrs: number;
  /** The number of pending CSRs that may be approved automatically. Set only if the cluster file enables that. */
  readonly confirmedCsrs?: number;
  readonly unchecked: readonly UncheckedItem[];
}
