// Builds the shell command that repairs one file, on this machine or over SSH.
import type { FileRepair, NodeFile } from "../../core/model/checks/next-step.ts";
import { belowRoot } from "../below-root.ts";
import { shellQuote } from "../shell.ts";
import { asSshUser } from "../sudo.ts";
import { withoutLoginOutput } from "./copy-from-node.ts";
import { moveAsideCommand, replaceDirectoryCommand } from "./files.ts";

/**
 * Returns the shell command that repairs a file, over SSH if the file is on another machine. If the file's `access` field is not
 * set, the file is assumed to be below the local directory `root`.
 */
export function repairCommand(repair: FileRepair, root: string): string {
  const onNode = (file: NodeFile, build: (path: string) => string): string => commandOn(file, root, build);
  if (!("from" in repair))
    return onNode(
      withTerminal(repair.file),
      repair.code === "move-aside" ? moveAsideCommand : replaceDirectoryCommand,
    );
  const { file, from, exists } = repair;
  const aside = exists ? `${onNode(file, moveAsideCommand)} && ` : "";
  if (repair.code === "copy" && !isRemote(file) && !isRemote(from))
    return `${aside}cp -p ${shellQuote(localPath(from, root))} ${shellQuote(localPath(file, root))}`;
  const mode = repair.code === "copy" && repair.isPrivate ? "600" : "644";
  const print = (path: string): string => readers[repair.code](shellQuote(path));
  const read = usesSudo(from)
    ? withoutLoginOutput(print(from.path), (command) => onNode(from, () => command))
    : onNode(from, print);
  return `${aside}${read} | ${onNode(file, (path) => `install -m ${mode} /dev/stdin ${shellQuote(path)}`)}`;
}

/** For each kind of repair, the command that prints the repaired content from the source file at `path`. */
const readers = {
  copy: (path: string) => `cat ${path}`,
  "extract-ca": (path: string) => `grep -m 1 certificate-authority-data ${path} | cut -d: -f2 | base64 -di`,
  "derive-public-key": (path: string) => `openssl pkey -pubout -in ${path}`,
};

function isRemote({ access }: NodeFile): boolean {
  return access !== undefined && "ssh" in access;
}

function usesSudo({ access }: NodeFile): boolean {
  return access !== undefined && "ssh" in access && access.sudo;
}

/** Lets sudo on the node prompt for a password. A terminal cannot carry a file's content. */
function withTerminal(file: NodeFile): NodeFile {
  const { access } = file;
  if (access === undefined || !("ssh" in access) || !access.sudo) return file;
  return { ...file, access: { ...access, ssh: ["-t", ...access.ssh] } };
}

function localPath({ path, access }: NodeFile, root: string): string {
  return belowRoot(access !== undefined && "root" in access ? access.root : root, path);
}

function commandOn(file: NodeFile, root: string, build: (path: string) => string): string {
  const { access } = file;
  if (access === undefined || !("ssh" in access)) return build(localPath(file, root));
  const command = build(file.path);
  const words = ["ssh", ...access.ssh, access.sudo ? `sudo sh -c ${shellQuote(command)}` : command];
  return asSshUser(words.map(shellQuote).join(" "), access.localUser);
}
