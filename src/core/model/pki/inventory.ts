// The inventory of a cluster: its certificate locations, CAs, key pairs and the processes that load them, and how each was
// discovered.
import type { Address, NodeName } from "../address.ts";
import type { Capabilities } from "../cluster/capabilities.ts";
import type { Installation } from "../cluster/installation.ts";
import type { LostAddress } from "../cluster/moved-node.ts";
import type { Owner, OwnerProcedure } from "../cluster/owner.ts";
import type { PlatformFacts } from "../cluster/platform.ts";
import type { ConfiguredProcess } from "../cluster/processes.ts";
import type { ProfileRef } from "../cluster/profile-ref.ts";
import type { Reason } from "../reason.ts";
import type { SearchGap } from "./file-search.ts";

/**
 * The ID of a certificate location (a "slot"), in the form `NODE/NAME`. Examples: `m1/apiserver`, `m1/admin.conf`,
 * `m1/root/.kube/config#users/kubernetes-admin`.
 */
export type SlotId = string;

/** How a certificate's path was discovered, for example from a flag or a default. Plans and `check -o wide` display it. */
export interface Origin {
  readonly kind: "flag" | "kubelet-config" | "kubeconfig" | "default" | "scan";
  /** The file that names the path; absent for a default. */
  readonly source?: string;
  /** The flag or field, e.g. `--tls-cert-file`. */
  readonly field?: string;
}

/** Where a certificate and its key are stored. For a kubeconfig, `file` holds both. */
export type Holder =
  | { readonly form: "pem"; readonly certificate: Address; readonly key: Address | null }
  | {
      readonly form: "kubeconfig";
      readonly file: Address;
      /** Name of the entry below `users:`. */
      readonly user: string;
      /** Name of the cluster that the user's context names, when there is one. */
      readonly cluster: string | null;
    };

/**
 * The subject and SANs that a certificate needs for its role. If `organizations` is null, any organization is accepted,
 * because kubeadm's choice differs between versions. `sans` lists the names and addresses at which the node must be
 * reachable.
 */
export interface ExpectedIdentity {
  readonly commonNames: readonly string[] | null;
  readonly organizations: readonly (readonly string[])[] | null;
  readonly usages: readonly string[];
  /** The usages that the flags require, if `usages` is empty because the certificate may have other roles too. */
  readonly minimalUsages?: readonly string[];
  readonly sans: readonly ExpectedSan[];
}

export interface ExpectedSan {
  readonly kind: "dns" | "ip";
  readonly value: string;
  /** The source of the requirement, e.g. `--advertise-address of kube-apiserver.yaml`. */
  readonly source: string;
  /** The name is added to a new certificate automatically. */
  readonly isRequired?: true;
}

/**
 * How a certificate is renewed:
 * - `renew`: Perennial renews it by default.
 * - `kubelet`: the kubelet rotates it while it is valid. Perennial renews it once it has expired.
 * - `copy`: it is a copy of another certificate, and is updated together with that certificate.
 * - `observe`: Perennial only monitors it and never writes it.
 */
export type Management = "renew" | "kubelet" | "copy" | "observe";

/**
 * Checks whether a renewal issues a new certificate for this location. Returns false for copies and for certificates that are
 * only monitored.
 */
export function isIssued({ management }: { readonly management: Management }): boolean {
  return management === "renew" || management === "kubelet";
}

/**
 * Checks whether a certificate is a candidate for renewal although the distribution's profile does not list it. That is
 * the case if the certificate is in use and was signed by a cluster CA, or by an unknown CA that another node may have.
 */
export function isAdoptable({ isAdopted, isSignerUnknown }: CertificateSlot): boolean {
  return isAdopted === true || isSignerUnknown === true;
}

export interface CertificateSlot {
  readonly id: SlotId;
  readonly node: NodeName;
  /** kubeadm's name for the certificate if there is one, otherwise the path without its leading slash. */
  readonly name: string;
  readonly holder: Holder;
  /** Name of the CA that should have signed it; null if unknown. */
  readonly authority: string | null;
  readonly expected: ExpectedIdentity;
  readonly management: Management;
  /** Whether each node has its own certificate, with its own names, or all nodes share one. */
  readonly sharing: "per-node" | "shared";
  /** Limits `shared` to the nodes that store the certificate under this path. */
  readonly sharedPath?: string;
  /** Set when the kubelet's configuration does not have it rotate its client certificate. */
  readonly isRotationOff?: true;
  /** Set for a certificate that kubeadm does not manage, such as the client certificate for an external etcd. */
  readonly isOutsideKubeadm?: true;
  /** Set if no profile lists the certificate, but it is renewed because it is in use and a cluster CA signed it. */
  readonly isAdopted?: true;
  /**
   * Set if the certificate is in use and its key is known, but no CA on its node signed it. It becomes renewable if a CA
   * on another node did.
   */
  readonly isSignerUnknown?: true;
  /**
   * Set if the certificate and key are in a certificate directory, but no process is known to use them. The certificate is
   * reported when due for renewal, and is renewed only if requested by name.
   */
  readonly isUntraced?: true;
  /** Set if the search has found the certificate, but no key with which it could be renewed. */
  readonly foundKey?: "none" | "unusable";
  /** Set if an installer keeps this copy identical to the original, whichever CA has signed it. */
  readonly isInstallerCopy?: true;
  /** Set for the admin kubeconfig that a read-only distribution writes on this node. */
  readonly isOwnerAdmin?: true;
  /** The node that has `authority`, if the slot's own node does not. */
  readonly authorityNode?: NodeName;
  /** Set if the certificate is self-signed, and is therefore renewed without a CA. */
  readonly isSelfSigned?: true;
  /** A serving certificate that the kubelet requests from the API (`serverTLSBootstrap`). */
  readonly isRotatedByKubelet?: true;
  /** Its key also signs or verifies service-account tokens, so the key is never replaced. */
  readonly signsTokens?: true;
  /** A renewed certificate gets the same lifetime as the old one. */
  readonly keepsValidity?: true;
  /** The procedures that renew this certificate, if the distribution's usual procedure does not. Empty if no procedure is known. */
  readonly ownerProcedures?: readonly OwnerProcedure[];
  /** If true, it is not reported as a problem if the file is missing, as for super-admin.conf or ~/.kube/config. */
  readonly optional: boolean;
  /** The kubeconfig that names these files, and its entry below `clusters:`. */
  readonly namedBy?: { readonly file: Address; readonly cluster: string | null };
  /** For a copy: the IDs of the certificates that it may be a copy of, most likely first. */
  readonly copyOf: readonly SlotId[];
  readonly origin: Origin;
}

export interface AuthoritySlot {
  readonly id: SlotId;
  readonly node: NodeName;
  readonly name: string;
  readonly certificate: Address;
  readonly key: Address;
  readonly origin: Origin;
  /** Set for a CA that kubeadm does not manage, such as that of an external etcd. */
  readonly isOutsideKubeadm?: true;
  /** The CA is renewed with its existing key when it is due, without being named. */
  readonly isRenewedWhenDue?: true;
}

/**
 * The location of the service account key pair. The pair has no X.509 certificate, is never renewed, and is identical on all
 * control-plane nodes.
 */
export interface KeyPairSlot {
  readonly id: SlotId;
  readonly node: NodeName;
  readonly name: string;
  readonly publicKey: Address;
  readonly privateKey: Address;
  readonly origin: Origin;
}

/** Identifies a container of a pod that was created through the Kubernetes API, as opposed to a static pod. */
export interface ApiPod {
  /** The socket of the container runtime. */
  readonly socket: string;
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

export interface Consumer {
  readonly node: NodeName;
  /** `kube-apiserver`, `etcd`, `kube-controller-manager`, `kube-scheduler`, `kubelet`. */
  readonly name: string;
  readonly manifest: Address | null;
  readonly version: string | null;
  readonly slots: readonly SlotId[];
  /** The CAs that the process loads, if its profile declares them. */
  readonly trusts?: readonly SlotId[];
  readonly order?: number;
  /** For the controller-manager: its signing certificate, as a path on the node and as written in its flag. */
  readonly signing?: { readonly file: string; readonly flag: string };
  /** Set for a process that the profile does not list, such as kube-vip's static pod. */
  readonly isOther?: true;
  /**
   * The container name of a restartable pod that the profile does not list. If there is no manifest, the pod was created
   * through the API.
   */
  readonly container?: string;
  readonly apiPod?: ApiPod;
  /** For a unit or static pod that only the operator restarts: how `verify` finds it. */
  readonly manual?: { readonly unit: string } | Omit<ApiPod, "socket">;
  /** For a restartable service that the profile does not list: its systemd unit. */
  readonly unit?: string;
  /** For a pod that the profile does not list: the container runtime's socket, if the kubelet configures one. */
  readonly socket?: string;
  /**
   * The number of voting etcd members, if there are several. It is taken from `storedMembers`, or else from the manifest,
   * which may list too few.
   */
  readonly members?: number;
  /** Set for etcd if its database could be read. */
  readonly storedMembers?: readonly StoredMember[];
  /** The peer URLs in `--initial-cluster`, if it has several and the database could not be read. Members may have joined since. */
  readonly initialPeerUrls?: readonly string[];
}

/** A problem or observation from discovery, such as an unreadable manifest. */
export type DiscoveryNote =
  | {
      readonly code:
        | "manifest-unreadable"
        | "manifest-broken"
        | "kubeconfig-unreadable"
        | "kubeconfig-broken"
        | "kubelet-config-broken"
        | "kubelet-config-unreadable"
        | "home-unreadable"
        | "etcd-unit-unclear";
      readonly address: Address;
      readonly detail: Reason;
    }
  | {
      readonly code:
        /** `detail` is the context that points to this cluster, or empty. */
        | "context-missing"
        | "kubeconfig-without-certificate"
        | "found-kubeconfig-broken"
        | "name-not-utf8"
        | "external-etcd";
      readonly address: Address;
      readonly detail: string;
    };

/** A static pod that a control plane needs and that has no manifest. */
export interface MissingManifest {
  readonly component: string;
  /** The expected path of the manifest. */
  readonly manifest: string;
  /** The manifest of the component that needs it, or the name of the distribution. */
  readonly neededBy: string;
  /** The path of a matching manifest; null if there is none in the usual locations. */
  readonly found: string | null;
  /** Set if the manifest directory is missing too. */
  readonly lacksDirectory?: true;
}

export interface Setting {
  readonly file: Address;
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

export interface NodeInventory extends Capabilities {
  /** The certificates in the files that the operator specified by path. */
  readonly requested?: readonly { readonly name: string; readonly slots: readonly SlotId[] }[];
  readonly node: NodeName;
  /**
   * Set if the node runs no API server, scheduler or controller-manager and is not a dedicated etcd host. No CA key belongs on
   * it.
   */
  readonly isWorker?: true;
  readonly authorities: readonly AuthoritySlot[];
  readonly certificates: readonly CertificateSlot[];
  /** The etcd certificates of other nodes that an installer stores on this one; see core/checks/nodes/etcd-installer-files.ts. */
  readonly filesOfOtherNodes?: readonly CertificateSlot[];
  /** The results of the search that did not become `certificates` (ADR 0047). The `keys` have not been read. */
  readonly search?: {
    readonly files: readonly Address[];
    readonly keys: readonly string[];
    readonly gaps: readonly SearchGap[];
    /** The `files` that refer to a missing client certificate in a directory of the cluster's certificates. */
    readonly incompleteKubeconfigs?: readonly string[];
  };
  readonly keyPairs: readonly KeyPairSlot[];
  readonly consumers: readonly Consumer[];
  readonly notes: readonly DiscoveryNote[];
  /** The processes in the node's configuration, with every file that they refer to, including files that are not in the inventory. */
  readonly processes?: readonly ConfiguredProcess[];
  /** Set only for a running kubeadm node that has moved to another address. */
  readonly lostAddresses?: readonly LostAddress[];
  readonly missingManifests?: readonly MissingManifest[];
  /** Files in the manifest directory that define the same pod again. The kubelet may run either. */
  readonly copiedManifests?: readonly { readonly path: string; readonly original: string }[];
  /** Directories that could not be searched for further certificates and processes. */
  readonly unlistedDirectories?: readonly { readonly path: string; readonly reason: Reason }[];
  /** Locations with copies of the node's certificates that this tool cannot update. */
  readonly elsewhere?: readonly string[];
  /** Fields of JSON files that are changed when a CA of the node is renewed. */
  readonly settings?: readonly Setting[];
  /** Set if the node copies certificates to other nodes when their roles change. It is therefore renewed before them. */
  readonly handsOut?: true;
  /** Absent for a read-only distribution and for a hosted control plane. */
  readonly installation?: Installation;
  /** The tool that renews this node's certificates instead of Perennial. */
  readonly owner?: Owner;
  /** Absent for plain kubeadm. */
  readonly platform?: PlatformFacts;
  /** Copies of certificates of this node that only the API holds. */
  readonly apiCopies?: readonly ApiCopy[];
}

export interface Inventory {
  readonly cluster: string;
  readonly profile: ProfileRef;
  readonly nodes: readonly NodeInventory[];
}

/**
 * An etcd member as recorded in etcd's database file. A renewal counts every such member as a voting member, even if it is
 * recorded as a learner: kubeadm adds members as learners, and etcd 3.5 before 3.5.20 does not record their promotion.
 * Those versions also do not record the name of a member that joined later.
 */
export interface StoredMember {
  /** Empty if it was not recorded. */
  readonly name: string;
  readonly peerUrl: string;
  /** May be outdated; see `recordsPromotions`. */
  readonly isLearner?: true;
  /** Set for the member whose database this is. */
  readonly isOwn?: true;
}

/** A copy of a node's certificate and key that a management platform, such as TKEStack, stores in a Kubernetes API object. */
export interface ApiCopy {
  /** The name in the profile, such as `tke-certs`. */
  readonly name: string;
  readonly source: SlotId;
  readonly store: "config-map" | "cluster-credential";
  readonly namespace: string | null;
  /** The object's name; null if it is looked up by the cluster's name. */
  readonly object: string | null;
  /** Names of the fields with certificate and key. */
  readonly certificate: string;
  readonly key: string;
}
