// Runs: the journal's entries, and the summaries derived from them.
import type { NodeName } from "../address.ts";
import type { Expectation } from "../cluster/api-endpoint.ts";
import type { MinReady, ReadyCount } from "../cluster/readiness.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { StoredRefusal } from "../plan/encode-refusal.ts";
import type { StagePlan } from "../plan/plan.ts";
import type { Stage } from "../plan/stage.ts";
import type { BackupMetadata } from "./file-record.ts";
import type { RunId, RunOutcome, RunState } from "./run-state.ts";

/** The user and process that performed a run, for the audit trail. */
export interface Actor {
  readonly user: string;
  readonly sudoUser: string | null;
  readonly sshConnection: string | null;
  readonly host: string;
  readonly pid: number;
  /** The process start time in clock ticks. Together with `bootId`, it detects a reused PID. */
  readonly processStart: string;
  readonly bootId: string;
}

/** A temporary file that has been fully written and synced next to the file that it will replace. */
export interface StagedFile {
  /** The formatted address of the file that will be replaced. */
  readonly object: string;
  /** Path of the temporary file on the node. */
  readonly temporary: string;
  /** The hex SHA-256 of the content that will be replaced, or `absent`. */
  readonly expect: string;
  /** sha256 (hex) of the new bytes. */
  readonly sha256: string;
  /** True if the new content equals the current content, so that nothing is staged or swapped. */
  readonly unchanged: boolean;
}

/**
 * The backup of one file or Secret in the run's directory. The backup is sufficient for a rollback, and can be read without
 * Perennial.
 */
export type ObjectBackup = BackupMetadata & {
  readonly object: string;
  /** Path relative to the run's directory, `before/NODE/etc/kubernetes/...`; null if the object did not exist. */
  readonly file: string | null;
  readonly sha256: string;
  /** The resolved path if the object was a symlink. */
  readonly link: string | null;
};

/** The backup of etcd's data that is taken before a run. */
export interface Snapshot {
  readonly form: "snapshot" | "cold-copy";
  /** Path relative to the run's directory. */
  readonly file: string;
  readonly bytes: number;
  /** SHA-256 (hex) of the file, or of the list of files and their hashes. */
  readonly sha256: string;
  /** True if etcd has v2 API keys that were not backed up. A v3 snapshot does not contain them. */
  readonly hasV2Data: boolean;
  /** Set if a snapshot is stored on this node instead of the machine that ran Perennial. */
  readonly node?: string;
  /** A file with the v2 API keys, as etcd's JSON response, in the run's directory on the machine that ran Perennial. */
  readonly v2File?: string;
}

/** The encrypted copy of a run's backup. */
export interface Archive {
  /** Absolute path on the machine that the tool ran on. */
  readonly file: string;
  readonly bytes: number;
  /** SHA-256 (hex) of the encrypted file. */
  readonly sha256: string;
  /** The number of files in the archive, including its manifest and the plan. */
  readonly files: number;
}

/** The properties of an issued certificate that contain no secrets. */
export interface IssuedCertificateInfo {
  readonly slot: SlotId;
  readonly serialHex: string;
  readonly notBefore: number;
  readonly notAfter: number;
  readonly spkiSha256: string;
  readonly certificateSha256: string;
}

/** The maintenance window in which a run may replace files that are in use. Times are ms since the epoch. */
export interface ChangeWindow {
  readonly fromAt: number;
  readonly toAt: number;
}

/**
 * The content of a journal entry. If `inStage` is set, the entry belongs to that later stage of the run. Otherwise it belongs to
 * the run as a whole or to the first stage, which renews the nodes.
 */
export type JournalBody = EntryBody & { readonly inStage?: Stage["id"] };

type EntryBody =
  | {
      readonly type: "run-started";
      readonly run: RunId;
      readonly planDigest: string;
      readonly actor: Actor;
      readonly ticket: string | null;
      readonly reason: string | null;
      /** The absolute path of the cluster file on the actor's machine. */
      readonly clusterFile?: string;
      /** The signs of clock skew that `--accept-clock` overrode. */
      readonly clock?: readonly StoredRefusal[];
      readonly window?: ChangeWindow;
      /** `--yes` has confirmed `--copies all`. This also applies when the run is resumed. */
      readonly approvesCopies?: true;
    }
  | { readonly type: "intent"; readonly step: string }
  | { readonly type: "before-image"; readonly step: string; readonly image: ObjectBackup }
  | { readonly type: "issued"; readonly step: string; readonly issued: IssuedCertificateInfo }
  | { readonly type: "staged"; readonly step: string; readonly staged: StagedFile }
  | { readonly type: "all-staged" }
  | { readonly type: "snapshot"; readonly step: string; readonly snapshot: Snapshot }
  /** The archive is written and verified. From now on, a file at that path with this hash belongs to this run. */
  | { readonly type: "archived"; readonly step: string; readonly archive: Archive }
  /** Records the instances of a process before it is stopped. */
  | { readonly type: "bounce-begun"; readonly step: string; readonly instances: readonly string[] }
  /** The node is about to leave the API's endpoints. A further entry names the `units` that are stopped to move a virtual IP. */
  | {
      readonly type: "endpoint-left";
      readonly node: NodeName;
      readonly units: readonly string[];
      /** What each endpoint did before, by host and port. */
      readonly expected?: Readonly<Record<string, Expectation>>;
    }
  | { readonly type: "endpoint-joined"; readonly node: NodeName }
  | { readonly type: "effect"; readonly step: string; readonly sha256: string }
  | { readonly type: "proof"; readonly step: string; readonly sha256: string }
  /** The result of a step that waits for Ready nodes. */
  | { readonly type: "nodes-ready"; readonly step: string; readonly count: ReadyCount }
  | { readonly type: "failed"; readonly step: string; readonly code: string; readonly detail: string }
  | {
      readonly type: "resumed";
      readonly actor: Actor;
      readonly clock?: readonly StoredRefusal[];
      /** Replaces the previous window. */
      readonly window?: ChangeWindow;
      /** Replaces the plan's minimum of Ready nodes; null waits for none. */
      readonly minReady?: MinReady | null;
    }
  /**
   * Another machine resumes the run from the journal copy on the node `from`. Steps that ran after that copy was written
   * are not in the journal, and can only be inferred from the state of the nodes.
   */
  | { readonly type: "adopted"; readonly actor: Actor; readonly from: NodeName }
  | { readonly type: "rollback-started"; readonly actor: Actor; readonly cause: "operator" | "failure" }
  | { readonly type: "undo-intent"; readonly step: string }
  | { readonly type: "undone"; readonly step: string; readonly sha256: string }
  | { readonly type: "stage-started"; readonly stage: Stage["id"]; readonly plan: StagePlan }
  | { readonly type: "stage-ended"; readonly stage: Stage["id"] | "nodes" }
  /** The step could not be done, and the run continues without it. */
  | { readonly type: "left"; readonly step: string; readonly reason: string }
  | { readonly type: "run-ended"; readonly outcome: RunOutcome };

/**
 * One line of a run's `journal.jsonl`. `sum` is a checksum: the first 16 hex digits of the SHA-256 of the previous line's
 * `sum` followed by this line without its `sum`.
 */
export interface JournalEntry {
  readonly seq: number;
  /** ms since the epoch. */
  readonly at: number;
  /** Fencing token of the lock under which it was written. */
  readonly token: number;
  readonly body: JournalBody;
  readonly sum: string;
}

/** A run as `runs list` and `runs show` report it. It is derived only from the journal and the plan. */
export interface RunSummary {
  readonly run: RunId;
  /** ms since the epoch. */
  readonly startedAt: number;
  /** null while it runs, or when it crashed. */
  readonly endedAt: number | null;
  readonly state: RunState;
  readonly actor: Actor;
  readonly planDigest: string;
  readonly ticket: string | null;
  readonly reason: string | null;
  readonly steps: readonly RunStepSummary[];
  /** Set if the run is the last stage of a rotation before its pause or its end. */
  readonly reaches?: "pause" | "end";
  /** The last failure, unless the run has since succeeded or been resumed. */
  readonly failure?: RunFailure;
  readonly issued: readonly IssuedCertificateInfo[];
  /** sha256 (hex) or `absent`; `after` is null when the object was not written. */
  readonly objects: readonly {
    readonly object: string;
    readonly before: string;
    readonly after: string | null;
  }[];
}

/** Whether the processes of unfinished runs still exist, where that is known. */
export type RunLiveness = ReadonlyMap<RunId, "running" | "interrupted">;

export interface RunFailure {
  /** The ID of the failed step: empty if no step failed, or like `m2/` if a whole node did. */
  readonly step: string;
  /** ms since the epoch. */
  readonly at: number;
  readonly code: string;
  /** The error's message: its code and its parameters as JSON. */
  readonly detail: string;
}

/** The progress of one step. A timestamp is absent if the journal has no such entry. */
export interface RunStepSummary {
  readonly id: string;
  readonly kind?: string;
  readonly intentAt?: number;
  readonly effectAt?: number;
  readonly proofAt?: number;
  readonly undoneAt?: number;
}
