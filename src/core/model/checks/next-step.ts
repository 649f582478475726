// The single action that is recommended to the operator. All commands take this recommendation from core/plan/next-step/next-step.ts.
import type { NodeName } from "../address.ts";
import type { MoveAdvice } from "../cluster/moved-node.ts";
import type { RenewRequest } from "../plan/plan.ts";
import type { Refusal } from "../plan/refusal.ts";
import type { AnyFinding } from "./finding.ts";

export type NextStep = {
  /**
   * Set if the clock may be ahead. The operator has to check the clock first, because at the correct time no certificate
   * may be due for renewal.
   */
  readonly isClockInDoubt?: true;
  /** Findings that a shell command on the affected file resolves. Their commands run before those of the step. */
  readonly fixes?: readonly AnyFinding[];
  /** Set for a repair that an unfinished run needs before it can be resumed. */
  readonly precedesResume?: true;
  /** The components to restart, because they read a file that the operator replaces. */
  readonly readers?: readonly FileReader[];
} &
  /** Only the `fixes` are needed. */
  (
    | { readonly code: "fix-files" }
    /**
     * Certificates are not valid until `validFrom`, so the clock is behind or was ahead. If it is correct, the operator can wait, or
     * run `renewal` if there is one.
     */
    | {
        readonly code: "confirm-clock";
        readonly validFrom: number;
        readonly renewal?: Renewal;
        /** The person whose certificate `renewal` renews. */
        readonly user?: string;
        /** Set if only a worker was read, whose certificates are renewed from a control-plane node. */
        readonly isWorker?: true;
      }
    /** These leaf certificates cannot be recreated, because their identity is unknown or their CA is external. */
    | { readonly code: "restore-certificates"; readonly files: readonly NodeFile[] }
    | { readonly code: "none" | "run-as-root" }
    /** The API server is down or unready although its stored certificates are usable. */
    | { readonly code: "verify" | "diagnose" }
    | { readonly code: "resume"; readonly needsProbe: boolean }
    /**
     * A renewal that the planner has accepted for the same node data. `thenRequestsSigning` is set if an external CA has to
     * sign the remaining certificates.
     */
    | ({
        readonly code: "renew";
        readonly thenRequestsSigning?: true;
        /** Naming certificates leaves outdated copies of others, which a plain renewal then updates. */
        readonly thenUpdatesCopies?: true;
      } & Renewal)
    /** The nodes need no renewal, but a run would update API objects or restart workloads. */
    | {
        readonly code: "update-copies";
        readonly renewal: Renewal;
        readonly includesUnnamed: boolean;
        readonly restartsWorkloads: boolean;
      }
    /**
     * The CA in these files was replaced. The renewal would sign all certificates with the new CA, so the operator has to
     * confirm that the replacement was intended.
     */
    | { readonly code: "confirm-ca"; readonly files: readonly NodeFile[]; readonly renewal: Renewal }
    /** The keys of these CAs are on no node that was read, so certificate signing requests are needed. */
    | {
        readonly code: "request-signing";
        readonly authorities: readonly string[];
        /** Set if the other CAs' certificates cannot be renewed first, because a kubelet's certificate has expired. */
        readonly blocksRenewal?: true;
        /** The certificates to name, if some of them are not due and would not be selected by default. */
        readonly slots?: readonly string[];
        /** The files of CAs that have signed none of their certificates, and may have been replaced by mistake. */
        readonly replaced?: readonly NodeFile[];
      }
    /** Only a worker was read. `isDue` is true if it has certificates that must be renewed from a control-plane node. */
    | { readonly code: "use-control-plane"; readonly isDue: boolean }
    | ({ readonly code: "change-address" } & MoveAdvice)
    | RepairFilesStep
    /** These files cannot be recreated, and no node that was read has a usable copy, or the nodes disagree (`isDisputed`). */
    | { readonly code: "restore-lost-files"; readonly files: readonly NodeFile[]; readonly isDisputed?: true }
    | { readonly code: "resolve-refusals"; readonly renewal: Renewal; readonly refusals: readonly Refusal[] }
    /** This finding has to be resolved first. */
    | { readonly code: "resolve-finding"; readonly finding: AnyFinding }
  );

/**
 * Files have to be repaired before the certificates that depend on them can be renewed. `renewal` is set if the planner would
 * accept it after the repair.
 */
export interface RepairFilesStep {
  readonly code: "repair-files";
  readonly repairs: readonly FileRepair[];
  readonly renewal?: Renewal;
  /** Set if running processes may have loaded the wrong file, which a check of the files would not show. */
  readonly thenVerifies?: true;
}

/** Checks whether every renewal is refused until an unfinished run has ended. */
export function awaitsRun(next: NextStep): boolean {
  const code = next.code === "resolve-finding" ? next.finding.code : next.code;
  return next.precedesResume === true || ["resume", "run-unfinished", "run-locked"].includes(code);
}

export interface Renewal {
  /** The CAs to renew with their existing keys. */
  readonly authorities: readonly string[];
  /** Missing CAs that are restored or created. */
  readonly recreatedAuthorities: readonly string[];
  /** The certificates to renew by name. If empty, all certificates that are due for renewal are selected. */
  readonly slots: readonly string[];
  /** The SANs to add. The certificates that receive them are selected for renewal. */
  readonly addSans: RenewRequest["addSans"];
  readonly withinSeconds: number;
  readonly skipsUnreachable: boolean;
  /** Set if the renewal is refused unless the operator confirms that the clock is correct. */
  readonly acceptsClock?: true;
  /** The operator's own arguments that affect the new certificates or their backup, such as `--validity 10y`. */
  readonly chosenOptions?: readonly string[];
  /** Set if one node was read and other nodes have to be renewed in the same run, with a cluster file. */
  readonly peers?: Peers;
  /** Set if a damaged file must first be copied from one of the `peers`. A check of all nodes advises that. */
  readonly needsRepair?: true;
}

/**
 * Evidence that the cluster has other nodes: the number of etcd members, the number of registered nodes, or an API endpoint that
 * does not belong to this node.
 */
export type Peers = { readonly members: number } | { readonly nodes: number } | { readonly endpoint: string };

export interface NodeFile {
  readonly node: NodeName;
  /** The path on the node. */
  readonly path: string;
  /** How the suggested commands access the node. Absent for the local node, or for the directory that `--root` specifies. */
  readonly access?: NodeAccess;
}

export interface FileReader {
  readonly node: NodeName;
  readonly component: string;
}

export type NodeAccess =
  | { readonly root: string }
  /** `ssh` are the arguments of ssh, ending with the host. */
  | { readonly ssh: readonly string[]; readonly localUser?: string; readonly sudo: boolean };

/**
 * A suggested repair for a missing or damaged CA or service account key file. `exists` is true if an unusable file is present, in
 * which case the repair keeps that file under another name.
 */
export type FileRepair = { readonly file: NodeFile } & (
  | { readonly code: "move-aside" | "replace-directory" }
  | { readonly code: "copy"; readonly from: NodeFile; readonly isPrivate: boolean; readonly exists: boolean }
  /** `from` is a kubeconfig that embeds the CA certificate. */
  | { readonly code: "extract-ca"; readonly from: NodeFile; readonly exists: boolean }
  /** `from` is the private key. */
  | { readonly code: "derive-public-key"; readonly from: NodeFile; readonly exists: boolean }
);
