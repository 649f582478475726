// English: the output and the errors of `kubeconfig refresh` and `kubeconfig issue`.
import { formatDate } from "../../time.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const accessEn = {
  context: (name: string, path: string) => `Context ${name} in ${path}:`,
  otherServer: (command: string) => `Server: unchanged, but the nodes use another. To use theirs: ${command}`,
  caKept: "CA: unchanged",
  caUpdated: "CA: update",
  kept: {
    current: "Certificate: up to date",
    "lifetime-unknown":
      "Certificate: unchanged, because it is valid and its lifetime is unknown; to refresh it early, add --validity",
    "no-certificate": "Credentials: unchanged, because the user has no client certificate",
    component: "Certificate: unchanged, because it belongs to a Kubernetes component",
  },
  credentials: (subject: string, notAfter: number) =>
    `Certificate: replace with ${subject}, valid until ${formatDate(notAfter)}`,
  source: {
    copy: "Source: a copy of the administrator's credentials on the node",
    sign: "Source: newly signed; only a rotation of the CA can revoke it",
  },
  mayBeTemporary:
    "Warning: the old lifetime is unknown. If this is temporary access and not a copy of admin.conf, use --validity instead",
  newUser: (name: string) => `User: add ${name}, because the present entry may belong to another cluster`,
  tested: "The API server accepts the new settings.",
  unchanged: "Nothing was changed.",
  confirm: "Write the kubeconfig? Only 'yes' will be accepted to continue: ",
  replaced: (path: string, backup: string) => `Updated ${path}. The previous file is ${backup}.`,
  restricted: (path: string) =>
    `Set the mode of ${path} to 0600, because other users could have read its new private key.`,
  missingSan: (host: string, command: string) =>
    `the API server's certificate does not include ${host}, so kubectl will reject this server. To add the name: ${command}`,
  serverUnchecked: "Not checked: whether the API server's certificate includes this server's name.",
  toStdout: "the kubeconfig to standard output",
  issuing: (p: Texts<"user" | "groups" | "server"> & { readonly notAfter: number }) =>
    `User: ${p.user}; groups: ${p.groups}; valid until: ${formatDate(p.notAfter)}; server: ${p.server}`,
  irrevocable: "A client certificate cannot be revoked, except by rotating the CA.",
  signed: {
    node: "The certificate is recorded on the control plane.",
    csr: "The certificate was signed through the CSR API, and is not recorded on the nodes.",
  },
  issued: (path: string, notAfter: number) =>
    `Wrote ${path}, valid until ${formatDate(notAfter)}. Grant its permissions with role bindings.`,
  afterRenewal: (command: string) => `To update a kubeconfig outside the nodes, run there: ${command}`,
  afterRenewalOnNode: (command: string) =>
    `To update a kubeconfig outside the nodes, create a cluster file that reaches them over SSH, and run there: ${command}`,
};

export const accessWords = {
  errors: {
    "access-refused": {
      meaning: "A kubeconfig was not refreshed or issued.",
      message: ({ why, name, notAfter = 0, contexts = [], typo }) =>
        ({
          "no-context": `no matching context in ${name} trusts a known CA of this cluster`,
          empty: `${name} is empty, or defines no contexts`,
          "context-unknown": `context ${name} does not exist; the contexts are: ${contexts.join(", ")}`,
          "cluster-undefined": `context ${name} refers to a cluster that the kubeconfig does not define`,
          "foreign-user": `the client certificate of context ${name} is not signed by a known CA of this cluster`,
          "shared-user": `context ${name} shares its user with another cluster, and that entry has further settings`,
          "not-editable": `${name} cannot be edited without changing other values`,
          changed: `${name} was changed by another program, and was not replaced`,
          locked: `the kubeconfig is locked by ${name}`,
          "no-ca": `no control-plane node has a valid certificate of CA ${name}`,
          "ca-differs": `the control-plane nodes have different keys for CA ${name}`,
          "retired-user": `the certificate of context ${name} is from a CA that the cluster no longer trusts, and may have been revoked or forged`,
          "no-ca-key": `no node that was read has the CA key ${name}`,
          "name-invalid": `"${name}" is not a valid user or group name`,
          "name-reserved": `${name} is reserved for Kubernetes, and may grant access that you cannot withdraw`,
          "name-is-list": `"${name}" looks like a list, but would be signed as one name`,
          "name-mistyped": `"${name}" begins with - or =, looks like a certificate subject, or contains a quotation mark or a full-width character`,
          "reserved-group": `the certificate of context ${name} has a name that begins with system: or kubeadm:, and may grant access that you cannot withdraw`,
          "lifetime-unknown": `the certificate of context ${name} must be replaced, but its lifetime is unknown: its start date may be that of the CA`,
          "outlives-ca": `${name} exceeds the remaining lifetime of the CA, which expires on ${formatDate(notAfter)}`,
          "too-short": `${name} must be at least 10 minutes`,
          "too-long": `the cluster signed a longer lifetime than requested for ${name}, so the key was discarded`,
          "no-server": `the kubeconfig for ${name} needs the API server's HTTPS URL${typo === undefined ? "" : `; ${typo}`}`,
          "not-signed": `the cluster returned no usable certificate for ${name}`,
          exists: `${name} already exists`,
        })[why],
      actions: {
        "access-no-context":
          "if the CA was replaced and its runs were pruned, name the context with --context",
        "access-empty": "select another file with --kubeconfig, or issue a new kubeconfig",
        "access-context-unknown":
          "specify one of them with --context, or omit --context to refresh every context of this cluster",
        "access-cluster-undefined":
          "correct the context's cluster field, or add the file that defines the cluster to KUBECONFIG",
        "access-foreign-user":
          "issue a new kubeconfig for this user, or select another context with --context",
        "access-shared-user": "give this context its own user entry, then repeat the command",
        "access-not-editable":
          "save it as one UTF-8 document without aliases or repeated keys, then repeat the command",
        "access-changed": "repeat the command",
        "access-locked": "if no kubectl is running, remove the lock file and repeat the command",
        "access-no-ca": "use a control-plane node or a cluster file, and renew the CA if it has expired",
        "access-ca-differs": "check the cluster, and repair the node that has the wrong CA",
        "access-retired-user":
          "if this user should still have access, name the context with --context and review its groups",
        "access-no-ca-key": "use a control-plane node, or have your external CA sign the certificate",
        "access-name-invalid": "use 1 to 64 printable characters, without surrounding spaces",
        "access-name-reserved": "choose another name and bind a role to it, or add --allow-reserved",
        "access-name-is-list":
          "repeat --group for each group, as in --group ops --group dev; if this is one name, add --literal-names",
        "access-name-mistyped": "correct the name; if it is intended, add --literal-names",
        "access-reserved-group":
          "if this user should keep that access, name the context with --context and add --allow-reserved",
        "access-lifetime-unknown":
          "name the context with --context and specify the new lifetime, such as --validity 8h",
        "access-outlives-ca": "specify a shorter --validity, or renew the CA first",
        "access-too-short": "specify a longer --validity; m means minutes",
        "access-too-long": "before Kubernetes 1.22, sign with a cluster file instead of a kubeconfig",
        "access-no-server": "specify --server https://HOST:PORT",
        "access-not-signed":
          "check that the controller-manager is running; some managed clusters sign no client certificates",
        "access-exists": "specify a new file with --out",
      },
    },
    "kubeconfig-test-failed": {
      meaning: "The refreshed kubeconfig does not work, so it was not written.",
      message: (p) =>
        `failed to connect to ${p.server} with the refreshed context ${p.context}: ${p.reason}; nothing was changed`,
      actions: {
        "access-set-server":
          "if the endpoint has changed, use the server of the nodes, then repeat the refresh",
        "access-check-server":
          "make sure that this server is running, belongs to the cluster and can be reached from here, or select another context with --context",
      },
    },
  },
} satisfies TopicWords;
