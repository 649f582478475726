// The one thing to do next in a given state. Every command that advises a next step takes it from core/plan/next-step.ts.
import type { NodeName } from "./address.ts";
import type { AnyFinding } from "./finding.ts";
import type { Refusal } from "./refusal.ts";
import type { RenewRequest } from "./plan.ts";

export type NextStep = {
  /** Set if the clock may be ahead. It has to be compared first, because by the right time nothing may be due. */
  readonly isClockInDoubt?: true;
} & (
  | { readonly code: "none" | "run-as-root" }
  /** The API server is down or unready although its stored certificates are usable. */
  | { readonly code: "verify" | "diagnose" }
  | { readonly code: "resume"; readonly needsProbe: boolean }
  /** The planner has accepted this renewal on the same facts. `thenRequestsSigning`: an external CA has to sign the rest. */
  | ({ readonly code: "renew"; readonly thenRequestsSigning?: true } & Renewal)
  /** The nodes need nothing, and a run would update objects in the API or restart workloads. */
  | {
      readonly code: "update-copies";
      readonly renewal: Renewal;
      readonly includesUnnamed: boolean;
      readonly restartsWorkloads: boolean;
    }
  /** The CA in these files was replaced. The renewal would sign everything with it, which is right only if that was intended. */
  | { readonly code: "confirm-ca"; readonly files: readonly NodeFile[]; readonly renewal: Renewal }
  /** The keys of these CAs are on no node that was read, so certificate signing requests are needed. */
  | { readonly code: "request-signing"; readonly authorities: readonly string[] }
  /** A worker was read alone. `isDue`: it has certificates that a control-plane node has to renew. */
  | { readonly code: "use-control-plane"; readonly isDue: boolean }
  /**
   * Files have to be put right before the planner can renew what depends on them. `renewal` is set if the planner accepts it for
   * the repaired files.
   */
  | { readonly code: "repair-files"; readonly repairs: readonly FileRepair[]; readonly renewal?: Renewal }
  /** These files cannot be recreated, and no node that was read has a usable copy. */
  | { readonly code: "restore-lost-files"; readonly files: readonly NodeFile[] }
  | { readonly code: "resolve-refusals"; readonly renewal: Renewal; readonly refusals: readonly Refusal[] }
  /** The advice of this finding comes first. */
  | { readonly code: "resolve-finding"; readonly finding: AnyFinding }
);

export interface Renewal {
  /** CAs that get a new certificate for their own key. */
  readonly authorities: readonly string[];
  /** Missing CAs that are restored or created. */
  readonly recreatedAuthorities: readonly string[];
  /** Slots to renew by name. Empty for everything that is due. */
  readonly slots: readonly string[];
  /** Names to add. They select their certificates. */
  readonly addSans: RenewRequest["addSans"];
  readonly withinSeconds: number;
  readonly skipsUnreachable: boolean;
  /** Set if one node was read and other nodes have to be renewed in the same run, with a cluster file. */
  readonly peers?: Peers;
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
  /** How commands reach the node. Absent for the node or the `--root` of this call. */
  readonly access?: NodeAccess;
}

export type NodeAccess =
  | { readonly root: string }
  /** `ssh` are the arguments of ssh, ending with the host. */
  | { readonly ssh: readonly string[]; readonly sudo: boolean };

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
