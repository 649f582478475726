// Builds the commands that read root's files on another node, for an operator who cannot log in as root and so cannot use scp.
import { shellQuote } from "../shell.ts";

/** Prints the output of a remote command, without what the login scripts print before it. `overSsh` wraps a command in ssh. */
export function withoutLoginOutput(command: string, overSsh: (command: string) => string): string {
  return `${overSsh(`echo; echo BEGIN; ${command}`)} | sed '1,/^BEGIN$/d'`;
}

/** Copies `paths` from the node OTHER to the same paths below `root`, in place. It changes nothing if the connection fails. */
export function copyWithSudo(paths: readonly string[], root: string): string {
  const names = paths.map((path) => shellQuote(`.${path}`)).join(" ");
  const read = withoutLoginOutput(
    `sudo tar -C / -chf - ${names}`,
    (command) => `ssh OTHER ${shellQuote(command)}`,
  );
  return `${read} | tar -C ${shellQuote(root || "/")} --overwrite -xpf -`;
}
