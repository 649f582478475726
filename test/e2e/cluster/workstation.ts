// Runs Perennial on this machine with the cluster's file, as on an operator's workstation. It survives the reboot of any node.
import { appendFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Hosts } from "./hosts.ts";
import {
  type CommandOptions,
  type CommandResult,
  requireSuccess,
  type RunningCommand,
  startCommand,
} from "./process.ts";

const program = resolve(import.meta.dirname, "../../../bin/perennial");

/** Starts `perennial WORDS`. Its output is also appended to `perennial.log` in the cluster's directory, with times. */
export function startPerennial(
  { directory }: Hosts,
  words: string,
  { env, onLine }: CommandOptions = {},
): RunningCommand {
  const log = (line: string): void =>
    appendFileSync(join(directory, "perennial.log"), `${new Date().toISOString().slice(11, 21)} ${line}\n`);
  const target = ["-f", join(directory, "cluster.yaml"), "--state-dir", join(directory, "state")];
  log(`$ perennial ${words}`);
  const running = startCommand([program, ...words.split(" "), ...target], {
    env: { NO_COLOR: "1", ...env },
    onLine: (line) => {
      log(line);
      onLine?.(line);
    },
  });
  const result = running.result.then((ended) => {
    log(`${ended.err}exit ${ended.code}`);
    return ended;
  });
  return { ...running, result };
}

export function tryPerennial(hosts: Hosts, words: string, options?: CommandOptions): Promise<CommandResult> {
  return startPerennial(hosts, words, options).result;
}

/** Returns stdout, or throws with all output if the command failed. */
export async function perennial(hosts: Hosts, words: string): Promise<string> {
  return requireSuccess(`perennial ${words}`, await tryPerennial(hosts, words));
}
