// An operator who types only what Perennial advises.
import { en } from "../../../src/report/catalog/en.ts";
import type { Hosts } from "./hosts.ts";
import type { CommandResult } from "./process.ts";

export interface Step {
  readonly host: string;
  readonly command: string;
  readonly output: string;
}

/** More steps than this are a loop. */
const maxSteps = 8;

/** Creates an empty working directory, with the same path on all hosts, and returns a shell command that changes into it. */
export function enterNewDirectory(): string {
  const directory = `/root/operator-${Date.now()}`;
  return `mkdir -p ${directory} && cd ${directory}`;
}

/** Types the command on a terminal, and answers its question with "yes". A terminal merges stderr into stdout. */
export async function typeCommand(hosts: Hosts, host: string, command: string): Promise<CommandResult> {
  const args = ["ssh", "-tt", host, `export NO_COLOR=1; ${command}`];
  const result = await hosts.start(args, { input: "yes\n" }).result;
  return { ...result, out: result.out.replaceAll("\r", "") };
}

/**
 * Types `first` on the host, and then the commands of each `Next` line, until nothing more is advised.
 * Throws with the whole session if a command fails. Exit code 3 only reports findings.
 */
export async function followAdvice(
  hosts: Hosts,
  startHost: string,
  { first = "perennial", enter = enterNewDirectory() } = {},
): Promise<readonly Step[]> {
  const steps: Step[] = [];
  let host = startHost;
  let pending: readonly string[] = [first];
  for (let command = pending[0]; command !== undefined; command = pending[0]) {
    const { code, out, err } = await typeCommand(hosts, host, `${enter} && ${command}`);
    steps.push({ host, command, output: out + err });
    if (code !== 0 && code !== 3) throw new Error(`${command} exited with ${code}\n${transcript(steps)}`);
    if (steps.length > maxSteps) throw new Error(`the advice does not end\n${transcript(steps)}`);
    // The `Next` line of `diagnose` is a sentence. Tests type the command below it with `typeAdvice`.
    if (command.startsWith("perennial diagnose")) break;
    const [, condition = "", commands] = [...out.matchAll(/^Next([^:\n]*): +(.+)$/gm)].at(-1) ?? [];
    pending = commands?.split(/[;,] then /) ?? pending.slice(1);
    if (en.nextStep.onControlPlane("").startsWith(`Next${condition}:`))
      host = hosts.controlPlane.at(-1) ?? host;
  }
  return steps;
}

export function transcript(steps: readonly Step[]): string {
  return steps.map(({ host, command, output }) => `${host}# ${command}\n${output}`).join("\n");
}
