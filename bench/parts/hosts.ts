// Measures the wall time and peak memory of `check -f` over many SSH hosts. Requires root, sshd and unshare.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../support/commands.ts";
import { sshd, startSshd } from "../support/multi-host-sshd.ts";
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
  if (process.getuid?.() !== 0 || !existsSync(sshd) || spawnSync("unshare", ["-m", "true"]).status !== 0)
    return null;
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
  const nodes = Array.from(
    { length: count },
    (_, index) => `  - { name: h${index + 1}, ssh: { host: h${index + 1} } }`,
  );
  const file = join(base, `c${count}.yaml`);
  const head = [
    "apiVersion: perennial/v1",
    "kind: Cluster",
    `name: c${count}`,
    "profile: kubeadm",
    "ssh:",
    `  config: ${join(base, "ssh_config")}`,
  ];
  writeFileSync(file, `${[...head, "nodes:", ...nodes].join("\n")}\n`);
  const started = performance.now();
  const child = spawn(perennial, ["check", "-f", file, "-o", "json"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const chunks: Buffer[] = [];
  child.stdout.on("data", (chunk: Buffer) => chunks.push(chunk));
  let peakKib = 0;
  const sampler = setInterval(() => (peakKib = Math.max(peakKib, readPeakKib(child.pid))), 50);
  await once(child, "close").finally(() => clearInterval(sampler));
  const ms = performance.now() - started;
  const output = JSON.parse(Buffer.concat(chunks).toString("utf8")) as CheckOutput;
  const unreachable = output.findings.filter(({ code }) => code === "node-unreachable").length;
  if (output.perennial.nodes.length !== count || unreachable > 0)
    throw new Error(`failed to read ${unreachable} of ${count} hosts`);
  return { count, ms, peakMib: peakKib / 1024 };
}

function readPeakKib(pid: number | undefined): number {
  try {
    return Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0);
  } catch {
    // The process has already exited.
    return 0;
  }
}
