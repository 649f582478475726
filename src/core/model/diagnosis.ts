// Diagnoses: what a node's logs and facts say is the cause, how sure that is, and on which evidence. `report` makes the sentences.
import type { Attribution } from "./attribution.ts";
import type { Reach } from "./cluster.ts";
import type { Explanation, LineFault } from "./explanation.ts";
import type { FindingCode, FindingParams } from "./finding.ts";
import type { SlotId } from "./inventory.ts";
import type { ApiOutage } from "./outage.ts";
import type { UnreadForm } from "./unread-form.ts";
import type { NextStep, Renewal } from "./next-step.ts";
import type { ReasonOrText } from "./reason.ts";

/** One line of a log, with whatever wrapped it taken off. */
export interface LogLine {
  /** File name, `-` for standard input, `journal`. */
  readonly source: string;
  /** From 1. */
  readonly number: number;
  /** ms since the epoch; null when the line has no time, or one that cannot be placed. */
  readonly at: number | null;
  /** The line has no year: `at` is the last such day. */
  readonly isYearGuessed?: true;
  /** Its middle or end was left out by the program that showed it. */
  readonly isShortened?: true;
  /** `kubelet`, `kube-apiserver`, `etcd`, a container's name; null when nothing says so. */
  readonly component: string | null;
  /** The host name in a line of the journal or syslog. */
  readonly host?: string;
  /** Set for errors of a known program; `fatal` if it exits. */
  readonly level?: "error" | "fatal";
  /** As it was written but for colours, at most 400 characters. Hostile: show it through `safeText` only. */
  readonly text: string;
  /** For matching: full-width punctuation as ASCII, escaped quotes as quotes. */
  readonly message: string;
}

export type SymptomCode =
  | "expired"
  | "not-yet-valid"
  | "unknown-authority"
  | "wrong-name"
  | "wrong-usage"
  /** A certificate is refused, and the line does not say why. */
  | "refused"
  /** A TLS or authentication setting is wrong; `fault` says which. */
  | "misconfigured"
  | "key-mismatch"
  | "deadline-exceeded"
  | "connection-refused"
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
  /** A kubelet serves without a certificate, or waits for one. */
  | "request-pending"
  /** What a network plugin keeps for itself is old. */
  | "plugin-credentials"
  /** `kubeadm join` does not trust the cluster, or the other way round. */
  | "join-refused"
  /** A file is there, and what is in it is no certificate, key or kubeconfig. */
  | "file-broken"
  /** A kubelet is refused since it logs in as another node. */
  | "other-node"
  /** Why a control plane stands still that has nothing to do with certificates. */
  | "other-fault"
  /** Complaints that were cut too short to be understood. */
  | "shortened"
  /** A whole log that is no text, or ends in the middle. */
  | "unreadable";

/** Who shows the certificate that is refused, where it is not this node's control plane. */
export interface Service {
  readonly kind:
    | "registry"
    | "webhook"
    | "aggregated-api"
    | "oidc"
    | "page"
    | "proxy"
    | "service"
    | "api-server"
    | "etcd-member"
    | "kubelet";
  /** `HOST:PORT` as a client dials it, whole; null when the line does not say it. */
  readonly address: string | null;
  /** Of a webhook or an APIService; the ID of an etcd member. */
  readonly name: string | null;
}

/**
 * Whose certificate a line is about. `served`: what the component itself shows as a server; `client`: what a client shows to it;
 * `dialled`: what the server shows that it dials; `own`: what it shows there as a client.
 */
export type MeantSide = "served" | "client" | "dialled" | "own";

/** `login`: a person's, from an identity provider. */
export type TokenFault = "expired" | "signature" | "audience" | "gone" | "login" | "unknown";

/** What a line says beyond its kind; instants are ms since the epoch. */
export interface SymptomParams {
  /** Serial number as lowercase hex without leading zeros. */
  readonly serialHex?: string;
  readonly notAfter?: number;
  readonly notBefore?: number;
  /** The writer's clock when it judged. */
  readonly currentAt?: number;
  /** The names that the certificate has, and the one that was asked for. */
  readonly names?: readonly string[];
  readonly wanted?: string;
  readonly path?: string;
  /** Subject of the authority that was tried. */
  readonly authority?: string;
  readonly port?: number;
  /** Name of the hosted mesh, or of the platform component whose page it is. */
  readonly subject?: string;
  readonly service?: Service;
  readonly side?: MeantSide;
  /** The host that the writer connected to. */
  readonly target?: string;
  /** The address of the client that connected to the writer. */
  readonly peer?: string;
  readonly token?: TokenFault;
  readonly fault?: { readonly code: LineFault; readonly name: string | null };
  /** The line says "expired or not yet valid" without the dates that tell which. */
  readonly isUndated?: true;
  /** `wanted` may go on where the line was cut. */
  readonly isCut?: true;
  readonly unread?: UnreadForm;
}

/** Lines that say the same thing. */
export interface Symptom {
  readonly code: SymptomCode;
  readonly component: string | null;
  readonly host?: string;
  readonly params: SymptomParams;
  /** The time of the newest line of the same program. */
  readonly writerSeenAt?: number;
  /** A later line of the same program that supersedes these. */
  readonly laterSuccess?: LogEvidence;
  readonly count: number;
  /** Newest time among them; null when none has one. */
  readonly lastAt: number | null;
  /** The last of them. */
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
  /** Shown by somebody who is none of the control plane: a registry, a webhook, a web page. */
  | "service-certificate"
  | "certificate-refused"
  /** The explanation says which setting. */
  | "misconfigured"
  /** Another node shows a copy of this node's certificate. */
  | "copied-certificate"
  /** A person's kubeconfig is that of another cluster. */
  | "kubeconfig-of-other-cluster"
  /** A kubelet asked for a certificate, and it was not signed. */
  | "certificate-request-pending"
  /** A kubelet serves with a certificate that it made itself. */
  | "kubelet-self-signed"
  | "network-plugin-credentials"
  | "join-refused"
  /** `subject` says which {@link OtherFault}. */
  | "other-fault"
  | "log-unreadable"
  | "log-shortened";

/** What stops a control plane as expired certificates do, and is healed elsewhere. */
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

/** Why a certificate is refused, as a line says it. */
export type Refusal = Extract<
  SymptomCode,
  "expired" | "not-yet-valid" | "unknown-authority" | "wrong-name" | "wrong-usage" | "refused"
>;

/** `rejected`: the facts say that this is not the cause, whatever the log suggests. */
export type Certainty = "confirmed" | "likely" | "possible" | "rejected";

/** A certificate that a diagnosis is about. Times are null when nothing could be read. */
export interface ConcernedCertificate {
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

/** Why we think so. Instants are ms since the epoch. */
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
  | { readonly code: "name-is-there"; readonly name: string; readonly wanted: string }
  /** Each is within its dates, fits its key and is signed by the CA on this node. */
  | { readonly code: "all-well"; readonly names: readonly string[]; readonly firstEnd: number | null }
  /** `changedAt`: when its files were last written. */
  | {
      readonly code: "renewed-since";
      readonly name: string;
      readonly notBefore: number;
      readonly changedAt: number;
    }
  /** Whether a process listens on the port. */
  | { readonly code: "listening"; readonly port: number; readonly isThere: boolean }
  | { readonly code: "file-is-there"; readonly path: string }
  | { readonly code: "clock-behind-log"; readonly source: string; readonly newestAt: number }
  | { readonly code: "clock-behind-file"; readonly path: string; readonly newestAt: number }
  /** Another machine said `theirs` when this one's clock said `ours`. */
  | {
      readonly code: "clock-of-peer";
      readonly endpoint: string;
      readonly theirs: number;
      readonly ours: number;
    }
  | ({ readonly code: "clock-ahead" } & FindingParams["clock-ahead"])
  | { readonly code: "clock-of-writer"; readonly currentAt: number }
  | { readonly code: "running-since"; readonly consumer: string; readonly startedAt: number }
  | { readonly code: "no-facts" };

/** What stops working. */
export type HarmCode =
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
  | "new-pods"
  | "join"
  | "unknown";

/** What goes on working. */
export type SparedCode = "containers" | "data" | "tokens" | "files" | "mesh-traffic" | "cluster" | "now";

export interface Diagnosis {
  readonly cause: CauseCode;
  readonly certainty: Certainty;
  readonly certificates: readonly ConcernedCertificate[];
  readonly evidence: readonly Evidence[];
  readonly harms: readonly HarmCode[];
  readonly spares: readonly SparedCode[];
  /** What the cause is about beyond certificates: a path, a mesh, a component, the name that was asked for. */
  readonly subject: string | null;
  /** Of `service-certificate` and `certificate-refused`. */
  readonly refusal?: Refusal;
  readonly service?: Service;
  /** Of `log-unreadable`. */
  readonly unread?: UnreadForm;
  /** Whose certificate the log lines concern. Absent without a node, and if only the files show the cause. */
  readonly attribution?: Attribution;
  readonly explanation?: Explanation;
  /** Set for a failure that is over. Its certainty is `rejected`. */
  readonly isPast?: true;
  /** What heals it or finds out more, by itself. */
  readonly step: Step;
}

/** The one thing to do next. Followed literally on the node that was looked at it heals something or does no harm. */
export type Step =
  | { readonly code: "none" }
  /** `slots`: what is not due by itself; without any everything that is due. */
  | {
      readonly code: "renew";
      readonly slots: readonly SlotId[];
      readonly sans: readonly string[];
      readonly renewal?: Renewal;
    }
  | { readonly code: "recreate"; readonly authority: string; readonly renewal: Renewal }
  /** Files have to be repaired first. */
  | { readonly code: "replace"; readonly repair: Extract<NextStep, { readonly code: "repair-files" }> }
  /** The CA's key is elsewhere. */
  | { readonly code: "request" }
  /** Several control-plane nodes have to be renewed together. `members` is the size of etcd, if that is known. */
  | { readonly code: "init"; readonly members: number | null }
  /** A run of this tool is open, or at work: bare `perennial` says how it goes on. */
  | { readonly code: "run" }
  | { readonly code: "as-root" }
  /** These CAs have to be renewed first. */
  | {
      readonly code: "authority";
      readonly authorities: readonly string[];
      readonly members?: number;
      readonly renewal: Renewal;
    }
  /** What no renewal makes again has to be found first. */
  | { readonly code: "find"; readonly path: string }
  | { readonly code: "check" }
  /** The same, where no node is here. */
  | { readonly code: "check-there" }
  /** Runs `diagnose` on another host; null for a control-plane node that the line does not name. */
  | { readonly code: "other-host"; readonly host: string | null }
  /** Finds the pod or node that has an address. */
  | { readonly code: "address"; readonly address: string }
  /** Searches the cluster's Secrets for these certificates. */
  | { readonly code: "copies"; readonly names: readonly string[] }
  /** Shows the kubeconfig of the client that failed. */
  | { readonly code: "client-config" }
  /** The procedure of a read-only distribution. */
  | {
      readonly code: "owner";
      readonly title: string;
      readonly run: readonly string[];
      /** It replaces a copy of the admin kubeconfig. */
      readonly isCopy?: true;
      /** A name to add to the distribution's configuration first. */
      readonly addName?: { readonly name: string; readonly file: string; readonly setting: string };
    }
  | { readonly code: "verify" }
  /** The same, where only files of the node are here. */
  | { readonly code: "verify-there" }
  | { readonly code: "clock" }
  /** It may be right, and then a renewal follows. */
  | { readonly code: "compare-clock" }
  /** Looks at what the fault is about. */
  | { readonly code: "other-fault"; readonly fault: OtherFault }
  | { readonly code: "diagnose" }
  /** Runs `diagnose` on the host that wrote the line. */
  | { readonly code: "diagnose-writer" }
  /** Adds a name to the API server's certificate, where no node is here. */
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
  /** `isOnWriter`: the target is a loopback address of the host that wrote the line. */
  | { readonly code: "inspect"; readonly target: string; readonly isOnWriter?: true }
  | { readonly code: "listeners" }
  | { readonly code: "secrets"; readonly namespace: string }
  | { readonly code: "api-services" }
  | { readonly code: "webhooks" }
  | { readonly code: "oldest-pods" }
  | { readonly code: "nodes" }
  /** The holder of the token logs in again. */
  | { readonly code: "identity" }
  | { readonly code: "requests" }
  | { readonly code: "plugin-pods"; readonly plugin?: string }
  /** `certs`: of a control-plane node, which fetches the CAs. */
  | { readonly code: "join"; readonly isForCerts: boolean }
  | { readonly code: "service-account-keys"; readonly paths: readonly string[] }
  | { readonly code: "container-log"; readonly component: string }
  /** `isMeant`: it is to be diagnosed whole. */
  | { readonly code: "unit-log"; readonly unit: string; readonly isMeant: boolean }
  | { readonly code: "renew-there"; readonly host: string }
  | { readonly code: "kubeconfig"; readonly from: string; readonly to: string }
  | { readonly code: "restart-platform"; readonly component: string }
  | { readonly code: "mesh"; readonly mesh: string }
  | { readonly code: "meshes" }
  | { readonly code: "unpack"; readonly path: string; readonly form: UnreadForm };

export interface DiagnoseResult {
  /** The instant of the answer, ms. */
  readonly at: number;
  /** null when there are no facts: log text alone. */
  readonly node: string | null;
  readonly root: string;
  /** The administrator's kubeconfig on the node, where it has one. */
  readonly admin?: string;
  /** How the node of a cluster file is reached, where its logs are not read from here. */
  readonly reach?: Extract<Reach, { readonly kind: "ssh" }>;
  /** Logs that were read. */
  readonly sources: readonly string[];
  /** Logs that are there and could not be read. */
  readonly unread: readonly { readonly source: string; readonly reason: ReasonOrText }[];
  readonly lines: number;
  /** The first of them is what to see to first. */
  readonly diagnoses: readonly Diagnosis[];
  readonly next: Step;
}
