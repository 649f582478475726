// Builds the commands that renew a CA certificate with its existing key, or restore it from a kubeconfig.
import { flags } from "../flags.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";
import { clusterCommand, clusterFileCommands } from "./cluster-file.ts";

/**
 * Returns the command that renews the named CAs in one run. Set `isShared` if other nodes have the same CAs. The command then
 * creates a cluster file first, and renews all nodes.
 */
export function renewCasCommand(names: readonly string[], tool: Tool, isShared = false): string {
  const args = renewArguments(names);
  return isShared ? clusterFileCommands(tool, args).join("; ") : tool(args);
}

function renewArguments(names: readonly string[]): string {
  return ["renew", ...[...new Set(names)].map((name) => `${flags.ca} ${shellQuote(name)}`)].join(" ");
}

/**
 * Returns the command that renews the named CAs on all nodes of the cluster file.
 * If `names` is empty, the command renews the certificates that are due for renewal.
 */
export function renewClusterCommand(names: readonly string[], tool: Tool): string {
  return clusterCommand(tool, renewArguments(names));
}

/** Returns the command that renews the named CAs and all certificates, which adds the missing key identifiers. */
export function addKeyIdentifiersCommand(names: readonly string[], tool: Tool, isShared = false): string {
  const options = [...new Set(names)].map((name) => `${flags.ca} ${shellQuote(name)}`);
  const args = ["renew", "--all", ...options].join(" ");
  return isShared ? clusterFileCommands(tool, args).join("; ") : tool(args);
}

/** Returns the command that writes the CA embedded in a kubeconfig to `path`. The old file is kept as `PATH.renamed`. */
export function extractCaCommand(kubeconfig: string, path: string): string {
  const [from, to, kept] = [shellQuote(kubeconfig), shellQuote(path), shellQuote(`${path}.renamed`)];
  return `cp -p ${to} ${kept} && grep -m 1 certificate-authority-data ${from} | cut -d: -f2 | base64 -di > ${to}`;
}
