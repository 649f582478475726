// Simulates hosts that lack the interpreters of the SSH relay.
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";

/** Fills a directory for the start of the PATH, in which every interpreter fails, except those that `kept` maps to a program. */
export function hideInterpreters(directory: string, kept: Readonly<Record<string, string>> = {}): string {
  mkdirSync(directory, { recursive: true });
  for (const name of ["perl", "python", "python2", "python3"])
    symlinkSync(kept[name] ?? "/bin/false", join(directory, name));
  return directory;
}
