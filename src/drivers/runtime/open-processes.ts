// Implements `NodeProcesses` for a local or remote node. Inspects the node's container runtimes, systemd and /proc to choose a
// driver for each consumer.
import { posix } from "node:path";
import type { CommandsByProcess, ProcessCommands } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import { nodePrograms } from "../../core/shell/shell.gen.ts";
import type { NodeProcesses } from "../../engine/ports/node-processes.ts";
import { dialThrough } from "../network/dial.ts";
import { parseBootTime } from "../system/boot-time.ts";
import type { Host } from "../system/host.ts";
import { assign, quote, minifyShell } from "../system/quote.ts";
import { createCommandRunner } from "./commands.ts";
import type { ConsumerDriver } from "./consumer-driver.ts";
import { restoreManifest } from "./manifest-restart.ts";
import { type IdentifyingFlag, createPlainProcessDriver, type ProcLocation } from "./plain-process.ts";
import { podContainer } from "./pod-container.ts";
import type { RuntimeName } from "./pod-runtime.ts";
import { findPodRuntimes, possibleSockets, type RuntimeSockets } from "./pod-runtimes.ts";
import { openRuntimeChoice, type RuntimeChoice } from "./runtime-choice.ts";
import { createStaticPodDriver } from "./static-pods.ts";
import { hasUnit, createSystemdDriver } from "./systemd-unit.ts";
import { createUserCommandDriver } from "./user-commands.ts";

/** Describes how to find a process that loads certificates: by its static pod, container, systemd unit or flags. */
export interface ProcessConsumer {
  /** The consumer's name, such as `etcd`, `kube-apiserver` or `kubelet`. */
  readonly name: string;
  /** The path of the static pod manifest on the node; null if the consumer is not a static pod. */
  readonly manifest: string | null;
  /** Set if the pod was created through the API. It has no manifest, but the kubelet still restarts it. */
  readonly isFromApi?: true;
  /** The container's name in the manifest. Defaults to `name`. */
  readonly container?: string;
  /** The pod's name (metadata.name plus the node name), such as `etcd-m1`. By default, any pod with the container matches. */
  readonly pod?: string;
  /** The pod's namespace. If set, only `container` of `pod` is restarted. */
  readonly namespace?: string;
  /** The systemd unit. Defaults to `NAME.service`. */
  readonly unit?: string;
  /** For a process outside pods, the flags that name this node's files. They distinguish it from another node's process. */
  readonly flags?: readonly IdentifyingFlag[];
  /** The control commands from the profile. Those from `--process` take precedence. */
  readonly commands?: ProcessCommands;
}

/** Options for finding and restarting the processes of a local or remote node. */
export interface ProcessesOptions {
  /** The host that runs commands on the node. It is not contacted before the first call. */
  readonly host: Host;
  /** The node's root directory. Defaults to `/`. */
  readonly root?: string;
  readonly consumers: readonly ProcessConsumer[];
  /** The absolute path of the node's private (0700) directory for scripts, status files and launch records. */
  readonly workDirectory: string;
  /** The kubelet's `container-runtime-endpoint` flag, else `containerRuntimeEndpoint` of its configuration, else null. */
  readonly runtimeEndpoint: string | null;
  /** The only container runtime to use (`--runtime`). */
  readonly runtime?: RuntimeName;
  readonly sockets?: RuntimeSockets;
  readonly commands?: CommandsByProcess;
  /**
   * Whether to restart the kubelet instead of moving the manifest. Kubelets 1.22 and 1.23 lose a static pod whose manifest
   * returns too soon (kubernetes/kubernetes#104648).
   */
  readonly avoidManifestMove?: boolean;
  /** The kubelet's fileCheckFrequency in seconds. Defaults to 20. */
  readonly fileCheckSeconds?: number;
  /** The seconds between SIGTERM and SIGKILL in `revive`. Defaults to 60, which etcd needs. */
  readonly graceSeconds?: number;
  /** The polling interval in milliseconds. Defaults to 500. */
  readonly pollMs?: number;
  /** Returns the path of a program on the node, or null if it is not installed. By default, the node is queried. */
  readonly find?: (name: string) => string | null;
}

/** The runtimes, programs and init system available on the node. */
interface NodeEnvironment {
  readonly runtimes: RuntimeChoice;
  readonly find: (name: string) => string | null;
  /** Whether systemd is running (sd_booted(3)). systemctl can be installed without it. */
  readonly hasSystemd: boolean;
  /** The boot time in milliseconds since the epoch; null if unknown. */
  readonly bootAt: number | null;
}

/**
 * The kubelet uptime below which a container's back-off is short. It starts at 10 s and doubles, so it never exceeds the uptime.
 */
const shortBackOffMs = 120_000;
/** The extra time after the kubelet's file check for it to act on a change. */
const patienceMarginSeconds = 5;

/**
 * Creates the `NodeProcesses` implementation for a node. Its methods reject with the errors documented on `NodeProcesses`, or
 * with connection errors.
 */
export function openProcesses(options: ProcessesOptions): NodeProcesses {
  const { host, root = "/", workDirectory, consumers, runtimeEndpoint: endpoint, sockets = {} } = options;
  const pollMs = options.pollMs ?? 500;
  const run = createCommandRunner(host);
  const onNode = (path: string): string => (root === "/" ? path : posix.join(root, path));
  const processes: ProcLocation = { host, proc: onNode("/proc") };
  const drivers = new Map<string, Promise<ConsumerDriver>>();
  let known: Promise<NodeEnvironment> | null = null;

  function getEnvironment(): Promise<NodeEnvironment> {
    const pending = (known ??= inspectEnvironment());
    // Do not cache a failure, so that the next call retries.
    pending.catch(() => {
      if (known === pending) known = null;
    });
    return pending;
  }

  async function inspectEnvironment(): Promise<NodeEnvironment> {
    const socketOptions = { root, endpoint, sockets };
    const { isSocket, hasSystemd, bootAt, ...seen } = await inspectHost(
      host,
      root,
      possibleSockets(socketOptions),
    );
    const find = options.find ?? seen.find;
    const only = options.runtime ?? null;
    const found = findPodRuntimes({
      ...socketOptions,
      only,
      run,
      find,
      pollMs,
      isSocket,
      dial: dialThrough(host),
    });
    return { runtimes: openRuntimeChoice(found.candidates, found.absent), find, hasSystemd, bootAt };
  }

  function driver(name: string): Promise<ConsumerDriver> {
    const consumer = consumers.find((one) => one.name === name);
    if (!consumer) throw new TypeError(`unknown consumer ${name}`);
    const opened = drivers.get(name) ?? openConsumer(consumer);
    drivers.set(name, opened);
    opened.catch(() => drivers.delete(name));
    return opened;
  }

  async function openConsumer(consumer: ProcessConsumer): Promise<ConsumerDriver> {
    const { name, manifest } = consumer;
    const usual = async (): Promise<ConsumerDriver> =>
      manifest === null && consumer.isFromApi !== true
        ? supervised(consumer, await getEnvironment())
        : pod(consumer, manifest, await getEnvironment());
    const commands = commandsFor(name);
    if (!commands) return usual();
    return createUserCommandDriver({
      consumer: name,
      commands,
      openDefaultDriver: usual,
      procLocation: processes,
      workDirectory,
      pollMs,
    });
  }

  function commandsFor(name: string): ProcessCommands | undefined {
    const { commands = {} } = options;
    const declared = consumers.find((one) => one.name === name)?.commands;
    return Object.hasOwn(commands, name) ? { ...declared, ...commands[name] } : declared;
  }

  async function supervised(
    consumer: ProcessConsumer,
    { find, hasSystemd, bootAt }: NodeEnvironment,
  ): Promise<ConsumerDriver> {
    const { name } = consumer;
    const program = find("systemctl");
    if (program !== null && hasSystemd) {
      const systemd = { consumer: name, unit: consumer.unit ?? `${name}.service`, program, run };
      const exists = await hasUnit(systemd).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        const params = { consumer: name, tried: [foreignText(error.message)] };
        throw new AppError("process-unknowable", params, { cause: error });
      });
      if (exists) return createSystemdDriver({ ...systemd, bootAt: bootAt ?? 0 });
    }
    const flags = (consumer.flags ?? []).map((flag) => ({ ...flag, path: onNode(flag.path) }));
    return createPlainProcessDriver({ ...processes, consumer: name, name, flags, workDirectory, pollMs });
  }

  function pod(
    consumer: ProcessConsumer,
    manifest: string | null,
    { runtimes, find }: NodeEnvironment,
  ): ConsumerDriver {
    const container = consumer.container ?? consumer.name;
    const { namespace } = consumer;
    if (namespace !== undefined && consumer.pod !== undefined)
      return podContainer({
        consumer: consumer.name,
        namespace,
        pod: consumer.pod,
        container,
        runtimes,
        pollMs,
      });
    return createStaticPodDriver({
      consumer: consumer.name,
      container,
      pod: consumer.pod ?? null,
      runtimes,
      procLocation: processes,
      pollMs,
      isFromApi: consumer.isFromApi === true,
      // Without a manifest there is nothing to move: the kubelet restarts the stopped containers.
      alternativeRestart:
        manifest === null ? async () => {} : options.avoidManifestMove === true ? restartKubelet : null,
      manifestRestart: {
        host,
        consumer: consumer.name,
        manifest: onNode(manifest ?? "/"),
        workDirectory,
        container,
        kubeletTimeoutSeconds: (options.fileCheckSeconds ?? 20) + patienceMarginSeconds,
        graceSeconds: options.graceSeconds ?? 60,
        pollMs,
        find,
      },
    });
  }

  const kubelet = (): Promise<ConsumerDriver> =>
    openConsumer(consumers.find(({ name }) => name === "kubelet") ?? { name: "kubelet", manifest: null });

  async function restartKubelet({ timeoutSeconds }: { readonly timeoutSeconds: number }): Promise<void> {
    await (await kubelet()).revive({ timeoutSeconds });
  }

  const restartsAutomatically = (name: string): boolean =>
    consumers.some((one) => one.name === name && (one.manifest !== null || one.isFromApi === true)) &&
    commandsFor(name)?.start === undefined;

  async function isAboutToStart(name: string): Promise<boolean> {
    const { bootAt } = await getEnvironment();
    if (!restartsAutomatically(name) || bootAt === null) return false;
    const [starter] = (await (await kubelet()).observe()).instances;
    if (!starter || starter.startedAt === null || starter.pid === null) return false;
    const response = await run("sh", ["-c", `cat /proc/uptime && /proc/${starter.pid}/exe --version`], {
      timeoutMs: 10_000,
    });
    const [up = "", version = ""] = response.stdout.split("\n");
    const ageMs = bootAt + Number.parseFloat(up) * 1000 - starter.startedAt;
    return ageMs < shortBackOffMs && waitsForApi(version);
  }

  async function restore(only?: string): Promise<readonly string[]> {
    const restored = await Promise.all(
      consumers.map(async ({ name, manifest }) => {
        if (manifest === null || name !== (only ?? name)) return [];
        const place = { host, consumer: name, manifest: onNode(manifest), workDirectory };
        return (await restoreManifest(place)) ? [manifest] : [];
      }),
    );
    return restored.flat();
  }

  return {
    // True only for pods without a custom start command. Units and plain processes stay stopped until they are started.
    restartsAutomatically,
    isAboutToStart,
    startability: async (consumer) => (await driver(consumer)).startability(),
    observe: async (consumer, options_) => ({
      consumer,
      ...(await (await driver(consumer)).observe(options_)),
    }),
    stop: async (consumer, stopOptions) => (await driver(consumer)).stop(stopOptions),
    revive: async (consumer, reviveOptions) => (await driver(consumer)).revive(reviveOptions),
    restore,
  };
}

/**
 * Checks whether this kubelet version delays most operations by up to 10 s until the API server has responded once
 * (kubernetes/kubernetes#99336). Introduced in 1.18.16, 1.19.8, 1.20.3 and 1.21.0; fixed in 1.18.19, 1.19.11, 1.20.7 and 1.21.1.
 */
function waitsForApi(version: string): boolean {
  const [, minor = "", patch = ""] = /^Kubernetes v1\.(\d+)\.(\d+)/.exec(version) ?? [];
  const [first, last] = slowPatches[minor] ?? [1, 0];
  return Number(patch) >= first && Number(patch) <= last;
}

const slowPatches: Readonly<Record<string, readonly [first: number, last: number]>> = {
  18: [16, 18],
  19: [8, 10],
  20: [3, 6],
  21: [0, 0],
};

/** The facts about a host that are needed to find its processes: installed programs, runtime sockets, systemd and boot time. */
export interface NodeInspection {
  /** Returns the path of one of the {@link knownPrograms}, or null if it is not installed. */
  readonly find: (name: string) => string | null;
  readonly isSocket: (path: string) => boolean;
  /** Whether systemd is running (sd_booted(3)). */
  readonly hasSystemd: boolean;
  /** The boot time in milliseconds since the epoch; null if /proc does not report it. */
  readonly bootAt: number | null;
}

const knownPrograms = ["crictl", "docker", "nerdctl", "ctr", "systemctl"] as const;

/** Inspects the node in one round trip. Rejects with the host's error, or `command-failed` if the output is incomplete. */
async function inspectHost(host: Host, root: string, sockets: readonly string[]): Promise<NodeInspection> {
  const own = assign({ programs: knownPrograms.join(" "), ROOT: root === "/" ? "" : root });
  const prelude = `${own}\nset -- ${sockets.map(quote).join(" ")}\n`;
  const { stdout } = await host.sh(prelude + minifyShell(nodePrograms), {
    label: "find-programs",
    isQuery: true,
  });
  const lines = Buffer.from(stdout).toString("utf8").split("\n");
  if (!lines.includes("done"))
    throw new AppError("command-failed", {
      command: "sh",
      reason: makeReason("with-subject", { subject: host.name, cause: makeReason("no-answer") }),
    });
  const values = (word: string): readonly string[] =>
    lines.flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));
  const existingSockets = new Set(values("socket").map((number) => sockets[Number(number)]));
  const programs = new Map(
    values("program").flatMap((text): [string, string][] => {
      const [, name = "", path = ""] = /^(\S+) (\/.+)$/.exec(text) ?? [];
      return name === "" ? [] : [[name, path]];
    }),
  );
  const [boot = ""] = values("boot");
  return {
    find: (name) => programs.get(name) ?? null,
    isSocket: (path) => existingSockets.has(path),
    hasSystemd: lines.includes("systemd"),
    bootAt: parseBootTime(boot),
  };
}
