// Findings: the problems that checks report, each a code with typed parameters. `report` renders the messages.
import type { Address, NodeName } from "../address.ts";
import type { KubeletBootstrap } from "../cluster/installation.ts";
import type { Owner } from "../cluster/owner.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { Refusal } from "../plan/refusal.ts";

export type Severity = "info" | "warning" | "critical";

/** The parameters of a finding that needs none. */
export interface NoParams {
  readonly none?: never;
}

/** Why `renew NAME` would be refused or would not change the certificate, so that the finding needs different advice. */
export type Obstacle =
  /**
   * Perennial only monitors the certificate. `by` is the file, and the flag or field in it, that refers to the
   * certificate. `needsControlPlane` is set if only workers were read, so that the CA may be on another node.
   */
  | {
      readonly code: "observed";
      readonly by?: { readonly source: string; readonly field: string };
      readonly needsControlPlane?: true;
      /** The certificate's ID, if no process is known to use it. Only `renew ID` renews such a certificate. */
      readonly untraced?: string;
      /** Set with `untraced` for a person's client certificate. */
      readonly user?: string;
      /** The path of a found certificate that has no usable private key of its own. */
      readonly keyless?: string;
    }
  /** Another tool renews the certificate. */
  | { readonly code: "owned"; readonly owner: Owner }
  /** The kubelet requests the certificate from the API server, and the CSR needs approval. */
  | { readonly code: "kubelet-requests" }
  | { readonly code: "no-original" }
  | { readonly code: "no-authority" }
  | { readonly code: "original-unreadable"; readonly original: string }
  | { readonly code: "authority-elsewhere"; readonly authority: string; readonly isWorker?: true }
  | {
      readonly code: "kubelet-elsewhere";
      readonly authority: string;
      readonly node: string;
      /** The kubelet's kubeconfig and systemd unit, if kubeadm did not set up the node. */
      readonly withoutKubeadm?: { readonly path: string; readonly unit: string };
    }
  /** The kubelet creates the file through TLS bootstrapping, once its token is accepted. */
  | ({ readonly code: "kubelet-bootstraps" } & KubeletBootstrap)
  /** The kubelet has neither its kubeconfig nor the cluster's CA. */
  | { readonly code: "node-not-joined"; readonly node: string }
  | { readonly code: "authority-not-usable"; readonly authority: string }
  /** The CA can be recreated or restored on request. This applies to the front-proxy CA. */
  | { readonly code: "authority-recreatable"; readonly authority: string }
  /** A key that a renewal needs cannot be read by this user. */
  | { readonly code: "not-read" }
  | { readonly code: "key-encrypted" };

/**
 * The parameters of every finding code. Each check adds its codes to this interface in a `declare module` block, in which the
 * exports of this module need no import. Timestamps are ms since the epoch, `...Hex` fields are lowercase hex without
 * separators, and modes are octal text such as `0600`.
 */
export interface FindingParams {}

export type FindingCode = keyof FindingParams;

/** One problem found by a check. */
export interface Finding<C extends FindingCode = FindingCode> {
  readonly code: C;
  readonly severity: Severity;
  readonly node: NodeName;
  /** The affected certificate or CA; null if the finding is only about a file. */
  readonly slot: SlotId | null;
  /** Short name as in kubeadm's table. */
  readonly name: string;
  readonly address: Address;
  readonly params: FindingParams[C];
  /** Set if Perennial never writes the affected file or object. Specifies the reason, or the tool that does write it. */
  readonly unwritten?: Obstacle;
  /** Set if the planner refuses to renew this certificate by name. */
  readonly refusals?: readonly Refusal[];
  /** Set for the findings of an `InClusterResult`, which are already ranked by effect. */
  readonly isInCluster?: true;
}

/** A finding of any code. A `switch` on `code` narrows the type of `params`. */
export type AnyFinding = { readonly [C in FindingCode]: Finding<C> }[FindingCode];
