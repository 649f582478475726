// Builds the command that copies root's files from the node OTHER, for an operator who cannot log in as root and so cannot use scp.
import { shellQuote } from "../shell.ts";

/** Copies `paths` to the same paths below the local `root`, in place. It changes nothing if the connection fails. */
export function copyWithSudo(paths: readonly string[], root: string): string {
  // The remote shell removes one level of quotes.
  const names = paths.map((path) => shellQuote(shellQuote(`.${path}`))).join(" ");
  return `ssh OTHER sudo tar -C / -chf - ${names} | tar -C ${shellQuote(root || "/")} --overwrite -xpf -`;
}
