// Runs `perennial serve --simulate N` for the daemon and dashboard benchmarks.
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { perennial } from "./paths.ts";

export interface SimulatedDaemon {
  readonly pid: number;
  readonly url: string;
}

interface Overview {
  readonly clusters: readonly { readonly readAt: unknown; readonly standing: string }[];
  readonly counts: { readonly runs: number };
}

/** Starts a daemon with simulated clusters, runs `action` once it listens, and stops it. */
export async function withSimulatedDaemon<T>(
  clusters: number,
  action: (daemon: SimulatedDaemon) => Promise<T>,
): Promise<T> {
  const args = ["serve", "--simulate", String(clusters), "--listen", "127.0.0.1:0"];
  const child = spawn(perennial, args, { stdio: ["ignore", "pipe", "pipe"] });
  // The daemon logs every simulated event. Keep only the end, to explain a failed start.
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log = `${log}${chunk.toString()}`.slice(-2000)));
  try {
    const output = await new Promise<string>((resolve, reject) => {
      child.stdout.once("data", (chunk: Buffer) => resolve(chunk.toString()));
      child.once("error", reject);
      child.once("close", (code) => reject(new Error(`perennial serve exited with code ${code}: ${log}`)));
    });
    const [url] = /http:\/\/[\d.:]+/.exec(output) ?? [];
    if (url === undefined || child.pid === undefined)
      throw new Error(`perennial serve printed no URL: ${output}`);
    return await action({ pid: child.pid, url });
  } finally {
    child.kill();
  }
}

/** Waits until every cluster has been scanned and the automatic renewals have finished. */
export async function waitUntilIdle(url: string): Promise<void> {
  for (;;) {
    const { clusters, counts } = (await (await fetch(`${url}/api/overview`)).json()) as Overview;
    const isScanned = clusters.every(({ readAt, standing }) => readAt !== null || standing === "unreachable");
    if (counts.runs === 0 && isScanned) return;
    await sleep(5_000);
  }
}

/** Returns the number of certificates in the daemon's metrics, and the uncompressed size of a scrape. */
export async function summarizeMetrics(url: string): Promise<{ certificates: number; megabytes: number }> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return { certificates: text.match(/^x509_cert_not_after\{/gm)?.length ?? 0, megabytes: text.length / 1e6 };
}
