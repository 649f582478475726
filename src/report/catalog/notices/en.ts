// English: the notices of a plan.
import type { Correction } from "../../../core/model/plan/certificate-step.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import { flags } from "../../flags.ts";
import { formatDay } from "../../time.ts";
import { platformNames } from "../message-parts.ts";
import type { TopicWords } from "../topic.ts";
import type { MessagesOf, Texts } from "../types.ts";

const regenerated: Readonly<Record<NonNullable<Correction["anew"]>, string>> = {
  "old-version":
    "it is issued as X.509 v3 with the extensions for its role, whereas the old certificate has an earlier version and no extensions",
  "extension-twice": "its extensions are regenerated, because the old certificate has a duplicate extension",
  "was-authority": "it is issued as a leaf certificate, whereas the old certificate is a CA certificate",
};

function changes({ subject, addedUsages = [], ...rest }: Correction): readonly string[] {
  const { withoutSans = [], isNamedByFlags, isRecoded } = rest;
  return [
    ...(subject === undefined ? [] : [`its subject changes from ${subject.from} to ${nameOf(subject)}`]),
    ...(addedUsages.length === 0 ? [] : [`the missing usage ${addedUsages.join(", ")} is added`]),
    ...(rest.anew === undefined ? [] : [regenerated[rest.anew]]),
    ...(withoutSans.length === 0
      ? []
      : [`the SANs of another host are removed: ${withoutSans.map(({ value }) => value).join(", ")}`]),
    ...(isNamedByFlags === true
      ? [
          "its SANs are derived from flags and kubeconfigs: check that they include the load balancer's addresses",
        ]
      : []),
    ...(isRecoded === true ? ["encoding errors that newer versions reject are removed"] : []),
  ];
}

export function nameOf({ commonName, organizations, unit }: NonNullable<Correction["subject"]>): string {
  return [
    `CN=${commonName}`,
    ...organizations.map((value) => `O=${value}`),
    ...(unit === undefined ? [] : [`OU=${unit}`]),
  ].join(", ");
}

type Codes = "corrected" | "ends-earlier" | "manifests-copied" | "copies-elsewhere" | "signing-bundle";

export const correctionNotices: MessagesOf<Extract<Notice, { readonly code: Codes }>> = {
  corrected: (n) => `${n.slot} changes: ${changes(n.correction).join("; ")}`,
  "ends-earlier": (n) =>
    `these certificates will expire earlier after renewal, on ${formatDay(n.newNotAfter)} instead of ${formatDay(n.notAfter)}: ${n.slots.join(", ")}; for a longer lifetime, pass ${flags.validity}`,
  "copies-elsewhere": (n) =>
    `this run does not update the following locations, which may contain copies of the certificates; check them afterwards: ${n.places.join(", ")}`,
  "manifests-copied": (n) =>
    `the kubelet on ${n.node} may use an outdated copy of a static pod manifest: move the copy out of the manifest directory before any restart`,
  "signing-bundle": (n) =>
    `kube-controller-manager will fail to restart: it signs with ${n.flag}, which contains several certificates, but the file must contain exactly one`,
};

export const leftBehind: MessagesOf<
  Extract<
    Notice,
    {
      readonly code:
        | "hard-links-left"
        | "hard-links-split"
        | "pod-restart-needed"
        | "readers-unknown"
        | "plugin-copies-left"
        | "unit-failed";
    }
  >
> = {
  "hard-links-left": (n) =>
    `${n.path} on ${n.node} has ${n.others === 1 ? "another hard link, which keeps" : `${n.others} other hard links, which keep`} the old content. Copy the renewed file over each hard link that is in use`,
  "hard-links-split": (n) =>
    `the renewal turns the hard links ${n.paths.join(", ")} on ${n.node} into separate files. Each file is renewed, and a later change to one file does not affect the other files`,
  "pod-restart-needed": (n) =>
    `container ${n.container} of pod ${n.namespace}/${n.pod} on ${n.node} keeps the old certificate until you restart the container`,
  "unit-failed": (n) => `${n.unit} on ${n.node} is in the failed state, and the run does not start it`,
  "plugin-copies-left": (n) =>
    `the old CA certificate stays in ${n.slots.join(", ")} until the network plugin's pod restarts. If the plugin takes the CA from a Secret, update that first`,
  "readers-unknown": (n) =>
    `no process was found that reads ${n.slots.join(", ")}. Any pod or service that uses ${n.slots.length === 1 ? "it" : "them"} needs a restart after the renewal`,
};

type NoticeCodes = "platform-renews" | "token-kubeconfig-left";

export const platformNotices: Pick<MessagesOf<Notice>, NoticeCodes> = {
  "platform-renews": (n) =>
    `${platformNames[n.platform]} also renews certificates automatically (EnsureRenewCerts runs kubeadm over SSH, from 30 days before expiry) and stores credentials whenever ${n.cluster === null ? "the cluster" : `cluster ${n.cluster}`} is updated: do not update, scale or upgrade the cluster until this renewal has finished`,
  "token-kubeconfig-left": (n) =>
    `${n.paths.join(", ")}: ${platformNames[n.platform]}'s token-based kubeconfig is not modified; do not overwrite it with admin.conf`,
};

export const noticesWords = {
  actions: {
    "split-signing-bundle":
      "before kube-controller-manager restarts, point its signing flag at a file that contains only the signing CA certificate",
    "keep-lifetime": (p: Texts<"option">) => `to keep the current validity period, add ${p.option}`,
    "longest-lifetime": (p: Texts<"option">) =>
      `for the longest validity that the CAs allow, add ${p.option}`,
    "keep-setting": (p: Texts<"option">) =>
      `to leave the distribution's validity setting unchanged, add ${p.option}`,
    "shorten-ca-validity": (p: Texts<"option">) => `for a CA validity of ten years, add ${p.option}`,
    "override-start-command": (p: Texts<"option">) =>
      `to start the process with another command, add ${p.option}`,
    "check-nodes-soon":
      "check that the nodes are Ready within five minutes after kube-controller-manager starts, before it evicts pods (use a valid kubeconfig)",
    "copy-key-pair": (p: Texts<"name">) =>
      `copy the key pair ${p.name} from another control-plane node or a backup`,
    "use-old-key": "restore the key from the old copy on this node",
    "bind-kubelet-client":
      "if requests for pod logs fail with Forbidden after the renewal, create a ClusterRoleBinding for the API server's kubelet client",
    "stop-pod-container":
      "after the renewal, stop the container; the kubelet restarts it according to the pod's restartPolicy",
    "find-hard-links":
      "list the file's other hard links (if the file is on another file system, change the search path to that mount point)",
  },
} satisfies TopicWords;
