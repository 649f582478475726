// Renders the lines that state what was not checked, for a command that found no problems.
import { cliMessages } from "../../cli-messages.ts";
import { clusterFileCommands } from "../../commands/cluster-file.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";

/**
 * Returns the notice that the cluster's other nodes were not checked, with the commands that run Perennial with `args` on all
 * nodes.
 */
export function otherNodesLine(tool: Tool, args: string, lang: Language): string {
  const commands = clusterFileCommands(tool, args).join(messagesFor(lang).nextStep.joiner);
  return cliMessages(lang).bare.otherNodes(commands);
}

/**
 * Returns the notice that running processes and certificate copies in the API were not checked, with the `verify` command.
 * If only a copy of a node's files was checked, the command must be run on the node itself.
 */
export function notVerifiedLine(tool: Tool, lang: Language): string {
  const { bare } = cliMessages(lang);
  return tool.root === "/" ? bare.notVerified(tool("verify")) : bare.notVerifiedCopy(remoteTool("verify"));
}
