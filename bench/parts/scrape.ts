// Compares the time of a scrape with that of the baseline commit. Both daemons have 1,000 simulated clusters.
import { setTimeout as sleep } from "node:timers/promises";
import { listPrograms, measurePairs, type PairedRound } from "../support/baseline.ts";
import { type DaemonProcess, getCompressed } from "../support/daemon-process.ts";
import { summarizeMetrics, waitUntilIdle, withSimulatedDaemon } from "../support/simulated-daemon.ts";

export interface ScrapeResult {
  readonly clusters: number;
  readonly certificates: number;
  /** The number of scrapes in a round, of which the slowest counts. */
  readonly scrapes: number;
  readonly rounds: readonly PairedRound[];
}

const clusters = 1000;
const scrapes = 5;
/** Periodic scans change some clusters between two scrapes. */
const pauseMs = 1000;

export function measureScrape(): Promise<ScrapeResult> {
  const [current, baseline] = listPrograms();
  return withSimulatedDaemon(
    clusters,
    (first) => withSimulatedDaemon(clusters, (second) => compareDaemons([first, second]), baseline),
    current,
  );
}

async function compareDaemons(daemons: readonly [DaemonProcess, DaemonProcess]): Promise<ScrapeResult> {
  await Promise.all(daemons.map(({ url }) => waitUntilIdle(url)));
  const { certificates } = await summarizeMetrics(daemons[0].url);
  const expected = (await summarizeMetrics(daemons[1].url)).certificates;
  if (certificates < expected)
    throw new Error(`the daemon exports ${certificates} of ${expected} certificates`);
  return { clusters, certificates, scrapes, rounds: await measurePairs(daemons, timeSlowestScrape) };
}

async function timeSlowestScrape({ url }: DaemonProcess): Promise<number> {
  let slowestMs = 0;
  for (let count = 0; count < scrapes; count += 1) {
    await sleep(pauseMs);
    const start = performance.now();
    await getCompressed(`${url}/metrics`);
    slowestMs = Math.max(slowestMs, performance.now() - start);
  }
  return slowestMs;
}
