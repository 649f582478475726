// A client for one etcd member. Uses gRPC and falls back to the JSON gateway if gRPC is blocked.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { Dial } from "../network/dial.ts";
import { grpcStatus } from "../network/grpc-status.ts";
import {
  type CallOptions,
  openGrpc,
  type GrpcConnection,
  type GrpcMethod,
  type GrpcTarget,
} from "../network/grpc.ts";
import { decodeMessage, encodeMessage, type ProtoField } from "../network/protobuf.ts";
import { requestGateway, gatewayPrefixes, type GatewayPrefix } from "./etcd-gateway.ts";
import { fetchEtcdHealth, type EtcdHealth } from "./etcd-health.ts";
import {
  protoReader,
  readAlarms,
  readHeader,
  readMembers,
  readStatus,
  type EtcdResponseReader,
  type EtcdAlarm,
  type EtcdHeader,
  type EtcdMember,
  type EtcdStatus,
} from "./etcd-responses.ts";
import { type V2KeysResult, fetchV2Keys } from "./etcd-v2-keys.ts";

export type { EtcdAlarm, EtcdHeader, EtcdMember, EtcdStatus } from "./etcd-responses.ts";
export type { EtcdHealth } from "./etcd-health.ts";

/** The transport that delivered a response. */
export type EtcdTransport = "grpc" | `gateway ${GatewayPrefix}`;

export interface EtcdOptions {
  /** The timeout of one request on one transport. For a snapshot, it is the longest pause between two chunks. */
  readonly deadlineMs: number;
  /** Opens the connection. Defaults to connecting directly from this machine. */
  readonly dial?: Dial | undefined;
  /** See `GrpcOptions.windowBytes`. */
  readonly windowBytes?: number;
}

export interface EtcdRequestOptions {
  readonly signal?: AbortSignal;
}

/**
 * A client for one etcd member. Each method throws AppError endpoint-unreachable, rpc-failed or protobuf-malformed, or the
 * signal's reason if aborted. The gateway is tried only if the listener does not support gRPC. If both fail, the gRPC error is
 * thrown with the gateway's error as its cause.
 */
export interface Etcd {
  readonly endpoint: string;
  /** Lists the members from this member's local state (Cluster/MemberList, without the `linearizable` option of 3.5). */
  memberList(
    options?: EtcdRequestOptions,
  ): Promise<WithTransport<{ readonly header: EtcdHeader; readonly members: readonly EtcdMember[] }>>;
  /** Returns the member's status (Maintenance/Status). Also works without quorum; check `leader`. */
  status(options?: EtcdRequestOptions): Promise<WithTransport<EtcdStatus>>;
  /** Lists the active alarms of all members (Maintenance/Alarm, GET). Needs quorum and adds an entry to the raft log. */
  alarms(options?: EtcdRequestOptions): Promise<WithTransport<{ readonly alarms: readonly EtcdAlarm[] }>>;
  /**
   * Verifies quorum with a linearizable read of one key (KV/Range). A permission error also verifies it, since etcd checks that
   * later.
   */
  linearizableRead(options?: EtcdRequestOptions): Promise<WithTransport<{ readonly wasPermitted: boolean }>>;
  /**
   * Streams a snapshot (Maintenance/Snapshot, gRPC only). As with `etcdctl snapshot save`, the last 32 bytes are the SHA-256 of
   * the rest, which the caller must verify.
   */
  snapshot(options?: CallOptions): AsyncIterable<Uint8Array>;
  /**
   * Transfers leadership (Maintenance/MoveLeader, gRPC only). Must be sent to the leader.
   * @throws AppError etcd-not-supported before 3.3
   */
  moveLeader(targetId: bigint, options?: EtcdRequestOptions): Promise<void>;
  /** Sets the peer URLs of a member (Cluster/MemberUpdate). Needs quorum. */
  memberUpdate(id: bigint, peerUrls: readonly string[], options?: EtcdRequestOptions): Promise<void>;
  /** Fetches all keys of the v2 API. */
  v2Keys(options?: EtcdRequestOptions): Promise<V2KeysResult>;
  /** Requests /health. */
  health(options?: EtcdRequestOptions): Promise<EtcdHealth>;
  close(): void;
}

export type WithTransport<T> = T & { readonly through: EtcdTransport };

/** Creates a client for one etcd member. It connects on the first request. */
export function openEtcd(target: GrpcTarget, { deadlineMs, dial, windowBytes }: EtcdOptions): Etcd {
  const grpc = openGrpc(target, { deadlineMs, dial, windowBytes });
  const closed = new AbortController();
  const send = (etcdRequest: EtcdRequest, options: EtcdRequestOptions = {}) =>
    requestWithFallback({ grpc, target, deadlineMs, dial, closed: closed.signal }, etcdRequest, options);
  return {
    endpoint: grpc.endpoint,
    memberList: async (options) => {
      const { through, answer } = await send(etcdRequests.memberList, options);
      return { through, header: readHeader(answer), members: readMembers(answer) };
    },
    status: async (options) => {
      const { through, answer } = await send(etcdRequests.status, options);
      return { through, ...readStatus(answer) };
    },
    alarms: async (options) => {
      const { through, answer } = await send(etcdRequests.alarms, options);
      return { through, alarms: readAlarms(answer) };
    },
    linearizableRead: (options) => readOneKey(() => send(etcdRequests.range, options)),
    snapshot: (options) => blobsOf(grpc, options),
    moveLeader: (targetId, options) => moveLeader(grpc, targetId, options),
    memberUpdate: async (id, peerUrls, options) => {
      await send(toMemberUpdate(id, peerUrls), options);
    },
    v2Keys: (options = {}) => fetchV2Keys(target, { deadlineMs, dial, ...options }),
    health: (options = {}) => fetchEtcdHealth(target, { deadlineMs, dial, ...options }),
    close() {
      closed.abort();
      grpc.close();
    },
  };
}

interface EtcdRequest {
  readonly method: GrpcMethod;
  readonly fields: readonly ProtoField[];
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
}

/** The key that `etcdctl endpoint health` reads. It need not exist. */
const key = "health";

const etcdRequests = {
  memberList: {
    method: "/etcdserverpb.Cluster/MemberList",
    fields: [],
    path: "/cluster/member/list",
    body: {},
  },
  status: { method: "/etcdserverpb.Maintenance/Status", fields: [], path: "/maintenance/status", body: {} },
  // AlarmRequest: action 1 (GET 0), memberID 2 (0: all), alarm 3 (NONE 0: all).
  alarms: {
    method: "/etcdserverpb.Maintenance/Alarm",
    fields: [],
    path: "/maintenance/alarm",
    body: { action: "GET" },
  },
  // RangeRequest: key 1, serializable 7 (left out: false), count_only 9.
  range: {
    method: "/etcdserverpb.KV/Range",
    fields: [
      [1, "bytes", key],
      [9, "varint", true],
    ],
    path: "/kv/range",
    body: { key: Buffer.from(key).toString("base64"), count_only: true },
  },
} as const satisfies Readonly<Record<string, EtcdRequest>>;

/** MemberUpdateRequest: ID 1, peerURLs 2. */
function toMemberUpdate(id: bigint, peerUrls: readonly string[]): EtcdRequest {
  return {
    method: "/etcdserverpb.Cluster/MemberUpdate",
    fields: [[1, "varint", id], ...peerUrls.map((url) => [2, "bytes", url] as const)],
    path: "/cluster/member/update",
    body: { ID: String(id), peerURLs: peerUrls },
  };
}

interface EtcdConnections {
  readonly grpc: GrpcConnection;
  readonly target: GrpcTarget;
  readonly deadlineMs: number;
  readonly dial: Dial | undefined;
  /** Aborted when the client closes the connection itself, which says nothing about the server's support for gRPC. */
  readonly closed: AbortSignal;
}

async function requestWithFallback(
  { grpc, target, deadlineMs, dial, closed }: EtcdConnections,
  { method, fields, path, body }: EtcdRequest,
  options: EtcdRequestOptions,
): Promise<{ readonly through: EtcdTransport; readonly answer: EtcdResponseReader }> {
  try {
    const bytes = await grpc.unary(method, encodeMessage(fields), options);
    return { through: "grpc", answer: protoReader(decodeMessage(bytes)) };
  } catch (error) {
    if (closed.aborted || !isNoGrpc(error)) throw error;
    try {
      const { prefix, answer } = await requestGateway(target, { path, body, deadlineMs, dial, ...options });
      return { through: `gateway ${prefix}`, answer };
    } catch (second) {
      options.signal?.throwIfAborted();
      // An error from etcd itself is more informative than the gRPC transport error.
      if (isAppError(second, "rpc-failed") && String(second.params.message).startsWith("etcdserver: "))
        throw second;
      throw new AppError(error.code, error.params, { cause: second });
    }
  }
}

/** Checks whether the connection was accepted, but the listener or a proxy does not support gRPC. */
function isNoGrpc(error: unknown): error is AppError<"endpoint-unreachable"> {
  if (!isAppError(error, "endpoint-unreachable")) return false;
  return ["not-http2", "not-grpc", "closed"].includes(error.params.reason);
}

/**
 * Runs the read and treats a permission error as success: etcd checks permissions after a quorum has confirmed the read index
 * (etcdserver/v3_server.go, Range).
 */
async function readOneKey(
  send: () => Promise<{ readonly through: EtcdTransport }>,
): Promise<WithTransport<{ readonly wasPermitted: boolean }>> {
  try {
    const { through } = await send();
    return { through, wasPermitted: true };
  } catch (error) {
    if (!isMissingRight(error)) throw error;
    return { through: transportFor(error.params.method), wasPermitted: false };
  }
}

function transportFor(method: string): EtcdTransport {
  const prefix = gatewayPrefixes.find((known) => method.startsWith(`${known}/`));
  return prefix ? `gateway ${prefix}` : "grpc";
}

/** Checks whether etcd denied a request for lack of permission or of a user. */
function isMissingRight(error: unknown): error is AppError<"rpc-failed"> {
  if (!isAppError(error, "rpc-failed")) return false;
  return /^etcdserver: (permission denied|user name is empty)$/.test(String(error.params.message));
}

/** Streams the `blob` (field 3) of each SnapshotResponse. */
async function* blobsOf(grpc: GrpcConnection, options?: CallOptions): AsyncGenerator<Uint8Array> {
  const pieces = grpc.serverStream("/etcdserverpb.Maintenance/Snapshot", encodeMessage([]), options);
  for await (const piece of pieces) yield decodeMessage(piece).bytes(3);
}

/** Sends a MoveLeaderRequest, whose field 1 is `targetID`. */
async function moveLeader(
  grpc: GrpcConnection,
  targetId: bigint,
  options?: EtcdRequestOptions,
): Promise<void> {
  const methodName = "MoveLeader";
  try {
    await grpc.unary(
      `/etcdserverpb.Maintenance/${methodName}`,
      encodeMessage([[1, "varint", targetId]]),
      options,
    );
  } catch (error) {
    if (!isAppError(error, "rpc-failed") || error.params.status !== grpcStatus.unimplemented) throw error;
    throw new AppError(
      "etcd-not-supported",
      { endpoint: grpc.endpoint, what: methodName, since: "3.3" },
      { cause: error },
    );
  }
}
