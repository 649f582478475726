// Advice for remedies that several findings and refusals share.
import { decodeAddress } from "../../../core/model/address.ts";
import { decodeCapabilities } from "../../../core/model/cluster/capabilities.ts";
import type { NamedCluster } from "../../../core/model/cluster/named-cluster.ts";
import {
  type AdvisedWorkload,
  findNamingReason,
  formatWorkload,
  type Workload,
} from "../../../core/model/cluster/workload.ts";
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { RefusalCode, SlotsAt } from "../../../core/model/plan/refusal-fields.ts";
import type { Refusal } from "../../../core/model/plan/refusal.ts";
import { decryptCommand, installCommand, moveAsideCommand } from "../../commands/files.ts";
import { restartWorkloadCommands } from "../../commands/kubectl-in-cluster.ts";
import { moveManifestsCommand } from "../../commands/move-manifests.ts";
import { grepKubeletLogCommand } from "../../commands/processes.ts";
import { searchCommand } from "../../commands/search-manifest.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, note, onNode, renew, run, shell, when } from "../action.ts";
import { replaceLostKeys } from "../rotation/advice.ts";

export function adviseOtherCluster({ match }: NamedCluster): readonly Action[] {
  return when(match !== "same", note("work-on-context"), note("work-on-nodes"));
}

export function awaitHolder({
  holder,
  host,
  pid,
}: Pick<ErrorParams["locked"], "holder" | "host" | "pid">): Action {
  return onNode(host, run("await-holder", `ps -fp ${pid}`, { holder }));
}

export function followHolder(tool: Tool): Action {
  return run("follow-holder", tool("runs follow"));
}

/** Returns the suggested action that restarts `workloads`, with a warning if a restart may lose data. */
export function restartNamed(workloads: readonly Workload[], tool: Tool): Action {
  const options = workloads.map((one) => `${flags.restart} ${shellQuote(formatWorkload(one))}`);
  const mayLoseData = workloads.some((one) => findNamingReason(one) !== null);
  return run(mayLoseData ? "restart-named-pods" : "restart-workload", tool(["renew", ...options].join(" ")));
}

/** Returns the actions that restart `workloads` with kubectl. One whose volume a rollout could damage gets instructions instead. */
export function restartWithKubectl(
  code: "restart-owner" | "restart-to-load" | "deadlock-restart" | "repair-restart-workload",
  workloads: readonly AdvisedWorkload[],
  tool: Tool,
): readonly Action[] {
  return [
    ...workloads.flatMap((one) => {
      const params = { workload: formatWorkload(one) };
      return [
        ...when(one.hasEphemeralData === true, note("restart-after-saving", params)),
        ...when(one.stopsFirst !== undefined, note("restart-stopping-first", params)),
      ];
    }),
    ...restartWorkloadCommands(workloads, tool).map((command) => run(code, command)),
  ];
}

export function searchManifest(component: string, path: string, tool: Tool): Action {
  return shell("search-manifest", searchCommand(component, tool), { path });
}

export function moveManifestCopies(paths: readonly string[]): Action {
  return shell("move-manifest-copy", moveManifestsCommand(paths));
}

export function useKubeadmProfile(command: string): Action {
  return run("use-kubeadm-profile", command);
}

/**
 * Returns the advice for a cluster whose management platform is too old to be supported. `command` is the Perennial command to
 * repeat afterwards, `check` or `plan`.
 */
export function adviseOldPlatform(command: string, tool: Tool): readonly Action[] {
  return [
    run("set-platform-version", tool(`${command} ${flags.set} tkeVersion=VERSION`)),
    run("renew-kubeadm-files", tool(`plan ${flags.profile} kubeadm`)),
  ];
}

export function renewDue(command: string): Action {
  return renew("renew", command);
}

/**
 * Returns the suggested actions that rename a damaged file and then recreate it with the command `renewal`. Without a cluster
 * file, both steps form one command, so that the file is missing only briefly. The actions do not set `isRenewal`, because a
 * refusal that is caused by the damaged file no longer applies after the rename.
 */
export function recreateDamaged(path: string, renewal: string, tool: Tool): readonly Action[] {
  // With a cluster file, the two commands are run on different machines.
  if (tool.isCluster)
    return [shell("move-damaged-aside", moveAsideCommand(path)), run("then-recreate", renewal)];
  return [run("recreate-damaged", `${moveAsideCommand(path)} && ${renewal}`)];
}

export function renewWithNewKey(command: string): Action {
  return renew("renew-with-new-key", command);
}

export function decryptKey(path: string): Action {
  return shell("decrypt-key", decryptCommand(path));
}

export function doNotCreateCa(): Action {
  return note("do-not-create-ca");
}

export function correctManifest(tool: Tool): Action {
  return shell("correct-manifest", grepKubeletLogCommand("manifest", tool));
}

export function targets(subjects: readonly { readonly target: string }[]): string {
  return [...new Set(subjects.map(({ target }) => target))].join(" ");
}

export function renewIfCaIsRight(authority: string, command: string): readonly Action[] {
  return [note("compare-ca-with-peers", { authority }), renew("renew-if-ca-right", command)];
}

export function copyCaPair(): readonly Action[] {
  return [note("copy-ca-pair"), doNotCreateCa()];
}

export function restartByRenewal(consumer: string, tool: Tool): Action {
  return run("restart-by-renewal", tool("renew"), { consumer });
}

/**
 * Returns the suggested action that runs `diagnose` on a node's logs.
 * If a cluster file is used without `--probe`, the operator must run the command on the node itself.
 */
export function explainLogs(tool: Tool, node = ""): Action {
  if (!tool.isCluster || tool.isProbe) return run("explain-logs", tool("diagnose"));
  const action = run("explain-logs-there", remoteTool("diagnose"));
  return node === "" ? { ...action, runOn: { place: "each-node" } } : onNode(node, action);
}

export function listListeners(options: string): Action {
  return shell("list-listeners", `ss ${options}`);
}

export type RefusalAdviser<C extends RefusalCode = RefusalCode> = (
  refusal: Refusal<C>,
  tool: Tool,
) => readonly Action[];

export function certificateName(slot: string): string {
  return slot.slice(slot.indexOf("/") + 1);
}

/** With a cluster file, a name without its node would select the certificate on every node. */
export function refusedTargets({ slots }: SlotsAt, tool: Tool): string {
  return slots.map((one) => shellQuote(tool.isCluster ? one : certificateName(one))).join(" ");
}

export function installAgain({ address }: SlotsAt, tool: Tool): Action {
  return run("install-again", installCommand(address, tool));
}

export const signAgain: RefusalAdviser<
  "san-lost" | "eku-lost" | "ku-lost" | "subject-differs" | "answer-is-authority"
> = (refusal, tool) => [note("sign-unchanged"), installAgain(refusal, tool)];

export function isOnNode(refusal: Refusal & SlotsAt): boolean {
  return decodeAddress(refusal.address, decodeCapabilities(refusal)).kind !== "object";
}

/** Returns the last resort for a missing CA key. A CA that is stored in the API, or that `rotate` does not know, has none. */
export function rotateLostKey(
  refusal: Refusal<"authority-key-absent" | "externally-managed">,
  tool: Tool,
): readonly Action[] {
  // A worker never has the key, so its absence there does not mean that it is lost.
  return isOnNode(refusal) && refusal.isWorker !== true ? replaceLostKeys([refusal.authority], tool) : [];
}
