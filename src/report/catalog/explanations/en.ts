// English: causes that a log line indicates but no file confirms.
import type {
  CertificatePresenter,
  Explanation,
  ExplanationCode,
} from "../../../core/model/checks/explanation.ts";
import { formatDate, spanEn } from "../../time.ts";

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
  datastore: "the external database's certificate",
  download: "the certificate of the manifest URL's server",
  server: "the server's certificate",
  client: "the client's certificate",
  unknown: "a certificate",
};

const onControlPlane =
  "Reissue the certificate from the existing CA on each control-plane node, then restart";

const inSecret =
  "Reissue the certificate in the Secret that the server's pod mounts, restart the pod, and update caBundle if the CA changed. perennial repair performs these steps.";

const reissue: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": `${onControlPlane} kube-apiserver.`,
  "etcd-server": "Reissue the certificate from etcd's CA, then restart the members one at a time.",
  "etcd-peer":
    "Reissue the certificate on the affected etcd member from etcd's CA, then restart that member.",
  "kubelet-server":
    "Reissue the certificate on the kubelet's node from the cluster's CA, or set serverTLSBootstrap and approve the CSR (perennial csr migrate-kubelets). Then restart the kubelet. The API server's certificate and the CA need no change.",
  "kubelet-client":
    "On the affected node, install a new kubeconfig for the kubelet with a certificate from the cluster's CA, rename kubelet-client-current.pem, and restart the kubelet. With a cluster file that lists the node, perennial renew does this from a control-plane node.",
  "apiserver-kubelet-client": `${onControlPlane} kube-apiserver.`,
  "apiserver-etcd-client":
    "Reissue the certificate from etcd's CA on each control-plane node, then restart kube-apiserver.",
  "component-client": `${onControlPlane} the component that uses the certificate.`,
  kubeconfig:
    "Update the kubeconfig with perennial kubeconfig refresh -f cluster.yaml. If you have no cluster file, first create it with perennial init --node NAME=ADDRESS for a control-plane node. For a token or a managed cluster, get a new kubeconfig from its issuer.",
  "etcd-client":
    "Reissue the certificate from etcd's CA and restart the client. The usual clients are kube-apiserver, other etcd members, a network plugin and monitoring.",
  "api-client":
    "Give the client a new certificate and restart it. The usual clients are the kubelet of a NotReady node, the controller manager, the scheduler and a copied kubeconfig.",
  registry:
    "The registry's administrator has to reissue the certificate. The cluster's certificates need no change.",
  webhook: inSecret,
  "aggregated-api": inSecret,
  oidc: "The identity provider's administrator has to reissue the certificate. The cluster's certificates need no change.",
  datastore:
    "Reissue the certificate on the database server in --datastore-endpoint, and check its intermediate certificates and the CA in --datastore-cafile. The cluster's certificates need no change.",
  download:
    "The administrator of the URL's server has to reissue the certificate. The cluster's certificates need no change.",
  server: "Reissue the certificate, install it on the server, and reload the server.",
  client: "Reissue the certificate from the CA that the server trusts, then restart the client.",
  unknown:
    "Reissue the certificate and restart the program that presents it. To identify that program, run diagnose again with the preceding log lines.",
};

const clientCa = "the API server's --client-ca-file";

/** Where the peer stores the CA that it uses to verify this holder's certificate. */
const trust: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": "certificate-authority-data in the client's kubeconfig",
  "etcd-server": "the client's CA file (--etcd-cafile of the API server, --cacert of etcdctl)",
  "etcd-peer": "--peer-trusted-ca-file of every member",
  "kubelet-server": "--kubelet-certificate-authority of the client (the API server or metrics-server)",
  "kubelet-client": clientCa,
  "apiserver-kubelet-client": "the kubelet's authentication.x509.clientCAFile",
  "apiserver-etcd-client": "etcd's --trusted-ca-file",
  "component-client": clientCa,
  kubeconfig: clientCa,
  "etcd-client": "etcd's --trusted-ca-file",
  "api-client": `${clientCa} (--requestheader-client-ca-file for front-proxy-client)`,
  registry:
    "the runtime's trust store on every node (/etc/containerd/certs.d, /etc/docker/certs.d or the system trust store; then restart the runtime)",
  webhook: "caBundle in the webhook's configuration",
  "aggregated-api": "caBundle in the APIService",
  oidc: "the API server's --oidc-ca-file",
  datastore: "--datastore-cafile",
  download: "the system trust store of kubectl's host (the package ca-certificates)",
  server: "the client's CA bundle",
  client: "the server's client CA file",
  unknown: "the CA bundle of the program that logged the error",
};

const otherIssuers: Partial<Readonly<Record<CertificatePresenter, string>>> = {
  "api-server":
    " If the cluster was reinstalled or its CA was rotated, update the kubeconfig with perennial kubeconfig refresh. If the issuer is not the cluster's CA, a load balancer or HTTPS proxy terminates TLS: use TCP passthrough or NO_PROXY.",
  download:
    " If an HTTPS proxy intercepts the download, add the proxy's CA. If kubectl get nodes fails with the same error, the cause is the kubeconfig instead.",
  server: " The server also has to send its intermediate certificates.",
  registry: " The registry also has to send its intermediate certificates.",
};

const sanSettings =
  " Also add the name to the installer's configuration: apiServer.certSANs (kubeadm), tls-san (k3s, RKE2), authentication.sans (RKE), or the hosts list (cfssl).";

function certificate({ holder, address }: Explanation): string {
  return `${certificates[holder]}${address === null ? "" : ` at ${address}`}`;
}

function server({ address }: Explanation): string {
  return address ?? "the server";
}

export const explanationsEn: ExplanationMessages = {
  "requestheader-name": ({ name }) => ({
    cause: `the common name of the API server's proxy client certificate, ${name ?? ""}, is not in --requestheader-allowed-names`,
    fix: `Add ${name ?? "the common name"} to --requestheader-allowed-names on every API server, or point --proxy-client-cert-file at a certificate with an allowed name. Then restart the API servers and the extension API server, such as metrics-server. If the rejected certificate belongs to an ordinary client, --requestheader-client-ca-file is wrongly set to the cluster's client CA.`,
  }),
  "requestheader-missing": () => ({
    cause: "the API server publishes no front-proxy CA, so the aggregation layer is not configured",
    fix: "Set --requestheader-client-ca-file, the other --requestheader flags, --proxy-client-cert-file and --proxy-client-key-file on every API server. Use a dedicated CA. Then restart the extension API server.",
  }),
  "proxy-as-user": ({ name }) => ({
    cause: `the API server's proxy client certificate (${name ?? ""}) is treated as an ordinary user`,
    fix: "Set --requestheader-client-ca-file to the CA that signed the proxy client certificate. That CA must differ from the CA in --client-ca-file. Add the certificate's common name to --requestheader-allowed-names. Then restart the extension API server. Do not grant this user permissions.",
  }),
  "kubelet-forbidden": ({ name }) =>
    name === "system:anonymous"
      ? {
          cause: "the API server presents no client certificate that the kubelet accepts",
          fix: "Set --kubelet-client-certificate and --kubelet-client-key on the API server, and set the kubelet's authentication.x509.clientCAFile to the CA that signed that client certificate.",
        }
      : {
          cause: `the kubelet accepts the client certificate of ${name ?? ""}, but RBAC does not allow that user to use the kubelet's API`,
          fix: `If ${name ?? "that user"} is the API server's kubelet client, bind that user to the ClusterRole system:kubelet-api-admin, or reissue the certificate with its previous organization (O).`,
        },
  "etcd-allowed-name": () => ({
    cause: "etcd rejects a certificate whose name is not on etcd's list of allowed names",
    fix: "Reissue the certificate with the name in --peer-cert-allowed-cn, --peer-cert-allowed-hostname or --client-cert-allowed-hostname, or correct that flag.",
  }),
  "legacy-common-name": (e) => ({
    cause: `${certificate(e)} has its host name only in the common name, which Go has ignored since 1.15`,
    fix: `The certificate needs the host name as a subject alternative name (SAN). ${reissue[e.holder]}`,
  }),
  "weak-signature": (e) => ({
    cause: `${certificate(e)} or an intermediate CA is signed with an algorithm that is no longer accepted (${e.name ?? "SHA-1 or MD5"})`,
    fix: `The certificate needs a SHA-256 signature. ${reissue[e.holder]}`,
  }),
  "unusable-key": (e) => ({
    cause: `${certificate(e)} or its CA has a key of a size or type that the other end does not accept`,
    fix: `Use a new RSA key of 2048 to 4096 bits or an ECDSA P-256 key. ${reissue[e.holder]}`,
  }),
  "issuer-not-ca": (e) => ({
    cause: `the issuer of ${certificate(e)} is not allowed to sign that certificate`,
    fix: `Check that ${trust[e.holder]} holds the CA and not a leaf certificate. The CA needs CA:TRUE, keyCertSign, and path and name constraints that permit this certificate.`,
  }),
  malformed: (e) => ({
    cause: `Go cannot use ${certificate(e)} or its CA: ${e.name ?? "it is malformed"}`,
    fix: `Newer Go versions are stricter, so this error can first appear after an upgrade. ${reissue[e.holder]}`,
  }),
  "invalid-san": (e) => ({
    cause: `${certificate(e)} has a subject alternative name that the peer cannot parse${e.name === null ? "" : `: "${e.name}"`}`,
    fix: `${e.name?.endsWith(".") === true ? "Remove the name's trailing dot" : "Correct or remove the name"} in the configuration of the tool that issued the certificate, and use that tool: perennial renew keeps all names. ${reissue[e.holder]}`,
  }),
  revoked: (e) => ({
    cause: `${certificate(e)} has been revoked`,
    fix: `Generate a new private key. ${reissue[e.holder]}`,
  }),
  "no-system-roots": () => ({
    cause: "the program that logged the error has no CA bundle at all",
    fix: "Install ca-certificates in the program's image or on its host, or mount a CA bundle. The server's certificate needs no change.",
  }),
  "default-certificate": (e) => ({
    cause: `an ingress controller responds with its default certificate (${e.name ?? ""})`,
    fix: "Check that an Ingress lists this host under tls, and that the TLS Secret exists in the same namespace and is valid for the host. If you intended to connect to the API server, correct the address or enable TLS passthrough.",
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
    fix: "Use https:// in the client's URL, and configure the client with a CA and a client certificate. For etcd, check the peer URLs in the member list, --etcd-servers, etcdctl and probes. Renewing certificates does not help.",
  }),
  "no-client-certificate": () => ({
    cause: "the server requires a client certificate, and the client sent none",
    fix: "Configure the client with a certificate and key from the CA that the server trusts (for etcd: --etcd-certfile and --etcd-keyfile, or --cert and --key). A Go client also sends no certificate if its certificate is signed by another CA. If the client is only a health probe, you can ignore the error.",
  }),
  "tls-version": (e) => ({
    cause: `the client and ${server(e)} probably have no TLS version or cipher suite in common`,
    fix: "Compare the minimum TLS versions and cipher suites of the client and the server (--tls-min-version, --tls-cipher-suites). The cipher suites must support the certificate's key type. Some servers send the same alert when a client certificate is missing.",
  }),
  "swapped-files": () => ({
    cause: "a program was given a key in place of its certificate, or a certificate in place of its key",
    fix: "Correct the certificate and key paths in the program's flags, or tls.crt and tls.key in its Secret. Then restart the program.",
  }),
  "no-kubeconfig": () => ({
    cause: "the client found no kubeconfig or no current context, and fell back to localhost:8080",
    fix: "Set KUBECONFIG or create ~/.kube/config for this user; sudo uses another home directory. On a kubeadm control-plane node, the file is /etc/kubernetes/admin.conf. Certificates are not the cause.",
  }),
  "file-permission": ({ name }) => ({
    cause: `the program's user is not allowed to read ${name ?? "a certificate or key"}`,
    fix: "Give the program's user read access to the file and its parent directories, through file ownership or a group, and check SELinux labels. Do not make a key or kubeconfig readable by everyone. The certificate needs no renewal.",
  }),
  "files-of-other-ca": ({ name }) => ({
    cause: `kubeadm found ${name ?? "a file"}, which belongs to a different CA than the one on this node`,
    fix: "First compare this node's CA with the CA on another control-plane node. If the CAs match, move the leftover file away so that kubeadm creates it again. If the CAs differ, restore the cluster's CA on this node.",
  }),
  "token-of-other-ca": () => ({
    cause: "the CA hash in the join token does not match the CA that the server presents",
    fix: "Use the current token from the file server/token on a k3s or RKE2 server of this cluster, and check that the server URL leads to that cluster. A reinstalled server has a new CA.",
  }),
  "supervisor-port": () => ({
    cause:
      "a joining node failed to download the cluster's CA, probably because the node's server URL points to the API server instead of the supervisor",
    fix: "On RKE2, use port 9345 instead of 6443 in the server setting or the --server flag, and restart the service. If you use a load balancer, check that it forwards port 9345 to the supervisor.",
  }),
  "etcdctl-without-ca": () => ({
    cause: "etcdctl was not given the CA that signed etcd's certificate",
    fix: "Pass etcd's CA and a client certificate with --cacert, --cert and --key. With the v2 API, the flags are --ca-file, --cert-file and --key-file. The path of the CA is in etcd's --trusted-ca-file flag.",
  }),
  "newer-than-datastore": () => ({
    cause:
      "the CA or key files named in the log line were changed on disk and differ from the copy in the datastore",
    fix: "Move only the files named in the log line to a backup directory and restart the server, which restores them from the datastore. To change a CA, use the distribution's rotate-ca procedure.",
  }),
  "expiry-warning": ({ name }) => ({
    cause: `k3s or RKE2 reports that ${name ?? "a certificate"} has expired or expires soon`,
    fix: "Restart the k3s or RKE2 service on the node that logged the warning. Restart servers before agents. If the warning persists on an agent, it refers to unused files in server/tls from when the node was a server. You can move those files away.",
  }),
  "leftover-server": ({ name }) => ({
    cause: `the warning is about unused files in ${name ?? ""}: only the k3s or RKE2 agent service is set up on this node`,
    fix: "Move the directory of unused files away and restart the k3s or RKE2 agent. Do not start the server service on this node.",
  }),
  "etcd-own-usage": () => ({
    cause:
      "etcd's own serving certificate lacks the clientAuth usage: etcd also uses that certificate as a client certificate to connect to itself",
    fix: "Reissue the certificate in --cert-file with both serverAuth and clientAuth, then restart the members one at a time. If the certificate already has both usages, another local client presents a server-only certificate.",
  }),
  "replaced-ca": (e) => ({
    cause: `${certificate(e)} is not signed by the trusted CA, although its issuer and the trusted CA are both named "${e.name ?? ""}"`,
    fix: `A CA was regenerated, or a file comes from another cluster or an earlier installation. Compare the fingerprint of ${trust[e.holder]} with the CA on every node that issues or serves the certificate. Replace the incorrect CA file, reissue the certificates that the incorrect CA signed, and restart the processes that use them. Do not create another CA.`,
  }),
  intermediary: (e) => ({
    cause: `${server(e)} presents a certificate that is not from the cluster's CA; a load balancer or proxy probably terminates TLS`,
    fix: "Configure the load balancer for TCP passthrough, and exclude this address from any HTTPS proxy with NO_PROXY. Check that the name resolves to this cluster. This node's files need no renewal.",
  }),
  "starts-later": (e) => ({
    cause: `${certificate(e)} is not valid yet${e.validity === undefined ? "" : ` (its validity starts ${spanEn(e.validity.limit - e.validity.currentAt)} after the log line's timestamp)`}: the clock of the host that logged the error is behind, or the issuer's clock was ahead`,
    fix: `Synchronize the clocks (NTP) of the host that logged the error and the host that issued the certificate. If the clocks are correct now, wait${e.validity === undefined ? "" : ` until ${formatDate(e.validity.limit)}`} or reissue the certificate. The certificate has not expired.`,
  }),
  "missing-key-identifier": () => ({
    cause:
      "the server's certificate or its CA lacks a key identifier, which strict clients such as Python 3.13 require",
    fix: "Renew the CA with its existing key and a subject key identifier, reissue the server's certificate, and give the client the new CA certificate.",
  }),
  "bad-signature": () => ({
    cause:
      "the client cannot verify the signature of the server's certificate: the certificate has the same subject as its CA, or the client trusts another CA with that name",
    fix: "Compare the certificate's subject with its issuer. If they are equal, reissue the certificate with another subject. Otherwise give the client the current CA certificate.",
  }),
  "valid-credentials": (e) => ({
    cause: `${certificate(e)} is rejected, although it is valid and was loaded; the cause is on another node`,
    fix: `Check the same certificate on the other control-plane nodes, and ${trust[e.holder]} on the node that rejects it. This node's certificate needs no renewal.`,
  }),
  "other-kubeconfig": () => ({
    cause:
      "kubectl's credentials are rejected, although this node's kubeconfigs are valid; kubectl probably reads another kubeconfig",
    fix: reissue.kubeconfig,
  }),
  "self-signed-kubelet": () => ({
    fix: "Set serverTLSBootstrap: true in each kubelet's configuration, restart the kubelet, and approve its CSR. On a kubeadm cluster, perennial csr migrate-kubelets does this on all nodes. The less secure alternative for metrics-server is --kubelet-insecure-tls.",
  }),
  "bootstrap-token": () => ({
    fix: "Put a new token into the file that the kubelet's --bootstrap-kubeconfig names, and restart the kubelet. The kubelet then creates its own kubeconfig.",
  }),
  "anonymous-denied": () => ({
    fix: "Join with a discovery file that contains credentials. Token discovery needs anonymous access, which --anonymous-auth=false or the field anonymous of an AuthenticationConfiguration disables. A new token alone does not help.",
  }),
  "stale-process": (e) => ({
    cause: `${certificate(e)} is valid on disk; a running process, here or on another control-plane node, may still present the old one`,
    fix: `Restart ${e.holder.startsWith("apiserver-") || e.holder === "api-server" ? "kube-apiserver" : "the process that uses the certificate"} on every control-plane node, one at a time. For a static pod, stop its container: deleting the pod with kubectl does not restart the container. Check that the certificates on the other nodes were renewed too.`,
  }),
  "missing-name": (e) => ({
    cause: `${certificate(e)} lacks ${e.name ?? "the name that the client connects to"} in its subject alternative names`,
    fix: `${e.holder === "kubelet-server" ? "If the node's address changed, move the node with perennial change-address, restore the old address" : "Connect to a name or address that the certificate lists"}, or add ${e.name ?? "the name"} to the certificate. ${reissue[e.holder]}${e.holder === "api-server" ? sanSettings : ""}`,
  }),
  "missing-client-usage": (e) => ({
    cause: `${certificate(e)} lacks the clientAuth extended key usage`,
    fix: `The certificate needs clientAuth.${e.holder.startsWith("etcd-") ? " etcd's own serving and peer certificates need both serverAuth and clientAuth." : ""} ${reissue[e.holder]}`,
  }),
  "missing-server-usage": (e) => ({
    cause: `${certificate(e)} lacks the serverAuth extended key usage`,
    fix: `A server's certificate needs serverAuth, and a client's certificate needs clientAuth. ${reissue[e.holder]}`,
  }),
  expired: (e) => ({
    cause: `${certificate(e)} has expired${e.validity === undefined ? "" : ` (${formatDate(e.validity.limit)})`}`,
    fix: `${reissue[e.holder]} If the certificate was already renewed, a running process or a copied file still has the old certificate.`,
  }),
  "outside-validity": (e) => ({
    cause: `${certificate(e)} has expired, or a clock is wrong; the log line contains no dates`,
    fix: `First check the clocks of the client and the server. If both are correct, the certificate has expired. ${reissue[e.holder]}`,
  }),
  "unknown-issuer": (e) => ({
    cause: `${certificate(e)} is signed by a CA that the other end does not trust`,
    fix: `The CA that signed the certificate has to be in ${trust[e.holder]}. Replace the certificate or the trusted CA, whichever is outdated, and restart the program that has loaded it.${otherIssuers[e.holder] ?? ""}`,
  }),
  "mismatched-key": ({ name }) => ({
    fix: `Restore the key that belongs to ${name ?? "the certificate"}, or reissue the certificate and key together, then restart the program. In a chain, the leaf certificate has to come first. For a CA, restore the original certificate and key.`,
  }),
  "unreadable-file": () => ({
    fix: "Check that the file or Secret is not empty, truncated or encrypted, and holds PEM. Fields that end in -data must contain PEM that is base64-encoded exactly once. Restore or reissue a damaged certificate or key.",
  }),
  "missing-file": ({ name }) => ({
    fix: `Check the path and the volume mount of ${name ?? "the file"}. A leaf certificate can be reissued. A CA or service-account key has to be restored from another control-plane node or a backup.`,
  }),
  "kubelet-bootstrap": () => ({
    fix: `If the node has already joined the cluster, the kubelet's client certificate is expired, missing or damaged. ${reissue["kubelet-client"]}`,
  }),
  "component-user": () => ({
    fix: "Use the admin kubeconfig of a control-plane node, or create one for this person with perennial kubeconfig issue. Check KUBECONFIG too. Do not grant the component more permissions.",
  }),
  "address-unavailable": ({ name }) => ({
    fix: `Restore the address if no other machine has it. Otherwise, move the running node with perennial change-address ${name ?? "OLD"}=NEW, which also restarts its components. A renewal alone does not help.`,
  }),
  "node-name": () => ({
    fix: "If the certificate was copied from another node, move it aside and renew from a control-plane node. If this host was renamed, restore the host name or set --hostname-override to the name in the certificate. To keep the new name, join the node to the cluster again with that name.",
  }),
  loopback: () => ({
    fix: "Restart kube-apiserver on each control-plane node, one at a time. kube-apiserver creates the loopback certificate at startup, so no file needs renewal.",
  }),
  "clocks-differ": () => ({ fix: "Synchronize the clocks of all nodes (NTP) before you renew anything." }),
  "token-signature": () => ({
    fix: "Every control-plane node needs the same service-account key pair. If the key was replaced on purpose, delete the old token Secrets and restart the pods that use them.",
  }),
  "token-stale": () => ({
    fix: "Restart the pod that holds the token, or give the external client a new token. If the error recurs, upgrade the client so that it rereads its token file. No certificate needs renewal.",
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
    cause: `the peer rejects ${certificate(e)}; only the peer's log has the reason`,
    fix: `Check that the certificate is present and current, has the right names and usages, and is signed by the CA in ${trust[e.holder]}.`,
  }),
};
