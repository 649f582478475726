// English: findings about the files that the search finds.
import { formatDate } from "../../time.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

const faults = {
  damaged: "is empty, damaged or a dangling link",
  "other-issuer": "was signed by another CA with the same name as the cluster's, so the cluster rejects it",
  expired: "has expired",
  key: "has a key file that is damaged or belongs to another certificate",
  missing: "does not exist, although its key does",
  reference: "refers to a client certificate that does not exist",
};

const limits = {
  unreadable: "it could not be read",
  network: "it is on a network file system, where a read can hang",
  entries: "it has too many entries",
  depth: "its directories are nested too deeply",
  files: "it has too many certificate files",
  keystore: "Perennial does not read keystores",
};

const kinds = {
  calico: "Calico's client certificate for etcd",
  inline: "a certificate of the cluster inside a configuration file",
  "inline-ca": "a copy of a cluster CA inside a configuration file",
  bundled: "a certificate that is not the first in its file",
  der: "a certificate in DER format",
  "der-ca": "a copy of the cluster's CA in DER format",
  intermediate: "an intermediate CA",
  "of-intermediate": "signed by an intermediate CA",
};

const orMove = "If the file is unused, move it to a directory named old, which Perennial ignores";

export const foundFilesWords = {
  findings: {
    "ca-copy-outdated": {
      meaning: "A file, such as one in the system's trust store, has an older certificate of a cluster CA.",
      message: ({ params, at }) =>
        `${params.path} has an older certificate of CA ${params.authority}, which ${params.notAfter < at ? "expired" : "expires"} on ${formatDate(params.notAfter)}`,
      actions: {
        "update-ca-copy": "update the copy, and then restart the programs that read it",
        "edit-ca-copy": (p: Texts<"path" | "source">) =>
          `replace the old CA certificate in ${p.path} with the one in ${p.source}, and then restart the programs that read it`,
        "restart-plugin-for-ca": (p: Texts<"path">) =>
          `restart the network plugin's pod on this node, which writes ${p.path} when it starts. If it takes the CA from a Secret, update that first`,
        "regenerate-trust-store":
          "regenerate the system's CA bundle, and then restart the programs that use it to reach the cluster",
      },
    },
    "found-certificate-due": {
      meaning: "A certificate of the cluster that Perennial does not renew has expired or expires soon.",
      message: ({ params, at }) =>
        `${params.path} (${kinds[params.kind]}) ${params.notAfter < at ? "expired" : "expires"} on ${formatDate(params.notAfter)}`,
      actions: {
        "renew-calico-secret": `put a valid certificate and key in Calico's Secret (usually calico-etcd-secrets), and restart this node's calico-node pod, which copies them to the node. ${orMove}`,
        "paste-ca": (p: Texts<"path">) =>
          `once the CA is renewed, replace its old certificate in ${p.path}, and restart the programs that read the file. ${orMove}`,
        "convert-ca":
          "once the CA is renewed, convert its certificate (replace CA with that file), and restart the programs that read the copy",
        "reissue-with-cluster-ca": (p: Texts<"path">) =>
          `the administrator who has the key of the cluster's CA has to reissue ${p.path}. ${orMove}`,
        "reissue-with-intermediate": (p: Texts<"path">) =>
          `the administrator of the intermediate CA has to reissue ${p.path}. ${orMove}`,
      },
    },
    "found-file-unusable": {
      meaning: "A file next to the cluster's certificates cannot work. No Kubernetes component uses it.",
      message: ({ params }) =>
        `${params.path} ${faults[params.fault]}; ${params.owner === undefined ? "no Kubernetes component uses it" : `it is the installer's copy of a certificate of ${params.owner}`}`,
      many: (views) =>
        `${views.length} copies of other nodes' etcd certificates have expired or have another issuer, and the installer may distribute them again`,
      actions: {
        "restore-ca-copy":
          "other nodes have a copy of the CA at this path; restore it, and restart the programs that read it",
        "replace-found-file": (p: Texts<"path">) =>
          `if a program needs ${p.path}, its administrator has to restore or reissue the file, and restart the program. Otherwise, move the file to a directory named old, which Perennial ignores`,
        "restore-lost-certificate": (p: Texts<"path">) =>
          `if a program needs ${p.path}, copy it and its key from a node with the same pair, or have the installer issue it again. Otherwise, move the key to a directory named old`,
        "update-installer-copy": (p: Texts<"owner">) =>
          `copy the current certificates and keys from ${p.owner}. A renewal does that if its cluster file lists both nodes, and this one has the CA's key. If ${p.owner} has left the cluster, move its files to a directory named old`,
      },
    },
    "search-incomplete": {
      meaning: "The search for certificates reached one of its limits, or could not read a file.",
      message: ({ params }) =>
        `${params.path} was not fully searched for certificates: ${limits[params.limit]}`,
      many: (views) => `${views.length} paths could not be read, and were not searched for certificates`,
      actions: {
        "inspect-unsearched": "if a certificate of the cluster is stored there, check it directly",
        "list-keystore": "check its expiry dates with keytool or openssl",
      },
    },
  },
} satisfies TopicWords;
