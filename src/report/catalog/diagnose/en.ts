// English: the output of `diagnose`.
import { isOtherFault } from "../../../core/checks/diagnose/unrelated-failures.ts";
import type { Attribution } from "../../../core/model/checks/attribution.ts";
import type {
  CauseCode,
  Certainty,
  Diagnosis,
  Evidence,
  ImpactCode,
  RejectionReason,
  Service,
  UnaffectedCode,
} from "../../../core/model/checks/diagnosis.ts";
import type { FindingCode } from "../../../core/model/checks/finding.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import { formatDate, spanEn } from "../../time.ts";
import { otherFaultsEn, stepNotesEn } from "../diagnose-steps/en.ts";
import { explanationsEn } from "../explanations/en.ts";
import { clockAheadEn, outageEn } from "../phrases/en.ts";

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
  "unknown-authority": "the peer does not trust the CA that signed it",
  "wrong-name": "it is not valid for the requested name",
  "wrong-usage": "its extended key usage does not allow this use",
  refused: "the log line gives no reason",
};

const services: Readonly<Record<Service["kind"], (subject: string | null) => string>> = {
  registry: (subject) => `the certificate of the image registry ${subject ?? ""}`,
  webhook: (subject) => `the certificate of the webhook ${subject ?? ""}`,
  "aggregated-api": (subject) => `the certificate of the aggregated API ${subject ?? ""}`,
  oidc: (subject) => `the certificate of the identity provider ${subject ?? ""}`,
  datastore: (subject) => `the certificate of the external database ${subject ?? "in --datastore-endpoint"}`,
  download: (subject) => `the certificate of the manifest URL's server ${subject ?? ""}`,
  page: (subject) => `the certificate of the web page ${subject ?? ""}`,
  proxy: (subject) => `the certificate presented by a proxy ${subject ?? ""}`,
  service: (subject) => `the certificate of ${subject ?? "a service"}`,
  "api-server": (subject) => `the certificate of the API server ${subject ?? ""}`,
  "etcd-member": (subject) => `the certificate of the etcd member ${subject ?? ""}`,
  kubelet: (subject) => `the certificate of the kubelet ${subject ?? ""}`,
};

const tokens: Readonly<Record<string, string>> = {
  token: "a service-account token is rejected: it was signed with a different service-account key",
  "token-expired": "a service-account token has expired: the client did not refresh it",
  "token-audience": "a service-account token is rejected: it was issued for a different audience",
  "token-gone": "a service-account token is rejected: its account, Secret or pod no longer exists",
  "token-unknown": "a token is rejected; the log line gives no reason",
  "token-login": "a user's login has expired, or the credential plugin failed",
  oidc: "the identity provider's token is rejected",
};

const causes: Readonly<Record<CauseCode, (subject: string | null, view?: CauseView) => string>> = {
  "authority-expired": () =>
    "a CA has expired: all certificates that the CA signed are rejected, including new ones",
  "certificate-expired": (subject) =>
    subject === "kubeconfig-ca"
      ? "the CA certificate in a kubeconfig has expired"
      : "a certificate has expired",
  "certificate-not-yet-valid": () => "a certificate is not valid yet",
  "clock-wrong": (subject) =>
    subject === "ahead" ? "the clock may be far ahead" : "a clock is wrong or was set back",
  "unknown-authority": () => "a certificate is signed by a CA that the peer does not trust",
  "wrong-name": (subject) =>
    subject === null
      ? "a certificate is not valid for the requested name"
      : `a certificate is not valid for the requested name: ${subject}`,
  "wrong-usage": () => "a certificate's extended key usage does not allow this use",
  "key-mismatch": () => "a private key does not match its certificate",
  "file-missing": () => "a certificate, key or kubeconfig is missing",
  "file-unusable": () => "a certificate, key or kubeconfig cannot be read",
  "etcd-unreachable": () =>
    "the API server cannot connect to etcd because of a certificate problem (context deadline exceeded)",
  "bootstrap-kubeconfig-missing": () =>
    "the kubelet needs a bootstrap kubeconfig because its client certificate is unusable",
  "wrong-kubelet-client": (subject) =>
    subject === "embedded"
      ? "kubelet.conf embeds an old certificate instead of using the rotated one"
      : subject === "other-node"
        ? "the kubelet authenticates with another node's name: the certificate belongs to that node, or this host was renamed"
        : "the kubelet uses the wrong client certificate",
  "loopback-certificate-expired": () =>
    "the API server's loopback certificate (generated in memory at startup) is a year old",
  "renewed-not-loaded": () =>
    "the certificate file is valid, but a process may still hold an old certificate or CA in memory",
  "credentials-refused": (subject) => tokens[subject ?? ""] ?? "a peer rejects the client's credentials",
  "platform-web-certificate": (subject) =>
    `the web page of ${subject ?? "a platform component"} still serves the old certificate that its API pod loaded at startup`,
  "hosted-mesh-certificate": (subject) =>
    `certificates of the hosted service mesh ${subject ?? "MESH_ID"} have expired or expire soon`,
  "process-not-running": (subject) => `${subject ?? "a process"} is not running`,
  "api-server-down": (subject) =>
    subject === null || subject === "kube-apiserver"
      ? "the API server is unavailable"
      : `the API server is unavailable because ${subject} is not working`,
  "mesh-not-configured": () =>
    "an Istio sidecar receives no configuration; one possible cause is an expired root certificate of the mesh",
  "certificate-expiring": () => "a certificate is about to expire",
  "service-certificate": (subject, { refusal = "refused", service } = {}) =>
    `${services[service?.kind ?? "service"](subject === service?.kind ? null : subject).trimEnd()} is rejected: ${refusals[refusal]}; this node's certificates are not involved`,
  "certificate-refused": (subject, { refusal = "refused" } = {}) =>
    subject === null
      ? `a certificate is rejected: ${refusals[refusal]}`
      : `${subject === "client" ? "a client" : `the client at ${subject}`} presents a certificate that is rejected: ${refusals[refusal]}`,
  "copied-certificate": (subject) =>
    `${subject ?? "another node"} presents a copy of this node's certificate; each node needs a separate certificate`,
  "node-moved": (subject) => `the node no longer has its address ${subject ?? ""}`,
  "server-moved": (subject) =>
    `a kubeconfig connects to ${subject ?? "an address"}, a previous address of the API server`,
  "nonstandard-certificate": (subject) =>
    subject === "subject-equals-issuer"
      ? "a certificate has the same subject as its CA, so clients that use OpenSSL or NSS reject it as self-signed"
      : "a key identifier is missing, so strict clients such as Python 3.13 reject the API server's certificate",
  "kubeconfig-of-other-cluster": () =>
    "this kubeconfig belongs to another cluster or an earlier installation: its CA and client certificate do not match this cluster",
  "kubeconfig-of-component": (subject) =>
    `the kubeconfig authenticates as ${subject ?? "a component"}, which has only the permissions of that component`,
  "certificate-request-pending": () => "a kubelet's certificate signing request (CSR) is pending",
  "kubelet-self-signed": () =>
    "a kubelet uses a self-signed serving certificate (the default), which clients cannot verify",
  "network-plugin-credentials": (subject) =>
    `the network plugin${subject === null ? "" : ` ${subject}`} has an old token or CA in /etc/cni/net.d; this node's certificates are not involved`,
  misconfigured: () => "a TLS or authentication setting is wrong",
  "join-refused": (subject) =>
    subject === "bootstrap"
      ? "the kubelet's TLS bootstrapping has failed, so it has no credentials: its bootstrap token is not accepted"
      : subject === "anonymous"
        ? "kubeadm join cannot read the cluster-info ConfigMap, because an API server rejects anonymous requests"
        : subject === "certs"
          ? "the CAs that kubeadm uploaded for new control-plane nodes have been deleted: the upload expires after two hours"
          : "a node failed to join: the token has expired, or the CA hash does not match this cluster",
  "log-unreadable": (subject, { unread } = {}) =>
    unread?.form === "damaged"
      ? `${subject ?? "a log"} is truncated: only its beginning was read`
      : `${subject ?? "a log"} was not read: it is ${unreadForms[unread?.form ?? "binary"] ?? unread?.form}`,
  "other-fault": (subject) =>
    isOtherFault(subject)
      ? `${otherFaultsEn[subject]}; certificates are not involved`
      : "a failure that is unrelated to certificates",
  "log-shortened": () => "the log viewer truncated the lines, so the error message is missing",
};

const unreadForms: Readonly<Record<string, string>> = {
  image: "an image",
  binary: "a binary file",
  journal: "a systemd journal file",
  pdf: "a PDF",
  tar: "a tar archive",
  zip: "a zip archive",
  "7z": "a 7z archive",
  xz: "compressed with xz",
  bzip2: "compressed with bzip2",
  zstd: "compressed with zstd",
  lz4: "compressed with lz4",
  "utf-32": "encoded in UTF-32",
};

/** The message for a cause that the facts rule out. */
const ruledOut: Partial<Readonly<Record<CauseCode, string>>> = {
  "certificate-expired": "an expired certificate (none of the relevant stored certificates has expired)",
  "certificate-not-yet-valid":
    "a certificate that is not valid yet (no stored certificate has a start date in the future)",
  "key-mismatch": "a key mismatch (every key on this node matches its certificate)",
  "wrong-usage": "a missing extended key usage (the stored certificate has the usages that its role needs)",
  "file-unusable": "a damaged file (the file in the log line is valid now)",
  "kubelet-self-signed": "a self-signed kubelet certificate (the stored one is signed by the cluster's CA)",
  "certificate-request-pending":
    "a pending CSR (this kubelet is not configured to request a serving certificate)",
  "wrong-name": "a missing subject alternative name (the stored certificate includes the requested name)",
  "file-missing": "a missing file (the file in the log line exists now, or is not needed)",
  "etcd-unreachable":
    "a certificate problem between the API server and etcd (their certificates are valid, so etcd is unreachable for another reason)",
  "bootstrap-kubeconfig-missing":
    "a kubelet client certificate problem (the certificate on disk is valid, so it did not cause the bootstrap kubeconfig error)",
  "wrong-kubelet-client": "a problem with the kubelet's client certificate file (the file is valid)",
  "loopback-certificate-expired":
    "an expired loopback certificate (the API server generated it at startup, less than a year ago)",
};

const findingWords: Partial<Readonly<Record<FindingCode, string>>> = {
  "certificate-missing": "certificate file is missing",
  "key-missing": "private key is missing",
  "kubeconfig-missing": "kubeconfig is missing",
  "authority-missing": "CA certificate is missing",
  "link-dangling": "the symbolic link is broken",
  "object-unreadable": "cannot be read",
  "certificate-broken": "contains no readable certificate",
  "file-truncated": "is truncated",
  "key-broken": "contains no readable key",
  "key-encrypted": "the key is encrypted",
  "kubeconfig-broken": "cannot be parsed",
  "key-does-not-match": "the key does not match the certificate",
  "authority-key-does-not-match": "the CA's key does not match its certificate",
  "authority-renamed": "the CA has the same key as before but a different subject name",
  "authority-differs-between-nodes": "is not the CA that the other nodes use",
  "wrong-issuer": "not signed by the CA on this node",
  "kubeconfig-authority-differs": "the kubeconfig has no valid certificate of the CA on this node",
  "kubeconfig-of-older-cluster": "the kubeconfig has this cluster's address, but another CA",
  "kubeconfig-of-component": "the current context uses the client certificate of a component",
  "kubeconfig-wrong-server-name": "the server name is not in the API server's certificate",
  "kubeconfig-without-client-auth": "the client certificate lacks clientAuth",
  "kubeconfig-wrong-signer": "the client certificate is not signed by the cluster CA",
  "kubeconfig-rejects-server": "the kubeconfig has no valid certificate of this cluster's CA",
  "san-missing": "subject alternative names are missing",
  "subject-equals-issuer": "the subject equals the CA's subject",
  "key-identifier-missing": "a key identifier is missing",
  "usage-missing": "an extended key usage is missing",
  "service-account-pair-differs": "the private and public keys do not match",
  "kubelet-embedded":
    "the certificate is embedded in the kubeconfig, so kubelet certificate rotation does not update it",
};

const evidence: EvidenceMessages = {
  log: ({ source, line, count, at, component, text }) =>
    `${count === 1 ? "1 log line" : `${count} log lines, the last`}${at === null ? "" : ` at ${formatDate(at)}`} (${component === null ? "" : `${component}, `}${source}:${line}): ${text}`,
  "later-success": ({ source, line, text }) => `a later line reports success (${source}:${line}): ${text}`,
  "last-error": ({ component, source, line, at, text }) =>
    `last error of ${component ?? "the process"}${at === null ? "" : ` at ${formatDate(at)}`}: ${text} (${source}:${line})`,
  "not-repeated": ({ at }) => `the error has not been logged again since ${formatDate(at)}`,
  "verified-since": ({ at }) =>
    `the error predates a renewal that verified the running processes at ${formatDate(at)}`,
  "api-outage": outageEn,
  finding: ({ finding, name, path }) => `${name}: ${findingWords[finding] ?? finding} (${path})`,
  ended: ({ name, notAfter }, at) =>
    isExpired({ notAfter }, at)
      ? `${name} expired ${formatDate(notAfter)}, ${spanEn(at - notAfter)} ago`
      : `${name} expires ${formatDate(notAfter)}, in ${spanEn(notAfter - at)}`,
  begins: ({ name, notBefore }) => `${name} is not valid before ${formatDate(notBefore)}`,
  "same-serial": ({ name, serialHex }) => `the log line contains serial ${serialHex}, which matches ${name}`,
  "same-date": ({ name, notAfter }) =>
    `the log line contains the expiry date ${formatDate(notAfter)}, which matches ${name}`,
  "same-names": ({ name, wanted }) =>
    `the log line lists the subject alternative names of ${name}, and ${wanted} is not among them`,
  "name-missing": ({ name, wanted }) => `${name} on disk does not include ${wanted}`,
  "name-is-there": ({ name, wanted }) => `${name} on disk includes ${wanted}`,
  "all-well": ({ names, firstEnd }) =>
    `these certificates are valid and match their keys and CA: ${shortList(names)}${firstEnd === null ? "" : ` (earliest expiry ${formatDate(firstEnd)})`}`,
  "renewed-since": ({ name, changedAt }) => `the file of ${name} was last written ${formatDate(changedAt)}`,
  listening: ({ port, isThere }) =>
    isThere ? `a process is listening on port ${port}` : `no process is listening on port ${port}`,
  "bound-address": ({ component, address }) =>
    `${component} is configured with ${address}, which no network interface has`,
  "former-address": ({ path, former, now }) => `${path} points to ${former}; the API server is now at ${now}`,
  "anonymous-denied": ({ field, source }) => `${field} in ${source} denies anonymous access to cluster-info`,
  "anonymous-allowed": () =>
    "this node's API server allows anonymous requests, so another API server or a proxy has answered",
  "no-serving-requests": ({ source }) =>
    `serverTLSBootstrap is not enabled in ${source}, so the kubelet creates no CSR`,
  "file-unused": ({ path }) => `no process on this node is configured to read ${path}`,
  "file-is-there": ({ path }) => `${path} exists`,
  "clock-behind-log": ({ source, newestAt }) =>
    `${source} has lines dated ${formatDate(newestAt)}, which is later than this node's clock`,
  "clock-behind-file": ({ path, newestAt }) =>
    `${path} was modified at ${formatDate(newestAt)}, which is later than this node's clock`,
  "clock-of-peer": ({ endpoint, theirs, ours }) =>
    `${endpoint} reported ${formatDate(theirs)} when this node's clock showed ${formatDate(ours)}`,
  "clock-ahead": clockAheadEn,
  "clock-of-writer": ({ currentAt }) =>
    `the clock of the host that logged the error showed ${formatDate(currentAt)}`,
  "running-since": ({ consumer, startedAt }) => `${consumer} has been running since ${formatDate(startedAt)}`,
  "no-facts": () =>
    "only logs were read: to confirm the diagnosis, run this command on the node, or with --root on a copy of its files",
};

const harms: Readonly<Record<ImpactCode, string>> = {
  "api-refused": "kubectl, kubelets and controllers reject the API server's certificate",
  "api-down": "the API server cannot connect to etcd and exits",
  "etcd-clients": "etcd's clients reject its certificate",
  "worker-clients":
    "programs on the worker that use these client certificates, such as a network plugin, are rejected",
  quorum: "etcd loses quorum as members reconnect",
  "exec-logs": "kubectl logs and exec fail",
  "exec-logs-if-verified":
    "kubectl logs and exec fail only if the API server has --kubelet-certificate-authority",
  "kubelet-clients":
    "only clients that verify kubelet certificates are affected; the API server does not verify them",
  "aggregated-apis": "aggregated APIs (metrics-server) fail",
  controllers: "controllers stop managing workloads",
  scheduling: "new pods are not scheduled",
  "node-not-ready": "the node becomes NotReady",
  "kubelet-start": "the kubelet fails to restart",
  "admin-access": "administrators are locked out",
  "user-access": "commands fail for the user of the affected kubeconfig",
  "emergency-access": "super-admin.conf, the emergency login that bypasses RBAC, is rejected",
  "api-address": "the API server's virtual IP address becomes unavailable",
  "etcd-probe": "etcdctl fails with this certificate, as does the liveness probe of older etcd versions",
  "everything-signed": "all certificates signed by the CA are rejected",
  "old-in-memory": "connections to or from the affected process fail until it is restarted",
  tokens: "pods' service-account tokens are rejected",
  "handed-out":
    "the distribution's management server copies these certificates to a node when the node's role changes",
  "web-page": "browsers reject the web page's certificate",
  "mesh-control": "the service mesh accepts no new policies or resources",
  metrics: "metrics-server and other clients that verify kubelets fail",
  "strict-clients":
    "clients such as curl and Python can fail; Kubernetes components and kubectl are not affected",
  "new-pods": "new pods on the affected node do not start",
  join: "the new node cannot join",
  soon: "no impact yet; processes that use the certificate fail when it expires",
  unknown: "the connection in the log line failed; any further impact is unknown",
};

const spares: Readonly<Record<UnaffectedCode, string>> = {
  containers: "running containers and their traffic",
  data: "etcd's data",
  tokens: "service-account keys",
  files: "the files on disk, which are valid",
  "mesh-traffic": "traffic of services in the mesh",
  cluster: "the cluster and its API",
  now: "everything, for now",
};

/** Lists at most four names, followed by the number of the remaining ones. */
function shortList(names: readonly string[]): string {
  const shown = names.slice(0, 4).join(", ");
  return names.length > 4 ? `${shown} and ${names.length - 4} more` : shown;
}

const ownerTitlesEn: OwnerTitles = (attribution, { title, reason }) => {
  if (attribution.owner === "node" || attribution.owner === "service") return title;
  if (attribution.owner === "unknown")
    return `${title}; the log line does not show which host or program the certificate belongs to`;
  const because = reason === null ? "" : ` (${reason})`;
  const client =
    attribution.owner === "host"
      ? `the client at ${attribution.host}, which is not this node,`
      : `${attribution.program ?? "a program"}, which is not part of the control plane,`;
  switch (attribution.role) {
    case "client":
      return `${client} presents credentials that are rejected${because}; the client may be using an old copy of the credentials`;
    case "verifier":
      return `${client} rejects this node's certificate${because}; the stored certificate is valid, so the client may trust another CA`;
    case "writer":
    case "server":
      return `on ${attribution.host}, not on this node: ${title}`;
    case "holder":
      return `in ${attribution.program ?? "another program"}, not in the control plane: ${title}`;
  }
};

export const diagnoseEn = {
  certainties,
  causes,
  ruledOut,
  refusals,
  explanations: explanationsEn,
  owned: ownerTitlesEn,
  unrelated: (title: string) => `a separate problem that does not explain the log: ${title}`,
  past: (title: string) => `an earlier failure, now resolved: ${title}`,
  evidence,
  harms,
  spares,
  steps: stepNotesEn,
  shortList,
  labels: { certificate: "files", why: "why", fix: "fix", harms: "impact", spares: "intact", next: "next" },
  ended: (notAfter: number, at: number) =>
    notAfter < at ? `expired ${formatDate(notAfter)}` : `expires ${formatDate(notAfter)}`,
  heading: (node: string | null, sources: number, lines: number) =>
    `${node === null ? "Logs only" : `Node ${node}`}: ${sources === 0 ? "files only, no logs" : `${lines} ${lines === 1 ? "line" : "lines"} in ${sources} ${sources === 1 ? "log" : "logs"}`}`,
  logsThere: (command: string) => `To include the node's logs over SSH: ${command}`,
  unread: (list: string) => `Failed to read: ${list}`,
  onlyFindings: "No cause of a failure found, but the check of the files reports a problem.",
  nothing: "No certificate problems found.",
  more: (count: number) => `${count} more: use -o json to list them`,
  also: "Also:",
  next: (note: string) => `Next: ${note}`,
  nextOn: (note: string, node: string) => `Next, on ${node}: ${note}`,
  mostUrgent: (node: string) => `Most urgent node: ${node}`,
  harmed: (list: string) => `Impact (now or soon): ${list}`,
  unharmed: (list: string) => `Not affected: ${list}`,
  recovery: {
    renew: (count: number, isCluster: boolean) =>
      `Recovery: renew ${count} ${count === 1 ? "certificate" : "certificates"} ${isCluster ? "with the cluster's CAs" : "with the CAs on this node"}; the API server is not required`,
    leftOut: (names: readonly string[], count: number) =>
      `Not covered by the recommended renewal: ${names.join(", ")}${count > names.length ? ` and ${count - names.length} more` : ""}`,
    together: (members: number) =>
      `Scope: renew all control-plane nodes in one run: etcd has ${members} members and needs a quorum`,
    withWorkers: (nodes: number) =>
      `Scope: renew all ${nodes} nodes in one run, because the workers are probably affected too`,
    perhapsTogether: (api: string) =>
      `Scope: renew all control-plane nodes in one run if other nodes are also behind the API address ${api}`,
    elsewhere: (count: number) =>
      `Recovery: ${count} ${count === 1 ? "certificate is" : "certificates are"} signed by an external CA: generate CSRs and have that CA sign them`,
    compareClock:
      "First check the clock: if the clock is ahead, correcting it makes the certificates valid again",
    clock: "Recovery: correct the clock first; expiry dates cannot be checked with a wrong clock",
    authority: "Recovery: renew the CA first; certificates signed by an expired CA are rejected",
    files:
      "Recovery: a renewal cannot recreate some missing files. Restore them from a copy or a backup, then check again. Copy only CAs and service account keys from another control-plane node",
    copyAuthority:
      "First check the other control-plane nodes: if one has front-proxy-ca, copy that CA's certificate and key to this node. Do not create a second CA",
    kubelet:
      "Recovery: repair the kubelet's files first; the kubelet is required to restart the other components",
  },
  orderInPods: "Order: restart etcd and the API server, then their clients",
  order:
    "Order: restart kubelet (if down), etcd, kube-apiserver, kube-scheduler, then kube-controller-manager",
  unknownFileImpact: "any program that uses the affected files can fail",
  otherHarms: (count: number) => `and ${count} other ${count === 1 ? "effect" : "effects"}`,
  others: (count: number) => `${count} more`,
  colon: ": ",
  separator: "; ",
  comma: ", ",
  bracket: (text: string) => ` (${text})`,
};

interface Worded {
  /** The title of the cause. */
  readonly title: string;
  /** Why the certificate is rejected, or null if the log line gives no reason. */
  readonly reason: string | null;
}

export type OwnerTitles = (attribution: Attribution, worded: Worded) => string;
