// Runs the lab of an address change: two hosts with real etcd, sshd and iptables. Used to write the fixture and to test it.
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { type Lab, readLab, writeLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses, stopLabProcesses } from "../../src/lab/processes.ts";
import { programPath } from "../support/prerequisites.ts";
import { mountPoint, openNamespaces } from "./namespaces.ts";
import { type Command, commandIn } from "./running-node.ts";
import { answersTo, type Surface } from "./surface.ts";

/** Both members move, so etcd has a quorum only while the old addresses are redirected. */
export const moves = [
  { node: "m1", from: "198.18.0.11", to: "198.18.0.21" },
  { node: "m2", from: "198.18.0.12", to: "198.18.0.22" },
] as const;

export const onCluster = ["-f", `${mountPoint}/cluster.yaml`, "--state-dir", `${mountPoint}/state`];

/** The directories of a host that an address change edits. */
export const configurationPaths = ["etc/kubernetes", "var/lib/kubelet"];

export interface Hosts {
  readonly run: Command;
  /** Returns the output of a shell script, which must succeed. */
  readonly shell: (node: string, script: string) => string;
  /** Sends a request to the member on m1. */
  readonly etcdctl: (...args: readonly string[]) => string;
  readonly stop: () => Promise<void>;
}

/** Boots the hosts in `directory` with their old or new addresses. `program` is the script of Perennial. */
export async function startHosts(directory: string, program: string, address: "from" | "to"): Promise<Hosts> {
  const stored = readLab(directory);
  const hosts = stored.hosts.map((host, index) => ({ ...host, address: moves[index]![address] }));
  // The ID identifies the processes, so it must differ between copies of the fixture.
  const lab: Lab = { ...stored, hosts, id: crypto.randomUUID() };
  writeLab(lab);
  const starter = join(directory, "start-hosts.cjs");
  execFileSync(resolve(import.meta.dirname, "../../node_modules/.bin/esbuild"), [
    join(import.meta.dirname, "start-hosts.ts"),
    "--bundle",
    "--platform=node",
    "--log-level=error",
    `--outfile=${starter}`,
  ]);
  const namespaces = await openNamespaces(directory);
  const [file, ...enter] = namespaces.enter;
  const execute = (...args: readonly string[]): string =>
    execFileSync(file, [...enter, ...args], { encoding: "utf8", stdio: "pipe" });
  const shell = (node: string, script: string): string =>
    execute("ssh", "-F", `${mountPoint}/ssh/config`, "-o", "ConnectionAttempts=120", node, script);
  const stop = async (): Promise<void> => {
    await stopLabProcesses(lab, () => true);
    namespaces.close();
  };
  try {
    execute(process.execPath, starter, program);
    for (const { node } of moves)
      shell(node, "timeout 300 sh -c 'until [ -S /run/lab-runtime.sock ]; do sleep 0.2; done'");
  } catch (error) {
    await stop();
    throw error;
  }
  const pki = `${mountPoint}/m1/etc/kubernetes/pki/etcd`;
  const etcdctl = (...args: readonly string[]): string => {
    const { pid } = findLabProcesses(lab).find(({ host, name }) => host === "m1" && name === "runtime")!;
    const tls = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/peer.crt`, `--key=${pki}/peer.key`];
    return execute("nsenter", `--target=${pid}`, "--net", programPath("etcdctl"), ...tls, ...args);
  };
  return { run: commandIn(namespaces, program), shell, etcdctl, stop };
}

export async function recordAddressSurface(run: Command): Promise<Pick<Surface, "answers">> {
  const questions = {
    "runs list": ["runs", "list", ...onCluster, "-o", "json"],
    "runs show": ["runs", "show", ...onCluster, "-o", "json"],
    "runs report": ["runs", "report", ...onCluster],
  };
  return { answers: await answersTo(questions, run) };
}
