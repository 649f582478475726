// The command that gives CAs a new certificate for their own key: what trusts the key trusts it as before, until a later day.
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { toolCommand } from "../../tool-command.ts";
import type { Tool } from "../../tool-command.ts";

/** Returns the command that renews the CAs in one run. If other nodes have them too (`isShared`), it writes a cluster file first. */
export function renewAuthorities(names: readonly string[], tool: Tool, isShared = false): string {
  if (isShared) return `${tool("init")}; ${renewTogether(names)}`;
  const words = [...new Set(names)].map((name) => `${flags.authority} ${shellQuote(name)}`);
  return tool(["renew", ...words].join(" "));
}

/** The same for all nodes, by the file that `init` writes; without a name whatever is due. */
export function renewTogether(names: readonly string[] = []): string {
  return renewAuthorities(names, toolCommand(["-f", "cluster.yaml"]));
}

/** Puts the CA that a kubeconfig embeds into `path`; what was there stays beside it. */
export function authorityFrom(kubeconfig: string, path: string): string {
  const [from, to, kept] = [shellQuote(kubeconfig), shellQuote(path), shellQuote(`${path}.renamed`)];
  return `cp -p ${to} ${kept} && grep -m 1 certificate-authority-data ${from} | cut -d: -f2 | base64 -di > ${to}`;
}
