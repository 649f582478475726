// The facts that are read from a cluster's API. They contain certificates and public keys, and never a private key.
import type { ObjectOwner, ObjectRef } from "../../model/cluster/api-object.ts";
import type { BackendAddress, CallerRef, InClusterScope } from "../../model/cluster/in-cluster.ts";
import type { Workload } from "../../model/cluster/workload.ts";
import type { NodeIdentity } from "../../model/pki/kubelet-csr.ts";
import type { UncheckedItem } from "../../model/plan/stage.ts";
import type { Reason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";

export type Labels = Readonly<Record<string, string>>;

export interface ObjectMetadata {
  readonly ref: ObjectRef;
  readonly uid: string;
  readonly labels: Labels;
  /** Only short values, and never `last-applied-configuration`, which can contain a private key. */
  readonly annotations: Labels;
  readonly ownerReferences: readonly OwnerReference[];
  /** The names of the field managers. */
  readonly managers: readonly string[];
  /** Those of `managers` that own a value in `data`, or a `caBundle`. */
  readonly writers: readonly string[];
  /** The tool that the labels, annotations and owner references name. */
  readonly managedBy: ObjectOwner | null;
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly isController: boolean;
}

/** One key of a Secret or ConfigMap that holds certificates or private keys. */
export interface StoredField {
  readonly key: string;
  /** `text` is PEM inside other text. A kubeconfig's `certificates` are its client certificates and CAs. */
  readonly form: "pem" | "kubeconfig" | "text";
  /** The hex SHA-256 of the value as the API returns it in JSON. Empty outside the namespaces of backends. */
  readonly sha256: string;
  readonly certificates: readonly Certificate[];
  readonly hasPrivateKey: boolean;
  /** The SPKI of each private key. Read only for Secrets in the namespaces of backends, because it is slow. */
  readonly publicKeys: readonly Uint8Array[];
}

/** A Secret or ConfigMap with at least one certificate or private key, or with `emptyFields`. */
export interface StoredObject {
  readonly metadata: ObjectMetadata;
  /** The type of a Secret; empty for a ConfigMap. */
  readonly type: string;
  readonly isImmutable: boolean;
  readonly fields: readonly StoredField[];
  /** The empty values that are named like a certificate or a key. Set only for Secrets in the namespaces of backends. */
  readonly emptyFields?: readonly StoredField[];
  /** When the data was last written, in ms since the epoch. Set only for those Secrets, and only if they have managed fields. */
  readonly writtenAt?: number;
  /** False if the object is outside the scope, and was read only because a backend in the scope may use it. */
  readonly isInScope: boolean;
}

export interface LabelSelector {
  readonly matchLabels: Labels;
  readonly matchExpressions: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values: readonly string[];
  }[];
}

export interface AdmissionSettings {
  /** The position of the entry in `webhooks`. */
  readonly index: number;
  readonly failurePolicy: "Fail" | "Ignore";
  readonly rules: readonly {
    readonly operations: readonly string[];
    readonly apiGroups: readonly string[];
    readonly resources: readonly string[];
    readonly scope: string;
  }[];
  readonly namespaceSelector: LabelSelector;
  readonly objectSelector: LabelSelector;
  readonly hasMatchConditions: boolean;
}

/** The result of a read-only request that makes the API server call the backend. */
export type CallResult =
  | { readonly state: "succeeded" | "not-sent" }
  | { readonly state: "failed"; readonly message: Reason };

export interface Caller {
  readonly ref: CallerRef;
  readonly metadata: ObjectMetadata;
  readonly address: BackendAddress;
  readonly bundle: {
    /** The JSON pointer of `caBundle`. */
    readonly pointer: string;
    /** The hex SHA-256 of the base64 text; null if the field is absent. */
    readonly sha256: string | null;
    readonly certificates: readonly Certificate[];
  };
  /** True for an APIService with `insecureSkipTLSVerify`. */
  readonly skipsVerification: boolean;
  /** Set for an admission webhook. */
  readonly admission: AdmissionSettings | null;
  /** For a conversion webhook, the number of versions that are served or stored. Otherwise 0. */
  readonly versions: number;
  readonly call: CallResult;
  /** Callers outside the scope are read too, because they may share a backend or block a repair. */
  readonly isInScope: boolean;
}

export type Served =
  | { readonly state: "served"; readonly chain: readonly Certificate[] }
  /** `failed`: the server did not complete a handshake. `not-checked`: probing is not permitted or was not requested. */
  | {
      readonly state: "failed" | "not-checked";
      readonly reason: Reason;
      readonly isForbidden?: true;
      /** Set if the server responded without TLS. */
      readonly isPlaintext?: true;
    };

/** A pod that a backend's Service selects. Terminating and completed pods are excluded. */
export interface BackendPod {
  readonly name: string;
  readonly uid: string;
  readonly labels: Labels;
  readonly workload: Workload;
  readonly isReady: boolean;
  /** When the oldest of its running containers started, in ms since the epoch. */
  readonly startedAt?: number;
  /** The container port that the Service's port refers to; null if the pod does not declare that named port. */
  readonly port: number | null;
  /** The names of the Secrets in its volumes and environment. */
  readonly secrets: readonly string[];
  /** Those of `secrets` without which it can start. */
  readonly optionalSecrets?: readonly string[];
  readonly served: Served;
}

export interface Backend {
  readonly address: BackendAddress;
  /** `external`: a URL, or a Service without a selector. `unknown`: the Service or its pods could not be read. */
  readonly state: "found" | "missing" | "external" | "unknown";
  /** Set if the Service does not have the port of `address`. */
  readonly lacksPort?: true;
  readonly pods: readonly BackendPod[];
  /**
   * The Deployments, DaemonSets and StatefulSets whose pod template the Service selects. They are known even if a webhook
   * prevents their pods from being created.
   */
  readonly workloads: readonly {
    readonly workload: Workload;
    readonly labels: Labels;
    readonly podLabels: Labels;
    /** True if a restart can stop all of its Ready pods before a replacement is Ready. */
    readonly hasRestartGap: boolean;
    readonly secrets: readonly string[];
    readonly optionalSecrets?: readonly string[];
    /** Set if it has 0 replicas. */
    readonly isScaledDown?: true;
  }[];
  /** The Secrets that new pods would refer to, and that are known not to exist. */
  readonly missingSecrets?: readonly { readonly name: string; readonly isOptional: boolean }[];
}

/** The kubeconfig in use, and the certificate of its server. */
export interface ConnectionFacts {
  /** The path of the kubeconfig; null for a pod's service account. */
  readonly path: string | null;
  readonly context: string | null;
  readonly server: string;
  /** The name that the server's certificate must have. */
  readonly serverName: string;
  /** Empty if the user has no client certificate, or gets a short-lived one from a credential plugin. */
  readonly clientChain: readonly Certificate[];
  /** Empty if the kubeconfig uses the system's CAs or skips verification. */
  readonly authorities: readonly Certificate[];
  readonly served: Served;
  /** Why the API could not be queried. If set, all other facts are empty. */
  readonly failure: Reason | null;
  /** Set if the API server rejected the credentials. */
  readonly isUnauthorized?: true;
}

/** A pending CertificateSigningRequest for one of the two kubelet signers. */
export interface PendingCsr {
  readonly name: string;
  readonly uid: string;
  readonly createdAt: number;
  readonly signerName: string;
  readonly username: string;
  readonly groups: readonly string[];
  readonly usages: readonly string[];
  /** The PEM in `spec.request`. */
  readonly request: Uint8Array;
}

export interface NodeAddresses {
  readonly name: string;
  readonly addresses: readonly { readonly type: string; readonly address: string }[];
}

export interface ServiceAddresses {
  readonly namespace: string;
  readonly name: string;
  readonly clusterIps: readonly string[];
  /** The external and load balancer addresses and names, which may also be those of a node. */
  readonly externalHosts: readonly string[];
}

/** Everything that a review of kubelet CSRs needs. The lists after `pending` are read only if a CSR is pending. */
export interface CsrFacts {
  readonly pending: readonly PendingCsr[];
  /** null if the nodes could not be listed. */
  readonly nodes: readonly NodeAddresses[] | null;
  /** null if the Services could not be listed. */
  readonly services: readonly ServiceAddresses[] | null;
  /** The hosts by which clients reach the API: from the kubeconfig, `cluster-info`, kubeadm's settings and the server's certificate. */
  readonly endpointHosts: readonly string[];
  /** The addresses of the API servers themselves, from the endpoints of the Service `kubernetes`. */
  readonly apiServerAddresses: readonly string[];
  /**
   * The host names of the machines that run an API server: the label `kubernetes.io/hostname` of the Leases in `kube-system`
   * with the label `apiserver.kubernetes.io/identity=kube-apiserver`. Absent or empty if they could not be read.
   */
  readonly apiServerHostnames?: readonly string[];
  /** Absent if the API was not reached through the nodes. */
  readonly identities?: ReadonlyMap<string, NodeIdentity>;
  /** Set if the cluster file enables automatic approval. */
  readonly isAutomatic?: true;
}

export interface InClusterFacts {
  /** ms since the epoch. */
  readonly at: number;
  readonly scope: InClusterScope;
  /** null if the API was reached through a node, whose files are checked separately. */
  readonly connection: ConnectionFacts | null;
  /** The certificates in `kube-root-ca.crt`. */
  readonly clusterCa: readonly Certificate[];
  readonly callers: readonly Caller[];
  /** The backends of the callers in the scope, one for each address. */
  readonly backends: readonly Backend[];
  /** Excludes the copies of the cluster CA that Kubernetes publishes. */
  readonly stored: readonly StoredObject[];
  /**
   * The workloads, CronJobs, Ingresses and Gateways that refer to each Secret or ConfigMap, as `KIND/NAMESPACE/NAME`. The keys
   * are formatted by `formatObjectName`.
   */
  readonly users: ReadonlyMap<string, readonly string[]>;
  /** The workloads whose volumes a rollout could damage, by their name in `users`. */
  readonly endangered?: ReadonlyMap<string, Workload>;
  /** False if one of these kinds could not be listed, so that `users` may lack references. */
  readonly hasAllUsers: boolean;
  /** The `status.renewalTime` of each cert-manager Certificate, by the formatted name of its Secret. */
  readonly renewalTimes: ReadonlyMap<string, number>;
  /** The labels of the backends' namespaces. A namespace that could not be read is absent. */
  readonly namespaceLabels: ReadonlyMap<string, Labels>;
  readonly csrs: CsrFacts;
  /** `what` is the formatted resource, such as `secrets` or `pods/portforward`, optionally followed by `/NAMESPACE`. */
  readonly unchecked: readonly UncheckedItem[];
}
