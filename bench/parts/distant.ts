// Measures a plan, a snapshot and a recovery from a distant workstation. Consecutive parts share one real cluster.
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { type Cluster, startCluster } from "../../test/e2e/cluster/cluster.ts";
import { requireSuccess, startCommand } from "../../test/e2e/cluster/process.ts";
import { perennial, tryPerennial } from "../../test/e2e/cluster/workstation.ts";
import { allowForwarding } from "../support/allow-forwarding.ts";
import { canStartCluster } from "../support/can-start-cluster.ts";
import type { PairedRound } from "../support/comparison.ts";
import { installedProgram, usePackage } from "../support/package.ts";
import { manualProcedure, measureRecovery } from "../support/recovery.ts";
import { createTimedLog } from "../support/timed-log.ts";
import { countsFor, roundsFor } from "../support/timing.ts";

export interface DistantSeries {
  readonly latencyMs: number;
  readonly rounds: readonly PairedRound[];
}

export interface DistantResult {
  /** The Kubernetes version. */
  readonly version: string;
  readonly databaseBytes: number;
  readonly series: readonly DistantSeries[];
}

interface Job {
  readonly latenciesMs: readonly number[];
  readonly needsData: boolean;
  readonly measureRound: (cluster: Cluster) => Promise<PairedRound>;
}

const database = "/var/lib/etcd/member/snap/db";
const manualCopy = "/var/lib/etcd-copy";

const jobs = {
  "distant-plan": { latenciesMs: [200, 600], needsData: false, measureRound: measurePlan },
  "distant-snapshot": { latenciesMs: [30, 300], needsData: true, measureRound: measureSnapshot },
  "distant-recover": { latenciesMs: [100], needsData: true, measureRound: measureOutage },
} satisfies Record<string, Job>;

export interface DistantParts {
  measure(name: keyof typeof jobs): Promise<DistantResult | null>;
  /** Removes the cluster, if there is one. */
  close(): Promise<void>;
}

export function openDistantParts(): DistantParts {
  let shared: { readonly cluster: Cluster; isFilled: boolean } | undefined;
  return {
    async measure(name) {
      if (!canStartCluster()) return null;
      const { cluster } = (shared ??= { cluster: await prepareCluster(), isFilled: false });
      if (jobs[name].needsData && !shared.isFilled) {
        await cluster.fill(Math.max(...countsFor("DISTANT", [400])));
        shared.isFilled = true;
      }
      return measureJob(cluster, jobs[name]);
    },
    async close() {
      await shared?.cluster.setLatency(0);
      await shared?.cluster.down();
      shared = undefined;
    },
  };
}

async function prepareCluster(): Promise<Cluster> {
  // With a large etcd, the API servers need longer to load the certificates that are about to expire.
  process.env["HA_GRACE"] ??= "110";
  usePackage();
  const cluster = await startCluster();
  await cluster.installCli();
  await allowForwarding(cluster);
  return cluster;
}

async function measureJob(cluster: Cluster, { latenciesMs, measureRound }: Job): Promise<DistantResult> {
  const series = latenciesMs.map((latencyMs) => ({ latencyMs, rounds: [] as PairedRound[] }));
  for (let round = 0; round < roundsFor("CLUSTER", 3); round += 1) {
    for (const { latencyMs, rounds } of series) {
      await cluster.setLatency(latencyMs);
      rounds.push(await measureRound(cluster));
      console.error(`${latencyMs} ms: ${JSON.stringify(rounds.at(-1))}`);
      // The backups of all rounds would take gigabytes.
      rmSync(join(cluster.directory, "state"), { recursive: true, force: true });
      for (const host of cluster.nodes) await cluster.exec(host, `rm -rf /var/lib/perennial ${manualCopy}`);
    }
  }
  return { version: cluster.version, databaseBytes: statSync(cluster.path("m1", database)).size, series };
}

async function measurePlan(cluster: Cluster): Promise<PairedRound> {
  const startedAt = Date.now();
  const plan = await perennial(cluster, "plan --all --output json", { program: installedProgram(cluster) });
  const perennialMs = Date.now() - startedAt;
  if (!/"isReached": ?true/.test(plan)) throw new Error("the plan has no preview of the cluster's API");
  return { perennialMs, baselineMs: await timeSsh(cluster, "m1", "true") };
}

/** Times the first phase of a renewal, which a failpoint then ends before anything is changed. */
async function measureSnapshot(cluster: Cluster): Promise<PairedRound> {
  let [startedAt, savedAt] = [Number.NaN, Number.NaN];
  const { out, err } = await tryPerennial(cluster, "renew --all --yes", {
    program: installedProgram(cluster),
    env: { PERENNIAL_FAILPOINT: "run.before-back-up:throw" },
    onLine: (line) => {
      if (/^\[renew\] run \S+ started/.test(line)) startedAt = Date.now();
      if (line.includes(`snapshot saved and verified: ${cluster.directory}`)) savedAt = Date.now();
    },
  });
  const perennialMs = savedAt - startedAt;
  if (Number.isNaN(perennialMs)) throw new Error(`no snapshot was saved on the workstation\n${out}${err}`);
  const copy = join(cluster.directory, "state/database");
  return { perennialMs, baselineMs: await timeSsh(cluster, "m1", `cat ${database}`, copy) };
}

async function measureOutage(cluster: Cluster): Promise<PairedRound> {
  const own = await measureRecovery(cluster, () =>
    perennial(cluster, "renew --yes", { program: installedProgram(cluster), onLine: createTimedLog() }),
  );
  const manual = await measureRecovery(cluster, async () => {
    await timeSsh(cluster, "m1", `cp -a /var/lib/etcd ${manualCopy}`);
    await Promise.all(cluster.controlPlane.map((host) => timeSsh(cluster, host, manualProcedure)));
  });
  return { perennialMs: own.writesMs, baselineMs: manual.writesMs };
}

/** Runs a command over the slow link, and returns its duration in ms. */
async function timeSsh(
  { directory }: Cluster,
  host: string,
  command: string,
  output = "/dev/null",
): Promise<number> {
  const ssh = ["ssh", "-n", "-F", join(directory, "ssh_config-latency"), host, command];
  const startedAt = Date.now();
  requireSuccess(`ssh ${host}`, await startCommand(["sh", "-c", 'exec "$@" >"$0"', output, ...ssh]).result);
  return Date.now() - startedAt;
}
