// English: the specific cause that a log line shows, and its remedy.
import type { Explanation, ExplanationCode, CertificatePresenter } from "../../core/model/explanation.ts";
import { formatDate, spanEn } from "../time.ts";

export interface Explained {
  /** Absent if the title of the diagnosis already states the cause. */
  readonly cause?: string;
  readonly fix: string;
}

export type ExplanationMessages = Readonly<Record<ExplanationCode, (explanation: Explanation) => Explained>>;

const certificates: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": "the API server's serving certificate",
  "etcd-server": "etcd's serving certificate",
  "etcd-peer": "an etcd member's peer certificate",
  "kubelet-server": "the kubelet's serving certificate",
  "kubelet-client": "the kubelet's client certificate",
  "apiserver-kubelet-client": "the API server's client certificate for kubelets (apiserver-kubelet-client)",
  "apiserver-etcd-client": "the API server's client certificate for etcd (apiserver-etcd-client)",
  "component-client": "the client certificate in the controller manager's or scheduler's kubeconfig",
  kubeconfig: "the client certificate or token in kubectl's kubeconfig",
  "etcd-client": "the certificate of a client of etcd",
  "api-client": "the certificate of a client of the API server",
  registry: "the registry's certificate",
  webhook: "the webhook's certificate",
  "aggregated-api": "the extension API server's certificate",
  oidc: "the identity provider's certificate",
  server: "the server's certificate",
  client: "the client's certificate",
  unknown: "a certificate",
};

const onControlPlane = "Reissue it from the existing CA on each control-plane node, then restart";
const inSecret =
  "Reissue it in the Secret that its pod mounts, restart the pod, and update caBundle if the CA changed.";

const reissue: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": `${onControlPlane} kube-apiserver.`,
  "etcd-server": "Reissue it from etcd's CA, then restart the members one at a time.",
  "etcd-peer": "Reissue it on that member from etcd's CA, then restart the member.",
  "kubelet-server":
    "Reissue it on that node from the cluster's CA, or set serverTLSBootstrap and approve the CSR. Then restart the kubelet. The API server's certificate and the CA need no change.",
  "kubelet-client":
    "Give that node a new kubelet.conf signed by the cluster's CA, move kubelet-client-current.pem aside, and restart the kubelet.",
  "apiserver-kubelet-client": `${onControlPlane} kube-apiserver.`,
  "apiserver-etcd-client":
    "Reissue it from etcd's CA on each control-plane node, then restart kube-apiserver.",
  "component-client": `${onControlPlane} that component.`,
  kubeconfig:
    "Replace the kubeconfig with a current one. Renewing admin.conf does not update copies such as ~/.kube/config.",
  "etcd-client":
    "Reissue it from etcd's CA and restart the client. The usual clients are kube-apiserver, other members, a network plugin and monitoring.",
  "api-client":
    "Give the client a new certificate and restart it. The usual clients are the kubelet of a NotReady node, the controller manager, the scheduler and a copied kubeconfig.",
  registry: "The registry's operator has to reissue it. The cluster's certificates need no change.",
  webhook: inSecret,
  "aggregated-api": inSecret,
  oidc: "The identity provider's operator has to reissue it. The cluster's certificates need no change.",
  server: "Reissue it where that server is configured, then reload the server.",
  client: "Reissue it from the CA that the server trusts, then restart the client.",
  unknown:
    "Reissue it and restart the program that presents it. To find that program, include the preceding log lines.",
};

const clientCa = "the API server's --client-ca-file";

/** Where the peer stores the CA that it uses to verify this holder's certificate. */
const trust: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": "certificate-authority-data in the client's kubeconfig",
  "etcd-server": "the client's CA file (--etcd-cafile of the API server, --cacert of etcdctl)",
  "etcd-peer": "--peer-trusted-ca-file of every member",
  "kubelet-server": "the API server's --kubelet-certificate-authority",
  "kubelet-client": clientCa,
  "apiserver-kubelet-client": "the kubelet's authentication.x509.clientCAFile",
  "apiserver-etcd-client": "etcd's --trusted-ca-file",
  "component-client": clientCa,
  kubeconfig: clientCa,
  "etcd-client": "etcd's --trusted-ca-file",
  "api-client": `${clientCa} (--requestheader-client-ca-file for front-proxy-client)`,
  registry:
    "the runtime's trust store on every node (/etc/containerd/certs.d, /etc/docker/certs.d or the system's; then restart the runtime)",
  webhook: "caBundle in the webhook's configuration",
  "aggregated-api": "caBundle in the APIService",
  oidc: "the API server's --oidc-ca-file",
  server: "the client's CA bundle",
  client: "the server's client CA file",
  unknown: "the CA bundle of the program that logged the error",
};

const otherIssuers: Partial<Readonly<Record<CertificatePresenter, string>>> = {
  "api-server":
    " If the cluster was reinstalled, fetch a new kubeconfig. If the issuer is not the cluster's CA, a load balancer or HTTPS proxy terminates TLS: use TCP passthrough or NO_PROXY.",
  server: " The server also has to send its intermediate certificates.",
  registry: " The registry also has to send its intermediate certificates.",
};

const sanSettings =
  " Keep the name in the installer's configuration: apiServer.certSANs (kubeadm), tls-san (k3s, RKE2), authentication.sans (RKE), or the hosts list (cfssl).";

function certificate({ holder, address }: Explanation): string {
  return `${certificates[holder]}${address === null ? "" : ` at ${address}`}`;
}

function server({ address }: Explanation): string {
  return address ?? "the server";
}

export const explanationsEn: ExplanationMessages = {
  "requestheader-name": ({ name }) => ({
    cause: `the common name of the API server's proxy client certificate, ${name ?? ""}, is not in --requestheader-allowed-names`,
    fix: `Add ${name ?? "it"} to --requestheader-allowed-names on every API server, or point --proxy-client-cert-file at a certificate with an allowed name. Then restart the API servers and the extension API server, such as metrics-server. If this is an ordinary client, --requestheader-client-ca-file wrongly names the cluster's client CA.`,
  }),
  "requestheader-missing": () => ({
    cause: "the API server publishes no front-proxy CA, so the aggregation layer is not configured",
    fix: "Set --requestheader-client-ca-file, the other --requestheader flags, --proxy-client-cert-file and --proxy-client-key-file on every API server. Use a dedicated CA. Then restart the extension API server.",
  }),
  "proxy-as-user": ({ name }) => ({
    cause: `the API server's proxy client certificate (${name ?? ""}) is treated as an ordinary user`,
    fix: "Make --requestheader-client-ca-file the CA that signed it, separate from --client-ca-file, and list its name in --requestheader-allowed-names. Then restart the extension API server. Do not grant this user permissions.",
  }),
  "kubelet-forbidden": ({ name }) =>
    name === "system:anonymous"
      ? {
          cause: "the API server presents no client certificate that the kubelet accepts",
          fix: "Set --kubelet-client-certificate and --kubelet-client-key on the API server, and set the kubelet's authentication.x509.clientCAFile to their CA.",
        }
      : {
          cause: `the kubelet accepts the client certificate of ${name ?? ""}, but RBAC does not allow that user to use the kubelet's API`,
          fix: `If ${name ?? "that user"} is the API server's kubelet client, bind it to the ClusterRole system:kubelet-api-admin, or reissue the certificate with the organization that it had before.`,
        },
  "etcd-allowed-name": () => ({
    cause: "etcd rejects a certificate whose name is not on its list of allowed names",
    fix: "Reissue the certificate with the name in --peer-cert-allowed-cn, --peer-cert-allowed-hostname or --client-cert-allowed-hostname, or correct that flag.",
  }),
  "legacy-common-name": (e) => ({
    cause: `${certificate(e)} has its host name only in the common name, which Go has ignored since 1.15`,
    fix: `It needs the host name as a subject alternative name (SAN). ${reissue[e.holder]}`,
  }),
  "weak-signature": (e) => ({
    cause: `${certificate(e)} or an intermediate CA is signed with an algorithm that is no longer accepted (${e.name ?? "SHA-1 or MD5"})`,
    fix: `It needs a SHA-256 signature. ${reissue[e.holder]}`,
  }),
  "unusable-key": (e) => ({
    cause: `${certificate(e)} or its CA has a key of a size or type that the other end does not accept`,
    fix: `It needs a new RSA key of 2048 to 4096 bits or an ECDSA P-256 key. ${reissue[e.holder]}`,
  }),
  "issuer-not-ca": (e) => ({
    cause: `the issuer of ${certificate(e)} is not allowed to sign it`,
    fix: `Check that ${trust[e.holder]} holds the CA and not a leaf certificate. The CA needs CA:TRUE, keyCertSign, and path and name constraints that permit this certificate.`,
  }),
  malformed: (e) => ({
    cause: `Go cannot use ${certificate(e)} or its CA: ${e.name ?? "it is malformed"}`,
    fix: `Newer Go versions are stricter, so this can begin with an upgrade. ${reissue[e.holder]}`,
  }),
  revoked: (e) => ({
    cause: `${certificate(e)} has been revoked`,
    fix: `It needs a new key. ${reissue[e.holder]}`,
  }),
  "no-system-roots": () => ({
    cause: "the program that logged this has no CA bundle at all",
    fix: "Install ca-certificates in its image or on its host, or mount a CA bundle. The server's certificate needs no change.",
  }),
  "default-certificate": (e) => ({
    cause: `an ingress controller responds with its default certificate (${e.name ?? ""})`,
    fix: "Check that an Ingress lists this host under tls, and that its Secret exists in the same namespace and covers the host. If you meant the API server, correct the address or enable TLS passthrough.",
  }),
  "https-proxy": () => ({
    cause: "the TLS connection to the proxy in HTTPS_PROXY fails, before the server is reached",
    fix: "Most proxies need an http:// URL, even in HTTPS_PROXY. Add the cluster's addresses to NO_PROXY, then restart the client.",
  }),
  "plain-server": (e) => ({
    cause: `${server(e)} responds without TLS, and the client expects TLS`,
    fix:
      e.holder === "registry"
        ? "Enable TLS on the registry, or declare it as an HTTP registry on every node (hosts.toml for containerd, insecure-registries for Docker)."
        : "Check the port and scheme in the client's URL, the server's TLS settings, and any proxy or load balancer between them. Renewing certificates does not help.",
  }),
  "plain-client": () => ({
    cause: "a client connects without TLS to a port that requires it",
    fix: "Use https:// in the client's URL, with its CA and client certificate. For etcd, check the peer URLs in the member list, --etcd-servers, etcdctl and probes. Renewing certificates does not help.",
  }),
  "no-client-certificate": () => ({
    cause: "the server requires a client certificate, and the client sent none",
    fix: "Configure the client with a certificate and key from the CA that the server trusts (for etcd: --etcd-certfile and --etcd-keyfile, or --cert and --key). Go clients also send none if theirs is from another CA. If the client is only a probe, the line is harmless.",
  }),
  "tls-version": (e) => ({
    cause: `the client and ${server(e)} probably have no TLS version or cipher suite in common`,
    fix: "Compare their minimum TLS versions and cipher suites (--tls-min-version, --tls-cipher-suites). The suites have to fit the certificate's key type. Some servers send the same alert when a client certificate is missing.",
  }),
  "swapped-files": () => ({
    cause: "a program was given a key in place of its certificate, or a certificate in place of its key",
    fix: "Correct the two paths in its flags, or tls.crt and tls.key in its Secret, then restart it.",
  }),
  "no-kubeconfig": () => ({
    cause: "the client found no kubeconfig or no current context, and fell back to localhost:8080",
    fix: "Set KUBECONFIG or create ~/.kube/config for this user; sudo uses another home directory. On a kubeadm control-plane node, the file is /etc/kubernetes/admin.conf. Certificates are not the cause.",
  }),
  "file-permission": ({ name }) => ({
    cause: `the program's user is not allowed to read ${name ?? "a certificate or key"}`,
    fix: "Give that user access to the file and its directories, as owner or through a group, and check SELinux labels. Do not make a key or kubeconfig readable by everyone. The certificate needs no renewal.",
  }),
  "files-of-other-ca": ({ name }) => ({
    cause: `kubeadm found ${name ?? "a file"}, which belongs to a different CA than the one on this node`,
    fix: "First check that this node's CA is the cluster's: compare it with another control-plane node. If it is, move the leftover file away so that kubeadm creates it again. If not, restore the cluster's CA.",
  }),
  "token-of-other-ca": () => ({
    cause: "the CA hash in the join token does not match the CA that the server presents",
    fix: "Use the current token from server/token on a server of this cluster, and check that the server URL leads to that cluster. A reinstalled server has a new CA.",
  }),
  "supervisor-port": () => ({
    cause:
      "a joining node was denied the cluster's CA, probably because its server URL leads to the API server instead of the supervisor",
    fix: "On RKE2, use port 9345 instead of 6443 in the server setting or the --server flag, and restart the service. Behind a load balancer, check where it forwards that port.",
  }),
  "etcdctl-without-ca": () => ({
    cause: "etcdctl was not given the CA that signed etcd's certificate",
    fix: "Pass etcd's CA and a client certificate with --cacert, --cert and --key. With the v2 API, the flags are --ca-file, --cert-file and --key-file. etcd's own --trusted-ca-file names the CA.",
  }),
  "newer-than-datastore": () => ({
    cause:
      "the CA or key files that the line lists were changed on disk and differ from the copy in the datastore",
    fix: "Move only those files to a backup directory and restart the server, which restores them from the datastore. To change a CA, use the distribution's rotate-ca procedure.",
  }),
  "expiry-warning": ({ name }) => ({
    cause: `k3s or RKE2 reports that ${name ?? "a certificate"} has expired or expires soon`,
    fix: "Restart the service that runs on that node, servers before agents. If the warning persists on an agent, it is about files of a former server in server/tls, which can be moved away.",
  }),
  "leftover-server": ({ name }) => ({
    cause: `the warning is about unused files in ${name ?? ""}: only the agent's service is set up on this node`,
    fix: "Move that directory away and restart the agent. Do not start a server on this node.",
  }),
  "etcd-own-usage": () => ({
    cause:
      "etcd's own serving certificate lacks the clientAuth usage: etcd presents it as a client when it connects to itself",
    fix: "Reissue the certificate in --cert-file with both serverAuth and clientAuth, then restart the members one at a time. If it has both, another local client presents a server-only certificate.",
  }),
  "replaced-ca": (e) => ({
    cause: `${certificate(e)} is not signed by the trusted CA, although both are named "${e.name ?? ""}"`,
    fix: `A CA was regenerated, or a file comes from another cluster or an earlier installation. Compare the fingerprint of ${trust[e.holder]} with the CA on every node that issues or serves it. Replace the outdated or different copy, reissue the certificates that it signed, and restart. Do not create another CA.`,
  }),
  intermediary: (e) => ({
    cause: `${server(e)} presents a certificate that is not from the cluster's CA; a load balancer or proxy probably terminates TLS`,
    fix: "Configure the load balancer for TCP passthrough, and exclude this address from any HTTPS proxy with NO_PROXY. Check that the name resolves to this cluster. This node's files need no renewal.",
  }),
  "starts-later": (e) => ({
    cause: `${certificate(e)} is not valid yet${e.validity === undefined ? "" : ` (it starts ${spanEn(e.validity.limit - e.validity.currentAt)} after the time of the line)`}: this clock is behind, or the issuer's clock was ahead`,
    fix: `Synchronize the clocks (NTP) of the host that logged this and the host that issued the certificate. If they are correct now, wait${e.validity === undefined ? "" : ` until ${formatDate(e.validity.limit)}`} or reissue the certificate. It has not expired.`,
  }),
  "stale-process": (e) => ({
    cause: `${certificate(e)} is valid on disk; a running process, here or on another control-plane node, may still present the old one`,
    fix: `Restart ${e.holder.startsWith("apiserver-") || e.holder === "api-server" ? "kube-apiserver" : "the process that uses it"} on every control-plane node, one at a time. For a static pod, stop its container: deleting the pod with kubectl does not restart it. Check that the other nodes were renewed too.`,
  }),
  "missing-name": (e) => ({
    cause: `${certificate(e)} lacks ${e.name ?? "the name that the client connects to"} in its subject alternative names`,
    fix: `${e.holder === "kubelet-server" ? "If the node's address changed, restore it" : "Connect by a name or address that it lists"}, or add ${e.name ?? "the name"} to the certificate. ${reissue[e.holder]}${e.holder === "api-server" ? sanSettings : ""}`,
  }),
  "missing-client-usage": (e) => ({
    cause: `${certificate(e)} lacks the clientAuth extended key usage`,
    fix: `It needs clientAuth.${e.holder.startsWith("etcd-") ? " etcd's own serving and peer certificates need both serverAuth and clientAuth." : ""} ${reissue[e.holder]}`,
  }),
  "missing-server-usage": (e) => ({
    cause: `${certificate(e)} lacks the serverAuth extended key usage`,
    fix: `A server's certificate needs serverAuth, and a client's needs clientAuth. ${reissue[e.holder]}`,
  }),
  expired: (e) => ({
    cause: `${certificate(e)} has expired${e.validity === undefined ? "" : ` (${formatDate(e.validity.limit)})`}`,
    fix: `${reissue[e.holder]} If it was already renewed, a process or a copy still has the old one.`,
  }),
  "outside-validity": (e) => ({
    cause: `${certificate(e)} has expired, or a clock is wrong; the log line contains no dates`,
    fix: `First check the clocks at both ends. If they are correct, it has expired. ${reissue[e.holder]}`,
  }),
  "unknown-issuer": (e) => ({
    cause: `${certificate(e)} is signed by a CA that the other end does not trust`,
    fix: `The CA that signed it has to be in ${trust[e.holder]}. Correct whichever of the two is outdated.${otherIssuers[e.holder] ?? ""}`,
  }),
  "mismatched-key": ({ name }) => ({
    fix: `Restore the key that belongs to ${name ?? "the certificate"}, or reissue the certificate and key together, then restart the program. In a chain, the leaf certificate has to come first. For a CA, restore the original pair.`,
  }),
  "unreadable-file": () => ({
    fix: "Check that the file or Secret is not empty, truncated or encrypted, and holds PEM. Fields that end in -data take the PEM encoded in base64 once. Restore or reissue it.",
  }),
  "missing-file": ({ name }) => ({
    fix: `Check the path and the volume mount of ${name ?? "the file"}. A leaf certificate can be reissued. A CA or service-account key has to be restored from another control-plane node or a backup.`,
  }),
  "kubelet-bootstrap": () => ({
    fix: `The kubelet's client certificate is expired, missing or damaged, unless the node has not joined yet. ${reissue["kubelet-client"]}`,
  }),
  "node-name": () => ({
    fix: "Restore the host name or set --hostname-override to the name in the certificate. To keep the new name, join the node again under it.",
  }),
  loopback: () => ({
    fix: "Restart kube-apiserver on each control-plane node, one at a time. It creates this certificate when it starts, so no file needs renewal.",
  }),
  "clocks-differ": () => ({ fix: "Synchronize the clocks of all nodes (NTP) before you renew anything." }),
  "token-signature": () => ({
    fix: "Every control-plane node needs the same service-account key pair. If the key was replaced on purpose, delete the old token Secrets and restart the pods that use them.",
  }),
  "token-stale": () => ({
    fix: "Restart the pod that holds the token, or give the external client a new one. If it recurs, upgrade the client so that it rereads its token file. No certificate needs renewal.",
  }),
  "token-audience": () => ({
    fix: "Request the token for an audience in --api-audiences, and use the same --service-account-issuer on every API server. Then restart the pods with old tokens.",
  }),
  "token-unknown": () => ({
    fix: "The usual causes are a token from an earlier cluster or key, an expired bootstrap token, and control-plane nodes with different service-account keys. Give the client a new token.",
  }),
  unauthorized: (e) =>
    e.holder === "client"
      ? {
          fix: 'The API server\'s log has the reason, after "Unable to authenticate the request". A pod gets a new token when it is recreated.',
        }
      : {
          cause: `${certificate(e)} is rejected: it has probably expired, or ${trust[e.holder]} holds another CA`,
          fix: `The server's log has the reason, after "Unable to authenticate the request". ${reissue[e.holder]}`,
        },
  alert: (e) => ({
    cause: `the other end rejects ${certificate(e)}; only its log has the reason`,
    fix: `Check that the certificate is present and current, has the right names and usages, and is signed by the CA in ${trust[e.holder]}.`,
  }),
};
