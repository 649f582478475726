// Adapts suggested commands to an operator who has typed `sudo perennial`, and pastes them into an unprivileged shell.
import { shellQuote } from "./shell.ts";

export interface SudoCall {
  /** Returns the directory of a program that is installed outside sudo's `secure_path`, and null for any other word. */
  readonly findOutsidePath: (program: string) => string | null;
}

let call: SudoCall | null = null;

/** The program calls this once at startup. Null means that the operator's shell has the privileges of this process. */
export function setSudoCall(value: SudoCall | null): void {
  call = value;
}

export function isUnderSudo(): boolean {
  return call !== null;
}

/** Makes an OpenSSH command use the keys and known hosts that Perennial uses: those of `localUser`, or else its own. */
export function asSshUser(command: string, localUser: string | undefined): string {
  if (localUser === undefined) return call ? `sudo ${command}` : command;
  return call ? command : `sudo -u ${shellQuote(localUser)} ${command}`;
}

/** Commands that choose their user themselves, or belong to the operator's shell. */
const unprivileged = /^(?:sudo|ssh|ssh-add|ssh-keygen|export|date -u$)(?: |$)/;
const filter = /^(?:cut|grep|head|jq|sed|sha256sum|sort|tail|wc)(?: |$)/;
const quoted = /'[^']*'|"(?:[^"\\]|\\.)*"|\\./g;
const compound = /[({`]|(?:^|[;&|] )(?:for|while|until|if|case|cd|umask|set) |(?:^|[;&|] )\w+=\S*(?:;| &&)/;

/** Returns a command for the operator's shell that does what `command` does in a root shell. */
export function asRoot(command: string): string {
  const sudo = call;
  if (sudo === null) return command;
  // Quoted text is masked, except for a substitution, which must run as root too.
  const syntax = command.replace(quoted, (text) =>
    (/^".*\$\((?!printf )/.test(text) ? "(" : "_").repeat(text.length),
  );
  if (compound.test(syntax)) return inRootShell(command, syntax, sudo);
  let end = 0;
  const parts = syntax.split(/( \|\|? | && |; )/).map((masked, index, all) => {
    const part = command.slice(end, (end += masked.length));
    if (index % 2 === 1 || unprivileged.test(part)) return part;
    // The operator's shell could not open a redirected file, or list a directory for a pattern.
    if (/[<>*?[]|^\w+=/.test(masked.replaceAll(/2>(?:&1|\/dev\/null)/g, "")))
      return inRootShell(part, masked, sudo);
    if (all[index - 1] === " | " && filter.test(part)) return part;
    const directory = sudo.findOutsidePath(part.replace(/ .*/s, ""));
    return `sudo ${directory === null ? "" : `${directory}/`}${part}`;
  });
  return parts.join("");
}

function inRootShell(command: string, syntax: string, { findOutsidePath }: SudoCall): string {
  // A nested sudo would make root the invoking user.
  const script = command.replace(/(?<=^|[;&|({] )sudo /g, (word, at: number) =>
    syntax.startsWith(word, at) ? "" : word,
  );
  const directories = new Set(script.split(/[\s(;]/).flatMap((word) => findOutsidePath(word) ?? []));
  const path = directories.size === 0 ? "" : `PATH=$PATH:${[...directories].join(":")}; `;
  return `sudo sh -c ${shellQuote(path + script)}`;
}
