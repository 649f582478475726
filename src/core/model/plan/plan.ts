// The plan: names, serials, revisions and reasons, but no keys. A run does only what its plan contains.
import type { NodeName } from "../address.ts";
import type { ObjectName } from "../cluster/api-object.ts";
import type { CommandsByProcess, RestartDecision } from "../cluster/live.ts";
import type { ProfileRef } from "../cluster/profile-ref.ts";
import { daySeconds } from "../duration.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { GuardedRecord, PlannedRecord } from "../run/file-record.ts";
import type {
  RemovePendingKeyStep,
  InstallStep,
  IssueStep,
  ReuseCertificateStep,
} from "./certificate-step.ts";
import type { Decision } from "./decision.ts";
import type { RotationMark } from "./key-rotation.ts";
import type { ValiditySource } from "./lifetime.ts";
import type {
  RestartStep,
  GateStep,
  PlanCluster,
  VerifyLiveStep,
  ReadyStep,
  SnapshotStep,
} from "./live-step.ts";
import type { ManualStep } from "./manual-step.ts";
import type { Notice } from "./notice.ts";
import type { Reconfiguration, ReconfigurationStep, SettingsEdit } from "./reconfiguration.ts";
import type { Refusal } from "./refusal.ts";
import type { Repair, RepairStep } from "./repair.ts";
import type {
  CopiesMode,
  RestartWorkloadStep,
  Stage,
  Survey,
  UpdateObjectStep,
  FollowKeysStep,
} from "./stage.ts";

/** The lifetime of a new leaf certificate, as in kubeadm. */
export const defaultValiditySeconds = 365 * daySeconds;

/** The operator's renewal options, with all defaults applied. */
export interface RenewRequest {
  /** kubeadm's certificate names or certificate IDs. If empty, the default selection applies. `all` is a separate field. */
  readonly names: readonly string[];
  readonly all: boolean;
  /** A certificate that expires within this many seconds is due. */
  readonly withinSeconds: number;
  readonly validitySeconds: number;
  /** True if the operator specified a validity period. A period that exceeds the CA's is then refused instead of shortened. */
  readonly validityIsExplicit: boolean;
  /** Set if `validitySeconds` comes from a configuration, and is neither `--validity` nor the default. */
  readonly validitySource?: ValiditySource;
  readonly keepKey: boolean;
  /** kubeadm's name of an algorithm (`RSA-2048`, `ECDSA-P256`), or null to use the algorithm of the old key. */
  readonly keyAlgorithm: string | null;
  /** Names to add to every selected serving certificate, or to the one named: `apiserver=dns:lb.example`. */
  readonly addSans: readonly {
    readonly slot: string | null;
    readonly kind: "dns" | "ip";
    readonly value: string;
  }[];
  readonly allowLinksTo: readonly string[];
  /** Skips the etcd snapshot, because the operator backs up etcd in another way. */
  readonly noSnapshot?: boolean;
  /** Proceeds despite suspected clock skew. */
  readonly acceptClock?: boolean;
  /** The destination and recipients of an encrypted copy of the backup. */
  readonly archive?: ArchiveChoice;
  /** CAs that the operator asked to recreate. An old copy is restored if one is found, unless `anew` is set. */
  readonly recreateAuthorities?: readonly { readonly name: string; readonly anew: boolean }[];
  /** CAs to renew with their existing key. */
  readonly authorities?: readonly string[];
  /** The lifetime of renewed CA certificates. The default is that of the old certificate, and at least a year. */
  readonly authorityValiditySeconds?: number;
  /** Formatted address of the CA key, if it is not stored next to the certificate. */
  readonly authorityKey?: string;
  /** The operator's commands to stop, start and query processes. They are copied into the restart steps. */
  readonly processes?: CommandsByProcess;
  /** Which copies in the cluster's API are updated; absent for `known`. */
  readonly copies?: CopiesMode;
  /** The API objects specified with `--copy`. */
  readonly namedCopies?: readonly ObjectName[];
  /** The Secrets among `names`, whose certificates are reissued. */
  readonly namedSecrets?: readonly ObjectName[];
  /** Set by `--restart-workloads`. */
  readonly restartsWorkloads?: true;
  /** The workloads specified with `--restart`. */
  readonly namedWorkloads?: readonly ObjectName[];
}

/** The local destination and the recipients of an encrypted archive. */
export interface ArchiveChoice {
  /** Absolute path of a directory. */
  readonly directory: string;
  /** File name in it; null for `perennial-NODE-RUN.tar.age`, with the cluster's name for several nodes. */
  readonly name: string | null;
  /** age recipients (`age1...`), which are public; at least one. */
  readonly recipients: readonly string[];
}

/**
 * A precondition of a plan: the expected state of one file or Secret. A run checks the state again after taking the lock and
 * before each write.
 */
export type Guard = GuardedRecord & {
  /** The formatted address of the file or Secret. */
  readonly address: string;
  readonly presence: "present" | "absent";
  readonly sha256: string;
  /** The resolved path if the address is a symlink; otherwise null. */
  readonly link: string | null;
  /** Whether the plan writes the file or Secret, or only reads it. */
  readonly use: "written" | "read";
};

/**
 * A CA that the plan renews. `identity` is the hash of the CA's subject and public key, and is used to find the CA's certificates
 * in any file.
 */
export interface Anchor {
  readonly slot: SlotId;
  readonly identity: string;
}

/** `anchors` lists renewed CAs. Every old certificate of these CAs in the file or Secret is replaced with the new one. */
interface Anchored {
  readonly anchors?: readonly Anchor[];
}

/** How the new bytes of a file or Secret are built from its old bytes and the issued certificates. */
export type Content =
  | ({ readonly form: "pem-certificate"; readonly slot: SlotId; readonly index: number } & Anchored)
  | { readonly form: "pem-key"; readonly slot: SlotId }
  | ({ readonly form: "pem-combined"; readonly slot: SlotId; readonly index: number } & Anchored)
  /** The old content, with only the certificates of renewed CAs replaced. */
  | ({ readonly form: "anchors"; readonly codec: "pem" | "kubeconfig" } & Required<Anchored>)
  | ({
      readonly form: "kubeconfig";
      readonly users: readonly { readonly user: string; readonly slot: SlotId }[];
      /** The formatted address of an old copy to use as the base if the file itself is missing. */
      readonly from?: string;
      /** The cluster entries whose embedded CA is replaced, each with the formatted address of the node's CA file. */
      readonly clusters?: readonly { readonly cluster: string; readonly authority: string }[];
    } & Anchored)
  /** A newly created kubeconfig. `authority` is the formatted address of the CA file that it embeds. */
  | {
      readonly form: "kubeconfig-new";
      readonly slot: SlotId;
      readonly user: string;
      readonly cluster: string;
      readonly server: string;
      readonly authority: string;
    }
  /** The old JSON file, with only these fields changed. */
  | {
      readonly form: "json";
      readonly fields: readonly { readonly name: string; readonly from: string; readonly to: string }[];
    }
  /** An exact copy of another file or Secret. */
  | { readonly form: "copy"; readonly from: string }
  /** Bytes that the caller passes to the run. `hasKey` is true if they include a private key. */
  | { readonly form: "supplied"; readonly sha256: string; readonly hasKey: boolean };

export interface BackUpStep {
  readonly kind: "back-up";
  readonly id: string;
  readonly object: string;
}

export interface StageStep extends PlannedRecord {
  readonly kind: "stage";
  readonly id: string;
  readonly object: string;
  readonly content: Content;
  /** Applied to the bytes that `content` yields. */
  readonly edit?: SettingsEdit;
}

export interface SwapStep {
  readonly kind: "swap";
  readonly id: string;
  readonly object: string;
  /** The content is written to a dated file, and this path becomes a symlink to it, as the kubelet does. */
  readonly becomesLink?: true;
  /** Set if a rollback keeps the file, because the file starts a process that the control plane needs. */
  readonly isKept?: true;
}

/** A step that deletes a file. A rollback restores the file from its backup. */
export interface RemoveStep {
  readonly kind: "remove";
  readonly id: string;
  readonly object: string;
}

export interface VerifyStoredStep {
  readonly kind: "prove";
  readonly id: string;
  readonly slot: SlotId;
  readonly name: string;
  /** Set if the step verifies a file with `supplied` content. `slot` is then the file's formatted address. */
  readonly isFile?: true;
}

/**
 * A step that encrypts the run's backups (etcd data, old files and the plan) into one file outside the state directory. It
 * runs before anything is changed.
 */
export interface ArchiveStep extends ArchiveChoice {
  readonly kind: "archive";
  readonly id: string;
  /** Set in a plan for a `cluster.yaml`. One archive covers all nodes. */
  readonly cluster?: ArchivedCluster;
}

export interface ArchivedCluster {
  /** The cluster's name, which is used in the file name. */
  readonly name: string;
  /** The nodes whose private keys are copied into the archive. The plan shows them, and its digest covers them. */
  readonly keysOf: readonly NodeName[];
}

export type Step =
  | GateStep
  | IssueStep
  | InstallStep
  | ReuseCertificateStep
  | SnapshotStep
  | BackUpStep
  | ArchiveStep
  | StageStep
  | SwapStep
  | RemoveStep
  | VerifyStoredStep
  | RemovePendingKeyStep
  | RestartStep
  | ReadyStep
  | VerifyLiveStep
  | RepairStep
  | ReconfigurationStep;

/**
 * A step in any stage of a run. Steps that update Kubernetes API objects or restart workloads are planned only when a later stage
 * starts, so a saved plan never contains them.
 */
export type AnyStep = Step | UpdateObjectStep | RestartWorkloadStep | FollowKeysStep;

export type PhaseId =
  | "snapshot"
  | "back-up"
  | "archive"
  | "issue"
  | "stage"
  | "swap"
  | "prove"
  | "roll"
  | "gate"
  | "restart"
  | "workers"
  | "ready"
  | "prove-live"
  | "remove"
  | "repair"
  | "configure";

/**
 * One phase of a plan. Phases run in sequence, and so do a phase's nodes and each node's steps, with two exceptions:
 * - In `roll`, the node of the current etcd leader comes last. Each node is finished before the next starts.
 * - A `workers` phase is one batch. Its nodes run in parallel, and a failure on one does not stop the others.
 */
export interface Phase<S extends AnyStep = Step> {
  readonly id: PhaseId;
  readonly nodes: readonly { readonly node: NodeName; readonly steps: readonly S[] }[];
}

/**
 * The plan of a later stage of a run, such as the stage that updates certificate copies in the Kubernetes API. This plan
 * is created when the stage starts, after the nodes are renewed, and is stored in the run's journal.
 */
export interface StagePlan {
  /** Set in a stage that updates copies. */
  readonly survey?: Survey;
  readonly phases: readonly Phase<AnyStep>[];
}

export interface Plan {
  readonly format: "perennial/plan/v1";
  readonly toolVersion: string;
  readonly cluster: string;
  readonly root: string;
  /** The plan's profile. Its `digest` is not covered by the plan's digest. */
  readonly profile: ProfileRef;
  /** ISO 8601 UTC; not part of the digest. */
  readonly createdAt: string;
  readonly request: RenewRequest;
  readonly decisions: readonly Decision[];
  readonly notices: readonly Notice[];
  readonly refusals: readonly Refusal[];
  readonly guards: readonly Guard[];
  readonly phases: readonly Phase[];
  /** The stages that follow these phases, in order; part of what is approved. */
  readonly stages?: readonly Stage[];
  /** The API objects that the later stages would have selected at planning time. For display and the preflight. */
  readonly preview?: readonly Survey[];
  /** Set if the plan repairs something inside the cluster. Its only phase is then `repair`, and it changes no file. */
  readonly repair?: Repair;
  /** Set if the plan is one stage of a key rotation. Such a plan cannot be applied from a file. */
  readonly rotation?: RotationMark;
  /** Set if the plan changes addresses, or makes the kubelets request their serving certificates. */
  readonly reconfiguration?: Reconfiguration;
  /** Set when the plan is for the nodes of a `cluster.yaml`. */
  readonly nodes?: PlanCluster;
  /** Manual steps to follow a successful run, in order; part of what is approved. Absent if there are none. */
  readonly manual?: readonly ManualStep[];
  /** Whether each process of a live node is restarted. A run uses the reasons only as evidence of failures. */
  readonly restarts?: readonly RestartDecision[];
  /**
   * `sha256:` of the guards, phases, stages, repair, rotation, reconfiguration, manual steps, profile id and root. Times, versions,
   * decisions and notices are excluded.
   */
  readonly digest: string;
}

export type OperationKind = "renewal" | "repair" | "rotation" | "reconfiguration";
