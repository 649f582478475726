// Types for `diagnose`: the causes that a node's logs and facts indicate, with certainty and evidence. `report` renders them.
import type { Capabilities } from "../cluster/capabilities.ts";
import type { ClockAhead } from "../cluster/clock.ts";
import type { NodeConnection } from "../cluster/cluster.ts";
import type { KubeletBootstrap, SettingLocation } from "../cluster/installation.ts";
import type { MoveAdvice } from "../cluster/moved-node.ts";
import type { ManualSigning } from "../cluster/owner.ts";
import type { EtcdClient } from "../cluster/quorum.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { Reason } from "../reason.ts";
import type { UnreadableInput } from "../unreadable-input.ts";
import type { Attribution } from "./attribution.ts";
import type { Explanation, LineFault } from "./explanation.ts";
import type { FindingCode, AnyFinding } from "./finding.ts";
import type { Renewal, RepairFilesStep, NextStep } from "./next-step.ts";
import type { ApiOutage } from "./outage.ts";

/** One log line, without the wrapping added by the journal, syslog or container runtime. */
export interface LogLine {
  /** File name, `-` for standard input, `journal`. */
  readonly source: string;
  /** The line number, starting at 1. */
  readonly number: number;
  /** ms since the epoch; null if the line has no usable timestamp. */
  readonly at: number | null;
  /** The timestamp has no year, so `at` is the most recent matching date. */
  readonly isYearGuessed?: true;
  /** The program that displayed the line cut out its middle or end. */
  readonly isShortened?: true;
  /** `kubelet`, `kube-apiserver`, `etcd` or a container's name; null if unknown. */
  readonly component: string | null;
  /** The host name in a line of the journal or syslog. */
  readonly host?: string;
  /** Set for errors of a known program; `fatal` if it exits. */
  readonly level?: "error" | "fatal";
  /** The original text without colour codes, at most 400 characters. Untrusted: display it only through `safeText`. */
  readonly text: string;
  /** The text normalised for matching: full-width punctuation becomes ASCII, and escaped quotes are unescaped. */
  readonly message: string;
}

export type SymptomCode =
  | "expired"
  | "not-yet-valid"
  | "unknown-authority"
  | "wrong-name"
  | "wrong-usage"
  /** A certificate is rejected, and the line does not give the reason. */
  | "refused"
  /** A TLS or authentication setting is wrong; `fault` says which. */
  | "misconfigured"
  | "key-mismatch"
  | "deadline-exceeded"
  | "connection-refused"
  /** An API server's address does not respond at all. */
  | "unreachable"
  | "refused-by-peer"
  | "unauthorized"
  | "bootstrap-missing"
  | "file-missing"
  | "loopback-expired"
  | "kubelet-client-file"
  | "clock-difference"
  | "web-certificate"
  | "mesh-alert"
  /** A sidecar gets no configuration from Istio's control plane. */
  | "mesh-not-configured"
  /** A kubelet has no serving certificate, or is waiting for one. */
  | "request-pending"
  /** A network plugin's own credentials are outdated. */
  | "plugin-credentials"
  /** `kubeadm join` does not trust the cluster, or the cluster rejects the joining node. */
  | "join-refused"
  /** A file exists but does not contain a valid certificate, key or kubeconfig. */
  | "file-broken"
  /** A kubelet is rejected because it authenticates as another node. */
  | "other-node"
  /** A kubectl command is forbidden for the node or component in `subject`. */
  | "component-user"
  /** etcd cannot listen on the address in `subject`. */
  | "address-unavailable"
  /** A control-plane failure that is unrelated to certificates. */
  | "other-fault"
  /** Error lines that are too truncated to interpret. */
  | "shortened"
  /** The whole log is not text, or is truncated. */
  | "unreadable";

/** The server that presented a rejected certificate, if it is not part of this node's control plane. */
export interface Service {
  readonly kind:
    | "registry"
    | "webhook"
    | "aggregated-api"
    | "oidc"
    | "datastore"
    | "download"
    | "page"
    | "proxy"
    | "service"
    | "api-server"
    | "etcd-member"
    | "kubelet";
  /** The complete `HOST:PORT` that the client connected to; null if the line does not contain it. */
  readonly address: string | null;
  /** The name of a webhook or an APIService, or the ID of an etcd member. */
  readonly name: string | null;
}

/**
 * Which certificate a log line is about, relative to the component that wrote it:
 * - `served`: its own serving certificate.
 * - `client`: the certificate of a client that connected to it.
 * - `dialled`: the certificate of a server that it connected to.
 * - `own`: its own client certificate.
 */
export type CertificateSide = "served" | "client" | "dialled" | "own";

/** Why a token was rejected. `login` means a user's token from an identity provider. */
export type TokenFault = "expired" | "signature" | "audience" | "gone" | "login" | "unknown";

/** The details extracted from a log line. Timestamps are ms since the epoch. */
export interface SymptomParams {
  /** Serial number as lowercase hex without leading zeros. */
  readonly serialHex?: string;
  readonly notAfter?: number;
  readonly notBefore?: number;
  /** The time on the logging host's clock when the certificate was verified. */
  readonly currentAt?: number;
  /** The names in the certificate. `wanted` is the name that the client requested. */
  readonly names?: readonly string[];
  readonly wanted?: string;
  readonly path?: string;
  /** Subject of the CA that verification tried. */
  readonly authority?: string;
  readonly port?: number;
  /** Name of the hosted mesh, or of the platform component that serves the web page. */
  readonly subject?: string;
  readonly service?: Service;
  /** The server of the manifest URL in the kubectl command that precedes the line. */
  readonly download?: { readonly host: string; readonly port: number };
  readonly side?: CertificateSide;
  /** The host that the logging program connected to. */
  readonly target?: string;
  /** The address of the client that connected to the logging program. */
  readonly peer?: string;
  readonly token?: TokenFault;
  readonly fault?: { readonly code: LineFault; readonly name: string | null };
  /** Set if the line reports "expired or not yet valid" without the dates that distinguish the two. */
  readonly isUndated?: true;
  /** The line is truncated, so `wanted` may be incomplete. */
  readonly isCut?: true;
  readonly unread?: UnreadableInput;
}

/** A group of log lines that report the same problem. */
export interface Symptom {
  readonly code: SymptomCode;
  readonly component: string | null;
  readonly host?: string;
  readonly params: SymptomParams;
  /** The time of the newest line of the same program. */
  readonly writerSeenAt?: number;
  /** A later line of the same program that shows that the problem is resolved. */
  readonly laterSuccess?: LogEvidence;
  readonly count: number;
  /** The newest timestamp of these lines; null if none has one. */
  readonly lastAt: number | null;
  /** `source`, `line` and `text` describe the last of these lines. */
  readonly source: string;
  readonly line: number;
  readonly text: string;
}

export type CauseCode =
  | "authority-expired"
  | "certificate-expired"
  | "certificate-not-yet-valid"
  | "clock-wrong"
  | "unknown-authority"
  | "wrong-name"
  | "wrong-usage"
  | "key-mismatch"
  | "file-missing"
  | "file-unusable"
  | "etcd-unreachable"
  | "bootstrap-kubeconfig-missing"
  | "wrong-kubelet-client"
  | "loopback-certificate-expired"
  | "renewed-not-loaded"
  | "credentials-refused"
  | "platform-web-certificate"
  | "hosted-mesh-certificate"
  | "process-not-running"
  /** The stored certificates are usable. `subject` is the process that fails first. */
  | "api-server-down"
  | "mesh-not-configured"
  | "certificate-expiring"
  /** The certificate of a service outside the control plane: a registry, a webhook or a web page. */
  | "service-certificate"
  | "certificate-refused"
  /** A TLS or authentication setting is wrong. The diagnosis's explanation identifies the setting. */
  | "misconfigured"
  /** Another node presents a copy of this node's certificate. */
  | "copied-certificate"
  /** A kubeconfig connects to a previous address of the API server, which is the `subject`. */
  | "server-moved"
  /** The node no longer has the address in `subject`. */
  | "node-moved"
  /** Go accepts the certificate, but stricter TLS libraries reject it. `subject` is the code of the finding. */
  | "nonstandard-certificate"
  /** A user's kubeconfig belongs to another cluster. */
  | "kubeconfig-of-other-cluster"
  /** kubectl authenticates as the node or component in `subject`. */
  | "kubeconfig-of-component"
  /** A kubelet's certificate signing request has not been signed. */
  | "certificate-request-pending"
  /** A kubelet uses a self-signed serving certificate. */
  | "kubelet-self-signed"
  | "network-plugin-credentials"
  | "join-refused"
  /** A failure that is unrelated to certificates. `subject` is the {@link OtherFault}. */
  | "other-fault"
  | "log-unreadable"
  | "log-shortened";

/** Failures that stop a control plane and can be mistaken for expired certificates, but that a renewal does not fix. */
export type OtherFault =
  | "etcd-full"
  | "disk-full"
  | "evicted"
  | "swap"
  | "cgroup-driver"
  | "too-many-files"
  | "runtime-down"
  | "etcd-damaged"
  | "member-removed"
  | "webhook-silent"
  | "admin-unbound"
  | "handshake-timeout"
  | "out-of-memory";

/** The reason that a log line gives for rejecting a certificate. */
export type RejectionReason = Extract<
  SymptomCode,
  "expired" | "not-yet-valid" | "unknown-authority" | "wrong-name" | "wrong-usage" | "refused"
>;

/** How certain a diagnosis is. `rejected` means that the data read from the node rules out the cause that the log suggests. */
export type Certainty = "confirmed" | "likely" | "possible" | "rejected";

/** A certificate that a diagnosis is about. The dates are null if the certificate could not be read. */
export interface AffectedCertificate {
  readonly slot: SlotId | null;
  readonly name: string;
  readonly path: string;
  readonly notBefore: number | null;
  readonly notAfter: number | null;
}

interface QuotedLine {
  readonly source: string;
  readonly line: number;
  readonly count: number;
  readonly at: number | null;
  readonly component: string | null;
  readonly text: string;
}

export type LogEvidence = { readonly code: "log" } & QuotedLine;

/** An observation that supports or contradicts a diagnosis. Timestamps are ms since the epoch. */
export type Evidence =
  | LogEvidence
  | ({ readonly code: "later-success" } & QuotedLine)
  | ({ readonly code: "last-error" } & QuotedLine)
  /** The program has kept running or logging, and has not reported the failure after `at`. */
  | { readonly code: "not-repeated"; readonly at: number }
  /** A run of this tool verified the running processes at `at`. */
  | { readonly code: "verified-since"; readonly at: number }
  | ({ readonly code: "api-outage" } & Pick<ApiOutage, "endpoint" | "state" | "mayUseOldCertificate">)
  | { readonly code: "finding"; readonly finding: FindingCode; readonly name: string; readonly path: string }
  | { readonly code: "ended"; readonly name: string; readonly notAfter: number }
  | { readonly code: "begins"; readonly name: string; readonly notBefore: number }
  | { readonly code: "same-serial"; readonly name: string; readonly serialHex: string }
  | { readonly code: "same-date"; readonly name: string; readonly notAfter: number }
  | { readonly code: "same-names"; readonly name: string; readonly wanted: string }
  | { readonly code: "name-missing"; readonly name: string; readonly wanted: string }
  | { readonly code: "name-is-there"; readonly name: string; readonly wanted: string }
  /** Each of these certificates is valid, matches its key and is signed by the CA on this node. */
  | { readonly code: "all-well"; readonly names: readonly string[]; readonly firstEnd: number | null }
  /** The certificate was renewed after the error was logged. `changedAt` is the time at which its files were last written. */
  | {
      readonly code: "renewed-since";
      readonly name: string;
      readonly notBefore: number;
      readonly changedAt: number;
    }
  /** Whether a process listens on the port. */
  | { readonly code: "listening"; readonly port: number; readonly isThere: boolean }
  | { readonly code: "file-is-there"; readonly path: string }
  /** No process on the node is configured to read the file. */
  | { readonly code: "file-unused"; readonly path: string }
  /** The kubeconfig at `path` connects to `former`, and the API server now has the address `now`. */
  | { readonly code: "former-address"; readonly path: string; readonly former: string; readonly now: string }
  | { readonly code: "bound-address"; readonly component: string; readonly address: string }
  | ({ readonly code: "anonymous-denied" } & SettingLocation)
  /** The API server's settings on this node allow anonymous requests. */
  | { readonly code: "anonymous-allowed" }
  /** `serverTLSBootstrap` is not enabled in the kubelet's configuration at `source`. */
  | { readonly code: "no-serving-requests"; readonly source: string }
  | { readonly code: "clock-behind-log"; readonly source: string; readonly newestAt: number }
  | { readonly code: "clock-behind-file"; readonly path: string; readonly newestAt: number }
  /** Another machine reported the time `theirs` when the local clock showed `ours`. */
  | {
      readonly code: "clock-of-peer";
      readonly endpoint: string;
      readonly theirs: number;
      readonly ours: number;
    }
  | ({ readonly code: "clock-ahead" } & ClockAhead)
  | { readonly code: "clock-of-writer"; readonly currentAt: number }
  | { readonly code: "running-since"; readonly consumer: string; readonly startedAt: number }
  | { readonly code: "no-facts" };

/** The cluster functionality that a diagnosed failure breaks. */
export type ImpactCode =
  | "api-refused"
  | "api-down"
  | "etcd-clients"
  | "worker-clients"
  | "quorum"
  | "exec-logs"
  | "exec-logs-if-verified"
  | "kubelet-clients"
  | "aggregated-apis"
  | "controllers"
  | "scheduling"
  | "node-not-ready"
  | "kubelet-start"
  | "admin-access"
  | "user-access"
  | "emergency-access"
  | "api-address"
  | "etcd-probe"
  | "everything-signed"
  | "old-in-memory"
  | "tokens"
  | "web-page"
  | "handed-out"
  | "mesh-control"
  | "soon"
  | "metrics"
  | "strict-clients"
  | "new-pods"
  | "join"
  | "unknown";

/** The cluster functionality that keeps working despite a diagnosed failure. */
export type UnaffectedCode = "containers" | "data" | "tokens" | "files" | "mesh-traffic" | "cluster" | "now";

export interface Diagnosis {
  readonly cause: CauseCode;
  readonly certainty: Certainty;
  readonly certificates: readonly AffectedCertificate[];
  readonly evidence: readonly Evidence[];
  readonly harms: readonly ImpactCode[];
  readonly spares: readonly UnaffectedCode[];
  /** The affected item other than a certificate: a path, a mesh, a component, or the requested host name. */
  readonly subject: string | null;
  /** Why the certificate was rejected. Set for `service-certificate` and `certificate-refused`. */
  readonly refusal?: RejectionReason;
  readonly service?: Service;
  /** The format of the input. Set for `log-unreadable`. */
  readonly unread?: UnreadableInput;
  /** Whose certificate the log lines concern. Absent if no node was read, or if the diagnosis is based only on files. */
  readonly attribution?: Attribution;
  readonly explanation?: Explanation;
  /** Set for a failure that no longer occurs. Its certainty is `rejected`. */
  readonly isPast?: true;
  /** Set for a stored problem that cannot have caused the logged errors. */
  readonly isUnrelated?: true;
  /** The step that fixes or investigates this cause, regardless of other diagnoses. */
  readonly step: DiagnosisStep;
}

/** The systemd unit, Docker container or static pod that runs a component. `socket` is the kubelet's CRI socket. */
export type RestartTarget =
  | { readonly kind: "unit" | "docker"; readonly name: string }
  | { readonly kind: "static-pod"; readonly name: string; readonly socket: string };

/**
 * The next step that a diagnosis recommends. Each step is safe to run on the diagnosed node: it either fixes a problem or
 * changes nothing.
 */
export type DiagnosisStep =
  | { readonly code: "none" }
  /**
   * Renews certificates. `slots` lists certificates that are not due for renewal and must therefore be named. If `slots`
   * is empty, all due certificates are renewed.
   */
  | {
      readonly code: "renew";
      readonly slots: readonly SlotId[];
      readonly sans: readonly string[];
      readonly renewal?: Renewal;
      /**
       * Set if other nodes take part:
       * - `shared`: every API server needs the SANs, but no other one is known.
       * - `control-plane`: every API server needs the SANs, and there are several.
       * - `worker`: a control-plane node has to sign the certificate.
       */
      readonly scope?: "shared" | "control-plane" | "worker";
    }
  | { readonly code: "recreate"; readonly authority: string; readonly renewal: Renewal }
  /** Files have to be repaired first. */
  | { readonly code: "replace"; readonly repair: RepairFilesStep }
  /** Creates certificate signing requests, because the CA is external. */
  | { readonly code: "request" }
  /** Several control-plane nodes have to be renewed together. `members` is the number of etcd members, if known. */
  | { readonly code: "init"; readonly members: number | null }
  /** A run is unfinished or in progress. `perennial` without arguments shows how to continue. */
  | { readonly code: "run" }
  | { readonly code: "as-root" }
  /** These CAs have to be renewed first. */
  | {
      readonly code: "authority";
      readonly authorities: readonly string[];
      readonly members?: number;
      readonly renewal: Renewal;
    }
  /** A file that no renewal can recreate has to be found first. */
  | { readonly code: "find"; readonly path: string }
  | { readonly code: "check" }
  /** Follows the next step of `check`, which is `DiagnoseResult.advice`. */
  | { readonly code: "next-step" }
  /** Runs `check` on the node, because the local machine is not a cluster node. */
  | { readonly code: "check-there" }
  /** Runs `diagnose` on another host. `host` is null for a control-plane node that the log line does not name. */
  | { readonly code: "other-host"; readonly host: string | null }
  /** Finds the pod or node that has an address. */
  | { readonly code: "address"; readonly address: string }
  /** Searches the cluster's Secrets for these certificates. */
  | { readonly code: "copies"; readonly names: readonly string[] }
  /** Shows the kubeconfig of the client that failed. */
  | { readonly code: "client-config" }
  /** Runs the distribution's own renewal procedure, because Perennial only monitors its certificates. */
  | {
      readonly code: "owner";
      readonly title: string;
      readonly run: readonly string[];
      /** Set if the procedure replaces a copy of the admin kubeconfig. */
      readonly isCopy?: true;
      /** The copy is on an agent, and its original on the servers. */
      readonly isFromServer?: true;
      /** Set if the procedure must run on all servers together. */
      readonly isOnAllServers?: true;
      /** The first version that has the commands, if earlier versions need other steps. */
      readonly since?: string | undefined;
      /** The certificate to sign before `run`, because the distribution has no command that renews it. */
      readonly signs?: ManualSigning;
      /** A name to add to the distribution's configuration first. */
      readonly addName?: { readonly name: string; readonly file: string; readonly setting: string };
    }
  | { readonly code: "verify" }
  /** Runs `verify` on the node, because only its files are available locally. */
  | { readonly code: "verify-there" }
  /** Restarts components that hold an outdated certificate in memory. */
  | {
      readonly code: "restart";
      readonly components: readonly string[];
      readonly targets: readonly RestartTarget[];
    }
  | { readonly code: "clock" }
  /** Enables time synchronization, because stored certificates are not valid yet. */
  | { readonly code: "sync-clock" }
  /** Compares the clock with a reference. If the clock is correct, the certificates have to be renewed. */
  | { readonly code: "compare-clock" }
  /** Investigates a failure that is unrelated to certificates. */
  | {
      readonly code: "other-fault";
      readonly fault: OtherFault;
      /** How to run etcdctl, and the files that configure the kubelet. Both are absent if kubeadm's defaults apply. */
      readonly client?: EtcdClient;
      readonly kubeletFiles?: readonly string[];
    }
  | { readonly code: "diagnose" }
  /** Runs `diagnose` on the host that wrote the line. */
  | { readonly code: "diagnose-writer" }
  /** Adds a SAN to the API server's certificate. This has to be done on the node, because the local machine is not a cluster node. */
  | { readonly code: "add-name-there"; readonly name: string }
  /** Shows the front-proxy settings that the API server publishes. */
  | { readonly code: "requestheader" }
  /** Lists who may use the kubelet's API. */
  | { readonly code: "kubelet-access" }
  | { readonly code: "proxy-settings" }
  /** Shows the server URL with which an RKE2 node joins. */
  | { readonly code: "join-url" }
  /** Checks all control-plane nodes together, which compares their CAs. */
  | { readonly code: "compare-nodes" }
  /** Renames a directory of certificates that nothing uses. */
  | { readonly code: "move-leftover"; readonly path: string }
  /**
   * Inspects the certificate that `target` serves. `isOnWriter` is set if `target` is a loopback address of the host that
   * logged the line.
   */
  | { readonly code: "inspect"; readonly target: string; readonly isOnWriter?: true }
  | { readonly code: "listeners" }
  | { readonly code: "secrets"; readonly namespace: string }
  /** Compares the certificates of webhooks and aggregated APIs with their `caBundle`. */
  | { readonly code: "check-backends" }
  /** Runs the command of `check-backends` for an aggregated API. */
  | { readonly code: "api-services" }
  | { readonly code: "webhooks" }
  | { readonly code: "oldest-pods" }
  | { readonly code: "nodes" }
  /** The holder of the token logs in again. */
  | { readonly code: "identity" }
  | { readonly code: "requests" }
  | { readonly code: "migrate-kubelets" }
  /** Makes the kubelet request its serving certificate, by setting `serverTLSBootstrap` in the file `path`. */
  | {
      readonly code: "enable-serving-requests";
      readonly path: string;
      readonly unit: string;
      readonly isAppendable: boolean;
      readonly isKubeadm: boolean;
    }
  | ({ readonly code: "bootstrap-token" } & KubeletBootstrap)
  /** Writes a file with which `kubeadm join` needs no anonymous access. */
  | { readonly code: "discovery-file" }
  /** Changes the server address in kubeconfigs. `consumers` are the processes that have to be restarted afterwards. */
  | {
      readonly code: "replace-server";
      readonly paths: readonly string[];
      readonly former: string;
      readonly now: string;
      readonly consumers: readonly string[];
      readonly restarts?: readonly RestartTarget[];
    }
  /** Renews CAs with their keys, and the certificates that they signed. */
  | { readonly code: "add-key-identifiers"; readonly authorities: readonly string[] }
  | ({ readonly code: "change-address" } & MoveAdvice)
  | { readonly code: "plugin-pods"; readonly plugin?: string }
  /** Joins the node again. `isForCerts` is true if a control-plane node is joining and downloads the CAs. */
  | { readonly code: "join"; readonly isForCerts: boolean }
  | { readonly code: "service-account-keys"; readonly paths: readonly string[] }
  | { readonly code: "container-log"; readonly component: string }
  /** Reads the log of a systemd unit. `isMeant` is true if the complete log should be passed to `diagnose`. */
  | { readonly code: "unit-log"; readonly unit: string; readonly isMeant: boolean }
  | { readonly code: "renew-there"; readonly host: string }
  | { readonly code: "kubeconfig"; readonly from: string; readonly to: string }
  | { readonly code: "restart-platform"; readonly component: string }
  | { readonly code: "mesh"; readonly mesh: string }
  | { readonly code: "meshes" }
  | { readonly code: "unpack"; readonly path: string; readonly form: UnreadableInput };

export interface DiagnoseResult {
  /** The time of the diagnosis, in ms since the epoch. */
  readonly at: number;
  /** null if only log text was analysed, without facts from a node. */
  readonly node: string | null;
  readonly root: string;
  /** The administrator's kubeconfig on the node, where it has one. */
  readonly admin?: string;
  /** The SSH connection to a node of a cluster file, if its logs are not read locally. */
  readonly reach?: Extract<NodeConnection, { readonly kind: "ssh" }>;
  /** Logs that were read. */
  readonly sources: readonly string[];
  /** Logs that exist but could not be read. */
  readonly unread: readonly { readonly source: string; readonly reason: Reason }[];
  /** The findings about the parts of the node that could not be checked. */
  readonly unchecked?: readonly AnyFinding[];
  readonly lines: number;
  /** Ordered by priority, most urgent first. */
  readonly diagnoses: readonly Diagnosis[];
  readonly next: DiagnosisStep;
  /** The next step of `check` for the same target, and the nodes that it covers. Absent if no node was read. */
  readonly advice?: Pick<Capabilities, "runsWorkloads"> & {
    readonly next: NextStep;
    readonly nodes: readonly string[];
    readonly root: string;
  };
}
