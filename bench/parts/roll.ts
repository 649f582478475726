// Measures a rolling renewal of a three-node lab over SSH under a constant write load. Requires root, etcd and sshd.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../src/lab/lab-file.ts";
import { renderRollSvg, type Roll } from "../report/roll-svg.ts";
import { runInLab, workerPath } from "../support/commands.ts";
import { compare, type Comparison } from "../support/comparison.ts";
import { readLatestTimeline } from "../support/journal-timeline.ts";
import { type Load, summarizeLoad } from "../support/load-summary.ts";
import { perennial, rollImagePath } from "../support/paths.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import { timeMs } from "../support/timing.ts";

export interface RollResult {
  readonly gaps: readonly Comparison[];
  readonly times: readonly Comparison[];
  /** True if the chart shows the lab that emulates etcd 3.1. */
  readonly showsOldEtcd: boolean;
}

/** The time for which the load runs before and after the renewal. */
const idleMs = 5000;
const restartsBaseline = "the sum of its restarts and reloads";

export async function measureRoll({ isDryRun }: { readonly isDryRun: boolean }): Promise<RollResult | null> {
  if (process.getuid?.() !== 0 || spawnSync("etcd", ["--version"]).error) return null;
  const current = await rollLab({ labArgs: [], withRecovery: true });
  if (current === null) return null;
  const old = await rollLab({ labArgs: ["--etcd-31"], withRecovery: false });
  if (!isDryRun) writeFileSync(rollImagePath, renderRollSvg(old ?? current));
  const rows = [
    toRows(current, "rolling renewal"),
    ...(old ? [toRows(old, "with emulated etcd 3.1, whose members are restarted")] : []),
  ];
  return {
    gaps: rows.map(({ gap }) => gap),
    times: [...rows.map(({ time }) => time), ...(current.recovery ? [current.recovery] : [])],
    showsOldEtcd: old !== null,
  };
}

/** Creates a lab and renews it. Returns null if its nodes cannot have separate network namespaces. */
function rollLab({
  labArgs,
  withRecovery,
}: {
  readonly labArgs: readonly string[];
  readonly withRecovery: boolean;
}): Promise<Roll | null> {
  return withTemporaryDirectory(async (base) => {
    const [lab, state] = [join(base, "l"), join(base, "state")];
    const renew = ["renew", "--yes", "-f", join(lab, "cluster.yaml"), "--state-dir", state];
    const recover = (): Comparison => {
      runInLab(["lab", "expire", "--dir", lab]);
      const ms = timeMs(() => runInLab(renew));
      const operation = "all certificates expired: `renew --yes` over SSH, including verification";
      return compare({ operation, baseline: restartsBaseline, target: null }, [
        [ms],
        [readLatestTimeline(state).restartsMs],
      ]);
    };
    try {
      runInLab(["lab", "up", "--dir", lab, "--hosts", "3", ...labArgs]);
      const { network } = JSON.parse(readFileSync(join(lab, "lab.json"), "utf8")) as Lab;
      if (network?.kind !== "rooms") return null;
      const { load, from, to } = await runUnderLoad(lab, () => runInLab([...renew, "--all"]));
      const timeline = readLatestTimeline(state);
      const [before, during] = [summarizeLoad(load, 0, from), summarizeLoad(load, from, to)];
      return { ...load, ...timeline, from, to, before, during, recovery: withRecovery ? recover() : null };
    } finally {
      spawnSync(perennial, ["lab", "down", "--dir", lab], { stdio: "ignore" });
    }
  });
}

async function runUnderLoad(
  lab: string,
  action: () => void,
): Promise<{ load: Load; from: number; to: number }> {
  const output = join(lab, "load.json");
  const child = spawn(process.execPath, [workerPath("write-load"), lab, output], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  let [from, to] = [0, 0];
  try {
    await Promise.race([
      once(child.stdout, "data"),
      exited.then(() => Promise.reject(new Error("the write load exited before its first write"))),
    ]);
    await sleep(idleMs);
    from = Date.now();
    action();
    to = Date.now();
    await sleep(idleMs);
  } finally {
    child.kill("SIGTERM");
    await exited;
  }
  return { load: JSON.parse(readFileSync(output, "utf8")) as Load, from, to };
}

function toRows(
  { before, during, from, to, restartsMs }: Roll,
  label: string,
): { gap: Comparison; time: Comparison } {
  const gap = compare(
    {
      operation: `${label}: longest gap between acknowledged writes`,
      baseline: "the same load without a renewal",
      target: { maxMs: 150 },
    },
    [[during.longestGapMs], [before.longestGapMs]],
  );
  const note = `${during.failed} of ${during.writes.toLocaleString("en-US")} writes failed; at least ${during.fewestHealthy} of 3 members healthy`;
  return {
    gap: { ...gap, isMet: during.failed === 0 && during.isInOrder, note },
    time: compare(
      { operation: `${label}: wall time`, baseline: restartsBaseline, target: { maxRatio: 1.3 } },
      [[to - from], [restartsMs]],
    ),
  };
}
