// English: findings about kubeconfigs and other copies on a node.
import { isExpired } from "../../../core/model/pki/validity.ts";
import { withoutNode } from "../../text/group-across-nodes.ts";
import { formatDate, formatDay } from "../../time.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

function expiry(notAfter: number, at: number): string {
  return `${isExpired({ notAfter }, at) ? "expired" : "expires"} on ${formatDay(notAfter)}`;
}

export const kubeconfigsWords = {
  findings: {
    "kubeconfig-authority-differs": {
      meaning:
        "The kubeconfig trusts a CA other than the node's CA, or contains a version of the node's CA certificate that is not valid now.",
      message: ({ params }) =>
        params.startsAt !== undefined
          ? `${params.path} contains a certificate of CA ${params.authority} that is not valid until ${formatDate(params.startsAt)}; clients that use this kubeconfig reject the API server`
          : params.endedAt === undefined
            ? `${params.path} trusts a different CA than this node's CA ${params.authority}; clients that use this kubeconfig reject the API server`
            : `${params.path} contains the previous certificate of CA ${params.authority}, which expired on ${formatDate(params.endedAt)}; clients that use this kubeconfig reject the API server`,
    },
    "user-certificate-issued": {
      meaning: "A user has a valid client certificate that Perennial signed with the cluster CA.",
      message: ({ params: p }) =>
        `${p.by} issued a certificate for ${p.subject}, which depends on CA ca and is valid until ${formatDate(p.notAfter)}`,
      actions: { "refresh-after-rotation": "refresh this user's kubeconfig if you rotate the CA" },
    },
    "context-missing": {
      meaning: "The kubeconfig's `current-context` does not match any of its contexts.",
      message: ({ params }) =>
        `current-context of ${params.path} does not match any of its contexts: kubectl and other clients cannot find a server or user in this file`,
      actions: {
        "list-contexts": "list the contexts in the kubeconfig",
        "use-context":
          "set current-context to an existing context, then restart the processes that read the file",
      },
    },
    "kubeconfig-of-older-cluster": {
      meaning: "The kubeconfig is left over from an earlier cluster on this node.",
      message: ({ params }) =>
        `${params.path} is from a previous cluster: its CA and client certificate do not belong to this cluster, so kubectl cannot connect with this kubeconfig`,
      actions: {
        "overwrite-kubeconfig":
          "if the file's owner administers this cluster, replace the file with the admin kubeconfig",
        "refresh-context":
          "to update only this cluster's entry, use Perennial's kubeconfig refresh command with --context",
        "reissue-user-credentials": (p: Texts<"path">) =>
          `if the owner of ${p.path} needs access, create new credentials for that person in the same way as the old ones. Otherwise, remove the entry`,
        "issue-user-kubeconfig": (p: Texts<"path">) =>
          `if the owner of ${p.path} needs access, create credentials for that person on a control-plane node, with Perennial's kubeconfig issue command and a --validity such as 365d. Otherwise, remove the entry`,
        "export-kubeconfig":
          "the kubeconfig also has other entries, so do not overwrite it. To use the current cluster's kubeconfig instead",
      },
    },
    "kubeconfig-of-component": {
      meaning: "A user's default kubeconfig authenticates as a node or a control-plane component.",
      message: ({ params }) =>
        `${params.path} authenticates as ${params.user}, so most kubectl commands are forbidden`,
    },
    "kubeconfig-wrong-server-name": {
      meaning: "A user's kubeconfig reaches the API server under a name that the server's certificate lacks.",
      message: ({ params }) =>
        `${params.path} expects the name ${params.host}, which is not in the API server's certificate; clients that use this kubeconfig reject the API server`,
      actions: {
        "correct-server-name": (p: Texts<"path" | "host">) =>
          `in ${p.path}, replace ${p.host} with the server address of the admin kubeconfig, then restart any program that has loaded the file`,
      },
    },
    "kubeconfig-settings-conflict": {
      meaning: "A user's kubeconfig has two settings that cannot be combined.",
      message: ({ params }) =>
        `${params.path} sets both ${params.setting} and ${params.other}; kubectl and other clients reject this combination`,
      actions: {
        "remove-kubeconfig-setting": (p: Texts<"path" | "setting">) =>
          `remove ${p.setting} from ${p.path}, then restart any program that has loaded the file`,
      },
    },
    "kubeconfig-without-tls": {
      meaning: "A user's kubeconfig connects to the API server's TLS port with plain HTTP.",
      message: ({ params }) =>
        `the server URL in ${params.path} begins with http://, but the API server accepts only TLS on that port`,
      actions: {
        "use-https-server": (p: Texts<"path">) =>
          `in ${p.path}, replace http:// with https://, then restart any program that has loaded the file`,
      },
    },
    "kubeconfig-without-client-auth": {
      meaning: "The client certificate in a user's kubeconfig lacks the clientAuth extended key usage.",
      message: ({ params }) =>
        `the client certificate of ${params.path} lacks the clientAuth extended key usage; the API server rejects it`,
    },
    "kubeconfig-wrong-signer": {
      meaning:
        "The client certificate in a user's kubeconfig is signed by another CA of the cluster, such as etcd's.",
      message: ({ params }) =>
        `the client certificate of ${params.path} is signed by ${params.authority} instead of the cluster CA; the API server rejects it`,
    },
    "kubeconfig-rejects-server": {
      meaning: "A user's kubeconfig for this cluster has no valid certificate of the cluster CA.",
      message: ({ params }) =>
        `${params.path} has no valid certificate of this cluster's CA; clients that use this kubeconfig reject the API server`,
      actions: {
        "embed-cluster-ca":
          "embed the current CA certificate, then restart any program that has loaded the kubeconfig",
      },
    },
    "kubelet-client-no-link": {
      meaning:
        "The kubelet's client certificate is a regular file instead of a symbolic link, so the kubelet does not rotate it.",
      message: ({ params }) =>
        `${params.path} is a regular file, but the kubelet expects a symlink: the kubelet will not rotate this certificate`,
      actions: {
        "link-kubelet-client":
          "replace the kubelet's client certificate file with a symlink to a timestamped file, as the kubelet does",
      },
    },
    "server-has-moved": {
      meaning: "The kubeconfig points to a former address of the node.",
      message: ({ params }) =>
        `${params.path} points to ${params.former}, a previous address of this node; the API server is now at ${params.now}`,
      many: (views) =>
        `${views.length} kubeconfigs point to ${views[0].params.former}, a previous address of this node; the API server is now at ${views[0].params.now}`,
      actions: {
        "replace-server": (p: Texts<"former">) =>
          `unless ${p.former} is now a load balancer's address, update the server address in the kubeconfig, then restart the process that reads the kubeconfig`,
      },
    },
    "trusted-file-differs": {
      meaning: "The kubeconfig refers to a CA file that contains no valid certificate of the node's CA.",
      message: ({ params }) =>
        `${params.path} trusts ${params.found}, which contains no valid certificate of this node's CA; clients that use this kubeconfig reject API server certificates signed by this node's CA`,
      actions: {
        "set-trusted-ca": (p: Texts<"wanted" | "path">) =>
          `if the API server's certificate is signed by this node's CA, set certificate-authority to ${p.wanted} in ${p.path}, and restart the process that reads the kubeconfig`,
      },
    },
    "kubelet-embedded": {
      meaning:
        "The kubelet's kubeconfig embeds its client certificate, so certificate rotation does not update the kubeconfig.",
      message: ({ params }) =>
        params.isRotationOff
          ? `${params.path} embeds the kubelet's certificate, and the kubelet does not rotate certificates`
          : `${params.path} embeds the kubelet's certificate, so certificate rotation does not update it`,
      actions: {
        "renew-with-others":
          "no separate action is needed: a renewal of the cluster includes this certificate",
        "renew-once-expired":
          "renew the certificate that is embedded in the kubelet's kubeconfig if it expires",
        "use-rotated-client": (p: Texts<"path">) =>
          `to use the rotated certificate, set client-certificate and client-key to ${p.path} in the kubeconfig, then restart the kubelet`,
      },
    },
    "credential-without-certificate": {
      meaning: "The kubeconfig does not use a client certificate, so there is nothing to renew.",
      message: ({ params }) =>
        params.kind === "no credential"
          ? `${params.path} contains no credentials: nothing to renew`
          : `${params.path} authenticates with ${params.kind}, not with a certificate: nothing to renew`,
      actions: {
        "restore-if-needed": "if the file is needed, restore it from a backup or recreate it",
        "watch-credential": (p: Texts<"kind">) =>
          `if the ${p.kind} has an expiry date, monitor it in the system that issues it`,
      },
    },
    "replica-differs": {
      meaning:
        "A copy of a certificate or kubeconfig contains a different certificate than the original file.",
      message: ({ params, node, at, path, entry }) =>
        entry.startsWith("clusters/")
          ? `${path} contains the previous certificate of CA ${withoutNode(params.original, node)}, which ${expiry(params.notAfter, at)}; after that date, clients that use the file reject the API server`
          : `this copy differs from the original certificate: the copy ${expiry(params.notAfter, at)}, and ${withoutNode(params.original, node)} ${expiry(params.originalNotAfter, at)}; clients of the copy use ${params.notAfter < params.originalNotAfter ? "an outdated" : "a different"} certificate`,
      many: (views) =>
        `${views.length} certificate copies differ from the originals, so their clients use outdated certificates`,
      actions: {
        "update-copy": "update the outdated copy of the certificate",
      },
    },
    "copy-of-nothing": {
      meaning:
        "A kubeconfig contains a client certificate that is not a copy of any certificate that Perennial renews, so the kubeconfig is not updated.",
      message: ({ params, path }) =>
        params.user !== undefined
          ? `${path} authenticates as user ${params.user}, with a certificate from the cluster CA`
          : params.isOtherCluster
            ? `${path} contains a client certificate for ${params.subject} that belongs to another cluster`
            : `${path} contains a client certificate for ${params.subject} that is not a copy of any known certificate; Perennial does not update this certificate`,
      actions: {
        "name-user-when-due":
          "a renewal includes this certificate only if you specify it on the command line",
        "reissue-or-remove-user": (p: Texts<"path">) =>
          `if the certificate is needed, have its issuer renew it; otherwise, remove its user entry from ${p.path}`,
      },
    },
  },
} satisfies TopicWords;
