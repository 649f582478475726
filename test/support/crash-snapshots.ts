// Produces the trees that SIGKILL would leave at many failpoints, with one process instead of one per failpoint.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { build } from "esbuild";
import { finished, type ProcessResult } from "./cli.ts";
import { freshFolder } from "./fixtures.ts";
import { copyOf } from "./operator.ts";
import type { Copying } from "./snapshot-ports.ts";

export interface CrashSnapshots {
  /** The result of the process, which ran to completion. Its output includes everything that a killed one could have printed. */
  readonly whole: ProcessResult;
  /** Returns a separate tree as a kill at this failpoint would leave it. Throws if the process did not reach the failpoint. */
  readonly at: (failpoint: string) => string;
}

/** Runs one command on the tree, and copies the tree at each failpoint, `NAME` or `NAME:COUNT`. */
export async function captureCrashSnapshots(
  root: string,
  points: readonly string[],
  ...words: readonly string[]
): Promise<CrashSnapshots> {
  const copies = freshFolder();
  const copying: Copying = { root, copies, points };
  const cli = await bundleWithPorts(resolve(import.meta.dirname, "snapshot-ports.ts"));
  const child = spawn(process.execPath, [cli, ...words, "--root", root], {
    env: { PATH: process.env["PATH"] ?? "", LANG: "C", PERENNIAL_COPYING: JSON.stringify(copying) },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const whole = await finished(child);
  const at = (failpoint: string): string => {
    const copy = join(copies, failpoint);
    if (!existsSync(copy)) throw new Error(`it never came to ${failpoint}: ${JSON.stringify(whole)}`);
    return copyOf(copy);
  };
  return { whole, at };
}

const bundles = new Map<string, Promise<string>>();

/** Bundles the command line with the module at `path` in place of drivers/system/system-ports.ts. */
export function bundleWithPorts(path: string): Promise<string> {
  const known = bundles.get(path) ?? buildBundle(path);
  bundles.set(path, known);
  return known;
}

async function buildBundle(path: string): Promise<string> {
  const outfile = join(freshFolder(), "perennial.cjs");
  await build({
    entryPoints: [resolve(import.meta.dirname, "../../src/cli/start.ts")],
    outfile,
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node26",
    logLevel: "error",
    plugins: [
      {
        name: "snapshot-ports",
        setup: (builder) =>
          builder.onResolve({ filter: /\/system\/system-ports\.ts$/ }, ({ importer }) =>
            importer === path ? undefined : { path },
          ),
      },
    ],
  });
  return outfile;
}
