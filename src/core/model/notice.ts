// What a plan tells beside its steps: consequences, and what is left to people.
import type { FindingParams } from "./finding.ts";
import type { Refusal } from "./refusal.ts";
import type { ApiPod, SlotId } from "./inventory.ts";
import type { Correction } from "./making-step.ts";
import type { ValiditySource } from "./plan.ts";
import type { PlatformFacts } from "./platform.ts";
import type { ReasonOrText } from "./reason.ts";

export type Notice =
  /** The clock may be ahead; then nothing is due. */
  | ({ readonly code: "clock-ahead" } & FindingParams["clock-ahead"])
  /** What the new certificate has otherwise than the old one, beside dates, key and the names that are added. */
  | { readonly code: "corrected"; readonly slot: SlotId; readonly correction: Correction }
  /** Certificates whose successors end earlier than they do: `notAfter` is the latest of their ends, `newNotAfter` of the new ones'. */
  | {
      readonly code: "ends-earlier";
      readonly slots: readonly SlotId[];
      readonly notAfter: number;
      readonly newNotAfter: number;
    }
  /** The new certificates get another lifetime than the old ones had. `source` is absent for the default. */
  | {
      readonly code: "lifetime-changes";
      readonly slots: readonly SlotId[];
      readonly oldSeconds: number;
      readonly newSeconds: number;
      /** The value of `--validity` that comes closest to the old lifetime and that no CA of the plan refuses. */
      readonly closestDays: number;
      readonly source?: ValiditySource | { readonly kind: "flag" };
    }
  /** The kubelet may run these in place of what is restarted. */
  | { readonly code: "manifests-copied"; readonly node: string; readonly paths: readonly string[] }
  /** Where the distribution keeps copies that no step writes. */
  | { readonly code: "copies-elsewhere"; readonly places: readonly string[] }
  /**
   * The controller-manager takes one certificate to sign with, and certificate `number` of several in `file` is it: `alone` is where it
   * could stand by itself. `flag` is the file as the manifest says it.
   */
  | {
      readonly code: "signing-bundle";
      readonly node: string;
      readonly file: string;
      readonly flag: string;
      readonly alone: string;
      readonly number: number;
      readonly manifest: string;
    }
  | {
      readonly code: "validity-capped";
      readonly slot: SlotId;
      readonly authority: string;
      readonly notAfter: number;
    }
  /** etcd has no quorum, or will have none: everything is renewed first, then everything is started. `restarts`: how many processes. */
  | { readonly code: "outage-order"; readonly hasQuorum: boolean; readonly restarts: number }
  /** A control plane in pods: while they are restarted its API takes no changes. */
  | { readonly code: "api-pauses" }
  /** Nodes of the cluster that could not be read and are done without. */
  | { readonly code: "nodes-skipped"; readonly nodes: readonly string[] }
  /** Controller-managers are started although it is not known how many nodes report: the operator's word, or no API server can be asked. */
  | {
      readonly code: "nodes-not-awaited";
      readonly because: "not-wanted" | "not-askable";
      /** The kubeconfig of a controller-manager that is started: it may list nodes. */
      readonly login?: { readonly node: string; readonly path: string };
    }
  | { readonly code: "swap-window"; readonly consumers: readonly string[] }
  /** `isTogether`: etcd's members may have to be restarted all at once, as `members-together` says. */
  | { readonly code: "restart-needed"; readonly consumers: readonly string[]; readonly isTogether?: true }
  /** This node's member of etcd has expired; where the others have as well, none gets the quorum back alone. */
  | {
      readonly code: "members-together";
      readonly members: number;
      /** Those that the plan renews, and that the other nodes need renewed as well. */
      readonly authorities?: readonly string[];
    }
  | { readonly code: "authority-bundle"; readonly authority: string }
  | { readonly code: "mode-kept-open"; readonly address: string; readonly mode: string }
  /** A certificate among the answers that is not installed. */
  | {
      readonly code: "answer-unmatched";
      readonly address: string;
      readonly subject: string;
      readonly serialHex: string;
      readonly because: "no-request" | "present-key" | "in-place";
    }
  | { readonly code: "answer-unreadable"; readonly address: string; readonly reason: ReasonOrText }
  /** In the whole folder is no certificate that could be an answer. */
  | { readonly code: "answer-none" }
  /** Requests that no answer was found for. */
  | { readonly code: "answer-awaited"; readonly names: readonly string[] }
  /** A key that its group (not root's) can read now, and cannot any more afterwards. `mode` is the old one. */
  | {
      readonly code: "group-loses-key";
      readonly address: string;
      readonly mode: string;
      readonly newMode: string;
      readonly gid: number;
    }
  /** Made from flags and other files, not after an old certificate: a person should look at the names. */
  | { readonly code: "reconstructed"; readonly slots: readonly SlotId[] }
  | { readonly code: "authority-restored"; readonly authority: string; readonly from: string }
  | { readonly code: "authority-made-anew"; readonly authority: string }
  /** A new certificate for its own key; `below`: how many certificates stay valid under it. */
  | {
      readonly code: "authority-renewed";
      readonly authority: string;
      readonly notAfter: number;
      readonly newNotAfter: number;
      readonly below: number;
    }
  /** A text in a file of settings, which holds for what others make there. */
  | {
      readonly code: "setting-changed";
      readonly node: string;
      readonly path: string;
      readonly name: string;
      readonly from: string;
      readonly to: string;
    }
  /** A static pod's, which somebody has moved to `from`. */
  | {
      readonly code: "manifest-returned";
      readonly node: string;
      readonly path: string;
      readonly from: string;
    }
  /** The new certificate lives for so long that it outlives all who know of it. */
  | { readonly code: "authority-for-decades"; readonly authority: string; readonly newNotAfter: number }
  /** The plan is for one node: whatever else trusts the authority does so until `notAfter`. */
  | {
      readonly code: "authority-elsewhere";
      readonly authorities: readonly string[];
      readonly notAfter: number;
    }
  /** The plan leaves these as they are: `notAfter` is the first of their ends, and may have passed. */
  | {
      readonly code: "authority-due";
      readonly authorities: readonly string[];
      readonly notAfter: number;
      readonly hasEnded: boolean;
      /** Etcd's, on a lone node that has one of several and cannot come back alone. */
      readonly members?: number;
    }
  /** What holds the old certificate and is not written: objects of the API, pods that talk to it. */
  | { readonly code: "authority-in-api"; readonly authority: string; readonly notAfter: number }
  | {
      readonly code: "key-pair-missing";
      readonly name: string;
      readonly path: string;
      readonly found: string | null;
    }
  /** It does not run, and is started as an earlier run of ours saw it run. */
  | {
      readonly code: "process-from-record";
      readonly consumer: string;
      readonly command: string;
      readonly recordedAt: number;
    }
  /** The kubelet's client certificate is a file where it expects its own link, and becomes one. */
  | { readonly code: "client-is-no-link"; readonly node: string; readonly path: string }
  /** The recreated certificate has no organization, so its rights depend on a ClusterRoleBinding for `user`. */
  | { readonly code: "kubelet-client-needs-binding"; readonly user: string }
  | { readonly code: "bootstrap-not-needed"; readonly path: string; readonly file: string }
  /** Expired before and after: `unproven` are processes of which the plan can therefore prove neither health nor certificate. */
  | {
      readonly code: "stays-expired";
      readonly slots: readonly SlotId[];
      readonly unproven: readonly string[];
      readonly isWriteProved: boolean;
    }
  /** What speaks against the clock, and was overruled. */
  | { readonly code: "clock-accepted"; readonly doubts: readonly Refusal[] }
  /** etcd runs on none of the plan's nodes: `servers` as API servers name them. */
  | { readonly code: "etcd-not-in-plan"; readonly servers: readonly string[] }
  /** The node that hands out certificates is none of the plan's. */
  | { readonly code: "manager-not-in-plan" }
  /** Even after a restart, the loopback certificate of the API servers expires before the new certificates. */
  | { readonly code: "loopback-expires-first"; readonly notAfter: number }
  /** etcd's manifests name more `members` than were `found` on the plan's nodes. */
  | { readonly code: "members-not-in-plan"; readonly members: number; readonly found: number }
  /** The platform above the cluster renews by itself as well, and stores credentials when the cluster is updated. */
  | {
      readonly code: "platform-renews";
      readonly platform: PlatformFacts["id"];
      readonly role: PlatformFacts["role"];
      readonly cluster: string | null;
    }
  | {
      readonly code: "token-kubeconfig-left";
      readonly platform: PlatformFacts["id"];
      readonly paths: readonly string[];
    }
  /** The file has `others` more names, which keep the old content. `searchFrom` is the node's root directory. */
  | {
      readonly code: "hard-links-left";
      readonly node: string;
      readonly path: string;
      readonly others: number;
      readonly inode: string;
      readonly searchFrom: string;
    }
  /** A container reads a renewed certificate, and the run cannot restart it. */
  | ({ readonly code: "pod-restart-needed"; readonly node: string } & ApiPod)
  /** A unit that reads a renewed certificate has failed. The run does not start it, because another failure must not stop the run. */
  | { readonly code: "unit-failed"; readonly node: string; readonly unit: string }
  /** The programs that use these certificates were not found, so the plan cannot restart them. */
  | { readonly code: "readers-unknown"; readonly slots: readonly SlotId[] }
  /** API servers verify kubelets, so they reject these self-signed certificates even after a renewal. */
  | { readonly code: "kubelet-serving-untrusted"; readonly slots: readonly SlotId[] }
  /** Only in plans of released versions. */
  | { readonly code: "kubelet-serving-left"; readonly path: string; readonly isRotated: boolean };
