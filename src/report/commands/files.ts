// Builds commands that repair or install a file, and identifies the refusals that apply to a whole node or run.
import { decodeAddress } from "../../core/model/address.ts";
import type { RefusalCode } from "../../core/model/plan/refusal-fields.ts";
import type { Refusal } from "../../core/model/plan/refusal.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";

/** Returns the command that renames a file to `PATH.damaged`. `address` is a path or a result of `formatAddress`. */
export function moveAsideCommand(address: string): string {
  const path = address.replace(/^(?:file:)?[^/]*:/, "").replace(/#.*$/, "");
  return `mv ${shellQuote(path)} ${shellQuote(`${path}.damaged`)}`;
}

/**
 * Returns the command that replaces an empty directory at `path` with an empty file, for a later renewal to overwrite.
 * If `path` did not exist, the container runtime would create the directory again.
 */
export function replaceDirectoryCommand(path: string): string {
  return `rmdir ${shellQuote(path)} && install -m 600 /dev/null ${shellQuote(path)}`;
}

/** Returns the command that decrypts a key; openssl prompts for the password. `address` is a path or a formatted address. */
export function decryptCommand(address: string): string {
  const path = address.replace(/^(?:file:)?[^/]*:/, "");
  const [key, plain] = [shellQuote(path), shellQuote(`${path}.plain`)];
  return `openssl pkey -in ${key} -out ${plain} && chmod 0600 ${plain} && mv ${plain} ${key}`;
}

/** Returns the command that moves a PEM file's certificate at `position`, counted from 1, to the start. It keeps `PATH.bak`. */
export function moveToFrontCommand(path: string, position: number): string {
  const [file, backup] = [shellQuote(path), shellQuote(`${path}.bak`)];
  const program = `/-BEGIN CERTIFICATE-/ {n++} (NR == FNR) == (n == ${position})`;
  return `cp -p ${file} ${backup} && awk ${shellQuote(program)} ${backup} n=0 ${backup} > ${file}`;
}

/** Checks whether Perennial was called with a cluster file (`-f`). */
export function usesClusterFile(tool: Tool): boolean {
  return tool.isCluster;
}

/** Returns the `csr install` command for the directory of the signed certificate at `address` (see `formatAddress`). */
export function installCommand(address: string, tool: Tool, ...options: readonly string[]): string {
  const directory = decodeAddress(address).path.replace(/\/[^/]*$/, "");
  return tool(["csr install", shellQuote(directory === "" ? "/" : directory), ...options].join(" "));
}

/** Refusals that apply to a whole node or run, so that selecting other certificates does not avoid them. */
const nodeWideRefusals: ReadonlySet<RefusalCode> = new Set([
  // Renewing the CA also renews all certificates that it signed.
  "authority-expired",
  "authority-ending",
  "authority-key-absent",
  "authority-key-other",
  "authority-not-self-signed",
  "outage-not-accepted",
  "node-unreachable",
  "manifest-missing",
  "not-observed",
  "quorum-out-of-reach",
  "members-missing",
  "shared-file-wrong",
  "api-server-stranded",
  "platform-too-old",
  "platform-not-here",
  "clock-behind-file",
  "clock-behind-run",
  "clock-differs",
]);

export function appliesToAllCertificates(refusal: Refusal): boolean {
  // If a database cannot be updated, the old certificates in it would be distributed to the nodes again.
  return (
    nodeWideRefusals.has(refusal.code) ||
    ("address" in refusal && decodeAddress(refusal.address).kind === "row")
  );
}

/**
 * Returns the command that moves a run's directory out of `runs/`, given the path of its journal.
 * After the move, the run no longer counts as unfinished, and its backup is kept.
 */
export function setRunAsideCommand(journal: string): string {
  const directory = journal.replace(/\/journal\.jsonl$/, "");
  return `mv ${shellQuote(directory)} ${shellQuote(directory.replace(/\/runs\/[^/]*$/, "/"))}`;
}
