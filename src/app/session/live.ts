// The running node on this machine: the drivers behind the engine's port; and what runs and is served on any node, looked at once.
import { hostname } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { isExpired } from "../../core/model/validity.ts";
import type { Facts } from "../../core/policy/facts.ts";
import type {
  CommandsByProcess,
  LiveFacts,
  LiveInventory,
  ProcessFacts,
  ProcessSlot,
  ServedFacts,
} from "../../core/model/live.ts";
import { makeReason } from "../../core/model/reason.ts";
import { openApiServer } from "../../drivers/health/api-server.ts";
import { openEtcdMember } from "../../drivers/health/etcd-member.ts";
import { type ClientPairs, openProbes } from "../../drivers/health/probes.ts";
import { localHost } from "../../drivers/exec/local-host.ts";
import { type Consumer, openProcesses } from "../../drivers/process/open-processes.ts";
import type { Live, Probes, Timer } from "../../engine/ports/live.ts";
import type { NodeProcesses } from "../../engine/ports/node-processes.ts";
import type { LiveChoice } from "./place.ts";

export const systemTimer: Timer = {
  elapsedMs: () => performance.now(),
  sleep: async (ms, signal) => {
    await wait(ms, undefined, signal ? { signal } : {}).catch(() => {});
  },
};

/** A name that is mistyped would be a command that is never used. */
export function refuseStrangers(commands: CommandsByProcess, processes: readonly ProcessSlot[]): void {
  const known = [...new Set(processes.map(({ consumer }) => consumer))];
  const stranger = Object.keys(commands).find((name) => !known.includes(name));
  if (stranger === undefined) return;
  throw new AppError("value-invalid", {
    what: "--process",
    value: stranger,
    expected: makeReason("a process of this node: {}", known.join(", ")),
  });
}

export interface OpenLiveOptions extends LiveChoice {
  readonly root: string;
  /** Absolute; what is kept of processes lies in it. */
  readonly stateDirectory: string;
  readonly commands: CommandsByProcess;
  readonly clients: ClientPairs;
}

/** Opens the drivers for the processes that discovery found. Nothing is dialled yet. */
export function openLive(
  { root, stateDirectory, runtime, commands, clients }: OpenLiveOptions,
  { processes, runtimeEndpoint }: LiveInventory,
): Live {
  return {
    processes: openProcesses({
      // Its shells end with this process.
      host: localHost({ name: hostname() }),
      root,
      consumers: processes.map(consumerOf),
      commands,
      runtimeEndpoint,
      workFolder: join(stateDirectory, "processes"),
      ...(runtime === null ? {} : { runtime }),
      avoidManifestMove: isMoveUnsafe(processes),
      pollMs: 100,
    }),
    probes: openProbes({ clients }),
    hurriedProbes: openProbes({ clients, deadlineMs: hurriedMs }),
    etcd: openEtcdMember(root),
    api: openApiServer(),
    timer: systemTimer,
  };
}

/** As the drivers of processes take it. */
export function consumerOf(process: ProcessSlot): Consumer {
  const { consumer, manifest, container, pod, unit, isFromApi, flags = [] } = process;
  return {
    name: consumer,
    manifest,
    flags,
    ...(isFromApi === undefined ? {} : { isFromApi }),
    ...(container === undefined ? {} : { container }),
    ...(pod === undefined ? {} : { pod }),
    ...(unit === undefined ? {} : { unit }),
    ...(process.declared?.commands && { commands: process.declared.commands }),
  };
}

/** Kubelets of 1.22 and 1.23 lose a static pod whose manifest comes back soon (kubernetes/kubernetes#104648). */
export function isMoveUnsafe(processes: readonly ProcessSlot[]): boolean {
  const version = processes.find(({ consumer }) => consumer === "kube-apiserver")?.version ?? "";
  return /^1\.2[23]\./.test(version);
}

/** ms. A process whose certificates have all ended hangs until it gives up: that it is slow would be no news either. */
const hurriedMs = 500;

/** Whether nothing that a process has loaded is still valid: it is restarted, whatever it answers. */
export function hurriedBy({ at, slots }: Facts): (process: ProcessSlot) => boolean {
  return ({ reads, declared }) => {
    // One that reloads is restarted only if it is unhealthy, so it gets the usual time to respond.
    if (typeof declared?.reloadSeconds === "number") return false;
    const leafs = reads.flatMap((id) => {
      const certificate = slots.get(id)?.certificate;
      return certificate?.state === "present" ? [certificate.value.leaf] : [];
    });
    return leafs.length > 0 && leafs.every((leaf) => isExpired(leaf, at));
  };
}

/** Every process and every listener, all at once; what cannot be looked at is a fact too. */
export async function lookLive(
  live: Live,
  inventory: LiveInventory,
  isHurried: (process: ProcessSlot) => boolean,
): Promise<LiveFacts> {
  const { processes } = inventory;
  const { probes, hurriedProbes = probes } = live;
  const probesOf = (process: ProcessSlot): Probes => (isHurried(process) ? hurriedProbes : probes);
  const [states, served] = await Promise.all([
    Promise.all(processes.map((process) => lookAt(live.processes, probesOf(process), process))),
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

async function lookAt(
  processes: NodeProcesses,
  probes: Probes,
  { consumer, health }: ProcessSlot,
): Promise<ProcessFacts> {
  // Both at once: a process that hangs answers only by its deadline.
  const answer =
    health.form === "http"
      ? probes.ailment(health.endpoint, health.path)
      : health.form === "supervisor"
        ? (processes.lack?.(consumer) ?? null)
        : null;
  const found = await observe(processes, consumer);
  return { consumer, ...found, ailment: found.state === "running" ? await answer : null };
}

async function observe(
  processes: NodeProcesses,
  consumer: string,
): Promise<Omit<ProcessFacts, "consumer" | "ailment">> {
  try {
    const { instances, through, isOff, hasFailed, container } = await processes.look(consumer);
    const running = instances.find(({ state }) => state === "running");
    const [newest] = instances;
    const state = running ? "running" : newest ? "exited" : isOff ? "off" : "absent";
    const startability = await processes.startability(consumer);
    return {
      state,
      through,
      startedAt: (running ?? newest)?.startedAt ?? null,
      startability,
      ...(container && { container }),
      ...(hasFailed && { hasFailed }),
    };
  } catch (error) {
    if (!isAppError(error)) throw error;
    return { state: "unknown", through: error.code, startedAt: null };
  }
}
