// English: the results of the checks that `verify` runs against a live node.
import type { VerificationResult, SkipReason } from "../../core/model/verification.ts";
import { formatDate } from "../time.ts";

const outcomes: Readonly<Record<VerificationResult["outcome"], string>> = {
  proved: "proved",
  failed: "FAILED",
  skipped: "not looked at",
};

export const verifyEn = {
  columns: ["PROOF", "RESULT", "SEEN"],
  /** The heading of the additional column for several nodes. */
  node: "NODE",
  outcomes,
  subjects: {
    write: "object created and deleted",
    nodes: "nodes ready",
    pods: "pods not crashing",
    logs: "nobody turned away (newest logs)",
    etcd: "etcd: status, alarms, linearizable read",
    members: "etcd: the members are one healthy cluster",
    copies: "copies in the API are current",
    platformCopies: "copies in TKEStack's API are current",
  },
  serves: (serialHex: string, notAfter: number) => `serial ${serialHex}, until ${formatDate(notAfter)}`,
  stored: { same: "as on disk", other: "NOT what is on disk", own: "its own" },
  runs: (startedAt: number | null, through: string) =>
    `${startedAt === null ? "runs" : `since ${formatDate(startedAt)}`} (${through === "process" ? "a plain process" : through})`,
  etcdRead: (version: string) => `version ${version}, read through the quorum`,
  members: (healthy: number, voters: number) => `${healthy} of ${voters} voters are well`,
  wrote: "the API accepts writes",
  counted: (count: number, faulty: number) => `${count} looked at, ${faulty} not well`,
  outdated: (objects: number, workloads: number) =>
    objects + workloads === 0 ? "no outdated copy" : `outdated objects: ${objects}, workloads: ${workloads}`,
  joiner: ", ",
  notAsked: "-",
  skipped: {
    "read-only": "--read-only: nothing is written",
    "no-identity": "nobody to ask as: no API server here, or no usable admin.conf or etcd client",
    "pod-ip-only": "it listens on the pod IP only, which a port-forward cannot reach",
    "no-global-cluster": "the cluster file has no globalCluster",
  } satisfies Readonly<Record<SkipReason, string>>,
  nothingThere: "nothing was there to look at",
  summary: (proved: number, failed: number, skipped: number) =>
    `${proved} proved on the running node, ${failed} failed, ${skipped} not looked at`,
};
