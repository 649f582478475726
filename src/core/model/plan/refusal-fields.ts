// The codes of refusals, and the fields of each. A refusal can contain an error and an error can contain refusals, so these types
// take the type of the error as a parameter. refusal.ts and errors.ts supply it.
import type { NodeName } from "../address.ts";
import type { StoredCapabilities } from "../cluster/capabilities.ts";
import type { BudgetName, NotStartable, ProcessFacts } from "../cluster/live.ts";
import type { Reason } from "../reason.ts";

/** `withoutKubeadm` is set if the certificate's node has no kubeadm, which could otherwise recreate it. */
interface Installer {
  readonly withoutKubeadm?: true;
}

/**
 * The IDs (`NODE/NAME`) of certificates, CAs or processes. The planner sets one ID per refusal, and `mergedRefusals`
 * combines them.
 */
interface ForSlots {
  readonly slots: readonly string[];
}

interface ForNodes {
  readonly nodes: readonly NodeName[];
}

/**
 * The certificates that a refusal applies to, and where they are stored. `address` is a file, a Kubernetes API object or a
 * database row, in the format of `formatAddress`.
 */
export interface SlotsAt extends ForSlots {
  readonly address: string;
}

/**
 * A file from an external CA. `subjects` identifies its certificates by the ID of the matching location, or by subject if
 * there is none.
 */
interface SignedFile {
  readonly subjects: readonly string[];
  readonly address: string;
}

/** Milliseconds since the epoch. */
interface Time {
  readonly at: number;
}

interface Cause {
  readonly reason: Reason;
}

/** The name of a CA. */
interface Authority {
  readonly authority: string;
}

interface Quorum {
  readonly needed: number;
  readonly voters: number;
}

interface PartialQuorum extends Quorum {
  /** The etcd nodes that the plan includes. */
  readonly coveredNodes: readonly NodeName[];
}

/**
 * The controller-manager needs a file with a single signing certificate, but `file` has several. `number` is the
 * position of the signing certificate, and `alone` is a suggested path for a file that holds only this certificate.
 * `flag` is the path as written in the manifest.
 */
export interface SigningBundleNotice {
  readonly code: "signing-bundle";
  readonly node: string;
  readonly file: string;
  readonly flag: string;
  readonly alone: string;
  readonly number: number;
  readonly manifest: string;
}

/** The fields of each refusal. */
interface RefusalFields<E> {
  /** `at` is the expiry of the CA, `atMostDays` the longest validity that fits. */
  "outlives-authority": SlotsAt & Time & { readonly atMostDays?: number };
  /** `authorities` are all CAs that need a new certificate first. */
  "authority-ending": SlotsAt & Time & { readonly authorities?: readonly string[] };
  /**
   * `members` is set if one node was read and its etcd has other members, which recover only together. `isShared` is true if
   * other nodes have the CA too.
   */
  "authority-expired": RefusalFields<E>["authority-ending"] & {
    readonly members?: number;
    readonly isShared?: boolean;
  };
  "authority-not-usable": SlotsAt & Cause;
  "authority-key-mismatch": SlotsAt & Authority;
  "key-encrypted": SlotsAt & { readonly format: string };
  "key-not-usable": SlotsAt & Cause;
  "certificate-not-usable": SlotsAt & Cause & Installer;
  /** The file is unreadable. Once it is moved aside, the certificate is recreated like a missing one. */
  "certificate-damaged": SlotsAt & Cause;
  /** The renewal would issue an identity to a worker that cannot be shown to have it already. See core/plan/renew/worker-identities.ts. */
  "identity-unproven": SlotsAt & { readonly subject: string };
  "link-leaves-tree": SlotsAt & { readonly target: string };
  /** `isWorker` is set if only workers were read, so that the key is probably on a control-plane node. */
  "externally-managed": SlotsAt & Authority & { readonly isWorker?: true };
  "authority-not-renewable": SlotsAt & { readonly name: string; readonly isServiceAccountKey: boolean };
  "kubelet-managed": SlotsAt & { readonly name: string };
  /** `procedure` is how the distribution renews it, if that is known. */
  "renewed-elsewhere": SlotsAt & { readonly procedure: string | null };
  "missing-not-recreated": SlotsAt & Installer & { readonly path: string };
  /** `oldCopy` is the path of an old certificate of the CA. `isWorker` is set if the node must not get its key. */
  "authority-missing": SlotsAt & { readonly oldCopy: string | null; readonly isWorker?: true };
  "authority-not-recreatable": SlotsAt & { readonly because: "there" | "key-there" | "not-allowed" };

  // --- renewing a CA with its existing key
  /** `address` is where the key was expected. */
  "authority-key-absent": SlotsAt &
    Authority & {
      /** The plan has only workers. */
      readonly isWorker?: true;
      /** The distribution has a node that distributes certificates, and the plan does not include it. */
      readonly lacksManager?: true;
    };
  /** `fingerprints` are those of the public keys, as `check` shows them. */
  "authority-key-other": SlotsAt &
    Authority & { readonly fingerprints?: { readonly certificate: string; readonly key: string } };
  "authority-not-self-signed": SlotsAt & { readonly issuer: string };

  // --- nodes and etcd's quorum
  /** `slots` are the etcd processes that would be stopped. */
  "outage-not-accepted": ForSlots & Quorum;
  /** `canBeSkipped` is false if etcd has no quorum without the node. */
  "node-unreachable": ForNodes & Cause & { readonly canBeSkipped: boolean; readonly error?: E };
  /** `path` is where the kubelet expects the manifest. */
  "manifest-missing": ForNodes & { readonly path: string; readonly component: string };
  /**
   * `slots` are processes, endpoints, files or API resources. With `mayBeHung`, `--accept-outage` treats them as down.
   * `needsRuntime` is set for a static pod that no container runtime could be asked about.
   */
  "not-observed": ForSlots & Cause & { readonly mayBeHung: boolean; readonly needsRuntime?: true };
  /** `nodes` are unreachable. */
  "quorum-out-of-reach": ForNodes & PartialQuorum;
  /** `authorities` are the CAs that the plan was to renew. */
  "members-missing": PartialQuorum & {
    readonly missingMembers: readonly { readonly name: string; readonly host: string }[];
    readonly authorities?: readonly string[];
  };
  "shared-file-wrong": ForNodes & { readonly address: string; readonly path: string };
  "api-server-stranded": ForNodes & {
    readonly address: string;
    readonly path: string;
    readonly process?: Pick<ProcessFacts, "through" | "container">;
  };

  // --- platforms that manage the cluster
  /** `version` is the one that the operator specified, `path` the file that shows an old version. */
  "platform-too-old": ForNodes & { readonly path: string | null; readonly version: string | null };
  "platform-not-here": ForNodes & { readonly platform: string };

  // --- processes
  "signing-bundle": ForSlots & { readonly bundle?: SigningBundleNotice };
  /** `subject` is the name of the process, or the path of its workload. */
  "process-not-startable": ForSlots & {
    readonly subject: string;
    readonly because: NotStartable;
    readonly budget?: BudgetName;
  };
  /**
   * etcd is running, but there is no usable client certificate for a snapshot. `slots` has the ID of that certificate,
   * `address` is the key of its CA, and `process` runs etcd.
   */
  "snapshot-impossible": SlotsAt & {
    readonly clientExpiredAt: number | null;
    readonly process?: Pick<ProcessFacts, "through" | "container">;
  };

  // --- the clock of a node; `at` is the timestamp that contradicts it
  "clock-behind-file": ForNodes & Time & { readonly address: string };
  "clock-behind-run": ForNodes & Time & { readonly run: string };
  "clock-behind-certificate": SlotsAt & Time;
  "clock-differs": ForNodes & Time & { readonly url: string };

  // --- an external CA; `address` is the file with the signed certificate
  "answer-not-signed": SlotsAt & Cause;
  "answer-expired": SlotsAt & Time;
  "answer-not-yet-valid": SlotsAt & Time;
  "answer-is-authority": SlotsAt & { readonly serialHex: string };
  "answer-unmatched": SignedFile & { readonly isForCurrentKey: boolean };
  "answers-differ": SlotsAt & { readonly other: { readonly path: string; readonly serialHex: string } };
  "other-node": SignedFile & { readonly node: string };
  "subject-differs": SlotsAt & { readonly expected: string };
  "san-lost": SlotsAt & { readonly missing: readonly string[] };
  "eku-lost": RefusalFields<E>["san-lost"];
  "ku-lost": RefusalFields<E>["san-lost"];
  /** Here and in `authority-key-here`, `address` is the stored certificate. */
  "missing-not-requested": SlotsAt & { readonly path: string };
  "authority-key-here": SlotsAt & Authority;
}

export type RefusalCode = keyof RefusalFields<never>;

/** A refusal whose nested error has the type `E`. */
export type RefusalWithError<E, C extends RefusalCode = RefusalCode> = {
  readonly [K in C]: RefusalFields<E>[K] & StoredCapabilities & { readonly code: K };
}[C];
