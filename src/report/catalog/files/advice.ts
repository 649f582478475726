// Advice for findings about missing, damaged and exposed files.
import type { KubeletRestartRepair } from "../../../core/checks/certificates/kubelet-serving.ts";
import { isForbidden } from "../../../core/checks/unreadable.ts";
import { decodeAddress } from "../../../core/model/address.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { isInUserHome } from "../../../core/model/pki/kubeconfig-file.ts";
import { copyWithSudo } from "../../commands/copy-from-node.ts";
import { moveAsideCommand, replaceDirectoryCommand } from "../../commands/files.ts";
import { kubeadmPhase } from "../../commands/kubeadm.ts";
import { journalTailCommand } from "../../commands/processes.ts";
import { shellQuote } from "../../shell.ts";
import { isUnderSudo } from "../../sudo.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, note, onNode, renew, run, shell, when } from "../action.ts";
import {
  checkAgain,
  checkDatabase,
  findBackup,
  inspectFile,
  linkOptions,
  listUnreadable,
  parentDirectory,
  quoteAll,
  renewFromControlPlane,
  runAsRoot,
} from "../common/advice.ts";
import { recreateCa, renewalOrObstacles } from "../obstacles/advice.ts";
import {
  correctManifest,
  decryptKey,
  doNotCreateCa,
  recreateDamaged,
  renewWithNewKey,
  targets,
} from "../remedies/advice.ts";
import type { GroupAdviser, Subject, TopicAdvice } from "../subject.ts";

function restrictMode(mode: string, paths: readonly string[]): Action {
  return shell("restrict-mode", `chmod ${mode} ${quoteAll(paths)}`);
}

/** Returns one command for all nodes if they have the same files, because chmod fails for a missing one. */
function restrictModes(subjects: readonly Subject<"mode-too-open">[]): readonly Action[] {
  const nodes = distinct(subjects.map(({ node }) => node));
  const listOn = (node: string): readonly Action[] => {
    const own = subjects.filter((subject) => subject.node === node);
    return distinct(own.map(({ params }) => params.atMost)).map((mode) =>
      restrictMode(mode, listPaths(own.filter(({ params }) => params.atMost === mode))),
    );
  };
  const isSame = new Set(nodes.map((node) => JSON.stringify(listOn(node)))).size === 1;
  if (isSame) return listOn(nodes[0] ?? "");
  return nodes.flatMap((node) => listOn(node).map((action) => onNode(node, action)));
}

function changeOwner(files: readonly { readonly path: string; readonly uid: number }[]): readonly Action[] {
  return [
    shell("find-owner", `getent passwd ${quoteAll(files.map(({ uid }) => String(uid)))}`),
    shell("change-owner", `chown root:root ${quoteAll(files.map(({ path }) => path))}`),
  ];
}

function removeLeftovers(paths: readonly string[], tool: Tool): readonly Action[] {
  return [
    run("find-run-of-leftovers", tool("runs list")),
    shell("remove-leftovers", `rm ${quoteAll(paths)}`),
  ];
}

type Target = Pick<Subject, "name" | "target" | "tool">;

type Location = Pick<Subject, "path" | "pathOnNode">;

function recreate(command: string): Action {
  return renew("recreate", command);
}

function restore({ name, target, tool }: Target): readonly Action[] {
  return [...when(kubeadmPhase(name) !== null, recreate(tool(`renew ${target}`))), findBackup(tool)];
}

/** Returns the advice to restore a damaged file, or to rename and recreate it, because a renewal does not overwrite it. */
function replaceDamaged(path: string, { name, target, tool }: Target): readonly Action[] {
  return [
    findBackup(tool),
    ...when(kubeadmPhase(name) !== null, ...recreateDamaged(path, tool(`renew ${target}`), tool)),
  ];
}

/** Returns the directory below which the commands find the node's files. It is empty on the node itself. */
function findRoot({ path, pathOnNode }: Location): string {
  return path.slice(0, path.length - pathOnNode.length);
}

function regenerateKubeletServing({ files }: KubeletRestartRepair, location: Location): readonly Action[] {
  const moves = files.map((file) => moveAsideCommand(findRoot(location) + file));
  return [shell("regenerate-kubelet-serving", [...moves, "systemctl restart kubelet"].join(" && "))];
}

function replaceTruncated(subject: Subject<"file-truncated">): readonly Action[] {
  const { params, tool } = subject;
  const { repair } = params;
  if (repair === undefined)
    return params.isRenewable
      ? [recreate(tool(`renew ${subject.target}`)), findBackup(tool)]
      : replaceDamaged(params.path, subject);
  switch (repair.code) {
    case "copy-from-control-plane": {
      // scp writes in place, so hard links of the file are repaired too.
      const copies = repair.files.map(
        (file) => `scp OTHER:${shellQuote(file)} ${shellQuote(findRoot(subject) + file)}`,
      );
      return [
        shell(
          "copy-from-control-plane",
          isUnderSudo() ? copyWithSudo(repair.files, findRoot(subject)) : copies.join(" && "),
        ),
      ];
    }
    case "restart-kubelet":
      return regenerateKubeletServing(repair, subject);
    case "renew-from-control-plane":
      return tool.isCluster ? restore(subject) : renewFromControlPlane(tool);
    case "reissue":
      return [findBackup(tool), note("reissue-truncated")];
  }
}

function replaceKey({ name, target, tool }: Target): Action {
  return name === "sa" ? note("copy-service-account-keys") : renewWithNewKey(tool(`renew ${target}`));
}

function listPaths(subjects: readonly { readonly params: { readonly path: string } }[]): readonly string[] {
  return subjects.map(({ params }) => params.path);
}

const restoreMissing: GroupAdviser<"certificate-missing" | "kubeconfig-missing"> = (subjects, tool) =>
  renewalOrObstacles(subjects, [recreate(tool("renew")), findBackup(tool)], tool);

function persistKubeletFiles(subjects: readonly Subject<"certificate-missing">[]): readonly Action[] {
  return subjects.flatMap(({ params: { volatileDirectory: directory } }) =>
    directory === undefined ? [] : note("persist-cert-dir", { directory }),
  );
}

export const filesAdvice = {
  findings: {
    "certificate-missing": (subject) =>
      subject.params.repair
        ? regenerateKubeletServing(subject.params.repair, subject)
        : [
            ...persistKubeletFiles([subject]),
            ...renewalOrObstacles([subject], restore(subject), subject.tool),
          ],
    "key-missing": (subject) => [findBackup(subject.tool), replaceKey(subject)],
    "kubeconfig-missing": (subject) => renewalOrObstacles([subject], restore(subject), subject.tool),
    "authority-missing": ({ path, pathOnNode, name, tool }) => [
      shell(
        "copy-ca",
        isUnderSudo()
          ? copyWithSudo([pathOnNode], path.slice(0, -pathOnNode.length))
          : `scp OTHER:${shellQuote(pathOnNode)} ${shellQuote(path)}`,
      ),
      name === "front-proxy-ca" ? recreateCa(name, tool) : doNotCreateCa(),
    ],
    "object-unreadable": ({ params, target, tool }) => {
      if (params.isDirectory) {
        const [replace, renewal] = [replaceDirectoryCommand(params.path), tool(`renew ${target}`)];
        return tool.isCluster
          ? [shell("replace-directory", replace), run("then-recreate", renewal)]
          : [run("recreate-directory", `${replace} && ${renewal}`)];
      }
      if (isForbidden(params.reason)) return [runAsRoot(tool)];
      const address = decodeAddress(params.path);
      return [
        address.kind === "row" ? checkDatabase(address.file) : listUnreadable([params.path]),
        checkAgain(tool),
      ];
    },
    "link-dangling": ({ params: { path, isRenewable }, target, tool }) =>
      isRenewable
        ? [recreate(tool(`renew ${target}`))]
        : [
            shell("list-link", `ls -l ${shellQuote(parentDirectory(path))}`),
            shell("repoint-link", `ln -sfn TARGET ${shellQuote(path)}`),
          ],
    "certificate-broken": (subject) => [
      inspectFile(subject.params.path, subject.tool),
      ...(subject.params.repair
        ? regenerateKubeletServing(subject.params.repair, subject)
        : replaceDamaged(subject.params.path, subject)),
    ],
    "file-truncated": (subject) => [
      shell("check-space", `df -h ${shellQuote(subject.params.path)}`),
      ...replaceTruncated(subject),
    ],
    "key-broken": (subject) => [
      inspectFile(subject.params.path, subject.tool),
      findBackup(subject.tool),
      subject.name === "sa" && /(?<!\/sa)\.pub$/.test(subject.params.path)
        ? shell("convert-public-key", `ssh-keygen -e -m PKCS8 -f ${shellQuote(subject.params.path)}`)
        : replaceKey(subject),
    ],
    "key-encrypted": ({ params }) => [decryptKey(params.path)],
    "kubeconfig-broken": (subject) => [
      ...replaceDamaged(subject.params.path, subject),
      ...when(isInUserHome(subject.pathOnNode), note("issue-user-kubeconfig", { path: subject.path })),
    ],
    "manifest-broken": ({ tool }) => [correctManifest(tool), checkAgain(tool)],
    "kubelet-config-broken": ({ params, tool }) => [
      shell("correct-kubelet-config", journalTailCommand(["kubelet"], tool), { path: params.path }),
    ],
    "mode-too-open": ({ params }) => [restrictMode(params.atMost, [params.path])],
    "owner-unexpected": ({ params }) => changeOwner([params]),
    "link-leaves-tree": ({ params, target, tool }) => [
      // A CA or key pair has no `targets`, and `renew NAME` does not renew it.
      params.targets === undefined
        ? note("allow-link-later", { option: linkOptions([params.target]) })
        : run("renew-through-link", tool(`renew ${target} ${linkOptions(params.targets)}`)),
    ],
    "left-over-temporary": ({ params, tool }) => removeLeftovers([params.path], tool),
    "name-not-utf8": ({ params }) => [
      shell("rename-file", `ls -b ${shellQuote(parentDirectory(params.path))}`),
    ],
    "key-in-clear": ({ params }) => [
      params.store === "configmap" ? note("restrict-config-maps") : note("restrict-table"),
    ],
  },
  groups: {
    "certificate-missing": (subjects, tool) => [
      ...persistKubeletFiles(subjects),
      ...(restoreMissing(subjects, tool) ?? []),
    ],
    // The service account key is never renewed.
    "key-missing": (subjects, tool) =>
      subjects.some(({ name }) => name === "sa")
        ? null
        : [findBackup(tool), renewWithNewKey(tool(`renew ${targets(subjects)}`))],
    "kubeconfig-missing": restoreMissing,
    "object-unreadable": (subjects, tool) => {
      if (subjects.some(({ params }) => decodeAddress(params.path).kind === "row")) return null;
      return subjects.every(({ params }) => isForbidden(params.reason))
        ? [runAsRoot(tool)]
        : [listUnreadable(listPaths(subjects)), checkAgain(tool)];
    },
    "link-leaves-tree": (subjects) =>
      subjects.length > 2
        ? [note("allow-link-later", { option: linkOptions(subjects.map(({ params }) => params.target)) })]
        : null,
    "mode-too-open": restrictModes,
    "owner-unexpected": (subjects) => changeOwner(subjects.map(({ params }) => params)),
    "left-over-temporary": (subjects, tool) => removeLeftovers(listPaths(subjects), tool),
  },
} satisfies TopicAdvice;
