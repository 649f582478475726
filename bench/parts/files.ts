// Measures start-up, `check` and `renew` on the files of one node. The comparison with kubeadm requires root.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { locateProgram } from "../../scripts/programs.mjs";
import { runWorker } from "../support/commands.ts";
import type { Comparison, PairedRound } from "../support/comparison.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import { roundsFor } from "../support/timing.ts";
import type { FilesRequest } from "../workers/files.ts";

export interface FilesResult {
  readonly rows: readonly Comparison[];
  readonly rounds: number;
  /** The version of kubeadm, or null if it was not measured. */
  readonly kubeadm: string | null;
}

export interface CheckResult {
  /** The version of kubeadm. */
  readonly kubeadm: string;
  /** The number of runs in a round, whose median counts. */
  readonly runs: number;
  readonly rounds: readonly PairedRound[];
}

/**
 * kubeadm reads fixed paths, so the worker mounts the fixture over them in its own mount namespace. The state directory is
 * covered too, because `check` reads the node's journals there even with `--state-dir`.
 */
const mountPoints = ["/etc/kubernetes", "/var/lib/kubelet", "/var/lib/perennial"];

export async function measureFiles(): Promise<FilesResult> {
  const rounds = roundsFor("FILES", 25);
  const kubeadm = process.getuid?.() === 0 ? findKubeadm() : null;
  if (kubeadm === null)
    console.log("Not comparing with kubeadm: run as root and set PERENNIAL_BENCH_KUBEADM.");
  return {
    rows: await compareFiles({ part: "files", rounds, kubeadm }),
    rounds,
    kubeadm: kubeadm?.version ?? null,
  };
}

export async function measureCheck(): Promise<CheckResult | null> {
  const runs = roundsFor("FILES", 25);
  const kubeadm = process.getuid?.() === 0 ? findKubeadm() : null;
  if (kubeadm === null) return null;
  const rows = await compareFiles({ part: "check", rounds: runs, kubeadm });
  return {
    kubeadm: kubeadm.version,
    runs,
    rounds: rows.map(({ perennialMs, baselineMs }) => ({ perennialMs, baselineMs })),
  };
}

function compareFiles({
  part,
  rounds,
  kubeadm,
}: Pick<FilesRequest, "part" | "rounds" | "kubeadm">): Promise<readonly Comparison[]> {
  return withTemporaryDirectory((directory) => {
    const created = kubeadm === null ? [] : mountPoints.filter((path) => !existsSync(path));
    for (const path of created) mkdirSync(path);
    try {
      const request: FilesRequest = { part, directory, rounds, kubeadm, mountPoints };
      // The network namespace keeps both programs from contacting the addresses in the fixture.
      const wrapper = kubeadm === null ? [] : ["unshare", "--mount", "--net"];
      return runWorker("files", [JSON.stringify(request)], wrapper) as Comparison[];
    } finally {
      for (const path of created) rmdirSync(path);
    }
  });
}

/** Finds kubeadm through PERENNIAL_BENCH_KUBEADM, KUBEBUILDER_ASSETS, or the conda-forge package that the tests fetch. */
function findKubeadm(): FilesRequest["kubeadm"] {
  const directory = process.env["KUBEBUILDER_ASSETS"] || locateProgram("kubernetes");
  const bundled = directory === null ? null : join(directory, "kubeadm");
  const path =
    process.env["PERENNIAL_BENCH_KUBEADM"] || (bundled !== null && existsSync(bundled) ? bundled : null);
  if (path === null) return null;
  const output = execFileSync(path, ["version", "-o", "short"], { encoding: "utf8" });
  const [version] = /\d+\.\d+\.\d+/.exec(output) ?? [];
  if (version === undefined) throw new Error(`failed to read the version of ${path}: ${output}`);
  return { path: resolve(path), version };
}
