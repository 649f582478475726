// English: findings about copies, files and permissions.
import { withoutNode } from "../../group-across-nodes.ts";
import { formatDate, formatDay } from "../../time.ts";
import type { FindingMessages } from "../types.ts";
import { isExpired } from "../../../core/model/validity.ts";

type Codes =
  | "replica-differs"
  | "copy-of-nothing"
  | "service-account-pair-differs"
  | "kubelet-embedded"
  | "mode-too-open"
  | "owner-unexpected"
  | "link-leaves-tree"
  | "left-over-temporary"
  | "name-not-utf8"
  | "holds-system-masters"
  | "lives-for-decades"
  | "key-in-clear"
  | "authority-shared"
  | "externally-managed"
  | "external-etcd"
  | "trusted-file-differs"
  | "etcd-unit-unclear"
  | "credential-without-certificate";

function ends(notAfter: number, at: number): string {
  return `${isExpired({ notAfter }, at) ? "ended" : "ends"} ${formatDay(notAfter)}`;
}

export const findingsCopies = {
  "replica-differs": ({ params, node, at, path, entry }) =>
    entry.startsWith("clusters/")
      ? `${path} holds the certificate that CA ${withoutNode(params.original, node)} had before, which ${ends(params.notAfter, at)}; from then on clients that use it reject the API server`
      : `the copy holds a certificate that ${ends(params.notAfter, at)}, its original ${withoutNode(params.original, node)} one that ${ends(params.originalNotAfter, at)}; clients of the copy use ${params.notAfter < params.originalNotAfter ? "an old" : "another"} one`,
  "copy-of-nothing": ({ params, path }) =>
    `${path} holds a client certificate of ${params.subject} that no known original has; nothing keeps it up to date`,
  "service-account-pair-differs": ({ params }) =>
    `service account key ${params.path} does not match its other half or the other nodes; tokens signed by one API server are refused by another`,
  "trusted-file-differs": ({ params }) =>
    `${params.path} trusts ${params.found}, which holds no valid certificate of this node's CA; its user refuses an API server of that CA`,
  "kubelet-embedded": ({ params }) =>
    `${params.path} holds the kubelet's certificate itself, so the kubelet's rotation does not reach it (kubeadm before 1.17)`,
  "mode-too-open": ({ params }) =>
    `${params.path} has mode ${params.mode}, at most ${params.atMost} is right; others can read what is in it`,
  "owner-unexpected": ({ params }) =>
    `${params.path} belongs to uid ${params.uid}, gid ${params.gid} instead of root`,
  "link-leaves-tree": ({ params }) =>
    `${params.path} leads to ${params.target}, outside the tree that is managed; it is not written`,
  "left-over-temporary": ({ params }) =>
    `${params.path} is left over from a run that was cut off; it may hold a private key`,
  "name-not-utf8": ({ params }) =>
    `the name of ${params.path} is not UTF-8 (its bytes are shown as \\xNN): the file was not read and is never written`,
  "holds-system-masters": ({ params }) =>
    `${params.subject} is in system:masters until ${formatDate(params.notAfter)}: full rights that no RBAC rule can take away`,
  "lives-for-decades": ({ params }) =>
    `valid until ${formatDay(params.notAfter)}: a stolen key stays good for as long, since Kubernetes asks no revocation list`,
  "key-in-clear": ({ params }) =>
    `the private key in ${params.path} is stored unencrypted in a ${params.store === "configmap" ? "ConfigMap, which every user who may view the namespace can read" : "database, and in each of its backups"}`,
  "authority-shared": ({ params }) =>
    `the same CA key signs for ${params.clusters.join(", ")}: an administrator of one cluster is an administrator of all`,
  "externally-managed": ({ params }) =>
    `the private key of CA ${params.authority} is not on this node: what it signed is renewed where the key is kept`,
  "external-etcd": ({ params }) =>
    params.source.startsWith("http://")
      ? `etcd is reached without TLS (${params.source}): no certificate of it is in this answer`
      : `etcd does not run on this node (${params.source}): its certificates are not in this answer`,
  "etcd-unit-unclear": ({ params }) =>
    `systemd runs etcd here (${params.path}), and which certificates it has cannot be told: ${params.reason}; they are not in this answer`,
  "credential-without-certificate": ({ params }) =>
    params.kind === "no credential"
      ? `${params.path} holds no credential at all: nothing here to renew`
      : `${params.path} logs in by ${params.kind}, not by a certificate: nothing here to renew`,
} satisfies FindingMessages<Codes>;
