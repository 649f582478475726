// Measures a scrape of a daemon with 1,000 simulated clusters.
import { setTimeout as sleep } from "node:timers/promises";
import { type DaemonProcess, getCompressed } from "../support/daemon-process.ts";
import { summarizeMetrics, waitUntilIdle, withSimulatedDaemon } from "../support/simulated-daemon.ts";
import { roundsFor } from "../support/timing.ts";

export interface ScrapeResult {
  readonly clusters: number;
  readonly certificates: number;
  /** The number of scrapes in a round, of which the slowest counts. */
  readonly scrapes: number;
  readonly roundsMs: readonly number[];
}

const clusters = 1000;
const scrapes = 5;
/** Periodic scans change some clusters between two scrapes. */
const pauseMs = 1000;

export function measureScrape(): Promise<ScrapeResult> {
  return withSimulatedDaemon(clusters, async (daemon) => {
    await waitUntilIdle(daemon.url);
    const { certificates } = await summarizeMetrics(daemon.url);
    const roundsMs: number[] = [];
    while (roundsMs.length < roundsFor("DAEMON", 3)) roundsMs.push(await timeSlowestScrape(daemon));
    return { clusters, certificates, scrapes, roundsMs };
  });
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
