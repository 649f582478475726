// Notices of a plan: its side effects, and the work that is left to the operator.
import type { ApiEndpoint, InterruptionCause, LoadBalancerSettings } from "../cluster/api-endpoint.ts";
import type { ClockAhead } from "../cluster/clock.ts";
import type { PlatformFacts } from "../cluster/platform.ts";
import type { ApiPod, SlotId } from "../pki/inventory.ts";
import type { Reason } from "../reason.ts";
import type { AddressNotice } from "./address-notice.ts";
import type { Correction } from "./certificate-step.ts";
import type { ValiditySource } from "./lifetime.ts";
import type { SigningBundleNotice } from "./refusal-fields.ts";
import type { Refusal } from "./refusal.ts";

export type Notice =
  /** The clock may be ahead, in which case nothing may be due. */
  | ({ readonly code: "clock-ahead" } & ClockAhead)
  /** How the new certificate differs from the old one, apart from dates, key and added names. */
  | { readonly code: "corrected"; readonly slot: SlotId; readonly correction: Correction }
  /**
   * The new certificates expire earlier than the old ones. `notAfter` and `newNotAfter` are the latest old and new expiry dates.
   */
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
  /** The kubelet may run these duplicate manifests instead of the ones that are restarted. */
  | { readonly code: "manifests-copied"; readonly node: string; readonly paths: readonly string[] }
  /** The locations in which the distribution keeps copies that the plan does not update. */
  | { readonly code: "copies-elsewhere"; readonly places: readonly string[] }
  | SigningBundleNotice
  | EndpointNotice
  | {
      readonly code: "validity-capped";
      readonly slot: SlotId;
      readonly authority: string;
      readonly notAfter: number;
    }
  /** etcd has no quorum, or will lose it, so all files are renewed before any of the `restarts` processes is restarted. */
  | { readonly code: "outage-order"; readonly hasQuorum: boolean; readonly restarts: number }
  /** The API of a hosted control plane accepts no changes while its pods restart. */
  | { readonly code: "api-pauses" }
  /** Nodes of the cluster that could not be read and are skipped. */
  | { readonly code: "nodes-skipped"; readonly nodes: readonly string[] }
  /** The API is down and etcd's database could not be read, so the plan may omit registered nodes. */
  | { readonly code: "nodes-unknown"; readonly reason: Reason }
  | AddressNotice
  /** The user may neither list disruption budgets nor evict pods. */
  | { readonly code: "budgets-unknown"; readonly reason: Reason }
  /**
   * Controller-managers are started without waiting for Ready nodes, because the operator disabled the wait or no API
   * server can be queried.
   */
  | {
      readonly code: "nodes-not-awaited";
      readonly because: "not-wanted" | "not-askable";
      /** The kubeconfig of one of these controller-managers, which has permission to list nodes. */
      readonly login?: { readonly node: string; readonly path: string };
    }
  | { readonly code: "swap-window"; readonly consumers: readonly string[] }
  /**
   * The operator has to restart these processes. `isTogether` is set if all etcd members may have to be restarted at once
   * (see `members-together`). `isRecovery` is set if the certificates of several members show that they have to.
   */
  | {
      readonly code: "restart-needed";
      readonly consumers: readonly string[];
      readonly isTogether?: true;
      readonly isRecovery?: true;
    }
  /**
   * The certificates of this node's etcd member have expired. If those of the other members have also expired, renewing
   * one member does not restore quorum.
   */
  | {
      readonly code: "members-together";
      readonly members: number;
      /** The CAs that the plan renews. They have to be renewed on the other nodes as well. */
      readonly authorities?: readonly string[];
    }
  | { readonly code: "authority-bundle"; readonly authority: string }
  | { readonly code: "mode-kept-open"; readonly address: string; readonly mode: string }
  /** A certificate from the external CA that is not installed. */
  | {
      readonly code: "answer-unmatched";
      readonly address: string;
      readonly subject: string;
      readonly serialHex: string;
      readonly because: "no-request" | "present-key" | "in-place";
    }
  | { readonly code: "answer-unreadable"; readonly address: string; readonly reason: Reason }
  /** The directory contains no certificate that could match a signing request. */
  | { readonly code: "answer-none" }
  /** Signing requests for which no signed certificate was found. */
  | { readonly code: "answer-awaited"; readonly names: readonly string[] }
  /** A non-root group can read this key now, and will lose access. `mode` is the old mode. */
  | {
      readonly code: "group-loses-key";
      readonly address: string;
      readonly mode: string;
      readonly newMode: string;
      readonly gid: number;
    }
  /**
   * These certificates are built from flags and other files, not from an old certificate. The operator should review their names.
   */
  | { readonly code: "reconstructed"; readonly slots: readonly SlotId[] }
  | { readonly code: "authority-restored"; readonly authority: string; readonly from: string }
  | { readonly code: "authority-made-anew"; readonly authority: string }
  /** The CA is renewed with its existing key. `below` is the number of certificates that the CA signed, which stay valid. */
  | {
      readonly code: "authority-renewed";
      readonly authority: string;
      readonly notAfter: number;
      readonly newNotAfter: number;
      readonly below: number;
    }
  /** A value in a settings file is changed. The setting affects the certificates that other tools issue on the node. */
  | {
      readonly code: "setting-changed";
      readonly node: string;
      readonly path: string;
      readonly name: string;
      readonly from: string;
      readonly to: string;
    }
  /** A static pod manifest that was moved to `from` is restored. */
  | {
      readonly code: "manifest-returned";
      readonly node: string;
      readonly path: string;
      readonly from: string;
    }
  /** The new CA certificate is valid for decades, long enough for its expiry to be forgotten. */
  | { readonly code: "authority-for-decades"; readonly authority: string; readonly newNotAfter: number }
  /** The plan covers one node. Everything else that trusts these CAs keeps the old certificates, which expire at `notAfter`. */
  | {
      readonly code: "authority-elsewhere";
      readonly authorities: readonly string[];
      readonly notAfter: number;
    }
  /** These CAs are due, but the plan does not renew them. `notAfter` is their earliest expiry date, and may have passed. */
  | {
      readonly code: "authority-due";
      readonly authorities: readonly string[];
      readonly notAfter: number;
      readonly hasEnded: boolean;
      /** The number of etcd members, if a single node was read and its member cannot recover without the other members. */
      readonly members?: number;
    }
  /** API objects, and pods that use the API, hold the old CA certificate and are not updated. */
  | { readonly code: "authority-in-api"; readonly authority: string; readonly notAfter: number }
  | {
      readonly code: "key-pair-missing";
      readonly name: string;
      readonly path: string;
      readonly found: string | null;
    }
  /** The process is not running. It is started with the command line that an earlier run recorded. */
  | {
      readonly code: "process-from-record";
      readonly consumer: string;
      readonly command: string;
      readonly recordedAt: number;
    }
  /** The kubelet's client certificate is a regular file instead of the symlink that the kubelet expects. It becomes a symlink. */
  /** The file is below `directory`, which is emptied at boot. */
  | {
      readonly code: "volatile-directory";
      readonly node: string;
      readonly path: string;
      readonly directory: string;
    }
  | { readonly code: "client-is-no-link"; readonly node: string; readonly path: string }
  /** The recreated certificate has no organization, so its rights depend on a ClusterRoleBinding for `user`. */
  | { readonly code: "kubelet-client-needs-binding"; readonly user: string }
  | { readonly code: "bootstrap-not-needed"; readonly path: string; readonly file: string }
  /** These certificates stay expired. The run cannot verify the health or certificates of the `unproven` processes. */
  | {
      readonly code: "stays-expired";
      readonly slots: readonly SlotId[];
      readonly unproven: readonly string[];
      readonly isWriteProved: boolean;
    }
  /** Signs of clock skew that the operator overrode. */
  | { readonly code: "clock-accepted"; readonly doubts: readonly Refusal[] }
  /** etcd runs on none of the plan's nodes. `servers` are its endpoints as the API servers configure them. */
  | { readonly code: "etcd-not-in-plan"; readonly servers: readonly string[] }
  /** The plan does not include the node that distributes certificates. */
  | { readonly code: "manager-not-in-plan" }
  /** Even after a restart, the loopback certificate of the API servers expires before the new certificates. */
  | { readonly code: "loopback-expires-first"; readonly notAfter: number }
  /** etcd's manifests name more `members` than were `found` on the plan's nodes. */
  | { readonly code: "members-not-in-plan"; readonly members: number; readonly found: number }
  /** The platform that manages the cluster also renews certificates, and stores credentials when the cluster is updated. */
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
  /** The file has `others` additional hard links, which keep the old content. `searchFrom` is the node's root directory. */
  | {
      readonly code: "hard-links-left";
      readonly node: string;
      readonly path: string;
      readonly others: number;
      readonly inode: string;
      readonly searchFrom: string;
    }
  /** These names are hard links to one file. Each is replaced separately. */
  | { readonly code: "hard-links-split"; readonly node: string; readonly paths: readonly string[] }
  /** A container reads a renewed certificate, and the run cannot restart it. */
  | ({ readonly code: "pod-restart-needed"; readonly node: string } & ApiPod)
  /**
   * A unit that reads a renewed certificate has failed. The run does not start it, because another failure must not stop the run.
   */
  | { readonly code: "unit-failed"; readonly node: string; readonly unit: string }
  /** The programs that use these certificates were not found, so the plan cannot restart them. */
  | { readonly code: "readers-unknown"; readonly slots: readonly SlotId[] }
  /** A network plugin writes these copies of a renewed CA, so the run does not. */
  | { readonly code: "plugin-copies-left"; readonly slots: readonly SlotId[] }
  /** API servers verify kubelets, so they reject these self-signed certificates even after a renewal. */
  | { readonly code: "kubelet-serving-untrusted"; readonly slots: readonly SlotId[] }
  /** Occurs only in plans that earlier releases stored. */
  | { readonly code: "kubelet-serving-left"; readonly path: string; readonly isRotated: boolean };

/** The effect of a plan's restarts on the endpoints of the API and of Services. */
export type EndpointNotice =
  | {
      readonly code: "api-endpoint";
      readonly endpoint: string;
      readonly kind: Exclude<ApiEndpoint["kind"], "fixed">;
    }
  | {
      readonly code: "api-interrupted";
      /** Null if the plan has only one API server. */
      readonly endpoint: string | null;
      readonly nodes: readonly string[];
      readonly because: InterruptionCause;
    }
  | { readonly code: "endpoints-unknown"; readonly reason: Reason }
  | ({ readonly code: "load-balancer-settings"; readonly isByHand: boolean } & LoadBalancerSettings)
  /** `names` are Services, as `NAMESPACE/NAME`. */
  | { readonly code: "only-endpoints"; readonly names: readonly string[] }
  | { readonly code: "budget-exceeded"; readonly names: readonly string[] }
  | { readonly code: "kubelet-risks-unknown"; readonly reason: Reason };
