// English: the messages of `diagnose`. They are kept separate, so that `check` does not load them.
import type {
  CauseCode,
  Certainty,
  Diagnosis,
  Evidence,
  ImpactCode,
  RejectionReason,
  Service,
  UnaffectedCode,
} from "../../core/model/diagnosis.ts";
import type { FindingCode } from "../../core/model/finding.ts";
import { formatDate, spanEn } from "../time.ts";
import { isExpired } from "../../core/model/validity.ts";
import { clockAheadEn } from "./clock-ahead.ts";
import { isOtherFault } from "../../core/policy/diagnose/unrelated-failures.ts";
import { explanationsEn } from "./explanations-en.ts";
import { otherFaultsEn } from "./other-faults.ts";
import { outageMessages } from "./outage.ts";
import { ownerTitlesEn } from "./diagnose-owners.ts";
import { stepNotesEn } from "./diagnose-steps-en.ts";

/** The fields of a diagnosis that the message for a cause can use, in addition to its subject. */
export type CauseView = Pick<Diagnosis, "refusal" | "service" | "unread">;

export type EvidenceMessages = {
  readonly [C in Evidence["code"]]: (evidence: Extract<Evidence, { readonly code: C }>, at: number) => string;
};

const certainties: Readonly<Record<Certainty, string>> = {
  confirmed: "CONFIRMED",
  likely: "LIKELY",
  possible: "POSSIBLE",
  rejected: "RULED OUT",
};

const refusals: Readonly<Record<RejectionReason, string>> = {
  expired: "it has expired",
  "not-yet-valid": "it is not valid yet",
  "unknown-authority": "whoever asks does not know the CA that signed it",
  "wrong-name": "it lacks the name that is asked for",
  "wrong-usage": "it may not be used for this (extended key usage)",
  refused: "the line does not say why",
};

const services: Readonly<Record<Service["kind"], (subject: string | null) => string>> = {
  registry: (subject) => `the certificate of the image registry ${subject ?? ""}`,
  webhook: (subject) => `the certificate behind the webhook ${subject ?? ""}`,
  "aggregated-api": (subject) => `the certificate behind the API ${subject ?? ""}`,
  oidc: (subject) => `the certificate of the identity provider ${subject ?? ""}`,
  page: (subject) => `the certificate of the web page ${subject ?? ""}`,
  proxy: (subject) => `a certificate at a proxy ${subject ?? ""}`,
  service: (subject) => `the certificate of ${subject ?? "a service"}`,
  "api-server": (subject) => `the certificate of the API server ${subject ?? ""}`,
  "etcd-member": (subject) => `the certificate of the etcd member ${subject ?? ""}`,
  kubelet: (subject) => `the certificate of the kubelet ${subject ?? ""}`,
};

const tokens: Readonly<Record<string, string>> = {
  token: "a service-account token is refused: another sa key signed it",
  "token-expired": "a service-account token has expired: whoever holds it did not fetch a new one",
  "token-audience": "a service-account token is refused: it was made for somebody else (audience)",
  "token-gone": "a service-account token is refused: its account, Secret or pod is gone",
  "token-unknown": "a token is refused; the line does not say why",
  "token-login": "a person's login has ended, or the program that logs in failed",
  oidc: "the identity provider's token is refused",
};

const causes: Readonly<Record<CauseCode, (subject: string | null, view?: CauseView) => string>> = {
  "authority-expired": () => "a CA has expired: everything it signed is refused, fresh or not",
  "certificate-expired": () => "a certificate has expired",
  "certificate-not-yet-valid": () => "a certificate is not valid yet",
  "clock-wrong": (subject) =>
    subject === "ahead" ? "the clock may be far ahead" : "a clock is wrong or was set back",
  "unknown-authority": () => "a certificate is signed by another CA than its peer trusts",
  "wrong-name": (subject) =>
    subject === null
      ? "a certificate lacks the name that is asked for"
      : `a certificate lacks the name that is asked for: ${subject}`,
  "wrong-usage": () => "a certificate may not be used for this (extended key usage)",
  "key-mismatch": () => "a private key does not belong to its certificate",
  "file-missing": () => "a certificate, key or kubeconfig is not there",
  "file-unusable": () => "a certificate, key or kubeconfig cannot be read",
  "etcd-unreachable": () =>
    "the API server does not reach etcd because of certificates (context deadline exceeded)",
  "bootstrap-kubeconfig-missing": () =>
    "the kubelet asks for a bootstrap kubeconfig because its own client certificate is of no use",
  "wrong-kubelet-client": (subject) =>
    subject === "embedded"
      ? "kubelet.conf holds an old certificate itself, while a rotated one lies beside it"
      : subject === "other-node"
        ? "the kubelet logs in as another node than the one it registers: its certificate is another node's, or the host was renamed"
        : "the kubelet uses a client certificate that is not the one it should",
  "loopback-certificate-expired": () =>
    "the API server's certificate for itself (in memory, made at its start) is a year old",
  "renewed-not-loaded": () =>
    "the file is valid; a process may still hold an old certificate or CA in memory",
  "credentials-refused": (subject) => tokens[subject ?? ""] ?? "a peer refuses the credentials it is shown",
  "platform-web-certificate": (subject) =>
    `the web page of ${subject ?? "a platform component"} shows the certificate its api pod loaded at its start`,
  "hosted-mesh-certificate": (subject) =>
    `certificates of the hosted mesh ${subject ?? "MESH_ID"} have expired or are about to`,
  "process-not-running": (subject) => `${subject ?? "a process"} is not running`,
  "api-server-down": (subject) =>
    subject === null || subject === "kube-apiserver"
      ? "the API server is not working"
      : `the API server is not working, because ${subject} is not`,
  "mesh-not-configured": () =>
    "an Istio sidecar gets no configuration; an expired root certificate of the mesh is one of several causes",
  "certificate-expiring": () => "a certificate is about to expire",
  "service-certificate": (subject, { refusal = "refused", service } = {}) =>
    `${services[service?.kind ?? "service"](subject === service?.kind ? null : subject).trimEnd()} is refused: ${refusals[refusal]}; no certificate of this node is meant`,
  "certificate-refused": (subject, { refusal = "refused" } = {}) =>
    subject === null
      ? `a certificate is refused: ${refusals[refusal]}`
      : `${subject === "client" ? "a client" : `the client at ${subject}`} shows a certificate that is refused: ${refusals[refusal]}`,
  "copied-certificate": (subject) =>
    `${subject ?? "another node"} shows a copy of this node's certificate; it needs one of its own`,
  "kubeconfig-of-other-cluster": () =>
    "this kubeconfig belongs to another cluster, or to the one before: its CA and its client certificate are not this cluster's",
  "certificate-request-pending": () =>
    "a kubelet asked the cluster for a certificate, and its request waits to be signed",
  "kubelet-self-signed": () =>
    "a kubelet serves with a certificate that it signed itself, as they do by default: whoever asks it cannot verify that",
  "network-plugin-credentials": (subject) =>
    `the network plugin${subject === null ? "" : ` ${subject}`} keeps an old token or CA in /etc/cni/net.d; no certificate of this node is meant`,
  misconfigured: () => "a TLS or authentication setting is wrong",
  "join-refused": (subject) =>
    subject === "certs"
      ? "the CAs that kubeadm uploaded for new control-plane nodes are gone: they are kept for two hours"
      : "a node cannot join: the token has ended, or the CA's hash is not that of this cluster",
  "log-unreadable": (subject, { unread } = {}) =>
    unread?.form === "damaged"
      ? `${subject ?? "a log"} ends in the middle: only its beginning was read`
      : `${subject ?? "a log"} was not read: it is ${unreadForms[unread?.form ?? "binary"] ?? unread?.form}`,
  "other-fault": (subject) =>
    isOtherFault(subject)
      ? `${otherFaultsEn[subject]}; no certificate is meant`
      : "a fault that has nothing to do with certificates",
  "log-shortened": () => "lines were shortened by whoever showed them: what they complain of is left out",
};

const unreadForms: Readonly<Record<string, string>> = {
  image: "an image",
  binary: "no text",
  journal: "a journal file of systemd",
  pdf: "a PDF",
  tar: "a tar archive",
  zip: "a zip archive",
  "7z": "a 7z archive",
  xz: "packed with xz",
  bzip2: "packed with bzip2",
  zstd: "packed with zstd",
  lz4: "packed with lz4",
  "utf-32": "text in UTF-32",
};

/** The message for a cause that the facts rule out. */
const ruledOut: Partial<Readonly<Record<CauseCode, string>>> = {
  "certificate-expired": "an expired file: no stored certificate that this can be about has ended",
  "certificate-not-yet-valid": "a certificate of the future: every stored one has begun",
  "key-mismatch": "a wrong key: every key here belongs to its certificate",
  "wrong-name": "a missing name: the stored certificate has the one that was asked for",
  "file-missing": "a missing file: it is there now",
  "etcd-unreachable":
    "certificates between the API server and etcd: they are well, so that etcd is out of reach for another reason",
  "bootstrap-kubeconfig-missing": "the kubelet's client certificate: the one on disk is valid",
  "wrong-kubelet-client": "the kubelet's client file: it is valid",
  "loopback-certificate-expired":
    "the API server's certificate for itself: it was started less than a year ago",
};

const findingWords: Partial<Readonly<Record<FindingCode, string>>> = {
  "certificate-missing": "certificate file is missing",
  "key-missing": "private key is missing",
  "kubeconfig-missing": "kubeconfig is missing",
  "authority-missing": "CA certificate is missing",
  "link-dangling": "the link leads nowhere",
  "object-unreadable": "cannot be read",
  "certificate-broken": "holds no readable certificate",
  "file-truncated": "ends in the middle",
  "key-broken": "holds no readable key",
  "key-encrypted": "the key is encrypted",
  "kubeconfig-broken": "cannot be understood",
  "key-does-not-match": "the key does not belong to the certificate",
  "authority-key-does-not-match": "the CA's key does not belong to its certificate",
  "authority-renamed": "has its old key and another name",
  "authority-differs-between-nodes": "is not the CA that the other nodes use",
  "wrong-issuer": "not signed by the CA on this node",
  "kubeconfig-authority-differs": "trusts another CA than this node's",
  "san-missing": "names are missing",
  "usage-missing": "an extended key usage is missing",
  "service-account-pair-differs": "private and public half differ",
  "kubelet-embedded": "the certificate is embedded: rotation does not reach it",
};

const evidence: EvidenceMessages = {
  log: ({ source, line, count, at, component, text }) =>
    `${count === 1 ? "1 log line" : `${count} log lines, the last`}${at === null ? "" : ` at ${formatDate(at)}`} (${component === null ? "" : `${component}, `}${source}:${line}): ${text}`,
  "later-success": ({ source, line, text }) => `a later line reports success (${source}:${line}): ${text}`,
  "last-error": ({ component, source, line, at, text }) =>
    `last error of ${component ?? "the process"}${at === null ? "" : ` at ${formatDate(at)}`}: ${text} (${source}:${line})`,
  "not-repeated": ({ at }) => `it has not been logged again since ${formatDate(at)}`,
  "verified-since": ({ at }) => `a renewal verified the running processes afterwards, at ${formatDate(at)}`,
  "api-outage": outageMessages.en,
  finding: ({ finding, name, path }) => `${name}: ${findingWords[finding] ?? finding} (${path})`,
  ended: ({ name, notAfter }, at) =>
    isExpired({ notAfter }, at)
      ? `${name} ended ${formatDate(notAfter)}, ${spanEn(at - notAfter)} ago`
      : `${name} ends ${formatDate(notAfter)}, in ${spanEn(notAfter - at)}`,
  begins: ({ name, notBefore }) => `${name} begins ${formatDate(notBefore)}`,
  "same-serial": ({ name, serialHex }) => `the line names serial ${serialHex}: that is ${name}`,
  "same-date": ({ name, notAfter }) => `the line names the end ${formatDate(notAfter)}: that is ${name}`,
  "same-names": ({ name, wanted }) => `the line lists the names of ${name}; ${wanted} is not among them`,
  "name-is-there": ({ name, wanted }) => `${name} on disk has ${wanted}`,
  "all-well": ({ names, firstEnd }) =>
    `within their dates, keys and CA fit: ${shortList(names)}${firstEnd === null ? "" : ` (first end ${formatDate(firstEnd)})`}`,
  "renewed-since": ({ name, changedAt }) => `the file of ${name} was last written ${formatDate(changedAt)}`,
  listening: ({ port, isThere }) =>
    isThere ? `port ${port} is listened on now` : `nobody listens on port ${port} now`,
  "file-is-there": ({ path }) => `${path} is there`,
  "clock-behind-log": ({ source, newestAt }) =>
    `${source} has lines of ${formatDate(newestAt)}, which is in the future here`,
  "clock-behind-file": ({ path, newestAt }) =>
    `${path} was changed ${formatDate(newestAt)}, which is in the future here`,
  "clock-of-peer": ({ endpoint, theirs, ours }) =>
    `${endpoint} said ${formatDate(theirs)} when the clock here said ${formatDate(ours)}`,
  "clock-ahead": clockAheadEn,
  "clock-of-writer": ({ currentAt }) => `the writer's clock said ${formatDate(currentAt)}`,
  "running-since": ({ consumer, startedAt }) => `${consumer} runs since ${formatDate(startedAt)}`,
  "no-facts": () => "no node was looked at: run it on the node, or with the root of its files, to be sure",
};

const harms: Readonly<Record<ImpactCode, string>> = {
  "api-refused": "the API server is refused by kubectl, kubelets and controllers",
  "api-down": "the API server cannot reach etcd and exits",
  "etcd-clients": "etcd is refused by its clients",
  "worker-clients":
    "programs on the worker that use these client certificates, such as a network plugin, are rejected",
  quorum: "etcd members that reconnect are lost, at last the quorum",
  "exec-logs": "kubectl logs and exec fail",
  "exec-logs-if-verified":
    "kubectl logs and exec fail only if the API server has --kubelet-certificate-authority",
  "kubelet-clients":
    "only clients that verify the kubelet's certificate reject it, and the API server does not verify it",
  "aggregated-apis": "aggregated APIs (metrics-server) fail",
  controllers: "no controllers: nothing is created, scaled or healed",
  scheduling: "new pods are not scheduled",
  "node-not-ready": "the node goes NotReady",
  "kubelet-start": "the kubelet does not start again",
  "admin-access": "administrators are locked out",
  "emergency-access": "super-admin.conf, the login that needs no RBAC rule, is refused",
  "api-address": "the address that clients find the API server by is lost",
  "etcd-probe": "etcdctl with this certificate, and etcd's liveness probe of old versions, fail",
  "everything-signed": "everything signed by the CA is refused",
  "old-in-memory": "what that process serves or asks for is refused until it is restarted",
  tokens: "pods' tokens are refused",
  "handed-out": "nodes get these certificates from the manager when roles change",
  "web-page": "browsers refuse that page",
  "mesh-control": "mesh policies and new mesh resources are not accepted",
  metrics: "metrics-server, and whoever else verifies kubelets",
  "new-pods": "new pods on that node do not start",
  join: "the new node stays outside",
  soon: "nothing yet; the day it ends, what it is for",
  unknown: "the connection that the line is about",
};

const spares: Readonly<Record<UnaffectedCode, string>> = {
  containers: "running containers and their traffic",
  data: "etcd's data",
  tokens: "service-account keys",
  files: "the files on disk: they are right",
  "mesh-traffic": "traffic of services in the mesh",
  cluster: "the cluster and its API",
  now: "everything, today",
};

/** Lists at most four names, followed by the number of the remaining ones. */
function shortList(names: readonly string[]): string {
  const shown = names.slice(0, 4).join(", ");
  return names.length > 4 ? `${shown} and ${names.length - 4} more` : shown;
}

export const diagnoseEn = {
  certainties,
  causes,
  ruledOut,
  refusals,
  explanations: explanationsEn,
  owned: ownerTitlesEn,
  past: (title: string) => `an earlier failure that is over: ${title}`,
  evidence,
  harms,
  spares,
  steps: stepNotesEn,
  shortList,
  labels: { certificate: "files", why: "why", fix: "fix", harms: "harms", spares: "not", next: "next" },
  ended: (notAfter: number, at: number) =>
    notAfter < at ? `ended ${formatDate(notAfter)}` : `ends ${formatDate(notAfter)}`,
  heading: (node: string | null, sources: number, lines: number) =>
    `${node === null ? "Log text alone" : `Node ${node}`}: ${sources === 0 ? "no logs, the files only" : `${lines} ${lines === 1 ? "line" : "lines"} of ${sources} ${sources === 1 ? "log" : "logs"}`}`,
  logsThere: (command: string) => `With its logs, read through SSH: ${command}`,
  unread: (list: string) => `Not read: ${list}`,
  nothing: "Nothing here speaks of certificates.",
  more: (count: number) => `${count} more: -o json shows them`,
  also: "Also:",
  next: (note: string) => `next: ${note}`,
  nextOn: (note: string, node: string) => `next, on ${node}: ${note}`,
  harmed: (list: string) => `Dead or dying: ${list}`,
  unharmed: (list: string) => `Not harmed: ${list}`,
  recovery: {
    renew: (count: number, isCluster: boolean) =>
      `Recovery: renew ${count} ${count === 1 ? "certificate" : "certificates"} ${isCluster ? "with the cluster's CAs" : "from the CAs on this node"}; needs no API server`,
    leftOut: (names: readonly string[], count: number) =>
      `Not covered by that renewal: ${names.join(", ")}${count > names.length ? ` and ${count - names.length} more` : ""}`,
    together: (members: number) =>
      `Together: renew all masters in one run: etcd has ${members} members and needs a majority`,
    withWorkers: (nodes: number) =>
      `Scope: renew all ${nodes} nodes in one run, because every kubelet has a copy of the CA`,
    perhapsTogether: (api: string) => `Together: renew all masters in one run, if others serve ${api} too`,
    elsewhere: (count: number) =>
      `Recovery: ${count} ${count === 1 ? "certificate is" : "certificates are"} signed by a CA whose key is not on this node: make requests, have them signed where it is kept`,
    compareClock:
      "First make sure that the clock is right: if it is ahead, set it, and the certificates are well again",
    clock: "Recovery: set the clock right first; dates mean nothing until then",
    authority: "Recovery: renew the CA before anything else; new leafs of an expired CA are worthless",
    files:
      "Recovery: bring back what is missing that no renewal makes again (other control-plane nodes, backups), then check again",
    copyAuthority:
      "First check the other control-plane nodes: if one has front-proxy-ca, copy its certificate and key here. Do not create a second CA",
    kubelet: "Recovery: the kubelet's files first; a dead kubelet restarts nothing",
  },
  orderInPods: "Order: etcd and the API server, then what logs in to it",
  order: "Order: kubelet if it is dead, etcd, kube-apiserver, kube-scheduler, kube-controller-manager last",
  others: (count: number) => `${count} more`,
  colon: ": ",
  separator: "; ",
  comma: ", ",
  bracket: (text: string) => ` (${text})`,
};
