// `lab up`: starts a working control plane in one local directory, on free ports of 127.0.0.1.
// OUTPUTS: DIR (created, or empty); the processes of its hosts
import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { dayMs } from "../core/model/duration.ts";
import { AppError } from "../core/model/errors.ts";
import { type Reason, makeReason, noReason } from "../core/model/reason.ts";
import { makeControlPlane } from "./control-plane.ts";
import { freePorts } from "./free-ports.ts";
import { type Lab, type LabHost, hostRootDirectory, runtimeSocketPath, writeLab } from "./lab-file.ts";
import type { LabRuntime } from "./lab-node.ts";
import { startLabComponent } from "./processes.ts";
import { writeRuntimeClis } from "./runtime-clis.ts";
import { type HostStatus, readLabHostStatus } from "./status.ts";

export interface UpOptions {
  /** The absolute path of the lab's directory. */
  readonly directory: string;
  /** The factor by which all waiting times are multiplied. The default is 1. */
  readonly pace?: number;
  /** The key algorithm in kubeadm's notation. The default is `RSA-2048`. */
  readonly keySpec?: string;
  /** Default `cri`. */
  readonly runtime?: LabRuntime;
  /** The directory of the real Kubernetes binaries. By default, the components are simulated. */
  readonly assets?: string | null;
}

/** A generous timeout, because six processes start slowly on a busy machine. */
const startMs = 300_000;
/** The maximum length of a Unix socket path: `sun_path` holds 108 bytes, including the terminating NUL (unix(7)). */
const longestSocket = 107;
const tooDeep = makeReason("expect-shorter-path");

/**
 * Creates and starts a single-host lab, and resolves when it is healthy.
 * @throws AppError `value-invalid` if the directory is not empty or its path is too long, `bounce-failed`
 */
export async function labUp({
  directory,
  pace = 1,
  keySpec = "RSA-2048",
  runtime = "cri",
  assets = null,
}: UpOptions): Promise<Lab> {
  const host: LabHost = { name: "m1", ports: await freePorts() };
  const lab: Lab = { directory, id: randomUUID(), pace, runtime, assets, hosts: [host] };
  createLabDirectory(lab, host);
  writeLab(lab);
  writeRuntimeClis(lab, host);
  await makeHost(lab, host, keySpec);
  await startHost(lab, host);
  return lab;
}

/**
 * Creates the lab's directory, which must be empty if it exists. It also checks that the Unix socket paths of `host` are not too
 * long, so pass the host that has the longest paths.
 * @throws AppError `value-invalid`
 */
export function createLabDirectory(lab: Lab, host: LabHost): void {
  const { directory } = lab;
  const refuse = (expected: Reason): never => {
    throw new AppError("value-invalid", { what: makeReason("directory"), value: directory, expected });
  };
  if (Buffer.byteLength(runtimeSocketPath(lab, host)) > longestSocket) refuse(tooDeep);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (readdirSync(directory).length > 0) refuse(makeReason("expect-empty-directory"));
}

/** Writes the host's files. Leaf certificates are issued now; CAs are backdated so that `lab expire` can backdate leaves. */
async function makeHost(lab: Lab, host: LabHost, keySpec: string): Promise<void> {
  const root = hostRootDirectory(lab, host);
  const now = Math.floor(Date.now() / 1000) * 1000;
  await makeControlPlane({
    directory: root,
    node: host.name,
    address: "127.0.0.1",
    endpoint: "127.0.0.1",
    ports: host.ports,
    runtime: lab.runtime,
    keySpec,
    issuedAt: now - 60_000,
    caIssuedAt: now - 1000 * dayMs,
  });
  for (const directory of ["var/lib/etcd", "var/log/pods", "proc"]) {
    mkdirSync(join(root, directory), { recursive: true, mode: directory === "var/lib/etcd" ? 0o700 : 0o755 });
  }
  // Expose this machine's boot time. The directory otherwise lists only the host's own processes.
  symlinkSync("/proc/stat", join(root, "proc/stat"));
}

async function startHost(lab: Lab, host: LabHost): Promise<void> {
  await startLabComponent(lab, host, "runtime");
  await startLabComponent(lab, host, "kubelet");
  await waitUntilLabHealthy(() => readLabHostStatus(lab, host));
}

/** Waits until all components are healthy. @throws AppError `bounce-failed` after `startMs` */
async function waitUntilLabHealthy(readStatus: () => Promise<HostStatus>): Promise<void> {
  const end = performance.now() + startMs;
  for (;;) {
    const status = await readStatus();
    const unhealthy = status.parts.find(({ ailment }) => ailment !== null);
    if (unhealthy === undefined) return;
    if (performance.now() >= end) throw failure(status);
    await sleep(300);
  }
}

function failure({ parts }: HostStatus): AppError<"bounce-failed"> {
  const unhealthy = parts.find(({ ailment }) => ailment !== null);
  const consumer = unhealthy?.name ?? "";
  return new AppError("bounce-failed", {
    consumer,
    stage: "health",
    where: consumer,
    reason: unhealthy?.ailment ?? noReason,
  });
}
