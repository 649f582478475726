// The later stages of a run: what a plan says about them, and what each finds when it starts (ADR 0030).
import type { NodeName } from "./address.ts";
import type { FieldRef, ObjectName, ObjectOwner, ObjectRef, Resource } from "./api-object.ts";
import type { Workload } from "./ca-copies.ts";
import type { SlotId } from "./inventory.ts";
import type { ApiAccess } from "./live-step.ts";
import type { Template } from "./certificate-step.ts";
import type { ReasonOrText } from "./reason.ts";

export const copiesModes = ["known", "all", "none"] as const;
export type CopiesMode = (typeof copiesModes)[number];

/** A Kubernetes API that stores copies of certificates, and how to connect to that API. */
export type ApiPlace =
  /** The cluster's own API. The servers are tried in order, each with the kubeconfig that its node stores at that moment. */
  | { readonly id: "cluster"; readonly servers: readonly ApiAccess[] }
  /** The API of the cluster that manages this one. `kubeconfig` is a path on the machine that runs Perennial. */
  | { readonly id: "global"; readonly kubeconfig: string | null; readonly context: string | null };

/** Selects one Kubernetes API object, or the objects of one resource type in all namespaces. */
export interface ObjectSelector extends Resource {
  readonly namespace: string | null;
  readonly name: string | null;
  /** Top-level fields that have to equal these values. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Set if the operator named it. Its absence is then reported. */
  readonly isRequired?: true;
}

/** The hash and expiry date of a certificate that the run replaces on the nodes. */
export interface ReplacedCertificate {
  readonly sha256: string;
  readonly notAfter: number;
}

export interface RuleAuthority {
  readonly name: string;
  /** formatAddress of the file with its certificate. */
  readonly certificate: string;
  /** The hash of its name and key, which selects it in a bundle. */
  readonly identity: string;
  /** False if it only identifies leaf certificates, and its own copies are not selected. */
  readonly isSource: boolean;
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
  /** These are restarted in any case. */
  readonly named: readonly ObjectName[];
  /** Aggregated API servers in this namespace are restarted if their in-memory certificate expires within that time. */
  readonly loopback?: { readonly namespace: string; readonly withinSeconds: number };
}

export interface CopyRule {
  readonly authorities: readonly RuleAuthority[];
  readonly leaves: readonly RuleLeaf[];
  /** Objects that Kubernetes, the profile or the operator names. */
  readonly named: readonly ObjectSelector[];
  /**
   * All other objects are not searched, or listed, or updated after a confirmation, or updated if they have one of these UIDs.
   */
  readonly others: "ignore" | "list" | "ask" | { readonly uids: readonly string[] };
  /** Leaf certificates that are no copies are reported if they expire within this time. Absent if `leaves` is only a selection. */
  readonly dueWithinSeconds?: number;
  /** null if the stage restarts nothing. */
  readonly workloads: WorkloadRule | null;
}

export interface Stage {
  readonly id: "copies" | "platform-copies";
  /** The node that keeps the backups of the objects. */
  readonly node: NodeName;
  readonly place: ApiPlace;
  /** The stage starts when the API serves this path. Otherwise the run stays open, or the stage is reported as not checked. */
  readonly gate: {
    readonly path: string;
    readonly timeoutSeconds: number;
    readonly otherwise: "stop" | "skip";
  };
  readonly rule: CopyRule;
}

/** A Kubernetes API object that holds an older version of a certificate than the nodes have. */
export interface StaleCopy {
  readonly object: ObjectRef;
  readonly uid: string;
  /** The names of the certificates that it is a copy of. */
  readonly sources: readonly string[];
  /** The earliest expiry date of its outdated certificates. */
  readonly notAfter: number;
  /** True if an update writes a private key. */
  readonly hasKey: boolean;
  readonly owner: ObjectOwner | null;
  /** `published`: a controller of Kubernetes updates it. `no-key`: it lacks the key of its certificate, so it gets no new one. */
  readonly verdict: "update" | "not-named" | "published" | "no-key" | "immutable";
  /** Further outdated certificates in it, which no update replaces because it lacks their keys. */
  readonly keyless?: Pick<StaleCopy, "sources" | "notAfter">;
}

/**
 * A leaf certificate in a Kubernetes API object that was signed by a cluster CA and is due for renewal. Perennial does not
 * replace it, because it is not a copy of a certificate on a node.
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
  /** True if the operator named the object. */
  readonly isNamed: boolean;
}

export interface StaleWorkload {
  readonly workload: Workload;
  /** formatObjectName of the updated objects that it loads. */
  readonly loads: readonly string[];
  readonly holdsOldCa: boolean;
  /** How many of its pods do; absent if none. */
  readonly oldCaPods?: number;
  readonly hasOldLoopback: boolean;
  /** When the first of these in-memory certificates expires; absent if none is due. */
  readonly loopbackNotAfter?: number;
  /** When the certificate in its memory expires; null if that is unknown. */
  readonly failsAt: number | null;
  /** `needs-naming`: a restart may lose data. `not-published`: a new pod would get the old CA certificate again. */
  readonly verdict: "restart" | "not-selected" | "needs-naming" | "not-published";
}

export interface UncheckedItem {
  /** A resource, an object or a server. */
  readonly what: string;
  readonly reason: ReasonOrText;
  /** Set if the command is incomplete without it. A missing permission alone does not set it. */
  readonly isRequired?: true;
  /** Set if the operator named it and it does not exist. */
  readonly isMissing?: true;
}

/** The result of one search of a Kubernetes API for objects and workloads that hold outdated certificates. */
export interface Survey {
  readonly stage: Stage["id"];
  /** False if its gate was closed. `unchecked` then has the reason. */
  readonly isReached: boolean;
  readonly copies: readonly StaleCopy[];
  readonly workloads: readonly StaleWorkload[];
  readonly unchecked: readonly UncheckedItem[];
  /** Absent if there are none. */
  readonly dueLeaves?: readonly DueLeaf[];
  /** How many more objects and workloads are outdated. They are not changed, and too many to record. */
  readonly omitted?: number;
}

/** Backs up fields of an object, replaces their outdated certificates and keys in one write, and verifies the result. */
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
  /** Marks this restart in the pod template, so that repeating the step starts no second rollout. ms since the epoch. */
  readonly markedAt: number;
  /** The ids of the steps whose objects it loads. */
  readonly after: readonly string[];
  /** The earliest expiry date of the certificates that a rollback restores in these objects; 0 without any. */
  readonly restoredUntil: number;
  /** True if there is another reason for the restart than these objects. */
  readonly isUnconditional: boolean;
}

/** The result of one stage of a run, such as the stage that updates certificate copies in the Kubernetes API. */
export interface StageOutcome {
  readonly survey: Survey;
  readonly updated: readonly ObjectRef[];
  readonly restarted: readonly Workload[];
  readonly failedObjects: readonly { readonly object: ObjectRef; readonly reason: ReasonOrText }[];
  readonly failedWorkloads: readonly { readonly workload: Workload; readonly reason: ReasonOrText }[];
}
