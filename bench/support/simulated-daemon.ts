// Runs `perennial serve --simulate N` for the daemon and dashboard benchmarks.
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { type DaemonProcess, getCompressed, withDaemon } from "./daemon-process.ts";

export type SimulatedDaemon = DaemonProcess;

interface Overview {
  readonly clusters: readonly { readonly status: string }[];
  readonly counts: { readonly runs: number };
}

/** Starts a daemon with simulated clusters, runs `action` once it listens, and stops it. */
export function withSimulatedDaemon<T>(
  clusters: number,
  action: (daemon: SimulatedDaemon) => Promise<T>,
): Promise<T> {
  // With the default limit, the automatic renewals would run one by one and delay the measurement.
  return withDaemon({ args: ["--simulate", String(clusters), "--max-automatic-runs", "999"] }, action);
}

/** Waits until every cluster has been scanned and the automatic renewals have finished. */
export async function waitUntilIdle(url: string): Promise<void> {
  // The state has to last, because no run is active between a scan and the renewal that it causes.
  for (let idleChecks = 0; idleChecks < 2;) {
    await sleep(5_000);
    const { clusters, counts } = (await (await fetch(`${url}/api/overview`)).json()) as Overview;
    const isScanned = clusters.length > 0 && clusters.every(({ status }) => status !== "unknown");
    idleChecks = counts.runs === 0 && isScanned ? idleChecks + 1 : 0;
  }
}

/** Returns the number of certificates in the daemon's metrics, and the uncompressed size of a scrape. */
export async function summarizeMetrics(url: string): Promise<{ certificates: number; megabytes: number }> {
  const text = gunzipSync(await getCompressed(`${url}/metrics`)).toString();
  return { certificates: text.match(/^x509_cert_not_after\{/gm)?.length ?? 0, megabytes: text.length / 1e6 };
}
