// Measures `check`, `plan` and `rotate status` with many nodes and pods in the API. Requires kube-apiserver and etcd.
import { spawnSync } from "node:child_process";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { addFetchedProgramsToPath, locateProgram } from "../../scripts/programs.mjs";
import { readLab } from "../../src/lab/lab-file.ts";
import { runCommand, workerPath } from "../support/commands.ts";
import { createManyPods } from "../support/many-pods.ts";
import { measureProcess, type Usage } from "../support/measure-process.ts";
import { perennial } from "../support/paths.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import { countsFor } from "../support/timing.ts";

export interface LargeClusterResult {
  /** The number of Node objects, without the lab's own. */
  readonly count: number;
  readonly check: Usage;
  readonly plan: Usage;
  readonly status: Usage;
}

export async function measureLargeCluster(): Promise<readonly LargeClusterResult[] | null> {
  addFetchedProgramsToPath();
  const assets = locateProgram("kubernetes");
  if (assets === null || locateProgram("etcd") === null) return null;
  const results = [];
  for (const count of countsFor("LARGE_CLUSTER", [500, 5000]))
    results.push(await withRealApiServer(assets, (lab) => measureCommands(lab, count)));
  return results;
}

/** Runs a lab whose controllers stay simulated. The real ones would evict the pods, because their nodes have no kubelets. */
function withRealApiServer<T>(assets: string, action: (lab: string) => Promise<T>): Promise<T> {
  return withTemporaryDirectory(async (base) => {
    const lab = join(base, "lab");
    symlinkSync(join(assets, "kube-apiserver"), join(base, "kube-apiserver"));
    try {
      const env = { ...process.env, KUBEBUILDER_ASSETS: base };
      runCommand(perennial, ["lab", "up", "--dir", lab, "--key-algorithm", "ECDSA-P256"], { env });
      return await action(lab);
    } finally {
      spawnSync(perennial, ["lab", "down", "--dir", lab], { stdio: "ignore" });
    }
  });
}

async function measureCommands(lab: string, count: number): Promise<LargeClusterResult> {
  const root = join(lab, "m1");
  await createManyPods(root, readLab(lab).hosts[0]?.ports.etcd ?? 0, count);
  const node = ["--root", root, "--probe"];
  const check = await measureCheck(join(root, "etc/kubernetes/admin.conf"));
  const plan = await measureListing(["plan", "--ca", "ca", ...node], count);
  const file = join(lab, "files.yaml");
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: large\nnodes: [{ name: m1, root: ${root} }]\n`,
  );
  runCommand(process.execPath, [workerPath("rotate-files"), file, join(lab, "state"), "trust"]);
  return { count, check, plan, status: await measureListing(["rotate", "status", ...node], count) };
}

/** Throws an error if the check could not read a list, because an incomplete check would be faster. */
async function measureCheck(kubeconfig: string): Promise<Usage> {
  const { output, usage } = await measureProcess(
    perennial,
    ["check", "--kubeconfig", kubeconfig, "-o", "json"],
    [0, 3],
  );
  const { unchecked } = (JSON.parse(output) as { inCluster: { unchecked: readonly unknown[] } }).inCluster;
  if (unchecked.length > 0) throw new Error(`the check is incomplete: ${JSON.stringify(unchecked)}`);
  return usage;
}

/** Measures a command that must report every Deployment. */
async function measureListing(args: readonly string[], count: number): Promise<Usage> {
  const { output, usage } = await measureProcess(perennial, [...args, "-o", "json"], [0, 3]);
  // A plan lists a limited number of workloads, and counts the others.
  const size = new Set(output.match(/app-\d+/g)).size + Number(/"omitted": (\d+)/.exec(output)?.[1] ?? 0);
  if (size !== count) {
    // The end of the output has the reason why a list was not read.
    const end = output.slice(-3000);
    throw new Error(`${args.join(" ")} reported ${size} of ${count} Deployments\n${end}`);
  }
  return usage;
}
