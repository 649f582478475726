// `lab up --hosts N`: starts control-plane nodes that share one etcd cluster, and workers. Each host gets its own namespaces if
// possible, or else an address in 127.0.0.0/8.
// OUTPUTS: DIR (created, or empty); processes; with namespaces, one network link on this machine
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "../core/model/errors.ts";
import { type Reason, makeReason } from "../core/model/reason.ts";
import { planHosts } from "./hosts-plan.ts";
import { writeClusterFile, writeSsh } from "./hosts-ssh.ts";
import { type HostView, type HostsStatus, hostsStatus, areAllHostsHealthy } from "./hosts-status.ts";
import { makeHosts } from "./hosts-tree.ts";
import { type Lab, type LabNetwork, writeLab } from "./lab-file.ts";
import { canUseNamespaces, startNamespacedHost, startSwitch } from "./namespaces.ts";
import { startLabComponent } from "./processes.ts";
import { createLabDirectory } from "./up.ts";

export interface HostsUpOptions {
  /** The absolute path of the lab's directory. */
  readonly directory: string;
  readonly pace: number;
  readonly keySpec: string;
  readonly hosts: number;
  readonly workers: number;
  readonly family: LabNetwork["family"];
  /** Emulates an etcd that reads its certificates only once. */
  readonly hasOldEtcd: boolean;
  /** Uses loopback addresses even if namespaces are available. */
  readonly isLoopback: boolean;
}

/** A generous timeout, because twenty processes start slowly on a busy machine. */
const startMs = 300_000;
/** Each poll costs several handshakes per host, which slows the start-up. */
const pollMs = 700;

/**
 * Creates and starts a multi-host lab, and resolves when it is healthy.
 * @throws AppError `value-invalid` if the directory is not empty or its path is too long, `bounce-failed`
 */
export async function hostsUp(options: HostsUpOptions): Promise<Lab> {
  const kind = !options.isLoopback && canUseNamespaces() ? "rooms" : "loopback";
  if (kind === "loopback" && options.family === "ipv6") {
    throw new AppError("value-invalid", {
      what: makeReason("flag-ipv6"),
      value: "127.0.0.0/8",
      expected: makeReason("expect-lab-prerequisites"),
    });
  }
  const lab = await planHosts({ ...options, kind });
  const { hosts, network } = lab;
  const [longest] = hosts.toSorted((a, b) => b.name.length - a.name.length);
  if (!network || !longest) throw new TypeError("the lab has no hosts");
  createLabDirectory(lab, longest);
  writeLab(lab);
  const etcdVersion = options.hasOldEtcd ? "3.1.18" : null;
  await makeHosts(lab, network, { keySpec: options.keySpec, etcdVersion });
  if (kind === "rooms") writeSsh(lab);
  writeClusterFile(lab);
  await (kind === "rooms" ? startNamespacedHosts(lab, network) : startOnLoopback(lab));
  await waitUntilAllHealthy(lab, network);
  return lab;
}

/**
 * Starts the lab's network and every host in its namespaces. @throws AppError `bounce-failed` if the network cannot be created
 */
export async function startNamespacedHosts(lab: Lab, network: LabNetwork): Promise<void> {
  const switchPid = await startSwitch(lab, network);
  await Promise.all(lab.hosts.map((host) => startNamespacedHost(lab, host, { network, switchPid })));
}

async function startOnLoopback(lab: Lab): Promise<void> {
  const [first] = lab.hosts;
  if (first) await startLabComponent(lab, first, "balancer");
  for (const host of lab.hosts) {
    await startLabComponent(lab, host, "runtime");
    await startLabComponent(lab, host, "kubelet");
  }
}

async function waitUntilAllHealthy(lab: Lab, network: LabNetwork): Promise<void> {
  const end = performance.now() + startMs;
  for (;;) {
    const status = await hostsStatus(lab, network);
    if (areAllHostsHealthy(status)) return;
    if (performance.now() >= end) throw failure(status);
    await sleep(pollMs);
  }
}

function failure({ hosts }: HostsStatus): AppError<"bounce-failed"> {
  const unhealthy = hosts.find(
    ({ parts }) => parts.some(({ ailment }) => ailment !== null) || parts.length === 0,
  );
  const { where, reason } = describeHostProblem(unhealthy ?? hosts.find(({ ready }) => ready !== "True"));
  return new AppError("bounce-failed", { consumer: where, stage: "health", where, reason });
}

function describeHostProblem(host: HostView | undefined): {
  readonly where: string;
  readonly reason: Reason;
} {
  const part = host?.parts.find(({ ailment }) => ailment !== null);
  const where = [host?.name, part?.name].filter((word) => word !== undefined).join(" ");
  return {
    where,
    reason:
      part?.ailment ?? makeReason(host?.parts.length === 0 ? "component-not-running" : "node-not-ready"),
  };
}
