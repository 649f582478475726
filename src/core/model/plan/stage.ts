// The stages of a run that follow the renewal of the nodes and update the Kubernetes API: their plans and their results (ADR 0030).
import type { NodeName } from "../address.ts";
import type { FieldRef, ObjectName, ObjectOwner, ObjectRef, Resource } from "../cluster/api-object.ts";
import type { Workload } from "../cluster/workload.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { Reason } from "../reason.ts";
import type { Template } from "./certificate-step.ts";
import type { ApiAccess } from "./live-step.ts";
import type { ReissuedLeaf, ReissueRefusal, ReissueRule } from "./reissue.ts";

export const copiesModes = ["known", "all", "none"] as const;
export type CopiesMode = (typeof copiesModes)[number];

/** A Kubernetes API that stores copies of certificates, and how to connect to that API. */
export type ApiPlace =
  /** The cluster's own API. The servers are tried in order, each with the current kubeconfig of its node. */
  | { readonly id: "cluster"; readonly servers: readonly ApiAccess[] }
  /** The API of the cluster that manages this one. `kubeconfig` is a path on the machine that runs Perennial. */
  | { readonly id: "global"; readonly kubeconfig: string | null; readonly context: string | null };

/** Selects one Kubernetes API object, or the objects of one resource type in all namespaces. */
export interface ObjectSelector extends Resource {
  readonly namespace: string | null;
  readonly name: string | null;
  /** Top-level fields that have to equal these values. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Set if the operator specified the object. A missing object is then reported. */
  readonly isRequired?: true;
}

/** The hash and expiry date of a certificate that the run replaces on the nodes. */
export interface ReplacedCertificate {
  readonly sha256: string;
  readonly notAfter: number;
}

export interface RuleAuthority {
  readonly name: string;
  /** The formatted address of the CA's certificate file. */
  readonly certificate: string;
  /** The hash of the CA's subject and key, which identifies the CA in a bundle. */
  readonly identity: string;
  /**
   * False if the CA is used only to recognize the leaf certificates that it signed. Copies of the CA certificate are then
   * not updated.
   */
  readonly isSource: boolean;
  /** Set if no node has the CA's private key. */
  readonly isExternal?: true;
  /** The PEM of the CAs that key rotations have removed. This CA replaces them, but only in `objects`, which the operator named. */
  readonly retired?: { readonly pem: string; readonly objects: readonly ObjectName[] };
  readonly replaces?: ReplacedCertificate;
}

export interface RuleLeaf {
  readonly slot: SlotId;
  readonly name: string;
  readonly template: Template;
  readonly replaces?: ReplacedCertificate;
}

export interface WorkloadRule {
  /** Which workloads are restarted because they hold the previous certificate of the cluster CA. */
  readonly oldCa: "kube-system" | "all";
  /** The workloads that are always restarted. */
  readonly named: readonly ObjectName[];
  /** Aggregated API servers in `namespace` are restarted if their in-memory certificate expires within `withinSeconds`. */
  readonly loopback?: { readonly namespace: string; readonly withinSeconds: number };
}

export interface CopyRule {
  readonly authorities: readonly RuleAuthority[];
  readonly leaves: readonly RuleLeaf[];
  /** The objects that are always searched, because Kubernetes, the profile or the operator specifies them. */
  readonly named: readonly ObjectSelector[];
  /**
   * How all other objects are handled: not searched (`ignore`), only listed (`list`), updated after confirmation (`ask`),
   * or updated if they have one of the `uids`.
   */
  readonly others: "ignore" | "list" | "ask" | { readonly uids: readonly string[] };
  /**
   * Leaf certificates that are not copies are reported if they expire within this time. Absent if `leaves` does not list
   * all certificates.
   */
  readonly dueWithinSeconds?: number;
  /** Set if the operator named Secrets whose certificates are reissued. */
  readonly reissue?: ReissueRule;
  /** null if the stage restarts nothing. */
  readonly workloads: WorkloadRule | null;
}

interface StageOnApi {
  /** The node that keeps the backups of the objects. */
  readonly node: NodeName;
  readonly place: ApiPlace;
  /**
   * The stage starts when the API server serves `path`. After the timeout, the run stops unfinished (`stop`), or the stage
   * is reported as not checked (`skip`).
   */
  readonly gate: {
    readonly path: string;
    readonly timeoutSeconds: number;
    readonly otherwise: "stop" | "skip";
  };
}

/** Updates the copies of renewed certificates, and restarts the pods that load them. */
export interface CopyStage extends StageOnApi {
  readonly id: "copies" | "platform-copies";
  readonly rule: CopyRule;
}

/** Makes objects or workloads follow the keys on the nodes. The plan's `rotation` is its rule. */
export interface KeyStage extends StageOnApi {
  readonly id: "key-objects" | "key-workloads";
}

/** Tests the running processes with credentials of the old and the new keys. */
export interface ListenerStage {
  readonly id: "key-listeners";
  readonly node: NodeName;
}

export type ApiStage = CopyStage | KeyStage;
export type Stage = ApiStage | ListenerStage;

export function isCopyStage(stage: Stage): stage is CopyStage {
  return "rule" in stage;
}

/** A task of a `KeyStage` or `ListenerStage`. Each object that it writes is backed up and journalled under its own ID. */
export interface FollowKeysStep {
  readonly kind: "follow-keys";
  readonly id: string;
  readonly task:
    | "update-authentication"
    | "update-copies"
    | "update-cluster-info"
    | "await-published"
    | "verify-restarts"
    | "remove-timeline"
    | "verify-listeners";
}

/** A Kubernetes API object that holds an older version of a certificate than the nodes have. */
export interface StaleCopy {
  readonly object: ObjectRef;
  readonly uid: string;
  /** The names of the certificates that the object holds copies of. */
  readonly sources: readonly string[];
  /** The earliest expiry date of its outdated certificates. */
  readonly notAfter: number;
  /** True if an update writes a private key. */
  readonly hasKey: boolean;
  readonly owner: ObjectOwner | null;
  /**
   * `published`: a Kubernetes controller updates the object. `no-key`: the object lacks the certificate's private key, so
   * it does not get the new certificate.
   */
  readonly verdict: "update" | "not-named" | "published" | "no-key" | "immutable";
  /** Other outdated certificates in the object, which are not replaced because the object lacks their keys. */
  readonly keyless?: Pick<StaleCopy, "sources" | "notAfter">;
  /** Set if the update signs new certificates. `sources` then names only the outdated CA certificates. */
  readonly reissued?: readonly ReissuedLeaf[];
}

/**
 * A leaf certificate in a Kubernetes API object that was signed by a cluster CA and is due for renewal. It is not a copy of a
 * certificate on a node, so it is reissued only on request.
 */
export interface DueLeaf {
  readonly object: ObjectRef;
  readonly commonName: string;
  /** The name of the CA that signed it. */
  readonly authority: string;
  readonly notAfter: number;
  /** True if the object holds its private key. */
  readonly hasKey: boolean;
  readonly owner: ObjectOwner | null;
  /** The cert-manager Certificate that issues it. */
  readonly certManagerName: string | null;
  /** Set if `renew secret/NAMESPACE/NAME` can reissue it. */
  readonly isReissuable?: true;
  /** True if the operator named the object. */
  readonly isNamed: boolean;
}

/**
 * Why a certificate in a Kubernetes API object cannot be reissued:
 * - `managed`: a controller or a GitOps tool would overwrite the new certificate.
 * - `no-key`: the object lacks the private key, or the key is encrypted.
 * - `intermediate`: the certificate is itself a CA.
 */
export type ReissueObstacle = "not-secret" | "managed" | "immutable" | "no-key" | "intermediate";

export interface StaleWorkload {
  readonly workload: Workload;
  /** The updated objects that the workload loads, as formatted by `formatObjectName`. */
  readonly loads: readonly string[];
  readonly holdsOldCa: boolean;
  /** The number of the workload's pods that hold the old CA certificate. Absent if there are none. */
  readonly oldCaPods?: number;
  readonly hasOldLoopback: boolean;
  /** The earliest expiry date of the pods' in-memory serving certificates. Absent if none is due for renewal. */
  readonly loopbackNotAfter?: number;
  /** When the outdated certificate in the workload's memory expires, or null if that is unknown. */
  readonly failsAt: number | null;
  /** `needs-naming`: see `findNamingReason`. `not-published`: a new pod would get the old CA certificate again. */
  readonly verdict: "restart" | "not-selected" | "needs-naming" | "not-published";
}

export interface UncheckedItem {
  /** The resource, object or server that could not be checked. */
  readonly what: string;
  readonly reason: Reason;
  /** Set if the command counts as incomplete without this item. A missing permission sets it only for webhooks. */
  readonly isRequired?: true;
  /** Set if the operator specified the item and it does not exist. */
  readonly isMissing?: true;
  /** Set by a check inside the cluster if the user lacks the permission. */
  readonly isForbidden?: true;
}

/** The result of one search of a Kubernetes API for objects and workloads that hold outdated certificates. */
export interface Survey {
  readonly stage: CopyStage["id"];
  /** False if the API did not become available. `unchecked` then has the reason. */
  readonly isReached: boolean;
  readonly copies: readonly StaleCopy[];
  readonly workloads: readonly StaleWorkload[];
  readonly unchecked: readonly UncheckedItem[];
  /** Absent if there are none. */
  readonly dueLeaves?: readonly DueLeaf[];
  /** The named Secrets that cannot be reissued. Set only in a preview, which is then refused. */
  readonly refusals?: readonly ReissueRefusal[];
  /** The number of additional outdated objects and workloads. They exceed the limit for this record, and are not changed. */
  readonly omitted?: number;
}

/**
 * A step that updates a Kubernetes API object. It backs up the fields, replaces their outdated certificates and keys in
 * one write, and verifies the result.
 */
export interface UpdateObjectStep {
  readonly kind: "update-object";
  readonly id: string;
  readonly object: ObjectRef;
  readonly uid: string;
  readonly fields: readonly FieldRef[];
  /** The hash of the fields' values when the stage was planned. */
  readonly sha256: string;
}

/** Restarts the pods of a workload and waits until they are Ready. */
export interface RestartWorkloadStep {
  readonly kind: "restart-workload";
  readonly id: string;
  readonly workload: Workload;
  /** The UIDs of the pods that have to be restarted. */
  readonly pods: readonly string[];
  /** True if the pods hold a certificate that has expired. */
  readonly hasExpired?: boolean;
  /** The pods on these nodes are left running. */
  readonly skippedNodes?: readonly string[];
  /** Marks this restart in the pod template, so that repeating the step starts no second rollout. ms since the epoch. */
  readonly markedAt: number;
  /** The IDs of the steps that update the objects that the workload loads. */
  readonly after: readonly string[];
  /** The earliest expiry date of the certificates that a rollback restores in those objects, or 0 if there are none. */
  readonly restoredUntil: number;
  /** True if the workload needs a restart even if those objects are not updated. */
  readonly isUnconditional: boolean;
}

/** The result of one stage of a run, such as the stage that updates certificate copies in the Kubernetes API. */
export interface StageOutcome {
  readonly survey: Survey;
  readonly updated: readonly ObjectRef[];
  readonly restarted: readonly Workload[];
  readonly failedObjects: readonly { readonly object: ObjectRef; readonly reason: Reason }[];
  readonly failedWorkloads: readonly { readonly workload: Workload; readonly reason: Reason }[];
}
