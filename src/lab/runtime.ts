// A fake container runtime. It serves the CRI on a unix socket, and runs each container as a local process.
//
//   created ──StartContainer──▶ running ──exit, StopContainer──▶ exited ──RemoveContainer──▶ gone
import { type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, utimesSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { decodeMessage, encodeMessage, type ProtoMessage } from "../drivers/network/protobuf.ts";
import { startContainer } from "./container-process.ts";
import {
  type Container,
  type Labels,
  type Sandbox,
  containerList,
  containerStatus,
  entriesIn,
  sandboxList,
} from "./cri-messages.ts";
import { serveGrpc } from "./cri-server.ts";
import { type Lab, type LabHost, hostRootDirectory, runtimeSocketPath } from "./lab-file.ts";
import { dockerSocket } from "./lab-node.ts";
import { serveStatus } from "./namespace-status.ts";
import { stopLabProcesses } from "./processes.ts";

interface State {
  readonly sandboxes: Map<string, Sandbox>;
  readonly containers: Map<string, Container>;
  readonly children: Map<string, ChildProcess>;
  /** Notifies the kubelet that its cached lists of sandboxes and containers are out of date. */
  readonly changed: () => void;
}

type Method = (request: ProtoMessage) => Promise<Uint8Array>;

const nothing = new Uint8Array();

/** Starts the runtime, and resolves when it is listening. Its server keeps the process alive. */
export async function runRuntime(lab: Lab, host: LabHost): Promise<void> {
  const socket = runtimeSocketPath(lab, host);
  const state: State = {
    sandboxes: new Map(),
    containers: new Map(),
    children: new Map(),
    changed: counterOn(socket),
  };
  const methods = { ...sandboxMethods(state), ...containerMethods(state, lab, host), Version: version };
  if (host.root === "/") await initNamespacedHost(lab, host);
  const answer = (path: string, request: Uint8Array): Promise<Uint8Array> | undefined => {
    const [, name = ""] = /^\/runtime\.v1\.RuntimeService\/(\w+)$/.exec(path) ?? [];
    const reply = new Map<string, Method>(Object.entries(methods)).get(name)?.(decodeMessage(request));
    return /^(?:Run|Create|Start|Stop|Remove)/.test(name) ? reply?.finally(state.changed) : reply;
  };
  // The fake `docker` command also uses the CRI on Docker's socket. Docker's own API is not served.
  const sockets = [
    socket,
    ...(lab.runtime === "docker" ? [join(hostRootDirectory(lab, host), dockerSocket)] : []),
  ];
  for (const path of sockets) {
    mkdirSync(dirname(path), { recursive: true });
    await serveGrpc(path, answer);
  }
}

/** Returns a function that counts changes in the socket's timestamp, which is cheaper for the kubelet to poll than two lists. */
function counterOn(socket: string): () => void {
  let count = 0;
  return () => {
    count += 1;
    if (existsSync(socket)) utimesSync(socket, count, count);
  };
}

/** Stops the containers of a killed runtime, which would hold the ports of new ones, and starts the status server. */
async function initNamespacedHost(lab: Lab, host: LabHost): Promise<void> {
  await stopLabProcesses(lab, ({ name }) => /^(etcd|kube-.*)$/.test(name));
  await serveStatus(lab, host);
}

async function version(): Promise<Uint8Array> {
  return encodeMessage([
    [1, "bytes", "0.1.0"],
    [2, "bytes", "perennial-lab"],
    [3, "bytes", "v1.0.0"],
    [4, "bytes", "v1"],
  ]);
}

function newId(): string {
  return randomBytes(32).toString("hex");
}

function idReply(id: string): Uint8Array {
  return encodeMessage([[1, "bytes", id]]);
}

/** Checks whether `labels` contains every label of `selector`. */
function selects(selector: Labels, labels: Labels): boolean {
  return Object.entries(selector).every(([name, value]) => labels[name] === value);
}

function sandboxMethods(state: State): Readonly<Record<string, Method>> {
  const { sandboxes, containers } = state;
  const inside = (id: string): readonly Container[] =>
    [...containers.values()].filter(({ sandboxId }) => sandboxId === id);
  const stop = async (id: string): Promise<void> => {
    const found = sandboxes.get(id);
    // Mark the sandbox as not ready first, so that no container is started in it while the others are stopped.
    if (found) sandboxes.set(id, { ...found, isReady: false });
    await Promise.all(inside(id).map((one) => stopContainer(state, one.id, 0)));
  };
  return {
    RunPodSandbox: async (request) => {
      const config = request.message(1);
      const metadata = config?.message(1);
      const id = newId();
      sandboxes.set(id, {
        id,
        name: metadata?.text(1) ?? "",
        uid: metadata?.text(2) ?? "",
        namespace: metadata?.text(3) ?? "",
        attempt: Number(metadata?.uint(4) ?? 0n),
        isReady: true,
        createdAt: Date.now(),
        logDirectory: config?.text(3) ?? "",
        labels: entriesIn(config ?? null, 6),
        annotations: entriesIn(config ?? null, 7),
      });
      return idReply(id);
    },
    ListPodSandbox: async (request) => {
      const selector = entriesIn(request.message(1), 3);
      return sandboxList([...sandboxes.values()].filter(({ labels }) => selects(selector, labels)));
    },
    StopPodSandbox: async (request) => {
      await stop(request.text(1));
      return nothing;
    },
    RemovePodSandbox: async (request) => {
      const id = request.text(1);
      await stop(id);
      for (const one of inside(id)) containers.delete(one.id);
      sandboxes.delete(id);
      return nothing;
    },
  };
}

function containerMethods(state: State, lab: Lab, host: LabHost): Readonly<Record<string, Method>> {
  const { containers } = state;
  return {
    CreateContainer: async (request) => {
      const one = readConfig(request);
      containers.set(one.id, one);
      return idReply(one.id);
    },
    StartContainer: async (request) => {
      start(state, lab, host, request.text(1));
      return nothing;
    },
    ListContainers: async (request) => {
      const selector = entriesIn(request.message(1), 4);
      return containerList([...containers.values()].filter(({ labels }) => selects(selector, labels)));
    },
    ContainerStatus: async (request) => {
      const one = known(state, request.text(1));
      return containerStatus({ ...one, logPath: logOf(state, one) });
    },
    StopContainer: async (request) => {
      await stopContainer(state, request.text(1), Number(request.int(2)));
      return nothing;
    },
    RemoveContainer: async (request) => {
      await stopContainer(state, request.text(1), 0);
      containers.delete(request.text(1));
      return nothing;
    },
  };
}

/** Decodes a CreateContainerRequest. */
function readConfig(request: ProtoMessage): Container {
  const config = request.message(2);
  const metadata = config?.message(1);
  return {
    id: newId(),
    sandboxId: request.text(1),
    name: metadata?.text(1) ?? "",
    attempt: Number(metadata?.uint(2) ?? 0n),
    image: config?.message(2)?.text(1) ?? "",
    command: [...(config?.texts(3) ?? []), ...(config?.texts(4) ?? [])],
    state: "created",
    createdAt: Date.now(),
    startedAt: 0,
    finishedAt: 0,
    exitCode: 0,
    pid: 0,
    labels: entriesIn(config ?? null, 9),
    annotations: entriesIn(config ?? null, 10),
    logPath: config?.text(11) ?? "",
  };
}

function known({ containers }: State, id: string): Container {
  const found = containers.get(id);
  if (found) return found;
  throw new Error(`container ${id}: not found`);
}

/** Returns a container's log path, below the host's root. */
function logOf({ sandboxes }: State, { sandboxId, logPath }: Container): string {
  return join(sandboxes.get(sandboxId)?.logDirectory ?? "", logPath);
}

function start(state: State, lab: Lab, host: LabHost, id: string): void {
  const { containers, children, sandboxes } = state;
  const one = known(state, id);
  const sandbox = sandboxes.get(one.sandboxId);
  if (sandbox?.isReady !== true) throw new Error(`sandbox container ${one.sandboxId} is not running`);
  const child = startContainer(lab, host, {
    command: one.command,
    image: one.image,
    log: logOf(state, one),
  });
  const ended = (exitCode: number): void => {
    children.delete(id);
    const now = containers.get(id);
    if (now) containers.set(id, { ...now, state: "exited", finishedAt: Date.now(), exitCode, pid: 0 });
    state.changed();
  };
  child.once("error", () => ended(128));
  child.once("exit", (code, signal) => ended(code ?? (signal === "SIGKILL" ? 137 : 143)));
  children.set(id, child);
  containers.set(id, { ...one, state: "running", startedAt: Date.now(), pid: child.pid ?? 0 });
}

/** Stops a container. It succeeds if the container does not exist or is not running. */
async function stopContainer({ children }: State, id: string, graceSeconds: number): Promise<void> {
  const child = children.get(id);
  if (!child) return;
  const gone = new Promise<void>((resolve) => {
    child.once("exit", () => resolve());
    child.once("error", () => resolve());
  });
  if (graceSeconds > 0) {
    child.kill("SIGTERM");
    await Promise.race([gone, sleep(graceSeconds * 1000, undefined, { ref: false })]);
  }
  child.kill("SIGKILL");
  await gone;
}
