// English: the next step.
import { formatDate } from "../../time.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

interface RestoredFiles {
  readonly files: readonly string[];
  readonly restarts?: readonly string[];
}

function restartClause({ restarts }: RestoredFiles): string {
  return restarts === undefined
    ? ""
    : `; once all files are correct, restart ${restarts.join(", ")}, one at a time`;
}

export const nextStepWords = {
  actions: {
    "request-signing": (p: { readonly authorities: readonly string[] }) =>
      `the key of CA ${p.authorities.join(", ")} was not found on any checked node, so write CSRs for an external CA`,
    "restore-lost-files": (p: RestoredFiles & { readonly isDisputed?: boolean }) =>
      p.isDisputed
        ? `the nodes have different keys, and no majority shows which are the cluster's: keep copies of ${p.files.join(", ")}, and replace them with the files of a node that was not rebuilt, or from a backup${restartClause(p)}`
        : `no checked node has a usable copy of ${p.files.join(", ")}, which cannot be recreated: restore from another control-plane node or a backup${restartClause(p)}`,
    "restore-certificates": (p: { readonly files: readonly string[] }) =>
      `${p.files.join(", ")} cannot be recreated without the certificate's subject and its CA's key: restore from a backup, or issue a new certificate in the same way as the original`,
    "copy-from-etcd-host":
      "Kubespray and KubeKey keep the certificate and its key under the same paths on the first etcd host. Copy both from there, or check with a cluster file that lists that host",
    "confirm-clock": "compare the node's clock with a reliable time source, and correct it if it is behind",
    "await-start-date": (p: { readonly notBefore: number }) =>
      `if the clock is correct, it was ahead when the certificates were issued; they become valid on ${formatDate(p.notBefore)}`,
    "renew-before-start-date": "if the clock is correct and you cannot wait, renew them now",
    "renew-worker-before-start-date":
      "if the clock is correct and you cannot wait, run perennial init and then perennial check -f FILE on a control-plane node",
    "synchronize-if-behind": "if the clock is behind, synchronize it (this needs a reachable NTP server)",
    "restore-from-copy": "restore the file from the intact copy that was found",
    "search-copies": "search this node for copies of the missing files",
    "restore-replaced-files": (p: RestoredFiles) =>
      `none of the existing certificates was signed by the CA that is now on disk; if the CA was replaced by mistake, restore ${p.files.join(", ")} from another control-plane node or a backup${restartClause(p)}`,
    "adopt-new-ca":
      "the other nodes and the pods do not trust the new CA yet. Renew with the new CA only if you intend to move the whole cluster to it",
    "repair-and-check": (p: RestoredFiles) =>
      `repair ${p.files.join(", ")} (each replaced file is kept as FILE.damaged${restartClause(p)}), then check again`,
    "repair-and-renew": (p: { readonly files: readonly string[] }) =>
      `move ${p.files.join(", ")} aside, then renew (asks you to confirm the plan)`,
    "renew-with-options": "if you need one of these options, add it to this command",
    "renewal-refused": (p: Texts<"renewal">) =>
      `${p.renewal} would be refused until the reported problems are fixed`,
  },
} satisfies TopicWords;
