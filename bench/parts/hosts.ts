// Measures the wall time and peak memory of `check -f` over many SSH hosts. Requires root, sshd and unshare.
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../support/commands.ts";
import { measureProcess } from "../support/measure-process.ts";
import { canStartSshd, startSshd, writeClusterFile } from "../support/multi-host-sshd.ts";
import { fixtureArchive, perennial } from "../support/paths.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";

export interface HostsResult {
  readonly count: number;
  readonly ms: number;
  /** The peak memory of the Perennial process, without its ssh clients. */
  readonly peakMib: number;
}

interface CheckOutput {
  readonly perennial: { readonly nodes: readonly unknown[] };
  readonly findings: readonly { readonly code: string }[];
}

const counts = [10, 50, 100, 200];

export async function measureHosts(): Promise<readonly HostsResult[] | null> {
  if (!canStartSshd()) return null;
  return withTemporaryDirectory(async (base) => {
    const hostCount = Math.max(...counts);
    for (let host = 1; host <= hostCount; host += 1) createHostFiles(base, host);
    const server = await startSshd(base, hostCount);
    try {
      const results = [];
      for (const count of counts) results.push(await timeCheck(base, count));
      return results;
    } finally {
      server.kill();
    }
  });
}

/** Copies the fixture of a control-plane node, and gives it a unique node name. */
function createHostFiles(base: string, host: number): void {
  const original = join(base, "kubeadm-ha-expired/m1");
  if (!existsSync(original)) runCommand("tar", ["-xzf", fixtureArchive, "-C", base, "kubeadm-ha-expired/m1"]);
  const tree = join(base, "t", `h${host}`);
  cpSync(original, tree, { recursive: true, verbatimSymlinks: true });
  for (const directory of ["etc", "var", "root"]) mkdirSync(join(tree, directory), { recursive: true });
  for (const name of ["manifests/etcd.yaml", "kubelet.conf"])
    renameNode(join(tree, "etc/kubernetes", name), host);
}

function renameNode(path: string, host: number): void {
  const text = readFileSync(path, "utf8");
  writeFileSync(
    path,
    text.replace(/--name=\S+/, `--name=h${host}`).replace(/system:node:[\w-]+/g, `system:node:h${host}`),
  );
}

async function timeCheck(base: string, count: number): Promise<HostsResult> {
  const args = ["check", "-f", writeClusterFile(base, count), "-o", "json"];
  const { output: json, usage } = await measureProcess(perennial, args, [0, 3]);
  const output = JSON.parse(json) as CheckOutput;
  const unreachable = output.findings.filter(({ code }) => code === "node-unreachable").length;
  if (output.perennial.nodes.length !== count || unreachable > 0)
    throw new Error(`failed to read ${unreachable} of ${count} hosts`);
  return { count, ms: usage.ms, peakMib: usage.peakMib };
}
