// The CRI client with which the lab's kubelet calls its runtime.
import { statSync } from "node:fs";
import { join } from "node:path";
import { openGrpc } from "../drivers/network/grpc.ts";
import { decodeMessage, encodeMessage, type ProtoField } from "../drivers/network/protobuf.ts";
import {
  containerMetadata,
  entriesField,
  labelNames,
  readContainers,
  readFinishedAt,
  readSandboxes,
  readContainerStartInfo,
  sandboxMetadata,
  type ContainerStartInfo,
} from "./cri-messages.ts";

export interface SandboxSpec {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  readonly attempt: number;
}

export interface LabContainerSpec {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly attempt: number;
}

export interface CriClient {
  sandboxes(): Promise<ReturnType<typeof readSandboxes>>;
  containers(): Promise<ReturnType<typeof readContainers>>;
  finishedAt(container: string): Promise<number>;
  status(container: string): Promise<ContainerStartInfo>;
  runSandbox(pod: SandboxSpec): Promise<string>;
  startContainer(sandbox: string, pod: SandboxSpec, container: LabContainerSpec): Promise<void>;
  stopContainer(id: string, graceSeconds: number): Promise<void>;
  removeContainer(id: string): Promise<void>;
  stopSandbox(id: string): Promise<void>;
  /** Stops and removes a sandbox. */
  removeSandbox(id: string): Promise<void>;
  close(): void;
}

/** Opens a CRI client. It lists only the sandboxes of static pods. */
export function openCri(socket: string): CriClient {
  const connection = openGrpc({ kind: "unix", path: socket }, { deadlineMs: 120_000 });
  const call = (method: string, fields: readonly ProtoField[]): Promise<Uint8Array> =>
    connection.unary(`/runtime.v1.RuntimeService/${method}`, encodeMessage(fields));
  const byId = async (method: string, id: string): Promise<void> => {
    await call(method, [[1, "bytes", id]]);
  };
  const lists = new Map<string, { readonly revision: string; readonly reply: Uint8Array }>();
  /** Returns a cached list until the runtime signals a change through its socket's timestamp (runtime.ts). */
  const list = async (method: string): Promise<Uint8Array> => {
    const stats = statSync(socket, { throwIfNoEntry: false });
    const revision = `${stats?.mtimeMs} ${stats?.ctimeMs}`;
    const known = lists.get(method);
    if (stats && known?.revision === revision) return known.reply;
    const reply = await call(method, []);
    lists.set(method, { revision, reply });
    return reply;
  };
  return {
    sandboxes: async () => {
      const all = readSandboxes(await list("ListPodSandbox"));
      return all.filter(({ annotations }) => annotations[labelNames.source] === "file");
    },
    containers: async () => readContainers(await list("ListContainers")),
    finishedAt: async (id) => readFinishedAt(await call("ContainerStatus", [[1, "bytes", id]])),
    status: async (id) => readContainerStartInfo(await call("ContainerStatus", [[1, "bytes", id]])),
    runSandbox: async (pod) =>
      decodeMessage(await call("RunPodSandbox", [[1, "bytes", sandboxConfig(pod)]])).text(1),
    startContainer: async (sandbox, pod, container) => {
      const reply = await call("CreateContainer", [
        [1, "bytes", sandbox],
        [2, "bytes", containerConfig(pod, container)],
        [3, "bytes", sandboxConfig(pod)],
      ]);
      await byId("StartContainer", decodeMessage(reply).text(1));
    },
    stopContainer: async (id, graceSeconds) => {
      await call("StopContainer", [
        [1, "bytes", id],
        [2, "varint", graceSeconds],
      ]);
    },
    removeContainer: (id) => byId("RemoveContainer", id),
    stopSandbox: (id) => byId("StopPodSandbox", id),
    removeSandbox: async (id) => {
      await byId("StopPodSandbox", id);
      await byId("RemovePodSandbox", id);
    },
    close: () => connection.close(),
  };
}

function labelsOf({ name, namespace, uid }: SandboxSpec): Readonly<Record<string, string>> {
  return { [labelNames.pod]: name, [labelNames.namespace]: namespace, [labelNames.uid]: uid };
}

function sandboxConfig(pod: SandboxSpec): Uint8Array {
  const logs = join("/var/log/pods", `${pod.namespace}_${pod.name}_${pod.uid}`);
  return encodeMessage([
    [1, "bytes", sandboxMetadata(pod)],
    [3, "bytes", logs],
    ...entriesField(6, labelsOf(pod)),
    ...entriesField(7, { [labelNames.source]: "file" }),
  ]);
}

function containerConfig(pod: SandboxSpec, container: LabContainerSpec): Uint8Array {
  return encodeMessage([
    [1, "bytes", containerMetadata(container)],
    [2, "bytes", encodeMessage([[1, "bytes", container.image]])],
    ...container.command.map((word): ProtoField => [3, "bytes", word]),
    ...entriesField(9, { ...labelsOf(pod), [labelNames.container]: container.name }),
    [11, "bytes", `${container.name}/${container.attempt}.log`],
  ]);
}
