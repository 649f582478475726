// The lines that name what a command without findings did not check.
import { clusterFileCommands } from "./advice/commands/cluster-file.ts";
import { cliMessages } from "./cli-messages.ts";
import type { Language } from "./language.ts";
import { messagesFor } from "./messages.ts";
import { remoteTool, type Tool } from "./tool-command.ts";

/** Returns the line about the other nodes, with the commands that run `args` on all of them. */
export function otherNodesLine(tool: Tool, args: string, lang: Language): string {
  const commands = clusterFileCommands(tool, args).join(messagesFor(lang).nextStep.joiner);
  return cliMessages(lang).bare.otherNodes(commands);
}

/** Returns the line about the checks of `verify`, which cannot run on a copy of a node's files. */
export function notVerifiedLine(tool: Tool, lang: Language): string {
  const { bare } = cliMessages(lang);
  return tool.root === "/" ? bare.notVerified(tool("verify")) : bare.notVerifiedCopy(remoteTool("verify"));
}
