// Runs the current CLI on data written by a release. The fixtures use /proc/self/cwd as their root, so commands
// must not run concurrently.
import { expect } from "vitest";
import { runCli } from "../support/cli.ts";

/** Returns the standard output of a command, which must succeed. */
export async function runIn(cwd: string, ...args: readonly string[]): Promise<string> {
  const previous = process.cwd();
  process.chdir(cwd);
  const environment = { PATH: process.env["PATH"] ?? "" };
  const { code, out, err } = await runCli(args, { environment }).finally(() => process.chdir(previous));
  expect({ code, err: err.match(/^error: .*/m)?.[0] }, args.join(" ")).toEqual({ code: 0, err: undefined });
  return out;
}

/** Lists, shows and reports the only run of a target, and returns its state. */
export async function openOnlyRun(cwd: string, options: readonly string[]): Promise<string> {
  const runs = JSON.parse(await runIn(cwd, "runs", "list", ...options, "-o", "json")) as readonly {
    readonly run: string;
    readonly state: string;
  }[];
  expect(runs).toHaveLength(1);
  for (const command of ["show", "report"])
    expect(await runIn(cwd, "runs", command, ...options)).toContain(runs[0]!.run);
  return runs[0]!.state;
}
