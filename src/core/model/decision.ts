// A plan's decision for each certificate (renew, follow or keep), and the reasons for it.
import type { Refusal } from "./refusal.ts";
import type { SlotId } from "./inventory.ts";
import type { ReasonOrText } from "./reason.ts";

export type RenewReason =
  | { readonly code: "expired"; readonly notAfter: number }
  | { readonly code: "expiring"; readonly notAfter: number }
  | { readonly code: "key-does-not-match" }
  | { readonly code: "key-not-usable"; readonly path: string; readonly state: "missing" | "damaged" }
  | { readonly code: "wrong-issuer"; readonly authority: string }
  | { readonly code: "not-yet-valid"; readonly notBefore: number }
  /**
   * The kubeconfig trusts a different CA than the node's, so it rejects the API server. `notAfter` is set if it is an older
   * certificate of the same CA, and is that certificate's expiry date.
   */
  | { readonly code: "trusts-another"; readonly authority: string; readonly notAfter?: number }
  /** The certificate lacks extended key usages that its role needs, so peers reject it. */
  | { readonly code: "usage-missing"; readonly usages: readonly string[] }
  /** `from` is the old certificate that serves as the template; null if the identity is derived from flags and other files. */
  | { readonly code: "missing"; readonly from: string | null }
  | { readonly code: "truncated"; readonly from: string | null }
  | { readonly code: "requested" }
  | { readonly code: "san-added"; readonly sans: readonly string[] }
  /** An external CA has signed a new certificate. `answer` is the path of its file. */
  | { readonly code: "signed"; readonly answer: string; readonly notAfter: number }
  | { readonly code: "follows"; readonly original: SlotId; readonly because: "same-key" | "same-identity" };

export type KeepReason =
  | { readonly code: "not-due"; readonly notAfter: number }
  | { readonly code: "not-selected" }
  | { readonly code: "missing" }
  /** The signing CA is missing. `found` is the path of an old copy in a backup directory. */
  | {
      readonly code: "authority-missing";
      readonly authority: string;
      readonly found: string | null;
      /** The certificate itself is there, and due. */ readonly isThere?: true;
    }
  /** The certificate is missing, and the identity that it needs cannot be determined. */
  | { readonly code: "identity-unknown"; readonly lacking: IdentityGap }
  | { readonly code: "unreadable"; readonly reason: ReasonOrText }
  /** The certificate is readable but cannot serve as the template for a new one. */
  | { readonly code: "not-usable"; readonly reason: ReasonOrText }
  /** The certificate is due but cannot be renewed now. A plan that names it would fail with `refusal`. */
  | { readonly code: "refused"; readonly refusal: Refusal }
  | { readonly code: "externally-managed"; readonly authority: string }
  | { readonly code: "kubelet-rotates"; readonly notAfter: number }
  /** A serving certificate that the kubelet should have replaced by now: its request was probably not approved. */
  | { readonly code: "kubelet-request-overdue"; readonly notAfter: number }
  /** It is due and has no known consumer, so it is renewed only by name. `needsControlPlane`: only workers were read. */
  | { readonly code: "untraced"; readonly notAfter: number; readonly needsControlPlane?: true }
  | { readonly code: "other-identity" }
  /** The subject matches that expected of `original`, which is unreadable, so it is unknown whether this is a copy of it. */
  | { readonly code: "original-unreadable"; readonly original: SlotId }
  /** A copy that is due and whose original stays as it is. */
  | { readonly code: "original-kept"; readonly original: SlotId }
  | { readonly code: "no-certificate" }
  | { readonly code: "observed-only" }
  /** The certificate is in use and due, but this tool does not renew it. `way` is the distribution's procedure, or empty. */
  | { readonly code: "renewed-elsewhere"; readonly notAfter: number; readonly way: string };

export type IdentityGap = "not-used-here" | "names" | "server" | "authority";

/**
 * The planned action for one certificate, and the reasons for that action. The reasons are only displayed and never affect
 * execution.
 */
export type Decision =
  | { readonly slot: SlotId; readonly action: "renew" | "follow"; readonly reasons: readonly RenewReason[] }
  | { readonly slot: SlotId; readonly action: "keep"; readonly reasons: readonly KeepReason[] };
