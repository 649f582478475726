// Controls a container runtime through the CRI: gRPC over a Unix socket, as the kubelet does.
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import type { Dial } from "../network/dial.ts";
import { grpcStatus } from "../network/grpc-status.ts";
import { type GrpcConnection, openGrpc } from "../network/grpc.ts";
import { shareConnection } from "../network/shared-grpc.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import {
  idRequest,
  listRequest,
  parseContainers,
  parseSandboxes,
  parseStatus,
  statusRequest,
  stopRequest,
} from "./cri-messages.ts";
import { systemNamespace, type PodContainer, type PodRuntime } from "./pod-runtime.ts";

/**
 * The CRI versions to try. containerd 1.6+, CRI-O 1.20+ and cri-dockerd support v1; older runtimes and dockershim use v1alpha2.
 */
const versions = ["v1", "v1alpha2"] as const;
type Version = (typeof versions)[number];

type Method =
  | "ListContainers"
  | "ListPodSandbox"
  | "ContainerStatus"
  | "StopContainer"
  | "RemoveContainer"
  | "StopPodSandbox";

/** Makes one call on an open connection. */
type Call = (method: Method, request: Uint8Array, extraMs?: number) => Promise<Uint8Array>;

/** The extra timeout for calls that stop or remove something. Stopping a sandbox runs CNI plugins. */
const effectMs = 120_000;
const statusCacheMs = 3000;

/** Creates a client for the CRI socket. Connects through `dial` if given, otherwise on this machine. */
export function criRuntime(socket: string, dial?: Dial): PodRuntime {
  const through = `cri unix://${socket}`;
  let version: Version | null = null;
  const readStatus = createStatusReader();
  const withConnection = shareConnection(() =>
    openGrpc({ kind: "unix", path: socket }, { deadlineMs: getDeadlineMs("containerRuntime"), dial }),
  );

  async function connected<T>(action: (call: Call) => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    try {
      return await withConnection(async (connection) => {
        const send = (used: Version, ...[method, request, extraMs = 0]: Parameters<Call>) =>
          connection.unary(`/runtime.${used}.RuntimeService/${method}`, request, {
            ...(signal && { signal }),
            deadlineMs: getDeadlineMs("containerRuntime") + extraMs,
          });
        // Assuming the current version saves a round trip. A runtime that lacks it rejects the call without any effect.
        return action(async (...call) => {
          if (version !== null) return send(version, ...call);
          try {
            return await send(versions[0], ...call);
          } catch (error) {
            if (!isUnimplemented(error)) throw error;
            return send((version ??= await versionOf(connection, signal)), ...call);
          }
        });
      });
    } catch (error) {
      throw explained(error, through);
    }
  }

  /** Applies the call to all IDs, then throws if any failed. The calls get no signal, so they finish once started. */
  async function each(
    ids: readonly string[],
    signal: AbortSignal | undefined,
    effect: (call: Call, id: string) => Promise<unknown>,
  ): Promise<void> {
    if (ids.length === 0) return;
    signal?.throwIfAborted();
    const outcomes = await connected((call) => Promise.allSettled(ids.map((id) => effect(call, id))));
    const failed = outcomes.filter((end): end is PromiseRejectedResult => end.status === "rejected");
    if (failed.length > 0) throw explained(failed[0]?.reason, through);
  }

  return {
    name: "cri",
    socket,
    through,
    removes: true,
    list: (signal, namespace = systemNamespace) =>
      connected(async (call) => {
        const listed = parseContainers(await call("ListContainers", listRequest("containers", namespace)));
        // The sandboxes are listed after the containers, so that they include that of a container that has just been created.
        const [containers, sandboxes] = await Promise.all([
          withStatus(listed, (id) => readStatus(call, id)),
          call("ListPodSandbox", listRequest("sandboxes", namespace)).then(parseSandboxes),
        ]);
        return { containers, sandboxes };
      }, signal),
    stop: (ids, graceSeconds, signal) =>
      each(ids, signal, (call, id) =>
        call("StopContainer", stopRequest(id, graceSeconds), effectMs + graceSeconds * 1000),
      ),
    remove: (ids, signal) =>
      each(ids, signal, (call, id) => call("RemoveContainer", idRequest(id), effectMs)),
    stopSandboxes: (ids, signal) =>
      each(ids, signal, (call, id) => call("StopPodSandbox", idRequest(id), effectMs)),
  };
}

async function versionOf(connection: GrpcConnection, signal?: AbortSignal): Promise<Version> {
  for (const version of versions) {
    try {
      await connection.unary(`/runtime.${version}.RuntimeService/Version`, new Uint8Array(), {
        ...(signal && { signal }),
      });
      return version;
    } catch (error) {
      if (!isUnimplemented(error)) throw error;
    }
  }
  throw new AppError("command-failed", {
    command: "cri",
    reason: makeReason("cri-unsupported"),
  });
}

function isUnimplemented(error: unknown): boolean {
  return isAppError(error, "rpc-failed") && error.params.status === grpcStatus.unimplemented;
}

type Status = ReturnType<typeof parseStatus>;

/**
 * Returns a function that reads the status of a running container and caches it briefly. The status includes the whole runtime
 * specification, and a restart lists the containers several times a second. Only `docker restart` can change the cached values.
 */
function createStatusReader(): (call: Call, id: string) => Promise<Status> {
  const known = new Map<string, Status>();
  let expiresAt = 0;
  return async (call, id) => {
    if (performance.now() >= expiresAt) {
      known.clear();
      expiresAt = performance.now() + statusCacheMs;
    }
    const status = known.get(id) ?? parseStatus(await call("ContainerStatus", statusRequest(id)));
    known.set(id, status);
    return status;
  };
}

/** Adds the start time and PID to running containers. A container that has disappeared keeps its listed values. */
async function withStatus(
  containers: readonly PodContainer[],
  read: (id: string) => Promise<Status>,
): Promise<readonly PodContainer[]> {
  return Promise.all(
    containers.map(async (container) => {
      if (container.state !== "running") return container;
      try {
        const status = await read(container.id);
        return { ...container, pid: status.pid, startedAt: status.startedAt ?? container.startedAt };
      } catch (error) {
        if (isAppError(error, "rpc-failed")) return container;
        throw error;
      }
    }),
  );
}

/** Converts a gRPC error to `command-failed`, the code that all runtimes use, and keeps the server's message. */
function explained(error: unknown, command: string): unknown {
  if (isAppError(error, "rpc-failed")) {
    return new AppError("command-failed", { command, reason: error.params.message }, { cause: error });
  }
  if (isAppError(error, "endpoint-unreachable")) {
    const reason = makeReason("with-detail", {
      summary: foreignText(error.params.reason),
      detail: error.params.detail,
    });
    return new AppError("command-failed", { command, reason }, { cause: error });
  }
  if (isAppError(error, "protobuf-malformed")) {
    return new AppError("command-failed", { command, reason: toFailureReason(error) }, { cause: error });
  }
  return error;
}
