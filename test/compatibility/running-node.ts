// Runs commands on the lab node of a fixture, and starts its processes. Used to write the fixture and to test it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type Lab, readLab, writeLab } from "../../src/lab/lab-file.ts";
import { labEnvironment, stopLabProcesses } from "../../src/lab/processes.ts";
import { mountPoint, type Namespaces } from "./namespaces.ts";

export const onNode = ["--root", `${mountPoint}/m1`, "--probe"];

/**
 * What belongs to one start of the lab's processes. The kubelet's self-signed certificate would expire in a fixture, and its
 * launch script names the release's checkout.
 */
export const transientPaths = [
  "lab",
  "proc",
  "run",
  "var/lib/etcd",
  "var/lib/kubelet/pki/kubelet.crt",
  "var/lib/kubelet/pki/kubelet.key",
  "var/lib/perennial/processes/launch-kubelet.sh",
  "var/log",
];

export interface Ended {
  /** -1 if the process was killed. */
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export type Command = (
  args: readonly string[],
  environment?: Readonly<Record<string, string>>,
) => Promise<Ended>;

/** Returns a function that runs the script `program` in the namespaces. The user's state directory is part of the fixture. */
export function commandIn({ enter: [file, ...enter] }: Namespaces, program: string): Command {
  return async (args, environment = {}) => {
    const child = spawn(file, [...enter, process.execPath, program, ...args], {
      env: { PATH: process.env["PATH"], LANG: "C", XDG_STATE_HOME: `${mountPoint}/state`, ...environment },
      stdio: ["ignore", "pipe", "pipe"],
    });
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
    return { code: child.exitCode ?? -1, out, err };
  };
}

/** Returns the output of a command that ends with `expected`. */
export function outputOf({ code, out, err }: Ended, expected = 0): string {
  if (code !== expected) throw new Error(`exit ${code}, expected ${expected}\n${out}${err}`);
  return out;
}

/** Starts the lab in `directory` with an empty etcd, as `lab up` does. Returns a function that stops it. */
export function startNode(directory: string, namespaces: Namespaces, program: string): () => Promise<void> {
  // The ID identifies the processes, so it must differ between copies of the fixture.
  const lab: Lab = { ...readLab(directory), id: crypto.randomUUID() };
  writeLab(lab);
  for (const path of ["var/lib/etcd", "var/log/pods", "run"])
    mkdirSync(join(directory, "m1", path), { recursive: true, mode: 0o700 });
  const [file, ...enter] = namespaces.enter;
  const kubelet = ["--", `--kubeconfig=${mountPoint}/m1/etc/kubernetes/kubelet.conf`];
  for (const role of ["runtime", "kubelet"]) {
    const args = [program, "lab", "run", role, "--dir", mountPoint, "--host", "m1"];
    const named = ["bash", "-c", 'exec -a "$0" "$@"', role, process.execPath];
    spawn(file, [...enter, ...named, ...args, ...(role === "kubelet" ? kubelet : [])], {
      env: labEnvironment(lab, lab.hosts[0]!),
      stdio: "ignore",
    }).unref();
  }
  return async () => {
    await stopLabProcesses(lab, () => true);
  };
}

export async function waitForNode(run: Command): Promise<void> {
  for (const deadline = performance.now() + 300_000; ;) {
    await sleep(3000);
    const status = await run(["lab", "status", "--dir", mountPoint]);
    if (status.code === 0) return;
    if (performance.now() > deadline) throw new Error(`the lab did not start\n${status.out}${status.err}`);
  }
}

export function readPki(directory: string, name: string): Buffer {
  return readFileSync(join(directory, "m1/etc/kubernetes/pki", name));
}
