// Builds kubectl commands for the cluster that was checked, with every argument quoted.
import { type AdvisedWorkload, endangersVolume } from "../../core/model/cluster/workload.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";
import { kubectlForTool } from "./kubectl-query.ts";

export function kubectlCommand(tool: Tool, namespace: string | null, args: readonly string[]): string {
  const words = [...(namespace === null ? [] : ["-n", namespace]), ...args];
  return [kubectlForTool(tool), ...words.map(shellQuote)].join(" ");
}

/** Returns the command that saves objects in the current directory. `mktemp` creates the file with mode 0600, and overwrites none. */
export function saveObjectsCommand(tool: Tool, namespace: string | null, objects: readonly string[]): string {
  return `${kubectlCommand(tool, namespace, ["get", ...objects, "-o", "yaml"])} > "$(mktemp backup.yaml.XXXXXX)"`;
}

/** Returns the command that deletes objects, but only after it has saved them. */
export function saveAndDeleteCommand(
  tool: Tool,
  namespace: string | null,
  objects: readonly string[],
): string {
  return `${saveObjectsCommand(tool, namespace, objects)} && ${kubectlCommand(tool, namespace, ["delete", ...objects])}`;
}

/** Returns one `rollout restart` for each namespace. It leaves out single pods, and workloads whose volumes it could damage. */
export function restartWorkloadCommands(
  workloads: readonly AdvisedWorkload[],
  tool: Tool,
): readonly string[] {
  const controlled = workloads.filter((one) => one.kind !== "pod" && !endangersVolume(one));
  return [...new Set(controlled.map(({ namespace }) => namespace))].map((namespace) => {
    const names = controlled
      .filter((one) => one.namespace === namespace)
      .map(({ kind, name }) => `${kind}/${name}`);
    return kubectlCommand(tool, namespace, ["rollout", "restart", ...new Set(names)]);
  });
}
