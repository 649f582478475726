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

const builtProgram = resolve(import.meta.dirname, "../../../bin/perennial");

interface PerennialOptions extends CommandOptions {
  /** The default is the build of this checkout. */
  readonly program?: string;
}

/** Starts `perennial WORDS`. Its output is also appended to `perennial.log` in the cluster's directory, with times. */
export function startPerennial(
  { directory }: Hosts,
  words: string,
  { env, onLine, program = builtProgram }: PerennialOptions = {},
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

export function tryPerennial(
  hosts: Hosts,
  words: string,
  options?: PerennialOptions,
): Promise<CommandResult> {
  return startPerennial(hosts, words, options).result;
}

/** Returns stdout, or throws with all output if the command failed. */
export async function perennial(hosts: Hosts, words: string, options?: PerennialOptions): Promise<string> {
  return requireSuccess(`perennial ${words}`, await tryPerennial(hosts, words, options));
}

/** Returns the arguments of the command in the last line, without those that select the cluster. */
export function readAdvice(output: string): string {
  return (/: \S*perennial (.*)\n$/.exec(output)?.[1] ?? "").replaceAll(/ (?:-f|--state-dir) \S+/g, "");
}
