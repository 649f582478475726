// Helpers for multi-host labs: their commands, status, stored certificates and leftover resources.
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import type { HostsStatus } from "../../src/lab/hosts-status.ts";
import type { Lab } from "../../src/lab/lab-file.ts";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { type ProcessResult, runCli, spawnCli } from "./cli.ts";

export const quickLab = ["--pace", "0.15", "--key-algorithm", "ECDSA-P256"] as const;

export function lab(dir: string, ...words: readonly string[]): Promise<ProcessResult> {
  return spawnCli(["lab", ...words, "--dir", dir]);
}

export async function statusOf(dir: string): Promise<HostsStatus> {
  const { out } = await runCli(["lab", "status", "--dir", dir, "-o", "json"]);
  return JSON.parse(out) as HostsStatus;
}

/** Reads a certificate from /etc/kubernetes/pki on a host. */
export function stored(dir: string, host: string, path: string): X509Certificate {
  return new X509Certificate(readFileSync(join(dir, host, "etc/kubernetes/pki", path)));
}

/** Lists the lab's processes, network interfaces, mounts and files that still exist. */
export function traces({ directory, network, ...rest }: Lab): readonly string[] {
  const mounts = readFileSync("/proc/self/mountinfo", "utf8").split("\n");
  return [
    ...findLabProcesses({ directory, ...rest }).map(({ pid, name }) => `${pid} ${name}`),
    ...Object.keys(networkInterfaces()).filter((name) => name === network?.link),
    ...mounts.filter((line) => line.includes(directory)),
    ...(existsSync(directory) ? readdirSync(directory) : []),
  ];
}

export async function forceLabDown(dir: string): Promise<void> {
  if (existsSync(join(dir, "lab.json"))) await lab(dir, "down");
}
