// Builds a released commit from this repository's history.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../..");

/** The release from which the tests upgrade. */
export const previousRelease = { commit: "47e9bc97", version: "0.2.0" };

/** Returns the path of the release's `perennial`. The first call needs the npm registry, and keeps the build in .cache/. */
export function buildRelease(commit: string): string {
  const directory = join(root, ".cache/releases", commit);
  if (!existsSync(directory)) {
    const partial = `${directory}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial, { recursive: true });
    const archive = execFileSync("git", ["archive", commit], { cwd: root, maxBuffer: 2 ** 28 });
    execFileSync("tar", ["-x"], { cwd: partial, input: archive });
    // The `prepare` script builds the bundle.
    execFileSync("npm", ["ci"], { cwd: partial, stdio: "pipe" });
    renameSync(partial, directory);
  }
  return join(directory, "bin/perennial");
}
