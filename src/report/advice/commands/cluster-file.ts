// Builds the commands that work on all nodes through cluster.yaml in the working directory.
import { type Tool, toolCommand } from "../../tool-command.ts";

export const defaultClusterFile = "cluster.yaml";

let exists = false;

/** Records whether the working directory has the file, which `init` refuses to overwrite. The entry point calls this once. */
export function setHasClusterFile(isPresent: boolean): void {
  exists = isPresent;
}

/** Returns `init`, or no command if the file exists. */
export function initCommands(tool: Tool): readonly string[] {
  return exists ? [] : [tool("init")];
}

/** Returns the commands that run `args` on all nodes. */
export function clusterFileCommands(tool: Tool, args: string): readonly string[] {
  return [...initCommands(tool), toolCommand(["-f", defaultClusterFile])(args)];
}
