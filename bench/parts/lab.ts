// Measures the recovery of an expired single-node lab (docs/development/lab.md). Requires etcd.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { runInLab } from "../support/commands.ts";
import { perennial } from "../support/paths.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import { roundsFor, timeMs } from "../support/timing.ts";

/** The milliseconds of each round. */
export interface LabResult {
  /** A renewal with restarts and verification. */
  readonly live: readonly number[];
  /** A renewal of the files only. */
  readonly files: readonly number[];
}

export async function measureLab(): Promise<LabResult | null> {
  if (spawnSync("etcd", ["--version"]).error) return null;
  return withTemporaryDirectory((base) => {
    const lab = join(base, "l");
    const expireAndRenew = (mode: string): number => {
      runInLab(["lab", "expire", "--dir", lab]);
      return timeMs(() => runInLab(["renew", "--yes", mode, "--root", join(lab, "m1")]));
    };
    try {
      runInLab(["lab", "up", "--dir", lab]);
      // The renewal with restarts comes last, so that every round starts with a healthy lab.
      const rounds = Array.from({ length: roundsFor("LAB", 5) }, () => ({
        files: expireAndRenew("--no-probe"),
        live: expireAndRenew("--probe"),
      }));
      return { live: rounds.map(({ live }) => live), files: rounds.map(({ files }) => files) };
    } finally {
      spawnSync(perennial, ["lab", "down", "--dir", lab], { stdio: "ignore" });
    }
  });
}
