// What to do about a certificate's end: its renewal, or what helps where a renewal would be refused.
import { decodeAddress } from "../../../core/model/address.ts";
import type { Refusal, RefusalCode } from "../../../core/model/refusal.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";

/** Moves what is at `address` (formatAddress, or a path) out of the way; the old bytes stay. */
export function asideCommand(address: string): string {
  const path = address.replace(/^(?:file:)?[^/]*:/, "").replace(/#.*$/, "");
  return `mv ${shellQuote(path)} ${shellQuote(`${path}.damaged`)}`;
}

/** Replaces an empty directory with an empty file, which a renewal recreates. Without the file, the runtime would create the directory again. */
export function replaceDirectoryCommand(path: string): string {
  return `rmdir ${shellQuote(path)} && install -m 600 /dev/null ${shellQuote(path)}`;
}

/** Takes the password off a key at `address` (formatAddress, or a path); openssl asks for it. */
export function decryptCommand(address: string): string {
  const path = address.replace(/^(?:file:)?[^/]*:/, "");
  const [key, plain] = [shellQuote(path), shellQuote(`${path}.plain`)];
  return `openssl pkey -in ${key} -out ${plain} && chmod 0600 ${plain} && mv ${plain} ${key}`;
}

/** Is this call about the nodes of a cluster file? */
export function isOfCluster(tool: Tool): boolean {
  return tool.isCluster;
}

/** Installs what lies beside the answer at `address` (formatAddress), once it was signed again. */
export function installCommand(address: string, tool: Tool, ...options: readonly string[]): string {
  const folder = decodeAddress(address).path.replace(/\/[^/]*$/, "");
  return tool(["renew", flags.signed, shellQuote(folder === "" ? "/" : folder), ...options].join(" "));
}

/** Reasons that hold for a whole node or run: naming other certificates does not avoid them. */
const ofNodes: ReadonlySet<RefusalCode> = new Set([
  // One command for the authority does all that hangs on it.
  "authority-expired",
  "authority-ending",
  "authority-key-absent",
  "authority-key-other",
  "authority-not-self-signed",
  "outage-not-accepted",
  "node-unreachable",
  "manifest-missing",
  "quorum-out-of-reach",
  "members-missing",
  "shared-file-wrong",
  "platform-too-old",
  "platform-not-here",
  "clock-behind-file",
  "clock-behind-run",
  "clock-differs",
]);

export function holdsForAll(refusal: Refusal): boolean {
  // A database that is out of reach would hand the old certificates out again.
  return ofNodes.has(refusal.code) || ("address" in refusal && decodeAddress(refusal.address).kind === "row");
}

/** Moves the folder of a run out of `runs/`, by the path of its journal: no command finds it open then, and its backup stays. */
export function setAside(journal: string): string {
  const folder = journal.replace(/\/journal\.jsonl$/, "");
  return `mv ${shellQuote(folder)} ${shellQuote(folder.replace(/\/runs\/[^/]*$/, "/"))}`;
}
