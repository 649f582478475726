// Advice for the files that the search finds and that no renewal repairs.
import { assertNever } from "../../../core/model/errors.ts";
import { findStoreOfAnchor, findStoreOfBundle } from "../../../core/model/pki/trust-stores.ts";
import { belowRoot } from "../../below-root.ts";
import { embedCaCommand } from "../../commands/kubeconfig.ts";
import { shellQuote } from "../../shell.ts";
import { type Action, distinctActions, note, run, shell } from "../action.ts";
import type { Subject, TopicAdvice } from "../subject.ts";

function updateCopy({ params: { update }, path, tool }: Subject<"ca-copy-outdated">): readonly Action[] {
  const source = (from: string): string => shellQuote(belowRoot(tool.root, from));
  switch (update.code) {
    case "copy":
      return [shell("update-ca-copy", `cp ${source(update.from)} ${shellQuote(path)}`)];
    case "embed":
      return [
        shell(
          "update-ca-copy",
          embedCaCommand({ path, cluster: update.cluster }, belowRoot(tool.root, update.from)),
        ),
      ];
    case "edit":
      return [note("edit-ca-copy", { path, source: `${update.node}:${update.path}` })];
    case "restart-plugin":
      return [note("restart-plugin-for-ca", { path })];
    case "regenerate":
      return [];
    default:
      return assertNever(update);
  }
}

function adviseCaCopy(subject: Subject<"ca-copy-outdated">): readonly Action[] {
  const { pathOnNode, tool } = subject;
  const store = findStoreOfAnchor(pathOnNode) ?? findStoreOfBundle(pathOnNode);
  if (store === undefined) return updateCopy(subject);
  const prefix = belowRoot(tool.root, "") === "" ? "" : `chroot ${shellQuote(tool.root)} `;
  return [...updateCopy(subject), shell("regenerate-trust-store", `${prefix}${store.command}`)];
}

function adviseUnusable({
  params: { owner, fault, caPath },
  path,
  tool,
}: Subject<"found-file-unusable">): readonly Action[] {
  if (caPath !== undefined) {
    const [from, to] = [belowRoot(tool.root, caPath), path].map(shellQuote);
    return [shell("restore-ca-copy", `rm -f ${to} && cp -p ${from} ${to}`)];
  }
  if (fault === "missing") return [note("restore-lost-certificate", { path })];
  return [
    owner === undefined ? note("replace-found-file", { path }) : note("update-installer-copy", { owner }),
  ];
}

function adviseDue({ params: { kind }, path }: Subject<"found-certificate-due">): readonly Action[] {
  if (kind === "calico") return [note("renew-calico-secret")];
  if (kind === "inline-ca") return [note("paste-ca", { path })];
  if (kind === "der-ca")
    return [shell("convert-ca", `openssl x509 -in CA -outform der -out ${shellQuote(path)}`)];
  return [
    note(kind === "of-intermediate" ? "reissue-with-intermediate" : "reissue-with-cluster-ca", { path }),
  ];
}

function adviseGap({ tool }: Pick<Subject, "tool">): readonly Action[] {
  return [run("inspect-unsearched", tool("inspect FILE"))];
}

export const foundFilesAdvice = {
  findings: {
    "ca-copy-outdated": adviseCaCopy,
    "found-file-unusable": adviseUnusable,
    "found-certificate-due": adviseDue,
    "search-incomplete": (subject) =>
      subject.params.limit === "keystore" ? [note("list-keystore")] : adviseGap(subject),
  },
  groups: {
    "found-file-unusable": (subjects) =>
      subjects.every(({ params }) => params.owner !== undefined)
        ? distinctActions(subjects.flatMap(adviseUnusable))
        : null,
    "search-incomplete": (subjects, tool) =>
      subjects.every(({ params }) => params.limit === "unreadable") ? adviseGap({ tool }) : null,
  },
} satisfies TopicAdvice;
