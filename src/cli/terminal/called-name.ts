// Determines the program name for suggested commands: the usual name if it is on the PATH, otherwise the path that was used.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { findInvokingUser } from "../../app/target/operator.ts";
import { shellQuote } from "../../report/shell.ts";
import type { SudoCall } from "../../report/sudo.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the program name to use in suggested commands, or null for the default name.
 * The launcher passes the name that the operator typed in the environment variable PERENNIAL_CALLED.
 */
export function detectProgramName(environment: Environment): string | null {
  const called = environment["PERENNIAL_CALLED"] ?? "";
  if (isKubectlPlugin(environment)) return "kubectl perennial";
  if (!called.includes("/")) return null;
  return findDirectory("perennial", listPath(environment)) === null ? shellQuote(called) : null;
}

/** Where kubectl, crictl and etcdctl are usually installed. */
const localDirectories = ["/usr/local/bin", "/usr/local/sbin", "/opt/bin", "/snap/bin"];

/** Returns null unless sudo has started this program. In a shell from `sudo -i` or `sudo -s`, SUDO_COMMAND is that shell. */
export function detectSudoCall(environment: Environment): SudoCall | null {
  const isStartedBySudo = /(?:^|[ /-])perennial(?:\\? |$)/.test(environment["SUDO_COMMAND"] ?? "");
  if (!isStartedBySudo || findInvokingUser() === null) return null;
  return {
    findOutsidePath: (word) =>
      /^\w[\w.-]*$/.test(word) && findDirectory(word, listPath(environment)) === null
        ? findDirectory(word, localDirectories)
        : null,
  };
}

function listPath(environment: Environment): readonly string[] {
  return (environment["PATH"] ?? "").split(delimiter).filter((directory) => directory !== "");
}

function findDirectory(program: string, directories: readonly string[]): string | null {
  return directories.find((directory) => existsSync(join(directory, program))) ?? null;
}

/** Checks whether the program was called as `kubectl perennial`. */
export function isKubectlPlugin(environment: Environment): boolean {
  return /(?:^|\/)kubectl-perennial$/.test(environment["PERENNIAL_CALLED"] ?? "");
}
