// The inventory: every slot, authority, key pair and consumer of one cluster, and how we know of each.
import type { Capabilities } from "./capabilities.ts";
import type { ProfileRef } from "./profile-ref.ts";
import type { Address, NodeName } from "./address.ts";
import type { ApiCopy, PlatformFacts } from "./platform.ts";
import type { Owner, OwnerWay } from "./owner.ts";
import type { NamingProcess } from "./processes.ts";
import type { StoredMember } from "./quorum.ts";
import type { ReasonOrText } from "./reason.ts";

/** `NODE/NAME`, e.g. `m1/apiserver`, `m1/admin.conf`, `m1/root/.kube/config#users/kubernetes-admin`. */
export type SlotId = string;

/** How a path became known; shown by `check -o wide` and by the plan. */
export interface Origin {
  readonly kind: "flag" | "kubelet-config" | "kubeconfig" | "default" | "scan";
  /** The file that said so; absent for a default. */
  readonly source?: string;
  /** The flag or field, e.g. `--tls-cert-file`. */
  readonly field?: string;
}

/** Where a certificate and its key live. For kubeconfigs `file` is one object that holds both. */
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
 * What a role asks of its certificate. `organizations: null` means "whatever it is" (kubeadm's own choice
 * changed over versions, facts/kubeadm 1.1); the SAN list holds what the node must be reachable by.
 */
export interface ExpectedIdentity {
  readonly commonNames: readonly string[] | null;
  readonly organizations: readonly (readonly string[])[] | null;
  readonly usages: readonly string[];
  readonly sans: readonly ExpectedSan[];
}

export interface ExpectedSan {
  readonly kind: "dns" | "ip";
  readonly value: string;
  /** Where the demand comes from, e.g. `--advertise-address of kube-apiserver.yaml`. */
  readonly source: string;
  /** A new certificate gets it without being asked. */
  readonly isRequired?: true;
}

/**
 * Who renews a slot:
 * `renew` – we do, by default; `kubelet` – the kubelet rotates it while it is valid, we do once it expired;
 * `copy` – follows the slot whose identity it holds; `observe` – never written by us.
 */
export type Management = "renew" | "kubelet" | "copy" | "observe";

/** A renewal issues a certificate for it: it is no copy, and not only observed. */
export function isIssued({ management }: { readonly management: Management }): boolean {
  return management === "renew" || management === "kubelet";
}

/** True for a certificate that no profile lists, and that a run renews or may renew with the CA of another node. */
export function isAdoptable({ isAdopted, isSignerUnknown }: CertificateSlot): boolean {
  return isAdopted === true || isSignerUnknown === true;
}

export interface CertificateSlot {
  readonly id: SlotId;
  readonly node: NodeName;
  /** kubeadm's name where it has one; else the path without its leading slash. */
  readonly name: string;
  readonly holder: Holder;
  /** Name of the authority that should have signed it; null when nothing says so. */
  readonly authority: string | null;
  readonly expected: ExpectedIdentity;
  readonly management: Management;
  /** Per node (its names are in it) or shared by all nodes. */
  readonly sharing: "per-node" | "shared";
  /** Set when the kubelet's configuration does not have it rotate its client certificate. */
  readonly isRotationOff?: true;
  /** Set for what kubeadm leaves to others: the client pair of an etcd elsewhere. */
  readonly isOutsideKubeadm?: true;
  /** No profile lists it. It is renewed because it is in use and a CA of the cluster has signed it. */
  readonly isAdopted?: true;
  /** It is in use and its key is known, but no CA of its node signed it. It is adopted if a CA of another node did. */
  readonly isSignerUnknown?: true;
  /** It is stored with its key in a certificate directory, but no consumer is known. It is reported when due, and renewed only by name. */
  readonly isUntraced?: true;
  /** The node that has `authority`, if the slot's own node does not. */
  readonly authorityNode?: NodeName;
  /** It is renewed without a CA. */
  readonly isSelfSigned?: true;
  /** A serving certificate that the kubelet requests from the API (`serverTLSBootstrap`). */
  readonly isRotatedByKubelet?: true;
  /** Its key signs service-account tokens as well, or verifies them: it is never replaced. */
  readonly signsTokens?: true;
  /** A successor lives as long as the certificate was made for. */
  readonly keepsValidity?: true;
  /** Set if the usual procedure of the distribution that owns it does not renew it. Empty if no procedure is known. */
  readonly ownerWays?: readonly OwnerWay[];
  /** A missing optional slot is no finding (super-admin.conf, ~/.kube/config). */
  readonly optional: boolean;
  /** The kubeconfig that names these files, and its entry below `clusters:`. */
  readonly namedBy?: { readonly file: Address; readonly cluster: string | null };
  /** Candidate originals of a copy, best first. */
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
  /** As for certificates. */
  readonly isOutsideKubeadm?: true;
  /** It gets a new certificate for its own key once it is due, without being named. */
  readonly isRenewedWhenDue?: true;
}

/** The service-account pair: not X.509, never renewed, identical on all control-plane nodes. */
export interface KeyPairSlot {
  readonly id: SlotId;
  readonly node: NodeName;
  readonly name: string;
  readonly publicKey: Address;
  readonly privateKey: Address;
  readonly origin: Origin;
}

/** Files whose mode and owner matter though they hold no certificate of ours (manifests, kubeconfigs by token). */
/** A container of a pod that came from the API. */
export interface ApiPod {
  /** Of the container runtime. */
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
  /** The CAs that it loads and its position in the restart order, if its profile declares them. */
  readonly trusts?: readonly SlotId[];
  readonly order?: number;
  /** Of the controller-manager: the file with the certificate that it signs with, on the node and as its flag has it. */
  readonly signing?: { readonly file: string; readonly flag: string };
  /** Set for a process that the profile does not list, such as kube-vip's static pod. */
  readonly isOther?: true;
  /** Of such a pod, if it can be restarted: the name of a container. Without a manifest, the pod came from the API. */
  readonly container?: string;
  readonly apiPod?: ApiPod;
  /** Of such a service, if it can be restarted: its systemd unit. */
  readonly unit?: string;
  /** Of such a pod: the socket of the container runtime, where the kubelet names one. */
  readonly socket?: string;
  /** Set for etcd if it has several voters: by `storedMembers`, or else by its manifest, which may name too few. */
  readonly members?: number;
  /** Set for etcd if its database could be read. */
  readonly storedMembers?: readonly StoredMember[];
}

/** Something discovery wants said: a manifest it could not read, a path it had to assume. */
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
      readonly detail: ReasonOrText;
    }
  | {
      readonly code:
        /** `detail` is the context that leads to this cluster, or empty. */
        "context-missing" | "kubeconfig-without-certificate" | "name-not-utf8" | "external-etcd";
      readonly address: Address;
      readonly detail: string;
    };

/** A static pod that a control plane needs and that has no manifest. */
export interface MissingManifest {
  readonly component: string;
  /** Where it belongs. */
  readonly manifest: string;
  /** The manifest of what needs it, or the name of the distribution. */
  readonly neededBy: string;
  /** Where one like it lies; null when it is in none of the usual places. */
  readonly found: string | null;
}

export interface Setting {
  readonly file: Address;
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

export interface NodeInventory extends Capabilities {
  /** The slots of the files that the operator named by their path. */
  readonly requested?: readonly { readonly name: string; readonly slots: readonly SlotId[] }[];
  readonly node: NodeName;
  /** Set if the node runs no API server, scheduler or controller-manager and is not a dedicated etcd host. No CA key belongs on it. */
  readonly isWorker?: true;
  readonly authorities: readonly AuthoritySlot[];
  readonly certificates: readonly CertificateSlot[];
  readonly keyPairs: readonly KeyPairSlot[];
  readonly consumers: readonly Consumer[];
  readonly notes: readonly DiscoveryNote[];
  /** What the node's own configuration says of its processes: every file that they name, also those without a slot. */
  readonly processes?: readonly NamingProcess[];
  readonly missingManifests?: readonly MissingManifest[];
  /** Files beside a manifest that hold the same pod once more: the kubelet runs either. */
  readonly copiedManifests?: readonly { readonly path: string; readonly original: string }[];
  /** Places with copies of its certificates that this tool does not reach. */
  readonly elsewhere?: readonly string[];
  /** Members of JSON files that get another text when an authority of the node is renewed. */
  readonly settings?: readonly Setting[];
  /** It gives the others their certificates again when their roles are changed: it gets new ones before them. */
  readonly handsOut?: true;
  /** What renews this node's certificates in place of this tool. */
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
