// The plan as data: names, serials, revisions, reasons; no keys. What is not in it does not happen.
import type { ProfileRef } from "./profile-ref.ts";
import type { NodeName } from "./address.ts";
import type { Decision } from "./decision.ts";
import type { Refusal } from "./refusal.ts";
import type { SlotId } from "./inventory.ts";
import type { CommandsByProcess, RestartDecision } from "./live.ts";
import type {
  BounceStep,
  GateStep,
  PlanCluster,
  ProveLiveStep,
  ReadyStep,
  SnapshotStep,
} from "./live-step.ts";
import type { ForgetStep, InstallStep, IssueStep, TakeStep } from "./making-step.ts";
import type { Notice } from "./notice.ts";
import type { ManualStep } from "./platform.ts";
import type { ObjectName } from "./api-object.ts";
import type { CopiesMode, RestartWorkloadStep, Stage, Survey, UpdateObjectStep } from "./stage.ts";
import type { GuardedRecord, PlannedRecord } from "./file-record.ts";

/** The lifetime of a new leaf certificate, as in kubeadm. */
export const defaultValiditySeconds = 365 * 86_400;

/** What the operator asked for, with every default filled in. */
export interface RenewRequest {
  /** kubeadm's names or slot ids; empty means the default selection; `all` is a flag of its own. */
  readonly names: readonly string[];
  readonly all: boolean;
  /** A certificate that ends within this many seconds is due. */
  readonly withinSeconds: number;
  readonly validitySeconds: number;
  /** True when the operator named a validity: then one past the authority is refused, not capped. */
  readonly validityIsExplicit: boolean;
  /** Set if `validitySeconds` comes from a configuration, and is neither `--validity` nor the default. */
  readonly validitySource?: ValiditySource;
  readonly keepKey: boolean;
  /** kubeadm's name of an algorithm (`RSA-2048`, `ECDSA-P256`), or null for "as the old key". */
  readonly keyAlgorithm: string | null;
  /** Names to add to every selected serving certificate, or to the one named: `apiserver=dns:lb.example`. */
  readonly addSans: readonly {
    readonly slot: string | null;
    readonly kind: "dns" | "ip";
    readonly value: string;
  }[];
  readonly allowLinksTo: readonly string[];
  /** True when the operator keeps a copy of etcd's data in another way. */
  readonly noSnapshot?: boolean;
  /** True when the operator says that the clock is right, whatever speaks against it. */
  readonly acceptClock?: boolean;
  /** Where an encrypted copy of the backup goes, and for whom. */
  readonly archive?: ArchiveChoice;
  /** Authorities to make again by explicit word: from the old one where it is found, or `anew` without asking for it. */
  readonly recreateAuthorities?: readonly { readonly name: string; readonly anew: boolean }[];
  /** Authorities that get a new certificate for their own key. */
  readonly authorities?: readonly string[];
  /** Of these certificates; absent for as long as the old one was made for, a year at least. */
  readonly authorityValiditySeconds?: number;
  /** formatAddress of their key, where it is not beside the certificate. */
  readonly authorityKey?: string;
  /** How the operator has processes stopped, started, looked at; the steps say it again. */
  readonly processes?: CommandsByProcess;
  /** Which copies in the cluster's API are updated; absent for `known`. */
  readonly copies?: CopiesMode;
  /** `--copy` */
  readonly namedCopies?: readonly ObjectName[];
  /** `--restart-workloads` */
  readonly restartsWorkloads?: true;
  /** `--restart` */
  readonly namedWorkloads?: readonly ObjectName[];
}

export type ValiditySource =
  | { readonly kind: "cluster-file" }
  | { readonly kind: "kubeadm-config-map" }
  | { readonly kind: "kubeadm-file"; readonly node: NodeName; readonly path: string };

export interface ConfiguredValidity {
  readonly seconds: number;
  readonly source: ValiditySource;
}

/** An encrypted archive: a place on the machine that the tool runs on, and who can read it. */
export interface ArchiveChoice {
  /** Absolute path of a directory. */
  readonly directory: string;
  /** File name in it; null for `perennial-NODE-RUN.tar.age`, with the cluster's name for several nodes. */
  readonly name: string | null;
  /** age recipients (`age1...`), which are public; at least one. */
  readonly recipients: readonly string[];
}

/** The state of one object that the plan relies on: re-read after taking the lock and before each write. */
export type Guard = GuardedRecord & {
  /** formatAddress of the object. */
  readonly address: string;
  readonly presence: "present" | "absent";
  readonly sha256: string;
  /** Path at which the bytes really live when links lead there, else null. */
  readonly link: string | null;
  /** Whether a step writes it or only reads it. */
  readonly use: "written" | "read";
};

/** An authority that this plan renews, known by the hash of its name and key wherever a certificate of it stands. */
export interface Anchor {
  readonly slot: SlotId;
  readonly identity: string;
}

/** Wherever the object holds the old certificate of one of these, it gets the new one. */
interface Anchored {
  readonly anchors?: readonly Anchor[];
}

/** How an object's new bytes are made from its old ones and the issued certificates. */
export type Content =
  | ({ readonly form: "pem-certificate"; readonly slot: SlotId; readonly index: number } & Anchored)
  | { readonly form: "pem-key"; readonly slot: SlotId }
  | ({ readonly form: "pem-combined"; readonly slot: SlotId; readonly index: number } & Anchored)
  /** As it was, but for the certificates of renewed authorities. */
  | ({ readonly form: "anchors"; readonly codec: "pem" | "kubeconfig" } & Required<Anchored>)
  | ({
      readonly form: "kubeconfig";
      readonly users: readonly { readonly user: string; readonly slot: SlotId }[];
      /** formatAddress of an old copy to start from, when the object itself is not there. */
      readonly from?: string;
      /** Clusters that get the certificates of a CA file of this node (formatAddress) as their CA. */
      readonly clusters?: readonly { readonly cluster: string; readonly authority: string }[];
    } & Anchored)
  /** A kubeconfig made from nothing; `authority` is the formatAddress of the CA file it embeds. */
  | {
      readonly form: "kubeconfig-new";
      readonly slot: SlotId;
      readonly user: string;
      readonly cluster: string;
      readonly server: string;
      readonly authority: string;
    }
  /** As it was, but for these texts of a JSON file. */
  | {
      readonly form: "json";
      readonly fields: readonly { readonly name: string; readonly from: string; readonly to: string }[];
    }
  /** The bytes of another object as they are. */
  | { readonly form: "copy"; readonly from: string };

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
}

export interface SwapStep {
  readonly kind: "swap";
  readonly id: string;
  readonly object: string;
  /** The file gets a dated name beside this one, which becomes a link to it, as the kubelet keeps its own. */
  readonly becomesLink?: true;
  /** A rollback leaves the file there: it starts a process that the control plane needs. */
  readonly isKept?: true;
}

export interface ProveStep {
  readonly kind: "prove";
  readonly id: string;
  readonly slot: SlotId;
  readonly name: string;
}

/** Encrypts what the run has saved (etcd's data, before-images, the plan) into one file elsewhere, before anything is written. */
export interface ArchiveStep extends ArchiveChoice {
  readonly kind: "archive";
  readonly id: string;
  /** Of a plan for the nodes of a `cluster.yaml`: one file for all of them. */
  readonly cluster?: ArchivedCluster;
}

export interface ArchivedCluster {
  /** The file is named after it. */
  readonly name: string;
  /** Nodes whose private keys leave them in the file, said in the plan and in its digest. */
  readonly keysOf: readonly NodeName[];
}

export type Step =
  | GateStep
  | IssueStep
  | InstallStep
  | TakeStep
  | SnapshotStep
  | BackUpStep
  | ArchiveStep
  | StageStep
  | SwapStep
  | ProveStep
  | ForgetStep
  | BounceStep
  | ReadyStep
  | ProveLiveStep;

/** Steps of any stage. Those in an API occur only in later stages, so no saved plan has them. */
export type AnyStep = Step | UpdateObjectStep | RestartWorkloadStep;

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
  | "prove-live";

/**
 * Phases run one after the other; inside a phase nodes run in the order given, and a node's steps in order. In a `roll` the node
 * of etcd's leader comes last, also when the leader has changed by then; a node is finished before the next begins. A phase `workers` is one batch: its
 * nodes are worked on side by side, and what fails on one stops none of the others.
 */
export interface Phase<S extends AnyStep = Step> {
  readonly id: PhaseId;
  readonly nodes: readonly { readonly node: NodeName; readonly steps: readonly S[] }[];
}

/** The plan of a later stage. It is made when the stage starts, and kept in the journal. */
export interface StagePlan {
  readonly survey: Survey;
  readonly phases: readonly Phase<AnyStep>[];
}

export interface Plan {
  readonly format: "perennial/plan/v1";
  readonly toolVersion: string;
  readonly cluster: string;
  readonly root: string;
  /** `digest` of its text, which is not part of the plan's own. */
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
  /** What their rules selected when the plan was made; for people, like the decisions. */
  readonly preview?: readonly Survey[];
  /** Set when the plan is for the nodes of a `cluster.yaml`. */
  readonly nodes?: PlanCluster;
  /** What people do when the run has succeeded, in this order; part of what is approved. Absent when there is nothing of the kind. */
  readonly manual?: readonly ManualStep[];
  /** What becomes of each process, when the node is live; for people, like the decisions. */
  readonly restarts?: readonly RestartDecision[];
  /** `sha256:` over guards, phases, stages, what is left to people, the profile's id, root; not over clocks, versions, decisions or notices. */
  readonly digest: string;
}
