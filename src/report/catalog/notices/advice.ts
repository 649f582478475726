// Chooses the actions for a notice in a plan. Most notices have none.
import { daySeconds } from "../../../core/model/duration.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import { belowRoot, bundleBelow } from "../../below-root.ts";
import { kubectlAs, stopPodCommand } from "../../commands/processes.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, locate, note, onNode, run, runOnNode, shell, when } from "../action.ts";
import { renewAllNodes, startFailedUnit } from "../common/advice.ts";
import { moveManifestCopies } from "../remedies/advice.ts";

type NoticeOf<C extends Notice["code"]> = Extract<Notice, { readonly code: C }>;

/**
 * Returns the suggested action that extracts the signing CA certificate from a bundle into its own file, and sets
 * `--cluster-signing-cert-file` in the manifest to that file. The new manifest is written as a hidden file and then renamed,
 * because the kubelet would otherwise run both the old and the new manifest.
 */
export function splitSigningBundle({
  file,
  flag,
  alone,
  number,
  manifest,
}: NoticeOf<"signing-bundle">): Action {
  const hidden = manifest.replace(/[^/]*$/, ".$&.new");
  const newFlag = flag.replace(/[^/]*$/, alone.slice(alone.lastIndexOf("/") + 1));
  const edit = `s#--cluster-signing-cert-file=${flag}$#--cluster-signing-cert-file=${newFlag}#`;
  const commands = [
    `awk '/-----BEGIN CERT/ { i++ } i == ${number}' ${shellQuote(file)} > ${shellQuote(alone)}`,
    `cp -p ${shellQuote(manifest)} ${shellQuote(hidden)}`,
    `sed ${shellQuote(edit)} ${shellQuote(manifest)} > ${shellQuote(hidden)}`,
    `mv ${shellQuote(hidden)} ${shellQuote(manifest)}`,
  ];
  return shell("split-signing-bundle", commands.join(" && "));
}

function adviseLifetime({
  source,
  oldSeconds,
  closestDays,
}: NoticeOf<"lifetime-changes">): readonly Action[] {
  const option = `${flags.validity} ${closestDays}d`;
  return when(
    source?.kind !== "flag",
    closestDays * daySeconds === oldSeconds
      ? note("keep-lifetime", { option })
      : note("longest-lifetime", { option }),
  );
}

/** Returns the advice that names the option with which the operator can override the behavior that a notice reports. */
function adviseOption(notice: Notice): readonly Action[] {
  if (notice.code === "setting-changed")
    return [note("keep-setting", { option: `${flags.set} ${shellQuote(`${notice.name}=${notice.from}`)}` })];
  if (notice.code === "authority-for-decades")
    return [note("shorten-ca-validity", { option: `${flags.caValidity} 3650d` })];
  if (notice.code === "process-from-record")
    return [note("override-start-command", { option: `${flags.process} ${notice.consumer}.start=COMMAND` })];
  return [];
}

function adviseUnlocated(notice: Notice, tool: Tool): readonly Action[] {
  if (notice.code === "signing-bundle") return [splitSigningBundle(notice)];
  if (notice.code === "manifests-copied") return [onNode(notice.node, moveManifestCopies(notice.paths))];
  if (notice.code === "hard-links-left")
    return [
      onNode(
        tool.isCluster ? notice.node : "",
        run(
          "find-hard-links",
          `find ${shellQuote(notice.searchFrom)} -xdev -inum ${shellQuote(notice.inode)}`,
        ),
      ),
    ];
  if (notice.code === "pod-restart-needed")
    return [
      onNode(
        tool.isCluster ? notice.node : "",
        run("stop-pod-container", stopPodCommand(notice.pod, notice.socket, notice)),
      ),
    ];
  if (notice.code === "unit-failed")
    return [onNode(tool.isCluster ? notice.node : "", startFailedUnit(notice.unit))];
  if (notice.code === "members-together") return renewAllNodes(tool, notice.authorities);
  if (notice.code === "lifetime-changes") return adviseLifetime(notice);
  if (notice.code === "nodes-not-awaited" && notice.because !== "not-wanted")
    return [
      onNode(notice.login?.node ?? "", run("check-nodes-soon", `${kubectlAs(notice.login ?? {})} get nodes`)),
    ];
  if (notice.code === "key-pair-missing")
    return notice.found === null
      ? [note("copy-key-pair", { name: notice.name })]
      : [shell("use-old-key", `cp -p ${shellQuote(notice.found)} ${shellQuote(notice.path)}`)];
  if (notice.code === "kubelet-client-needs-binding")
    return [
      run(
        "bind-kubelet-client",
        `kubectl create clusterrolebinding kubeadm:apiserver-kubelet-client --clusterrole=system:kubelet-api-admin --user=${shellQuote(notice.user)}`,
      ),
    ];
  return adviseOption(notice);
}

/** Returns the notice with the paths that its files have on this machine. */
function withLocalPaths(notice: Notice, root: string): Notice {
  const local = (path: string): string => belowRoot(root, path);
  if (notice.code === "manifests-copied") return { ...notice, paths: notice.paths.map(local) };
  if (notice.code === "pod-restart-needed") return { ...notice, socket: local(notice.socket) };
  if (notice.code === "hard-links-left") return { ...notice, searchFrom: local(notice.searchFrom) };
  if (notice.code === "key-pair-missing" && notice.found !== null)
    return { ...notice, path: local(notice.path), found: local(notice.found) };
  return notice.code === "signing-bundle" ? bundleBelow(root, notice) : notice;
}

/** Returns the suggested actions for a notice in a plan. `root` is the node's root directory in that plan. */
export function adviseNotice(notice: Notice, root: string, tool: Tool): readonly Action[] {
  return locate(adviseUnlocated(withLocalPaths(notice, root), tool), runOnNode(null));
}
