// English: platforms that manage a cluster, what they do automatically, and the manual steps that they need.
import type { ManualStep } from "../../../core/model/platform.ts";
import type { Notice } from "../../../core/model/notice.ts";
import type { FindingMessages, MessagesOf, RefusalMessages } from "../types.ts";
import { shellQuote } from "../../shell.ts";

type Codes = "platform-recognised" | "platform-left-alone" | "token-kubeconfig-left" | "manager-unread";

const names = { tkestack: "TKEStack" } as const;

const roles = {
  global: "its global cluster, in which the platform itself runs",
  standalone: "a standalone cluster of it",
  unknown: "a cluster of it (no file says how the platform calls it)",
} as const;

export const platformFindings = {
  "platform-recognised": ({ params: { platform, role, cluster } }) =>
    `made by ${names[platform]}: ${roles[role]}${cluster === null ? "" : `, called ${cluster.name} in ${cluster.source}`}; the platform renews by itself as well, and keeps copies that only the API holds`,
  "manager-unread": ({ params }) =>
    `not looked at: the manager of this ${params.profile} cluster, which hands its own copies of the certificates out again when roles change`,
  "platform-left-alone": ({ params: { platform, why } }) =>
    why.code === "no-marks"
      ? `nothing of ${names[platform]} is on this node: it was imported, or the platform has never seen it; it is left alone`
      : `${why.version === null ? `${why.path ?? ""} was written by ${names[platform]} before 1.2.5` : `${names[platform]} ${why.version} is older than 1.2.5`}: how it keeps its certificates is not known, it is left alone`,
  "token-kubeconfig-left": ({ params: { path, platform } }) =>
    `${path} is ${names[platform]}'s kubeconfig, by token: it does not end with a certificate and is left alone`,
} satisfies FindingMessages<Codes>;

type NoticeCodes = "platform-renews" | "token-kubeconfig-left";

export const platformNotices: Pick<MessagesOf<Notice>, NoticeCodes> = {
  "platform-renews": (n) =>
    `${names[n.platform]} renews by itself as well (EnsureRenewCerts, kubeadm over SSH, from 30 days before the end) and stores credentials whenever ${n.cluster === null ? "the cluster" : `cluster ${n.cluster}`} is updated: do not update, scale or upgrade it until this is done`,
  "token-kubeconfig-left": (n) =>
    `${n.paths.join(", ")}: ${names[n.platform]}'s kubeconfig by token, left alone; do not copy admin.conf over it`,
};

export const platformRefusals: Pick<RefusalMessages, "platform-too-old" | "platform-not-here"> = {
  "platform-too-old": (r) =>
    r.version === null
      ? `${r.path ?? ""} was written by TKEStack before 1.2.5: how it keeps its certificates is not known, it is left alone`
      : `TKEStack ${r.version} is older than 1.2.5: how it keeps its certificates is not known, it is left alone`,
  "platform-not-here": () =>
    "nothing of TKEStack is on this node: the cluster was imported, or is another one; it is left alone",
};

/** The messages for manual steps. `object` and `slot` are printed unchanged. */
export const manual = {
  heading:
    "By hand, once the run has succeeded, in this order (copies that only the API holds; the tool does not write there yet)",
  step: "By hand",
  title: (object: string, { certificate, key }: ManualStep, slot: string) =>
    `${object}, ${certificate} and ${key}: a copy of ${slot}`,
  where: ({ store, role, node, files }: ManualStep) =>
    store === "cluster-credential" && role !== "global"
      ? `on a master of the global cluster; copy ${shellQuote(files.certificate)} and ${shellQuote(files.key)} of ${node} there first, mode 0600, and set crt and key to them`
      : `on ${node}, in a folder of mode 0700`,
  stop: ({ store, oldSerialHex }: ManualStep) =>
    [
      `the object is not found${store === "config-map" ? " (this is not the global cluster: leave this step out)" : ""}`,
      `the first serial shown is neither ${oldSerialHex === null ? "that of the replaced certificate" : oldSerialHex.toUpperCase()} (the replaced one) nor the second one (then it is done): with subject kube-apiserver-etcd-client it is a copy of another master's, go on; with any other subject (TKEStack from 1.3.0 on makes one of its own, for 100 years) leave this step out`,
      "replace says Conflict: somebody changed it meanwhile, begin this step again",
    ].join("; "),
  expected: ({ store }: ManualStep): string =>
    store === "config-map"
      ? "the last serial shown is the second one; every pod that mounts it has been restarted, APIs first"
      : "the last serial shown is the second one; TKEStack from 1.3.0 on does the same by itself at the next update of the cluster",
  undo: (command: string) => `${command}; the file holds private keys: remove it once the cluster is healthy`,
  stopLabel: "stop if",
  expectedLabel: "expected",
  undoLabel: "undo",
  left: (objects: string, report: string) =>
    `Copies that still hold the old certificate: ${objects}. The commands are in the plan above and in: ${report}`,
};
