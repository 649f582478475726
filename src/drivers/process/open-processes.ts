// The processes of a node, here or elsewhere: which driver stands behind each consumer.
// INPUTS: the node's runtimes, systemd, /proc. OUTPUTS: those of the drivers, all of them on the node.
import { posix } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import type { CommandsByProcess, ProcessCommands } from "../../core/model/live.ts";
import type { NodeProcesses } from "../../engine/ports/node-processes.ts";
import { parseBootTime } from "../shared/boot-time.ts";
import { dialThrough } from "../shared/network/dial.ts";
import type { Host } from "../shared/ssh/host.ts";
import { runOn } from "./commands.ts";
import type { ConsumerDriver } from "./consumer-driver.ts";
import { restoreManifest } from "./manifest-bounce.ts";
import { type OwnFlag, plainProcess, type ProcessGround } from "./plain-process.ts";
import type { RuntimeName } from "./pod-runtime.ts";
import { findPodRuntimes, possibleSockets, type RuntimeSockets } from "./pod-runtimes.ts";
import { openRuntimeChoice, type RuntimeChoice } from "./runtime-choice.ts";
import { staticPod } from "./static-pods.ts";
import { hasUnit, systemdUnit } from "./systemd-unit.ts";
import { userCommands } from "./user-commands.ts";
import { nodePrograms } from "../../core/shell/shell.gen.ts";
import { assign, quote, travelling } from "../shared/ssh/quote.ts";

/** A process whose name the profile knows. */
export interface Consumer {
  /** `etcd`, `kube-apiserver`, `kube-controller-manager`, `kube-scheduler`, `kubelet`. */
  readonly name: string;
  /** As seen on the node; null: no static pod, but a systemd unit or a process of its own. */
  readonly manifest: string | null;
  /** Its pod came through the API: there is no manifest, and the kubelet starts it again all the same. */
  readonly isFromApi?: true;
  /** Container in the manifest; default the name. */
  readonly container?: string;
  /** `etcd-m1`: the manifest's metadata.name and the node's. Default: whichever pod has such a container. */
  readonly pod?: string;
  /** Default `NAME.service`. */
  readonly unit?: string;
  /** Of a process outside pods: flags with the node's own files, to tell it from another node's. */
  readonly flags?: readonly OwnFlag[];
  /** From its profile. Those of `--process` take precedence. */
  readonly commands?: ProcessCommands;
}

/** How the processes of a node are looked for and restarted, wherever the node is. */
export interface ProcessesOptions {
  /** The way to the node; nothing is asked before the first call. */
  readonly host: Host;
  /** The directory that is `/` for the node; default `/`. */
  readonly root?: string;
  readonly consumers: readonly Consumer[];
  /** Absolute folder on the node for scripts, their status and launch records; 0700. */
  readonly workFolder: string;
  /** The kubelet's `container-runtime-endpoint` flag, else `containerRuntimeEndpoint` of its configuration, else null. */
  readonly runtimeEndpoint: string | null;
  /** `--runtime`. */
  readonly runtime?: RuntimeName;
  readonly sockets?: RuntimeSockets;
  readonly commands?: CommandsByProcess;
  /** Kubelets of 1.22 and 1.23 lose a static pod that comes back too soon (kubernetes/kubernetes#104648): restart them instead. */
  readonly avoidManifestMove?: boolean;
  /** The kubelet's fileCheckFrequency, seconds; default 20. */
  readonly fileCheckSeconds?: number;
  /** SIGTERM to SIGKILL inside `revive`, seconds; default 60, which etcd needs. */
  readonly graceSeconds?: number;
  /** Default 500 ms. */
  readonly pollMs?: number;
  /** Path of a program there, null when it is not installed; default asks the node. */
  readonly find?: (name: string) => string | null;
}

/** What the node has. */
interface Ground {
  readonly runtimes: RuntimeChoice;
  readonly find: (name: string) => string | null;
  /** sd_booted(3): otherwise systemctl is only an installed program. */
  readonly hasSystemd: boolean;
  /** ms since the epoch; null when it is not known. */
  readonly bootAt: number | null;
}

/** The kubelet's back-off for a container begins with 10 s and doubles: it is never longer than the kubelet has run. */
const shortBackOffMs = 120_000;
/** More than the check itself, for the kubelet to act on what it saw. */
const patienceMarginSeconds = 5;

/** Rejects as the port says, and with what the host rejects with. */
export function openProcesses(options: ProcessesOptions): NodeProcesses {
  const { host, root = "/", workFolder, consumers, runtimeEndpoint: endpoint, sockets = {} } = options;
  const pollMs = options.pollMs ?? 500;
  const run = runOn(host);
  const onNode = (path: string): string => (root === "/" ? path : posix.join(root, path));
  const processes: ProcessGround = { host, proc: onNode("/proc") };
  const drivers = new Map<string, Promise<ConsumerDriver>>();
  let known: Promise<Ground> | null = null;

  function ground(): Promise<Ground> {
    const mine = (known ??= lookAround());
    // What could not be asked may be asked next time.
    mine.catch(() => {
      if (known === mine) known = null;
    });
    return mine;
  }

  async function lookAround(): Promise<Ground> {
    const asked = { root, endpoint, sockets };
    const { isSocket, hasSystemd, bootAt, ...seen } = await lookAtNode(host, root, possibleSockets(asked));
    const find = options.find ?? seen.find;
    const only = options.runtime ?? null;
    const found = findPodRuntimes({ ...asked, only, run, find, pollMs, isSocket, dial: dialThrough(host) });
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

  async function openConsumer(consumer: Consumer): Promise<ConsumerDriver> {
    const { name, manifest } = consumer;
    const usual = async (): Promise<ConsumerDriver> =>
      manifest === null && consumer.isFromApi !== true
        ? supervised(consumer, await ground())
        : pod(consumer, manifest, await ground());
    const commands = commandsFor(name);
    if (!commands) return usual();
    return userCommands({ consumer: name, commands, usual, ground: processes, workFolder, pollMs });
  }

  function commandsFor(name: string): ProcessCommands | undefined {
    const { commands = {} } = options;
    const declared = consumers.find((one) => one.name === name)?.commands;
    return Object.hasOwn(commands, name) ? { ...declared, ...commands[name] } : declared;
  }

  async function supervised(
    consumer: Consumer,
    { find, hasSystemd, bootAt }: Ground,
  ): Promise<ConsumerDriver> {
    const { name } = consumer;
    const program = find("systemctl");
    if (program !== null && hasSystemd) {
      const systemd = { consumer: name, unit: consumer.unit ?? `${name}.service`, program, run };
      const isThere = await hasUnit(systemd).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        const params = { consumer: name, tried: [error.message] };
        throw new AppError("process-unknowable", params, { cause: error });
      });
      if (isThere) return systemdUnit({ ...systemd, bootAt: bootAt ?? 0 });
    }
    const flags = (consumer.flags ?? []).map((flag) => ({ ...flag, path: onNode(flag.path) }));
    return plainProcess({ ...processes, consumer: name, name, flags, workFolder, pollMs });
  }

  function pod(consumer: Consumer, manifest: string | null, { runtimes, find }: Ground): ConsumerDriver {
    const container = consumer.container ?? consumer.name;
    return staticPod({
      consumer: consumer.name,
      container,
      pod: consumer.pod ?? null,
      runtimes,
      ground: processes,
      pollMs,
      isFromApi: consumer.isFromApi === true,
      // Without a manifest there is nothing to move: the kubelet starts what was stopped.
      insteadOfBounce:
        manifest === null ? async () => {} : options.avoidManifestMove === true ? restartKubelet : null,
      bounce: {
        host,
        consumer: consumer.name,
        manifest: onNode(manifest ?? "/"),
        workFolder,
        container,
        patienceSeconds: (options.fileCheckSeconds ?? 20) + patienceMarginSeconds,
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

  const returnsByItself = (name: string): boolean =>
    consumers.some((one) => one.name === name && (one.manifest !== null || one.isFromApi === true)) &&
    commandsFor(name)?.start === undefined;

  async function startsSoon(name: string): Promise<boolean> {
    const { bootAt } = await ground();
    if (!returnsByItself(name) || bootAt === null) return false;
    const [starter] = (await (await kubelet()).look()).instances;
    if (!starter || starter.startedAt === null || starter.pid === null) return false;
    const answer = await run("sh", ["-c", `cat /proc/uptime && /proc/${starter.pid}/exe --version`], {
      timeoutMs: 10_000,
    });
    const [up = "", version = ""] = answer.stdout.split("\n");
    const ageMs = bootAt + Number.parseFloat(up) * 1000 - starter.startedAt;
    return ageMs < shortBackOffMs && waitsForApi(version);
  }

  async function restore(): Promise<readonly string[]> {
    const restored = await Promise.all(
      consumers.map(async ({ name, manifest }) => {
        if (manifest === null) return [];
        const place = { host, consumer: name, manifest: onNode(manifest), workFolder };
        return (await restoreManifest(place)) ? [manifest] : [];
      }),
    );
    return restored.flat();
  }

  return {
    // A static pod; a unit or a process of its own stays stopped until it is started, and so does what has a command for that.
    returnsByItself,
    startsSoon,
    startability: async (consumer) => (await driver(consumer)).startability(),
    look: async (consumer, options_) => ({ consumer, ...(await (await driver(consumer)).look(options_)) }),
    stop: async (consumer, stopOptions) => (await driver(consumer)).stop(stopOptions),
    revive: async (consumer, reviveOptions) => (await driver(consumer)).revive(reviveOptions),
    restore,
  };
}

/**
 * Kubelets that wait up to 10 s for the API server before most of what they do, until it has answered once (kubernetes/kubernetes#99336:
 * since 1.18.16, 1.19.8, 1.20.3 and 1.21.0, until 1.18.19, 1.19.11, 1.20.7 and 1.21.1).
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

// What has to be known of a host before its processes are looked for: its programs, its runtimes' sockets, systemd, when it came up.

export interface NodeGround {
  /** Path of a program of {@link knownPrograms}; null when it is not installed. */
  readonly find: (name: string) => string | null;
  readonly isSocket: (path: string) => boolean;
  /** sd_booted(3). */
  readonly hasSystemd: boolean;
  /** ms since the epoch; null when /proc does not say. */
  readonly bootAt: number | null;
}

const knownPrograms = ["crictl", "docker", "nerdctl", "ctr", "systemctl"] as const;

/** One round trip. Rejects with what the host rejects with, and `command-failed` for an answer that is none. */
async function lookAtNode(host: Host, root: string, sockets: readonly string[]): Promise<NodeGround> {
  const own = assign({ programs: knownPrograms.join(" "), ROOT: root === "/" ? "" : root });
  const words = `${own}\nset -- ${sockets.map(quote).join(" ")}\n`;
  const { stdout } = await host.sh(words + travelling(nodePrograms));
  const lines = Buffer.from(stdout).toString("utf8").split("\n");
  if (!lines.includes("done"))
    throw new AppError("command-failed", { command: "sh", reason: `${host.name}: no answer` });
  const values = (word: string): readonly string[] =>
    lines.flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));
  const there = new Set(values("socket").map((number) => sockets[Number(number)]));
  const programs = new Map(
    values("program").flatMap((text): [string, string][] => {
      const [, name = "", path = ""] = /^(\S+) (\/.+)$/.exec(text) ?? [];
      return name === "" ? [] : [[name, path]];
    }),
  );
  const [boot = ""] = values("boot");
  return {
    find: (name) => programs.get(name) ?? null,
    isSocket: (path) => there.has(path),
    hasSystemd: lines.includes("systemd"),
    bootAt: parseBootTime(boot),
  };
}
