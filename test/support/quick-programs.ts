// Replacements for programs that would make shell scripts in tests wait for disks.
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

export interface QuickPrograms {
  /** A PATH that starts with the replacements. */
  readonly path: string;
  /** Returns how often `sync` has run since the last call. */
  readonly syncs: () => number;
}

/** Creates the replacements. `sync` only counts its calls, because the real one waits seconds for all writes on this machine. */
export function quickPrograms(): QuickPrograms {
  const directory = mkdtempSync(join(tmpdir(), "quick-programs-"));
  const calls = join(directory, "calls");
  writeFileSync(calls, "");
  writeFileSync(join(directory, "sync"), `#!/bin/sh\n[ $# -eq 0 ] && echo >>'${calls}'\n`, { mode: 0o755 });
  return {
    path: `${directory}${delimiter}${process.env["PATH"] ?? ""}`,
    syncs: () => {
      const count = readFileSync(calls, "utf8").length;
      writeFileSync(calls, "");
      return count;
    },
  };
}
