// Advice for findings about certificates and processes that Perennial cannot read or renew.
import { hasSystemCode } from "../../../core/checks/unreadable.ts";
import type { FindingParams } from "../../../core/model/checks/finding.ts";
import { grepKubeletLogCommand, showUnitCommand, stopPodCommand } from "../../commands/processes.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, note, run, shell, when } from "../action.ts";
import { inspectFile, ownerProcedure, parentDirectory } from "../common/advice.ts";
import { adviseMissingCaKeys } from "../obstacles/advice.ts";
import { moveManifestCopies, renewDue, searchManifest } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function moveManifestBack(
  found: string,
  { path, lacksDirectory }: FindingParams["manifest-missing"],
): Action {
  const create = lacksDirectory ? `mkdir -p ${shellQuote(parentDirectory(path))} && ` : "";
  return shell("move-manifest-back", `${create}mv ${shellQuote(found)} ${shellQuote(path)}`);
}

function showUnit(path: string, tool: Tool): readonly Action[] {
  return [shell("show-unit", showUnitCommand(path, tool)), run("inspect-each", tool("inspect FILE"))];
}

export const unmanagedAdvice = {
  findings: {
    "renewed-elsewhere": ({ params: { owner }, tool }) => [
      ...ownerProcedure(owner, tool),
      ...when(owner.stale.length > 0, note("check-stale-copies", { places: owner.stale })),
    ],
    "named-unread": ({ params: { path, source, ...params }, tool }) => {
      if (params.isHidden === true) return [note("path-only-in-process")];
      if (hasSystemCode(params.reason, "ENOENT"))
        return [note("restore-or-unname", { consumer: params.process, source })];
      return [shell("list-file", `ls -l ${shellQuote(path)}`), inspectFile(path, tool)];
    },
    "directory-not-searched": () => [note("make-directory-readable")],
    "process-unclear": ({ params, tool }) => showUnit(params.path, tool),
    "manifest-missing": ({ params, tool }) => [
      params.found === null
        ? searchManifest(params.component, params.path, tool)
        : moveManifestBack(params.found, params),
    ],
    "manifest-copied": ({ params }) => [moveManifestCopies([params.path])],
    "pod-loses-certificate": ({ params, node, tool }) => [
      renewDue(tool(`renew ${shellQuote(params.certificate)}`)),
      shell("restart-pod", stopPodCommand(`${params.pod}-${node}`.toLowerCase(), params.socket)),
    ],
    "rotation-off": ({ target, tool }) => [
      renewDue(tool(`renew ${target}`)),
      shell("enable-rotation", "systemctl restart kubelet"),
    ],
    "rotation-overdue": ({ target, tool }) => [
      renewDue(tool(`renew ${target}`)),
      run("list-csrs", "kubectl get csr"),
      shell("read-rotation-log", grepKubeletLogCommand("rotat", tool)),
    ],
    "externally-managed": (subject) => adviseMissingCaKeys([subject], subject.tool),
    "external-etcd": ({ params }) => [
      params.source.startsWith("http://")
        ? note("no-tls-to-renew")
        : run("check-etcd-hosts", remoteTool("check")),
    ],
    "etcd-unit-unclear": ({ params, tool }) => [
      ...showUnit(params.path, tool),
      shell("show-etcd-arguments", "ps -o args= -C etcd"),
    ],
  },
  groups: {
    "externally-managed": adviseMissingCaKeys,
  },
} satisfies TopicAdvice;
