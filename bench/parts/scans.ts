// Measures real scans over SSH: a daemon scans many cluster files that name the three nodes of one lab, once each.
// Requires root, etcd, sshd and unshare.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { readLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { runInLab } from "../support/commands.ts";
import { getCompressed, withDaemon } from "../support/daemon-process.ts";
import { sshd } from "../support/multi-host-sshd.ts";
import { perennial } from "../support/paths.ts";
import { listProcesses, listProcessTrees, sumCpuSeconds, sumMemoryMib } from "../support/process-usage.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import { countsFor, roundsFor } from "../support/timing.ts";

export interface ScansResult {
  readonly clusters: number;
  /** The clusters that were not healthy after their scan, for example because a probe timed out. */
  readonly unhealthy: number;
  readonly wallSeconds: number;
  /** The daemon, its workers and their ssh clients, from the start of the daemon. */
  readonly cpuSeconds: number;
  /** All processes of the lab, including those that also run without scans. */
  readonly nodeCpuSeconds: number;
  /** The daemon, its workers and their ssh clients. */
  readonly peakMib: number;
  /** The slowest scrape with gzip, during the scans or after them. */
  readonly scrapeMs: number;
  /** The uncompressed size of the last scrape. */
  readonly scrapeBytes: number;
  readonly series: number;
  readonly databaseBytes: number;
}

export interface ScanCpuResult {
  readonly clusters: number;
  /** The CPU time per scan of the daemon, its workers and their ssh clients. */
  readonly roundsMs: readonly number[];
}

/** ssh's master connections detach from their parents. In a PID namespace, the shell inherits them and their CPU time. */
const pidNamespace = ["unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-c", '"$@" & wait', "sh"];
const sampleMs = 500;
const maxScrapeIntervalMs = 30_000;
/** The measurement fails if no scan finishes for this long. */
const stallMs = 10 * 60_000;

export function measureScans(): Promise<readonly ScansResult[] | null> {
  const counts = countsFor("SCANS", [100, 1000]);
  return withLab(async (lab) => {
    const results = [];
    for (const count of counts) results.push(await measureFleet(lab, count));
    return results;
  });
}

export function measureScanCpu(): Promise<ScanCpuResult | null> {
  const clusters = Math.max(...countsFor("SCAN_CPU", [20]));
  return withLab(async (lab) => {
    const roundsMs: number[] = [];
    while (roundsMs.length < roundsFor("DAEMON", 3)) {
      const { cpuSeconds, unhealthy } = await measureFleet(lab, clusters);
      if (unhealthy > 0) console.log(`${unhealthy} of ${clusters} clusters were reported as unhealthy`);
      roundsMs.push((cpuSeconds * 1000) / clusters);
    }
    return { clusters, roundsMs };
  });
}

/** Runs `action` with a lab of three nodes. Returns null if a prerequisite is missing. */
async function withLab<T>(action: (lab: string) => Promise<T>): Promise<T | null> {
  const [unshare = "", ...args] = pidNamespace;
  if (!existsSync(sshd) || spawnSync("etcd", ["--version"]).error) return null;
  if (process.getuid?.() !== 0 || spawnSync(unshare, [...args, "true"]).status !== 0) return null;
  return withTemporaryDirectory(async (base) => {
    const lab = join(base, "lab");
    try {
      runInLab(["lab", "up", "--hosts", "3", "--dir", lab]);
      return await action(lab);
    } finally {
      spawnSync(perennial, ["lab", "down", "--dir", lab], { stdio: "ignore" });
    }
  });
}

function measureFleet(lab: string, clusters: number): Promise<ScansResult> {
  return withTemporaryDirectory((base) => {
    const [files, state] = [join(base, "clusters"), join(base, "state")];
    writeClusterFiles(files, readFileSync(join(lab, "cluster.yaml"), "utf8"), clusters);
    const [startedAt, nodeCpuBefore] = [performance.now(), readLabCpuSeconds(lab)];
    // A separate directory for ssh's sockets, because their cleanup goes by process id.
    const wrapper = [...pidNamespace, "env", `XDG_RUNTIME_DIR=${base}`];
    const args = [files, "--state-dir", state, "--scan-interval", "24h"];
    return withDaemon({ wrapper, args }, async ({ pid, url }) => {
      const listOwn = (): readonly string[] => listProcesses(`/proc/${pid}/root/proc`);
      let peakMib = 0;
      const sampler = setInterval(() => {
        // If the daemon has died, the next scrape reports that.
        if (existsSync(`/proc/${pid}/root/proc`)) peakMib = Math.max(peakMib, sumMemoryMib(listOwn()));
      }, sampleMs);
      const { text, scrapeMs } = await scrapeUntilScanned(url, clusters).finally(() =>
        clearInterval(sampler),
      );
      if (countMatches(text, /^x509_source_up\{.* 1$/gm) !== clusters) throw new Error("some scans failed");
      return {
        clusters,
        unhealthy: clusters - countMatches(text, /^perennial_cluster_status\{.*status="healthy"/gm),
        wallSeconds: (performance.now() - startedAt) / 1000,
        cpuSeconds: sumCpuSeconds(listOwn()),
        nodeCpuSeconds: readLabCpuSeconds(lab) - nodeCpuBefore,
        peakMib,
        scrapeMs,
        scrapeBytes: Buffer.byteLength(text),
        series: countMatches(text, /^\w/gm),
        databaseBytes: sumFileSizes(state),
      };
    });
  });
}

function readLabCpuSeconds(lab: string): number {
  return sumCpuSeconds(listProcessTrees(findLabProcesses(readLab(lab)).map(({ pid }) => pid)));
}

function writeClusterFiles(directory: string, template: string, count: number): void {
  mkdirSync(directory);
  for (let index = 1; index <= count; index += 1)
    writeFileSync(join(directory, `c${index}.yaml`), template.replace(/^name: .*$/m, `name: c${index}`));
}

/** Scrapes the metrics until every cluster has been scanned. Returns the last text and the longest time. */
async function scrapeUntilScanned(
  url: string,
  clusters: number,
): Promise<{ text: string; scrapeMs: number }> {
  let [scrapeMs, scanned, progressAt] = [0, 0, performance.now()];
  for (;;) {
    const start = performance.now();
    const compressed = await getCompressed(`${url}/metrics`);
    scrapeMs = Math.max(scrapeMs, performance.now() - start);
    const text = gunzipSync(compressed).toString();
    const count = countMatches(text, /^x509_source_up\{/gm);
    if (count === clusters) return { text, scrapeMs };
    if (count > scanned) [scanned, progressAt] = [count, start];
    if (start - progressAt > stallMs) throw new Error(`the scans stalled at ${count} of ${clusters}`);
    if (clusters - count > 100) console.log(`${count} of ${clusters} clusters scanned`);
    // Scrape more often towards the end, so that the wall time is accurate.
    await sleep(Math.min(maxScrapeIntervalMs, 500 + (clusters - count) * 250));
  }
}

function countMatches(text: string, pattern: RegExp): number {
  return text.match(pattern)?.length ?? 0;
}

function sumFileSizes(directory: string): number {
  return readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce(
      (total, { name }) => total + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    );
}
