// English: findings about certificates and processes that Perennial cannot read or renew.
import { formatDate, spanEn } from "../../time.ts";
import { renewsEn } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const unmanagedWords = {
  findings: {
    "renewed-elsewhere": {
      meaning: "The distribution manages this node's certificates, so Perennial only reports them.",
      message: ({ params: { owner } }) =>
        `this node is managed by ${owner.title}: its certificates are renewed by ${renewsEn(owner)}; Perennial only checks them${owner.leftover === undefined ? "" : `; this node is set up only as an agent, so the unused server certificates in ${owner.leftover} are not checked`}`,
      actions: {
        "check-stale-copies": (p: { readonly places: readonly string[] }) =>
          `the distribution's own renewal procedure does not update the following locations, so check them afterwards: ${p.places.join(", ")}`,
      },
    },
    "named-unread": {
      meaning: "A file that a process's flags or configuration refer to could not be read.",
      message: ({ params }) =>
        `failed to read ${params.path}, which ${params.process} uses (${params.field} in ${params.source}): ${params.reason}; the file was not checked`,
      actions: {
        "path-only-in-process":
          "the certificate's path is accessible only to the process that uses it. To let Perennial check the expiry date, store the certificate at a regular path on the node",
        "restore-or-unname": (p: Texts<"consumer" | "source">) =>
          `if ${p.consumer} needs the file, restore it from a backup or another node before the next restart; otherwise, remove its path from ${p.source}`,
      },
    },
    "directory-not-searched": {
      meaning: "A directory could not be listed, so further certificates or processes may go unnoticed.",
      message: ({ params }) =>
        `failed to list ${params.path}: ${params.reason}; the directory was not searched for certificates or the programs that use them`,
      actions: {
        "make-directory-readable": "make the directory readable or run as root, then repeat the command",
      },
    },
    "process-unclear": {
      meaning: "The certificates of etcd or another process cannot be determined from its systemd unit.",
      message: ({ params }) =>
        `failed to determine the certificates of ${params.process} from ${params.path}: ${params.reason}; the certificates were not checked`,
    },
    "manifest-missing": {
      meaning:
        "The static pod manifest of a required component is missing. If a copy is found, a renewal on the running node restores it before any restart.",
      message: ({ params }) =>
        `${params.component} has no manifest: ${params.path} is missing, and ${params.neededBy} needs ${params.component} on this node${params.found === null ? "" : `; a manifest was found at ${params.found}`}`,
      actions: {
        "move-manifest-back": "first move the static pod manifest back to the kubelet's manifest directory",
      },
    },
    "manifest-copied": {
      meaning: "Two manifests define the same static pod, so the kubelet may run the outdated one.",
      message: ({ params }) =>
        `${params.path} defines the same pod as ${params.original}: the kubelet loads every file in this directory except dotfiles, so it may run the outdated manifest`,
    },
    "pod-loses-certificate": {
      meaning:
        "A static pod, such as kube-vip, authenticates with a certificate that is due for renewal. A renewal restarts the pod.",
      message: ({ params, at }) =>
        `static pod ${params.pod} authenticates with ${params.certificate}, which ${params.notAfter < at ? "expired" : "expires"} on ${formatDate(params.notAfter)}: ${params.holdsAddress ? "without a valid certificate, the API server's virtual IP or load balancer is unavailable" : "without a valid certificate, the pod does not work"}`,
      actions: {
        "restart-pod":
          "if the renewal did not restart the pod, restart its container so that it loads the renewed certificate",
      },
    },
    "rotation-off": {
      meaning:
        "The kubelet does not rotate its client certificate, because `rotateCertificates` is not enabled.",
      message: ({ params, at }) =>
        `the kubelet does not renew this certificate: rotateCertificates is not set in the kubelet's configuration; the node will lose access to the cluster in ${spanEn(params.notAfter - at)}`,
      actions: {
        "enable-rotation":
          "to enable automatic rotation, set rotateCertificates: true in the kubelet's configuration and restart the kubelet",
      },
    },
    "rotation-overdue": {
      meaning:
        "The kubelet has not rotated its certificate, although less than 10% of the certificate's lifetime remains.",
      message: () =>
        "less than 10% of this certificate's lifetime remains, and the kubelet has not renewed it: the kubelet's CSRs are failing or have not been approved",
      actions: {
        "list-csrs": "as an administrator of this cluster, check for pending CSRs",
        "read-rotation-log": "find out why the kubelet's certificate rotation failed",
      },
    },
    "externally-managed": {
      meaning: "The CA's private key is not on this node.",
      message: ({ params }) =>
        params.isWorker
          ? `the private key of CA ${params.authority} is not on this node, which is normal for a worker: its certificates are signed on the control plane`
          : `the private key of CA ${params.authority} is not on this node: the certificates of this CA must be signed externally (external CA)`,
      many: (views) => {
        if (views.every(({ params }) => params.isWorker))
          return "the private keys of the CAs are not on these nodes, which is normal for workers: their certificates are signed on the control plane";
        const names = new Set(views.map(({ params }) => params.authority));
        return names.size === 1
          ? `the private key of CA ${views[0].params.authority} was not found on any checked node: an external CA holds it, or it is lost`
          : `the private keys of ${names.size} CAs were not found on any checked node: external CAs hold them, or they are lost`;
      },
    },
    "external-etcd": {
      meaning: "etcd runs on other hosts or without TLS, so no etcd server certificates were checked.",
      message: ({ params }) =>
        params.source.startsWith("http://")
          ? `the connection to etcd does not use TLS (${params.source}): no etcd certificates were checked`
          : `etcd does not run on this node (${params.source}): etcd's certificates were not checked`,
      actions: {
        "no-tls-to-renew": "a connection without TLS has no certificates to renew",
        "check-etcd-hosts": "to check etcd's certificates, run on each etcd host",
      },
    },
    "etcd-unit-unclear": {
      meaning: "The certificates of etcd or another process cannot be determined from its systemd unit.",
      message: ({ params }) =>
        `failed to determine the certificates of the etcd systemd unit ${params.path}: ${params.reason}; the unit's certificates were not checked`,
      actions: {
        "show-etcd-arguments":
          "Perennial finds etcd's certificates only if the systemd unit sets them with flags, an EnvironmentFile or --config-file; otherwise, renew them manually. To see which files the running etcd uses",
      },
    },
  },
  actions: {
    "show-unit": "show the systemd unit's configuration",
    "inspect-each": "check the expiry date of each certificate that the systemd unit uses",
  },
} satisfies TopicWords;
