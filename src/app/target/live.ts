// Opens the drivers for the running node on this machine, and reads the state of any node's processes and listeners.
import { hostname } from "node:os";
import { join } from "node:path";
import type { Facts } from "../../core/checks/facts.ts";
import type {
  CommandsByProcess,
  LiveFacts,
  LiveInventory,
  ProcessFacts,
  ProcessSlot,
  ServedFacts,
} from "../../core/model/cluster/live.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { type Failure, bad, unknown } from "../../core/model/observation.ts";
import { isExpired } from "../../core/model/pki/validity.ts";
import { foreignText, makeReason, joinReasons } from "../../core/model/reason.ts";
import { openEtcdMember } from "../../drivers/etcd/etcd-member.ts";
import { createDiskReader } from "../../drivers/files/node-disk.ts";
import { openApiServer } from "../../drivers/kubernetes/probes/api-server.ts";
import { openNodeAddresses } from "../../drivers/network/node-addresses.ts";
import { openNodeNetwork } from "../../drivers/network/node-network.ts";
import { type ClientPairs, openProbes } from "../../drivers/network/probes.ts";
import { type ProcessConsumer, openProcesses } from "../../drivers/runtime/open-processes.ts";
import { openLocalHost } from "../../drivers/ssh/local-host.ts";
import { getDeadlineMs } from "../../drivers/system/deadlines.ts";
import { systemTimer } from "../../drivers/system/system-timer.ts";
import type { LiveNodePorts, Probes } from "../../engine/ports/live.ts";
import type { NodeProcesses } from "../../engine/ports/node-processes.ts";
import type { LiveChoice } from "./place.ts";

/**
 * Rejects custom process commands (`--process`) that name an unknown process. They would otherwise be silently ignored.
 * @throws AppError `value-invalid`
 */
export function refuseUnknownProcesses(commands: CommandsByProcess, processes: readonly ProcessSlot[]): void {
  const known = [...new Set(processes.map(({ consumer }) => consumer))];
  const unknownName = Object.keys(commands).find((name) => !known.includes(name));
  if (unknownName === undefined) return;
  throw new AppError("value-invalid", {
    what: foreignText("--process"),
    value: unknownName,
    expected: makeReason("expect-process", { known: known.join(", ") }),
  });
}

export interface OpenLiveOptions extends LiveChoice {
  readonly root: string;
  /** The absolute path of the state directory, which also stores the records of processes. */
  readonly stateDirectory: string;
  readonly commands: CommandsByProcess;
  readonly clients: ClientPairs;
}

/** Creates the interfaces that probe and restart the discovered processes of the local node. No connection is made yet. */
export function openLive(
  { root, stateDirectory, runtime, commands, clients }: OpenLiveOptions,
  { processes, runtimeEndpoint, evictionThresholds }: LiveInventory,
): LiveNodePorts {
  // The host needs no closing, because its shells exit with this process.
  const host = openLocalHost({ name: hostname() });
  return {
    processes: openProcesses({
      host,
      root,
      consumers: processes.map(toDriverConsumer),
      commands,
      runtimeEndpoint,
      workDirectory: join(stateDirectory, "processes"),
      ...(runtime === null ? {} : { runtime }),
      avoidManifestMove: isMoveUnsafe(processes),
      pollMs: 100,
    }),
    probes: openProbes({ clients }),
    shortTimeoutProbes: openProbes({ clients, deadlineMs: getDeadlineMs("expiredProbe") }),
    etcd: openEtcdMember(root),
    readDisk: createDiskReader(host, evictionThresholds, root),
    api: openApiServer(),
    network: openNodeNetwork(host),
    addresses: openNodeAddresses(host),
    timer: systemTimer,
  };
}

/** Converts a process found in a node's configuration into the input type of the drivers that stop and start processes. */
export function toDriverConsumer(process: ProcessSlot): ProcessConsumer {
  const { consumer, manifest, container, pod, namespace, unit, isFromApi, flags = [] } = process;
  return {
    name: consumer,
    manifest,
    flags,
    ...(isFromApi === undefined ? {} : { isFromApi }),
    ...(container === undefined ? {} : { container }),
    ...(pod === undefined ? {} : { pod }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(unit === undefined ? {} : { unit }),
    ...(process.declared?.commands && { commands: process.declared.commands }),
  };
}

/**
 * Checks whether the node runs Kubernetes 1.22 or 1.23. In those versions, the kubelet loses a static pod if its manifest is
 * moved away and quickly moved back (kubernetes/kubernetes#104648).
 */
export function isMoveUnsafe(processes: readonly ProcessSlot[]): boolean {
  const version = processes.find(({ consumer }) => consumer === "kube-apiserver")?.version ?? "";
  return /^1\.2[23]\./.test(version);
}

/**
 * Returns a function that checks whether all certificates of a process have expired. Such a process is restarted whether or not
 * it responds to probes. The function returns false for a process that reloads its certificates.
 */
export function hasOnlyExpiredCertificates({ at, slots }: Facts): (process: ProcessSlot) => boolean {
  return ({ reads, declared }) => {
    // A process that reloads its certificates is restarted only if it is unhealthy, so it gets the normal timeout.
    if (typeof declared?.reloadSeconds === "number") return false;
    const leaves = reads.flatMap((id) => {
      const certificate = slots.get(id)?.certificate;
      return certificate?.state === "present" ? [certificate.value.leaf] : [];
    });
    return leaves.length > 0 && leaves.every((leaf) => isExpired(leaf, at));
  };
}

/** Queries all processes and listeners of a node in parallel. Failures are recorded in the result instead of being thrown. */
export async function readLiveFacts(
  live: LiveNodePorts,
  inventory: LiveInventory,
  usesShortTimeout: (process: ProcessSlot) => boolean,
): Promise<LiveFacts> {
  const { processes } = inventory;
  const { probes, shortTimeoutProbes = probes } = live;
  const probesOf = (process: ProcessSlot): Probes =>
    usesShortTimeout(process) ? shortTimeoutProbes : probes;
  const [states, served] = await Promise.all([
    Promise.all(processes.map((process) => readProcessFacts(live.processes, probesOf(process), process))),
    Promise.all(
      processes.flatMap((process) =>
        process.endpoints.map(async ({ id, endpoint }): Promise<[string, ServedFacts]> => [
          id,
          await probesOf(process).served(endpoint),
        ]),
      ),
    ),
  ]);
  return {
    inventory,
    processes: new Map(states.map((facts) => [facts.consumer, facts])),
    served: new Map(served),
  };
}

async function readProcessFacts(
  processes: NodeProcesses,
  probes: Probes,
  { consumer, health }: ProcessSlot,
): Promise<ProcessFacts> {
  // Run both queries in parallel, because a hanging process uses up the whole timeout.
  const healthResult =
    health.form === "http"
      ? probes.checkHealth(health.endpoint, health.path)
      : health.form === "supervisor"
        ? checkSupervisor(processes, consumer)
        : null;
  // The result is not awaited for a process that is not running, so the probe can outlive the files that it reads.
  healthResult?.catch(() => {});
  const found = await observe(processes, consumer);
  return { consumer, ...found, ...(found.state === "running" && { healthFailure: await healthResult }) };
}

async function checkSupervisor(processes: NodeProcesses, consumer: string): Promise<Failure | null> {
  try {
    const reason = await processes.describeWait?.(consumer);
    return reason ? bad(reason) : null;
  } catch (error) {
    if (!isAppError(error)) throw error;
    return toUnknown(error);
  }
}

async function observe(processes: NodeProcesses, consumer: string): Promise<Omit<ProcessFacts, "consumer">> {
  try {
    const { instances, through, isOff, hasFailed, container } = await processes.observe(consumer);
    const running = instances.find(({ state }) => state === "running");
    const [newest] = instances;
    const state = running ? "running" : newest ? "exited" : isOff ? "off" : "absent";
    const startability = await processes.startability(consumer);
    return {
      state,
      through,
      startedAt: (running ?? newest)?.startedAt ?? null,
      healthFailure: null,
      startability,
      ...(container && { container }),
      ...(hasFailed && { hasFailed }),
    };
  } catch (error) {
    if (!isAppError(error)) throw error;
    return {
      state: "unknown",
      through: error.code,
      startedAt: null,
      healthFailure: toUnknown(error),
    };
  }
}

function toUnknown(error: AppError): Failure {
  const tried = isAppError(error, "process-unknowable") ? error.params.tried : [];
  return unknown(tried.length > 0 ? joinReasons(tried) : toFailureReason(error));
}
