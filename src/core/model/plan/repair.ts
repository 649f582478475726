// The steps and refusals of a plan that repairs a webhook or an aggregated API, or approves kubelet CSRs (ADR 0033).
import type { ObjectRef } from "../cluster/api-object.ts";
import type {
  BackendAddress,
  CallEffect,
  CallerRef,
  CertificateOwner,
  RepairTarget,
  TlsFault,
} from "../cluster/in-cluster.ts";
import type { NamingReason, Workload } from "../cluster/workload.ts";
import type { NodeIdentity } from "../pki/kubelet-csr.ts";
import type { CsrObjection } from "../pki/kubelet-csr.ts";
import type { Reason } from "../reason.ts";
import type { ApiPlace } from "./stage.ts";

/** The part of a plan that describes a repair. The steps are in the plan's phases. */
export interface Repair {
  readonly place: ApiPlace;
  /** The URL of the API server when the plan was made. */
  readonly server: string;
  readonly targets: readonly RepairTarget[];
  /** The values that must be unchanged when the run starts. The UIDs also tie the plan to one cluster. */
  readonly guards: readonly ObjectGuard[];
  readonly backends: readonly BackendRepair[];
  /** Set for the daemon's own approval of CSRs. */
  readonly isUnattended?: true;
  /** The pending CSRs that `kubelet-csrs` does not approve. */
  readonly skippedCsrs: readonly { readonly name: string; readonly objection: CsrObjection }[];
}

export interface ObjectGuard {
  readonly object: ObjectRef;
  readonly uid: string;
  /** `sha256` is the hex hash of the string in the object's JSON, or null if the field is absent. */
  readonly fields: readonly { readonly pointer: string; readonly sha256: string | null }[];
}

/** Summarizes the repair of one backend for the operator. */
export interface BackendRepair {
  readonly address: BackendAddress;
  /**
   * - `reissue`: the existing CA signs a new serving certificate.
   * - `renew-ca`: the CA certificate is renewed with its key, and signs a new serving certificate.
   * - `new-ca`: the CA's key is not available, so a new CA replaces it.
   * - `update-bundle`: the CA of the current certificate is added to each `caBundle` that lacks it.
   * - `restart`: only the pods are restarted.
   */
  readonly method: "reissue" | "renew-ca" | "new-ca" | "update-bundle" | "restart";
  readonly callers: readonly {
    readonly caller: CallerRef;
    readonly effect: CallEffect;
    readonly fault: TlsFault | null;
    /** Set if calls still succeed, and will fail once the pods load the Secret. */
    readonly isLatent?: true;
  }[];
  readonly secret: ObjectRef | null;
  /** The unused immutable Secret of which `secret` is the mutable copy. The run does not delete it. */
  readonly replacedSecret?: ObjectRef;
  /** The expiry date of the current serving certificate; null if it is unknown. */
  readonly notAfter: number | null;
  /** An owner with the role `installer` may write the old certificate again. */
  readonly owner: CertificateOwner | null;
  /** The webhooks whose failure policy is `Ignore` during the repair. */
  readonly suspended: readonly CallerRef[];
  /** Set if calls that succeed now will fail during the restart, because it leaves the backend without a Ready pod. */
  readonly isInterrupted?: true;
  /** Set if `secret` does not have the served certificate, and only circumstantial evidence shows that the pods load it. */
  readonly isSecretInferred?: true;
  readonly adoptedCa?: AdoptedCa;
}

/** A CA or self-signed certificate that a repair found in a Secret and adds to a `caBundle`, although no caller trusted it. */
export interface AdoptedCa {
  readonly subject: string;
  /** The hex SHA-256 of the certificate in the Secret. */
  readonly sha256: string;
  readonly secret: ObjectRef;
}

/** A key of a Secret. */
export interface SecretKeyRef {
  readonly secret: ObjectRef;
  readonly key: string;
}

/** Issues a serving certificate with a new key, and stores both in the run's directory. It changes nothing in the cluster. */
export interface IssueServingStep {
  readonly kind: "issue-serving";
  readonly id: string;
  /** The PEM of the current certificate, whose subject, names and key algorithm are kept. */
  readonly template: string;
  /** The names to add if the template lacks them. */
  readonly dnsNames: readonly string[];
  /** The current private key, whose encoding is kept; null if the Secret has none that matches. */
  readonly oldKey: SecretKeyRef | null;
  /** The certificate never outlives its CA. */
  readonly validitySeconds: number;
  readonly issuer:
    | {
        readonly kind: "existing";
        /** PEM. */
        readonly certificate: string;
        readonly key: SecretKeyRef;
        /** If set, the CA certificate is first renewed with the same key for this period. */
        readonly renewalSeconds: number | null;
      }
    /** The key of a new CA signs one certificate and is never stored. */
    | { readonly kind: "new"; readonly commonName: string; readonly validitySeconds: number };
}

/** One piece of a new value. `step` is the ID of an `issue-serving` step. */
export type ValuePart =
  /** Public text only: certificates or a failure policy. */
  { readonly text: string } | { readonly step: string; readonly output: "certificate" | "key" | "ca" };

export interface FieldEdit {
  readonly pointer: string;
  /** The name of the webhook that `pointer` must refer to. It detects entries that were reordered. */
  readonly webhook: string | null;
  /** The parts are concatenated, and then encoded. */
  readonly value: readonly ValuePart[];
  readonly encoding: "text" | "base64";
}

/** Backs up some fields of an object, and replaces them in one conditional write. Several steps may edit the same field. */
export interface EditObjectStep {
  readonly kind: "edit-object";
  readonly id: string;
  readonly purpose: "suspend" | "add-ca" | "write-secret" | "unsuspend" | "remove-ca";
  readonly object: ObjectRef;
  readonly uid: string;
  readonly edits: readonly FieldEdit[];
}

type ServiceAddress = Extract<BackendAddress, { readonly kind: "service" }>;

/** Makes every pod of a backend serve the certificate in its Secret, and restarts the pods that do not load it. */
export interface ReloadBackendStep {
  readonly kind: "reload-backend";
  readonly id: string;
  readonly address: ServiceAddress;
  readonly certificate: SecretKeyRef;
  readonly workloads: readonly Workload[];
  /** Set if a webhook of these pods is not suspended, and would reject their replacements once no pod is Ready. */
  readonly keepsReadyPod?: true;
}

/**
 * Verifies that each pod serves a certificate that every caller's `caBundle` accepts, and that a request through the API server
 * reaches the backend.
 */
export interface VerifyBackendStep {
  readonly kind: "verify-backend";
  readonly id: string;
  readonly address: BackendAddress;
  readonly callers: readonly CallerRef[];
  /** Set if a pod completed a handshake when the plan was made, so that a failed handshake is a fault. */
  readonly wasProbed?: true;
}

/** Reviews a kubelet's CSR again, approves it, and waits for the certificate. An approval cannot be rolled back. */
export interface ApproveCsrStep {
  readonly kind: "approve-csr";
  readonly id: string;
  readonly name: string;
  readonly uid: string;
  readonly node: string;
  readonly names: readonly string[];
  /** Set if the CSR passes the review only with this evidence. The run reviews it again without reading the nodes. */
  readonly identity?: NodeIdentity;
}

export type RepairStep =
  | IssueServingStep
  | EditObjectStep
  | ReloadBackendStep
  | VerifyBackendStep
  | ApproveCsrStep;

const repairKinds: ReadonlySet<string> = new Set<RepairStep["kind"]>([
  "issue-serving",
  "edit-object",
  "reload-backend",
  "verify-backend",
  "approve-csr",
]);

export function isRepairStep(step: { readonly kind: string }): step is RepairStep {
  return repairKinds.has(step.kind);
}

/**
 * The annotation that marks a webhook configuration while a run has set the failure policy of some entries to `Ignore`. Its value
 * is the JSON of a {@link Suspension}. It is added and removed in the same write as the failure policy.
 */
export const suspensionAnnotation = "perennial/suspended";

/**
 * The label of a pod that a run has taken from its ReplicaSet, and deletes when its replacement serves. The value is the UID of its
 * Deployment.
 */
export const retiringLabel = "perennial/retiring";

/** The value of {@link suspensionAnnotation}. */
export interface Suspension {
  readonly run: string;
  /** The names of the entries whose failure policy was `Fail`. */
  readonly webhooks: readonly string[];
}

/** An entry in the `webhooks` of a configuration. */
export interface WebhookEntry {
  readonly object: ObjectRef;
  readonly name: string;
  readonly index: number;
}

/** The workloads that have no pod, and the failing webhooks that reject their pods or the repair of their certificate. */
export interface Deadlock {
  readonly webhooks: readonly WebhookEntry[];
  readonly workloads: readonly Workload[];
}

/** Why a target cannot be repaired. `deadlock` is set if the operator has to suspend webhooks manually. */
export type RepairRefusal = { readonly target: RepairTarget; readonly deadlock?: Deadlock } & (
  | { readonly code: "not-found"; readonly known: readonly string[] }
  /** Something that the repair depends on could not be read. */
  | { readonly code: "not-read"; readonly what: string; readonly reason: Reason }
  | { readonly code: "service-missing"; readonly address: BackendAddress }
  | { readonly code: "external-backend"; readonly address: BackendAddress }
  /** No Secret that the pods mount has the serving certificate and its key. */
  | {
      readonly code: "secret-unknown";
      readonly address: BackendAddress;
      /** The workloads to restart. Empty if their new pods might not start. */
      readonly workloads: readonly Workload[];
    }
  /** The pods require these Secrets, which do not exist, so a new pod cannot start. */
  | { readonly code: "secret-missing"; readonly address: BackendAddress; readonly missing: readonly string[] }
  | {
      readonly code: "secret-immutable";
      readonly secret: ObjectRef;
      readonly workloads: readonly Workload[];
      /** Set if calls still succeed, and will fail once the pods load the Secret or a copy of it. */
      readonly isLatent?: true;
    }
  /** The API server does not verify this backend's certificate, so a new one would change nothing. */
  | { readonly code: "not-verified" }
  | {
      readonly code: "owned";
      readonly owner: CertificateOwner;
      readonly address: BackendAddress;
      readonly secret: ObjectRef | null;
      readonly workloads: readonly Workload[];
      readonly callers: readonly CallerRef[];
      /** Set if calls still succeed, and will fail once the pods load the Secret. */
      readonly isLatent?: true;
    }
  /** A certificate is not valid yet, which means that a clock is wrong. */
  | { readonly code: "clock-behind"; readonly notBefore: number }
  /** No controller would recreate this pod after a restart. */
  | { readonly code: "bare-pod"; readonly workload: Workload }
  /** The workloads are restarted only if `--restart` names them. */
  | {
      readonly code: "needs-naming";
      readonly workloads: readonly { readonly workload: Workload; readonly reason: NamingReason }[];
    }
  /** These webhooks would reject a write that the repair needs. `--suspend-webhooks` allows the repair. */
  | { readonly code: "blocks-itself"; readonly webhooks: readonly CallerRef[] }
  /** Another failing webhook would reject such a write, and has to be repaired first. */
  | { readonly code: "blocked-by-other"; readonly webhooks: readonly CallerRef[] }
  | { readonly code: "csr-rejected"; readonly objection: CsrObjection }
);
