// Builds the commands that read and write root's files on another node, for an operator who cannot log in as root.
// sudo needs a terminal to prompt for a password, and a terminal cannot carry a file's content. The content therefore passes
// through a private file in the operator's home directory on that node.
import { shellQuote } from "../shell.ts";

/** Wraps a command in ssh, with one more flag. */
export type OverSsh = (flag: "-t" | "-n" | "-T", command: string) => string;

const outgoing = "~/.perennial-out";
const incoming = "~/.perennial-in";

/** Returns the start of a pipeline that prints the output of `sudo COMMAND`, without what the login scripts print before it. */
export function readWithSudo(command: string, overSsh: OverSsh): string {
  const save = overSsh("-t", `umask 077; sudo ${command} >${outgoing} || ! rm ${outgoing}`);
  const print = overSsh("-n", `echo; echo BEGIN; cat ${outgoing}; rm ${outgoing}`);
  return `${save} && ${print} | sed '1,/^BEGIN$/d'`;
}

/** Returns the end of a pipeline that installs its input as `path`, unless the input is empty. */
export function installWithSudo(path: string, mode: string, overSsh: OverSsh): string {
  const save = overSsh("-T", `umask 077; cat >${incoming}`);
  const install = `test -s ${incoming} && sudo install -m ${mode} ${incoming} ${shellQuote(path)}`;
  return `${save} && ${overSsh("-t", `trap "rm ${incoming}" EXIT; ${install}`)}`;
}

/** Copies `paths` from the node OTHER to the same paths below `root`, in place. It changes nothing if the connection fails. */
export function copyWithSudo(paths: readonly string[], root: string): string {
  const names = paths.map((path) => shellQuote(`.${path}`)).join(" ");
  const read = readWithSudo(
    `tar -C / -chf - ${names}`,
    (flag, command) => `ssh ${flag} OTHER ${shellQuote(command)}`,
  );
  return `${read} | tar -C ${shellQuote(root || "/")} --overwrite -xpf -`;
}
