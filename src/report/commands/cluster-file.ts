// Builds the commands that work on all nodes through a cluster file in the working directory.
import { shellQuote } from "../shell.ts";
import { remoteTool, type Tool, toolCommand } from "../tool-command.ts";

export const defaultClusterFile = "cluster.yaml";

/** An existing file that lists the checked node, or an unused name. It is never the file of another cluster. */
export interface SuggestedFile {
  readonly path: string;
  readonly exists: boolean;
}

let suggested: SuggestedFile = { path: defaultClusterFile, exists: false };

/** The program calls this at startup, and again when it has opened its target. */
export function setSuggestedFile(file: SuggestedFile): void {
  suggested = file;
}

export function suggestedPath(): string {
  return suggested.path;
}

/** Returns the arguments of the `init` command that writes `path`. */
export function initArguments(path = suggested.path): string {
  return path === defaultClusterFile ? "init" : `init --out ${shellQuote(path)}`;
}

/** Returns a list with the `init` command, or an empty list if the cluster already has a file. */
export function initCommands(tool: Tool): readonly string[] {
  return tool.isCluster || suggested.exists ? [] : [tool(initArguments())];
}

/** Returns the command that runs Perennial with `args` on all nodes, once the cluster file exists. */
export function clusterCommand(tool: Tool, args: string): string {
  return (tool.isCluster ? tool : toolCommand(["-f", suggested.path]))(args);
}

/** Returns the commands that create the cluster file, if there is none, and run Perennial with `args` on all of its nodes. */
export function clusterFileCommands(tool: Tool, args: string): readonly string[] {
  return [...initCommands(tool), clusterCommand(tool, args)];
}

/** Returns the first of {@link clusterFileCommands}. `init` prints the step that follows it. */
export function firstClusterCommand(tool: Tool, args: string): string {
  return initCommands(tool)[0] ?? clusterCommand(tool, args);
}

/** Returns the commands that create a cluster file on another machine, and run Perennial with `args` there. */
export function remoteClusterCommands(args: string): readonly string[] {
  return [initArguments(), `${args} -f ${suggested.path}`].map(remoteTool);
}
