// TLS and authentication errors whose text alone determines the cause. Sources: Go's crypto/x509, crypto/tls and net/http, OpenSSL, the
// x509 and requestheader authenticators of k8s.io/apiserver, the kubelet's server, etcd's transport, kubeadm and k3s.
import type { LogLine, SymptomParams } from "../../model/checks/diagnosis.ts";
import type { LineFault } from "../../model/checks/explanation.ts";

/** The error patterns. The first match wins, and a pattern's first group is the name that the explanation shows. */
const faults: readonly (readonly [LineFault, RegExp])[] = [
  ["requestheader-name", /subject with cn=(.{0,100}?) is not in the allowed list/],
  ["requestheader-missing", /(?:[Ee]rror|panic): cluster doesn't provide requestheader-client-ca-file/],
  ["proxy-as-user", /User "(front-proxy-client|aggregator|system:auth-proxy)" cannot /],
  [
    "kubelet-forbidden",
    /Forbidden \(user=([^,\s]+), verb=\w+, resource=nodes, subresource(?:\(s\))?=\[?proxy/,
  ],
  ["etcd-allowed-name", /CommonName authentication failed|client certificate authentication failed/],
  ["legacy-common-name", /relies on legacy Common Name field/],
  [
    "weak-signature",
    /insecure algorithm ([\w-]+)|ca md too weak|signature digest algorithm too weak|WEAK_SIGNATURE_ALGORITHM/i,
  ],
  [
    "unusable-key",
    /(?:ee|ca) key too small|certificate key too weak|-bit keys are insecure|key size too small for PSS|RSA key larger than \d+ bits|x509: (?:unsupported|unknown) elliptic curve|algorithm unimplemented|unsupported type of public key/i,
  ],
  [
    "issuer-not-ca",
    /parent certificate cannot sign this kind|not authorized to sign (?:other certificates|for this name)|too many intermediates|invalid CA certificate/,
  ],
  [
    "invalid-san",
    /x509: (?:cannot parse (?:dnsName|rfc822Name|URI|IP address)(?: "([^"]{1,253})")?|SAN \w+ is malformed)/,
  ],
  [
    "malformed",
    /x509: (negative serial number|unhandled critical extension|malformed [\w ]{1,30}|certificate contains duplicate extensions?|invalid (?:key usage|basic constraints|certificate policies)|trailing data)/,
  ],
  ["malformed", /tls: failed to parse (?:certificate from server|client certificate): ([^"]{1,100})/],
  ["missing-key-identifier", /Missing (?:Authority|Subject) Key Identifier/i],
  // NSS reports this for a certificate that has the subject of its CA.
  ["bad-signature", /SEC_ERROR_BAD_SIGNATURE|Peer's certificate has an invalid signature/],
  ["revoked", /tls: revoked certificate|certificate (?:has been |is )?revoked/],
  ["no-system-roots", /failed to load system roots/],
  ["default-certificate", /is valid for (ingress\.local|[\w.]+\.traefik\.default), not /],
  ["https-proxy", /proxyconnect tcp: (?:tls|x509): /],
  ["plain-client", /sent an HTTP request to an HTTPS server|malformed HTTP response "\\+x15\\+x03/],
  // Scanners and health checks cause the same error in Go's HTTP servers, so only etcd's counts.
  ["plain-client", /rejected connection.{0,300}first record does not look like a TLS handshake/],
  [
    "plain-server",
    /server gave HTTP response to HTTPS client|first record does not look like a TLS handshake|oversized record received with length 20527|SSL.{0,60}wrong.version.number/i,
  ],
  [
    "no-client-certificate",
    /tls: certificate required|client didn't provide a certificate|alert certificate required/,
  ],
  [
    "tls-version",
    /tls: (?:protocol version not supported|server selected unsupported protocol version|no cipher suite supported|handshake failure)/,
  ],
  ["swapped-files", /PEM inputs may have been switched|found a certificate rather than a key/],
  [
    "no-kubeconfig",
    /connection to the server localhost:8080 was refused|"http:\/\/localhost:8080\/(?:api|version)\b.{0,120}refused/,
  ],
  [
    "file-permission",
    /(?:open|stat|read) (\/[^\s:;,"']+(?:\.(?:crt|key|pem)|\.kube\/config|\/(?:admin|kubelet)\.conf|\/(?:k3s|rke2)\.yaml)): permission denied/,
  ],
  [
    "files-of-other-ca",
    /(?:kubeconfig file|certificate) "?([\w./-]+)"? (?:exists already but has got the wrong CA cert|(?:is )?not signed by (?:corresponding )?CA)/,
  ],
  ["token-of-other-ca", /token CA hash does not match the Cluster CA/],
  // The API server has no such path for anonymous clients.
  ["supervisor-port", /failed to get CA certs.{0,200}\/cacerts"?: (?:401 Unauthorized|403 Forbidden)/],
  // Only etcdctl starts these errors with "Error:". A "(possibly ...)" suffix would show that etcdctl was given a CA.
  [
    "etcdctl-without-ca",
    /^Error: +client: etcd cluster is unavailable.{0,200}signed by unknown authority(?! \(possibly)/,
  ],
  ["newer-than-datastore", /newer than datastore and could cause a cluster outage/],
  ["expiry-warning", /certificates require attention.{0,120}?: ([\w./-]+\.crt)/],
];

/** Errors that any client can provoke in a server's log. */
const noiseOnServers: ReadonlySet<LineFault> = new Set([
  "plain-client",
  "plain-server",
  "tls-version",
] as const);

export function findLineError({ message }: LogLine): SymptomParams["fault"] {
  for (const [code, pattern] of faults) {
    const match = pattern.exec(message);
    if (match === null) continue;
    const isNoise = noiseOnServers.has(code) && message.includes("TLS handshake error from");
    return isNoise ? undefined : { code, name: match[1] ?? null };
  }
  return undefined;
}
