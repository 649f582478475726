// Recognizes the symptom in a log line with a table of rules, where the first match wins. Rejected certificates are matched in
// certificate-rejections.ts. Sources: Go's crypto/x509 and crypto/tls, etcd's transport, the kubelet's bootstrap, the API server's
// authenticators, k/k#86552.
import type {
  LogLine,
  Symptom,
  SymptomCode,
  SymptomParams,
  TokenFault,
} from "../../model/checks/diagnosis.ts";
import { parseCertificateRejection } from "./certificate-rejections.ts";
import { parseConnectionParties, parseTargetServer, identifyService } from "./connection-parties.ts";
import { findLineError } from "./line-errors.ts";
import { findUnrelatedFailure } from "./unrelated-failures.ts";

/** The symptom found in one log line. */
export interface LineSymptom extends Pick<Symptom, "code" | "params"> {
  /** The only program that writes such a line. */
  readonly component?: string;
}

interface Rule {
  readonly code: SymptomCode;
  readonly pattern: RegExp;
  readonly component?: string;
  /** An additional condition. The rule does not match if it returns false. */
  readonly fits?: (line: LogLine) => boolean;
  readonly params?: (match: RegExpExecArray, line: LogLine) => SymptomParams;
}

/** A quick filter. Most lines contain none of these words and skip the certificate rules. */
const keywordFilter =
  /cert|x509|tls|ssl|pkix|token|bearer|证书|clock|time has been|no such file|no route|network is unreachable|i\/o timeout|key identifier|deadline|timed out|unauthorized|logged in|credentials|refused|bootstrap|issuer|private key|key values|PublicKey|internal error|jose|signature|altname|alternative|窃取|steal your|ellipsized|省略|\.\.\.|>$|NotTimeValid|UntrustedRoot|PartialChain|NotValid|pinned|is forbidden|base64|PEM[ _]|Envoy proxy|anymore|to (?:an )?HTTPS|malformed HTTP|\(user=|CommonName|are insecure|too small|" cannot |requestheader|permission denied|than datastore|not signed by|cannot assign/i;

const pluginNames =
  /\b(?:multus|calico|whereabouts|istio-cni|linkerd-cni|kube-ovn|antrea|cilium|weave|flannel)\b/g;

/** Rules that are more specific than a certificate rejection, and are therefore tried first. */
const before: readonly Rule[] = [
  {
    // Network plugins keep a token and CA in a separate kubeconfig, which one of their pods writes (calico#6546, calico#6425).
    code: "plugin-credentials",
    pattern: /ClusterInformation.{0,200}(?:[Uu]nauthorized|signed by unknown authority)/,
  },
  {
    // Other plugins do the same. The last one that the line names is the one that failed.
    code: "plugin-credentials",
    pattern:
      /(?:network for (?:pod )?sandbox|(?:set ?up|teardown) pod|pod network sandbox|\bMultus: ).*(?:Unauthorized|provide credentials|signed by unknown authority)/,
    params: (_, { message }) => ({
      subject:
        message.toLowerCase().match(pluginNames)?.at(-1) ??
        /plugin type="([\w-]+)"/.exec(message)?.[1] ??
        "cni",
    }),
  },
  {
    // kubeadm reads cluster-info anonymously. The API server answers 401 only if anonymous access is disabled (kubeadm#1105).
    code: "join-refused",
    pattern:
      /(?:couldn't validate the identity of the API Server|[Ff]ailed to request (?:the )?cluster.info).{0,200}(?:\bUnauthorized\b|provide credentials)/,
    params: () => ({ subject: "anonymous" }),
  },
  {
    code: "join-refused",
    pattern: /cannot create certificate signing request: Unauthorized/,
    component: "kubelet",
    params: () => ({ side: "own" }),
  },
  {
    // kubeadm's discovery: the token has expired, or the hash belongs to another CA.
    code: "join-refused",
    pattern:
      /JWS sign(?:ed token|ature) (?:in the cluster-info|for token ID|of received cluster)|none of the public keys .{1,200} are pinned|Secret "?kubeadm-(certs)/,
    params: ([, certs]) => defined("subject", certs),
  },
  {
    code: "mesh-alert",
    pattern: /MspiderHostedKubeAPICertExpiration/,
    params: (_, line) => defined("subject", /([a-z0-9][a-z0-9-]*)-hosted-apiserver/.exec(line.message)?.[1]),
  },
  {
    code: "web-certificate",
    pattern: /ERR_CERT_|SEC_ERROR_|expired|过期/i,
    fits: (line) => platformComponent(line) !== undefined && parseCertificateRejection(line.message) !== null,
    params: (_, line) => defined("subject", platformComponent(line)),
  },
  {
    code: "component-user",
    pattern:
      /Error from server \(Forbidden\).{0,400}User "(system:(?:node:[^"]+|kube-(?:controller-manager|scheduler|proxy)))" cannot /,
    component: "kubectl",
    params: ([, user]) => defined("subject", user),
  },
  {
    code: "address-unavailable",
    pattern: /listen tcp \[?([\da-f.:]+)\]?:(?:2379|2380): bind: cannot assign requested address/,
    component: "etcd",
    params: ([, address]) => defined("subject", address),
  },
  {
    // k/k plugin/pkg/auth/authorizer/node and plugin/pkg/admission/noderestriction.
    code: "other-node",
    pattern:
      /is forbidden: .{0,300}(?:only its own Node object|cannot modify node "|node lease with the same name as the requesting node)/,
  },
  {
    code: "bootstrap-missing",
    pattern: /unable to load bootstrap kubeconfig: (?:stat|open) ([^\s:]+)/,
    params: (match) => ({ path: match[1] ?? "" }),
  },
  {
    // The API server's requests to itself use its in-memory certificate, regardless of the stored ones (k/k#86552).
    code: "loopback-expired",
    pattern: /apiserver-loopback-client|https:\/\/(?:\[::1\]|127\.0\.0\.1|localhost):\d+\//,
    fits: ({ component, message }) =>
      parseCertificateRejection(message)?.refusal === "expired" &&
      (component === "kube-apiserver" || isRelayedFromLoopback(message)),
    params: (_, line) => datesIn(line),
  },
  {
    code: "expired",
    pattern: /part of the existing bootstrap client certificate(?: in (\/\S+))? is expired/,
    component: "kubelet",
    params: (match, line) => ({ ...datesIn(line), ...defined("path", match[1]), side: "own" }),
  },
  {
    code: "kubelet-client-file",
    pattern: /kubelet-client-current\.pem/,
    fits: ({ message }) =>
      parseCertificateRejection(message) === null &&
      /unable to (?:load|read)|failed|no such file|does not match|not found/i.test(message),
    params: (_, { message }) => ({
      path: /(\/[^\s:;,"']*(?:kubelet-client[^\s:;,"']*\.pem|kubelet\.conf))/.exec(message)?.[1] ?? "",
    }),
  },
  {
    code: "key-mismatch",
    pattern:
      /private key (?:type )?does not match public key|key values mismatch|doesn't match parent's PublicKey/,
    params: (_, line) => fileIn(line),
  },
  {
    // Chrome names the server on a separate line.
    code: "refused",
    pattern: /(?:steal your information from|试图从) ?"?([\w.-]+\w)/,
    params: (match) => ({ service: { kind: "page", address: `${match[1] ?? ""}:443`, name: null } }),
  },
];

const after: readonly Rule[] = [
  {
    // The kubelet's clients see only "internal error" (kubeadm#591).
    code: "request-pending",
    pattern:
      /[Cc]ertificate request was not signed|no serving certificate available for the kubelet|TLS handshake error .*: no certificate available|(?:dialing backend|:10250\/).*remote error: tls: internal error/,
    params: ([text]) => (/request was not signed/.test(text) ? {} : { side: "served" }),
  },
  {
    code: "mesh-not-configured",
    pattern: /Envoy proxy is NOT ready: config not received/,
  },
  {
    code: "refused-by-peer",
    pattern:
      /remote error: tls: (?:bad|revoked|unsupported|unknown) certificate|tls: certificate required|client didn't provide a certificate/,
    params: (_, line) => parseConnectionParties(line),
  },
  {
    code: "clock-difference",
    pattern:
      /clock difference against peer (\S+) is too high|prober found high clock drift|system clock (?:was|has been) set back|system clock wrong by -?\d{3,}|Time has been changed|token (?:is )?not valid yet|token issued in the future/i,
  },
  {
    code: "file-missing",
    pattern:
      /(?:open|stat|lstat|read|invalid kubeconfig:?) (\/[^\s:;,"']+\.(?:crt|key|pem|conf|pub)): no such file or directory/,
    params: (match) => ({ path: match[1] ?? "" }),
  },
  {
    // crypto/tls, client-go tools/clientcmd, openssl.
    code: "file-broken",
    pattern:
      /failed to find any PEM data in (?:certificate|key) input|failed to parse (?:private key|(?:certificate|key) PEM data)|unable to parse bytes as PEM block|data does not contain (?:any|a) valid RSA or ECDSA (?:certificates|private key)|(?:config file|AuthorityData|ClientCertificateData|ClientKeyData).{0,400}illegal base64 data|PEM[ _].{0,60}no start line/,
  },
  {
    code: "deadline-exceeded",
    pattern: /context deadline exceeded|etcdserver: request timed out|DeadlineExceeded/,
    fits: isAboutEtcd,
    params: (_, line) => parseTargetServer(line),
  },
  {
    code: "unauthorized",
    pattern:
      /getting credentials: exec|failed to refresh token|cannot fetch token|refresh token (?:is|has) expired/i,
    params: () => ({ token: "login" }),
  },
  {
    code: "unauthorized",
    pattern:
      /invalid bearer token|service ?account token.{0,60}(?:invalid|expired|revoked)|Token has (?:expired|been invalidated)|signature is invalid|go-jose: error in cryptographic primitive/i,
    params: (_, line) => ({
      token: tokenFault(line),
      ...defined("service", identifyService(line) ?? undefined),
    }),
  },
  {
    code: "unauthorized",
    // A client without an accepted certificate is treated as anonymous.
    pattern:
      /\bUnauthorized\b|must be logged in to the server|asked for the client to provide credentials|User \\?"system:anonymous\\?" cannot (?!get path)/,
    fits: isAboutApiLogin,
    params: (_, { message }) =>
      /\( ?pods\/log |upgrade connection: Unauthorized/.test(message) ? { port: 10_250 } : {},
  },
  {
    code: "connection-refused",
    pattern:
      /dial tcp (\S*?):(\d+): (?:(?:connect|getsockopt): )?connection refused|connection to the server (\S*?):(\d+) was refused/,
    fits: isControlPlaneRefusal,
    params: ([, host, port, server, serverPort]) => ({
      port: Number(port ?? serverPort),
      target: host ?? server ?? "",
    }),
  },
  {
    code: "unreachable",
    pattern:
      /dial tcp (\S+):(6443|8443): (?:connect: )?(?:no route to host|network is unreachable|i\/o timeout)/,
    fits: ({ message }) => !isAboutAggregatedApi(message),
    params: ([, host = "", port]) => ({ port: Number(port), target: host }),
  },
  {
    code: "shortened",
    pattern: /Some lines were ellipsized|use -l to show|某些行|某些内容被省略/,
  },
  {
    code: "shortened",
    pattern: /^/,
    fits: ({ isShortened }) => isShortened === true,
    params: (_, { component }) => defined("subject", component ?? undefined),
  },
];

/** Returns the symptom in a log line, or null if it shows neither a certificate problem nor another known failure. */
export function recogniseLine(line: LogLine): LineSymptom | null {
  const known = keywordFilter.test(line.message) ? recogniseComplaint(line) : null;
  if (known !== null) return known;
  const fault = findUnrelatedFailure(line.message);
  return fault === null ? null : { code: "other-fault", params: { subject: fault } };
}

function recogniseComplaint(line: LogLine): LineSymptom | null {
  const known = recognisedBy(before, line) ?? refused(line) ?? recognisedBy(after, line);
  const fault = findLineError(line);
  if (fault === undefined) return known;
  return known === null || fault.code === "expiry-warning"
    ? { code: "misconfigured", params: { ...parseConnectionParties(line), fault } }
    : { ...known, params: { ...known.params, fault } };
}

function recognisedBy(rules: readonly Rule[], line: LogLine): LineSymptom | null {
  for (const { code, pattern, fits, params, component } of rules) {
    const match = pattern.exec(line.message);
    if (match === null || fits?.(line) === false) continue;
    return { code, params: params?.(match, line) ?? {}, ...(component === undefined ? {} : { component }) };
  }
  return null;
}

function refused(line: LogLine): LineSymptom | null {
  const found = parseCertificateRejection(line.message);
  if (found === null) return null;
  const { refusal, params } = found;
  // The name in a shortened line may be incomplete.
  const isCut = line.isShortened === true && params.wanted !== undefined;
  return {
    code: refusal,
    params: {
      ...params,
      ...datesIn(line),
      ...authorityIn(line),
      ...fileIn(line),
      ...parseConnectionParties(line),
      ...(isCut ? { isCut } : {}),
      ...(/or is not yet valid(?!: current time)/.test(line.message) ? { isUndated: true } : {}),
    },
  };
}

/**
 * Checks whether the host name in a name mismatch error may be split by line wrapping. The name may be split if it is at
 * the end of the log line and could continue in `next`, the following line.
 */
export function isNameCut({ params }: LineSymptom, { message }: LogLine, next: string): boolean {
  const { wanted } = params;
  return wanted !== undefined && wanted !== "" && message.endsWith(wanted) && /^[\w.:-]/.test(next);
}

/** Checks whether a timeout is between the API server and etcd. The kubelet and the controllers log unrelated timeouts. */
function isAboutEtcd(line: LogLine): boolean {
  const { component, message } = line;
  // With these messages, etcd reports a slow disk.
  if (/took too long|slow fdatasync|overloaded|heartbeat on time|through raft/.test(message)) return false;
  if (/etcd|:2379|:2380|storage backend/i.test(message)) return true;
  if (identifyService(line) !== null || /https:\/\//.test(message)) return false;
  if (component === "kube-apiserver" || component === "etcd") return true;
  // If the logging program is unknown, assume etcd unless the line names another destination.
  return (
    component === null && !/:\d{4,5}\b|container|runtime|sandbox|image|volume|lease|webhook/i.test(message)
  );
}

/**
 * Detects a loopback error relayed to a client. Admission plugins call the API server over loopback, and their errors reach its
 * clients. Only the API server itself connects to `[::1]`.
 */
function isRelayedFromLoopback(message: string): boolean {
  return /apiserver-loopback-client|https:\/\/\[::1\]:\d+\/apis?\/|is forbidden: (?:Get|Post|Put) /.test(
    message,
  );
}

/**
 * Checks whether an "Unauthorized" comes from the API server. Registries and applications also return 401, so other programs
 * count only with client-go's wording.
 */
function isAboutApiLogin(line: LogLine): boolean {
  const { component, message } = line;
  if (identifyService(line) !== null) return false;
  if (/\*v1|\blease\b|resource lock|logged in|provide credentials|system:anonymous/.test(message))
    return true;
  return !/\b401\b/.test(message) && (component === null || /^(?:kube|k[03]s|rke2|microk8s)/.test(component));
}

/**
 * Checks whether a refused connection is to a control-plane port. Ignores etcd's gateway, which connects too early at every
 * start.
 */
function isControlPlaneRefusal({ component, message }: LogLine): boolean {
  if (!/:(?:2379|2380|4001|6443|8443|10250|10257|10259)\b/.test(message)) return false;
  if (isAboutAggregatedApi(message)) return false;
  return !(component === "etcd" && /(?:127\.0\.0\.1|localhost|\[::1\]):(?:2379|4001)\b/.test(message));
}

/**
 * Checks for the API server's errors about the pod of an aggregated API, which often listens on 6443, 8443 or 10250. Source:
 * k/k kube-aggregator, pkg/controllers/status and pkg/controllers/openapi.
 */
function isAboutAggregatedApi(message: string): boolean {
  return /failing or missing response from|error trying to reach service|loading OpenAPI spec for/.test(
    message,
  );
}

/** Classifies a token error. Sources: k/k pkg/serviceaccount/claims.go and jwt.go, go-jose, coreos/go-oidc. */
function tokenFault({ message }: LogLine): TokenFault {
  if (/token has expired|token is expired|token .{0,30}expired/i.test(message)) return "expired";
  if (/audience/i.test(message)) return "audience";
  if (
    /has been (?:deleted|invalidated)|not found|no longer exists|does not match claim|revoked/i.test(message)
  )
    return "gone";
  if (/signature|cryptographic primitive|verification error|square\/go-jose|no keys found/i.test(message))
    return "signature";
  return "unknown";
}

/** Returns the TKEStack component that a line names, such as `platform` for `tke-platform-api`. */
function platformComponent({ component, message }: LogLine): string | undefined {
  const name = /\btke-([a-z]+)(?:-api|-controller)\b/;
  return name.exec(component ?? "")?.[1] ?? name.exec(message)?.[1];
}

function defined<K extends keyof SymptomParams>(key: K, value: SymptomParams[K] | undefined): SymptomParams {
  return value === undefined ? {} : { [key]: value };
}

function datesIn({ message }: LogLine): SymptomParams {
  const [, current, relation, bound] =
    /current time (\S+) is (after|before) (\S+?)[",;)\]]*(?:\s|$)/.exec(message) ?? [];
  const alone = /expired: (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) \+0000/.exec(message);
  const java = /NotAfter: \w{3} (\w{3} \d\d \d\d:\d\d:\d\d (?:UTC|GMT) \d{4})/.exec(message)?.[1];
  const notAfter = relation === "after" ? bound : alone ? `${alone[1]}T${alone[2]}Z` : java;
  return {
    ...serialIn(message),
    ...instantAs("currentAt", current),
    ...instantAs("notAfter", notAfter),
    ...instantAs("notBefore", relation === "before" ? bound : undefined),
  };
}

/** Extracts the serial number of a rejected client certificate, which the API server logs in decimal since 1.20. */
function serialIn(message: string): SymptomParams {
  const serial = /verifying certificate SN=(\d{1,60})\b/.exec(message)?.[1];
  return serial === undefined ? {} : { serialHex: BigInt(serial).toString(16) };
}

function authorityIn({ message }: LogLine): SymptomParams {
  return defined("authority", /candidate authority certificate "([^"]+)"/.exec(message)?.[1]);
}

function fileIn({ message }: LogLine): SymptomParams {
  return defined("path", /(?<![\w/])(\/[^\s:;,"'?]+\.(?:crt|pem|conf|key))\b/.exec(message)?.[1]);
}

function instantAs(key: "currentAt" | "notAfter" | "notBefore", text: string | undefined): SymptomParams {
  const at = text === undefined ? Number.NaN : Date.parse(text);
  return Number.isNaN(at) ? {} : { [key]: at };
}
