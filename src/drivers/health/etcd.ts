// One etcd member, asked over gRPC, and over its JSON gateway where gRPC is not let through.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { SnapshotFault } from "../../core/model/faults.ts";
import { type ReasonOrText, makeReason } from "../../core/model/reason.ts";
import type { Dial } from "../shared/network/dial.ts";
import { openGrpc, type GrpcConnection, type GrpcMethod, type GrpcTarget } from "../shared/network/grpc.ts";
import { grpcStatus } from "../shared/network/grpc-status.ts";
import { decodeMessage, encodeMessage, type ProtoField } from "../shared/network/protobuf.ts";
import {
  protoReader,
  readAlarms,
  readHeader,
  readMembers,
  readStatus,
  type AnswerReader,
  type EtcdAlarm,
  type EtcdHeader,
  type EtcdMember,
  type EtcdStatus,
} from "./etcd-answers.ts";
import { askGateway, gatewayPrefixes, type GatewayPrefix } from "./etcd-gateway.ts";
import { askHealth, type EtcdHealth } from "./etcd-health.ts";
import { type V2Answer, v2Keys } from "./etcd-v2-keys.ts";
import { createHash } from "node:crypto";
import { readBoltHead, boltHeadBytes } from "../shared/etcd/bolt-meta.ts";

export type { EtcdAlarm, EtcdHeader, EtcdMember, EtcdStatus } from "./etcd-answers.ts";
export type { EtcdHealth } from "./etcd-health.ts";

/** The way an answer came. */
export type Through = "grpc" | `gateway ${GatewayPrefix}`;

export interface EtcdOptions {
  /** Time for one question by one way; a snapshot may pause that long between two pieces. */
  readonly deadlineMs: number;
  /** Default: from this machine. */
  readonly dial?: Dial | undefined;
}

export interface AskOptions {
  readonly signal?: AbortSignal;
}

/**
 * Questions to the one member that listens at the target. Each throws AppError endpoint-unreachable, rpc-failed or
 * protobuf-malformed; the gateway is tried only when what listens does not speak gRPC, and when both fail the error is
 * gRPC's with the gateway's as its cause. An aborted question throws the signal's reason.
 */
export interface Etcd {
  readonly endpoint: string;
  /** Cluster/MemberList, from this member's own state: `linearizable` of 3.5 (field 1) is not asked for. */
  memberList(
    options?: AskOptions,
  ): Promise<Answered<{ readonly header: EtcdHeader; readonly members: readonly EtcdMember[] }>>;
  /** Maintenance/Status. Answers without a quorum as well: see `leader`. */
  status(options?: AskOptions): Promise<Answered<EtcdStatus>>;
  /** Maintenance/Alarm with GET: all members' alarms that are raised. Goes through raft: needs a quorum, adds an entry to the log. */
  alarms(options?: AskOptions): Promise<Answered<{ readonly alarms: readonly EtcdAlarm[] }>>;
  /** KV/Range of one key, not serializable: succeeds only with a quorum. A refusal for want of rights comes after that proof. */
  linearizableRead(options?: AskOptions): Promise<Answered<{ readonly wasPermitted: boolean }>>;
  /**
   * Maintenance/Snapshot, gRPC only. The last 32 bytes are the SHA-256 of all before, as `etcdctl snapshot save` writes them.
   * @throws AppError snapshot-damaged at the end, when they are not
   */
  snapshot(options?: AskOptions): AsyncIterable<Uint8Array>;
  /** Maintenance/MoveLeader, gRPC only; the leader must be asked. @throws AppError etcd-not-supported before 3.3 */
  moveLeader(targetId: bigint, options?: AskOptions): Promise<void>;
  /** Every key of the v2 API. */
  v2Keys(options?: AskOptions): Promise<V2Answer>;
  /** GET /health. */
  health(options?: AskOptions): Promise<EtcdHealth>;
  close(): void;
}

export type Answered<T> = T & { readonly through: Through };

/** Nothing is dialled before the first question. */
export function openEtcd(target: GrpcTarget, { deadlineMs, dial }: EtcdOptions): Etcd {
  const grpc = openGrpc(target, { deadlineMs, dial });
  const ask = (question: Question, options: AskOptions = {}) =>
    askEitherWay({ grpc, target, deadlineMs, dial }, question, options);
  return {
    endpoint: grpc.endpoint,
    memberList: async (options) => {
      const { through, answer } = await ask(questions.memberList, options);
      return { through, header: readHeader(answer), members: readMembers(answer) };
    },
    status: async (options) => {
      const { through, answer } = await ask(questions.status, options);
      return { through, ...readStatus(answer) };
    },
    alarms: async (options) => {
      const { through, answer } = await ask(questions.alarms, options);
      return { through, alarms: readAlarms(answer) };
    },
    linearizableRead: (options) => readOneKey(() => ask(questions.range, options)),
    snapshot: (options) => verifiedSnapshot(blobsOf(grpc, options), grpc.endpoint),
    moveLeader: (targetId, options) => moveLeader(grpc, targetId, options),
    v2Keys: (options = {}) => v2Keys(target, { deadlineMs, dial, ...options }),
    health: (options = {}) => askHealth(target, { deadlineMs, dial, ...options }),
    close: () => grpc.close(),
  };
}

interface Question {
  readonly method: GrpcMethod;
  readonly fields: readonly ProtoField[];
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
}

/** What `etcdctl endpoint health` reads; it need not exist. */
const key = "health";

const questions = {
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
} as const satisfies Readonly<Record<string, Question>>;

interface Ways {
  readonly grpc: GrpcConnection;
  readonly target: GrpcTarget;
  readonly deadlineMs: number;
  readonly dial: Dial | undefined;
}

async function askEitherWay(
  { grpc, target, deadlineMs, dial }: Ways,
  { method, fields, path, body }: Question,
  options: AskOptions,
): Promise<{ readonly through: Through; readonly answer: AnswerReader }> {
  try {
    const bytes = await grpc.unary(method, encodeMessage(fields), options);
    return { through: "grpc", answer: protoReader(decodeMessage(bytes)) };
  } catch (error) {
    if (!isNoGrpc(error)) throw error;
    try {
      const { prefix, answer } = await askGateway(target, { path, body, deadlineMs, dial, ...options });
      return { through: `gateway ${prefix}`, answer };
    } catch (second) {
      options.signal?.throwIfAborted();
      // etcd's own word, by whichever way it came, says more than that gRPC does not get through.
      if (isAppError(second, "rpc-failed") && second.params.message.startsWith("etcdserver: ")) throw second;
      throw new AppError(error.code, error.params, { cause: second });
    }
  }
}

/** Something listens there and lets us in, but it is no gRPC server, or something between us and it is none. */
function isNoGrpc(error: unknown): error is AppError<"endpoint-unreachable"> {
  if (!isAppError(error, "endpoint-unreachable")) return false;
  return ["not-http2", "not-grpc", "closed"].includes(error.params.reason);
}

/** etcd checks rights after the read index is confirmed by a quorum (etcdserver/v3_server.go, Range). */
async function readOneKey(
  ask: () => Promise<{ readonly through: Through }>,
): Promise<Answered<{ readonly wasPermitted: boolean }>> {
  try {
    const { through } = await ask();
    return { through, wasPermitted: true };
  } catch (error) {
    if (!isMissingRight(error)) throw error;
    return { through: wayOf(error.params.method), wasPermitted: false };
  }
}

function wayOf(method: string): Through {
  const prefix = gatewayPrefixes.find((known) => method.startsWith(`${known}/`));
  return prefix ? `gateway ${prefix}` : "grpc";
}

/** `etcdserver: permission denied`, and without a user `etcdserver: user name is empty`. */
function isMissingRight(error: unknown): error is AppError<"rpc-failed"> {
  if (!isAppError(error, "rpc-failed")) return false;
  return /^etcdserver: (permission denied|user name is empty)$/.test(error.params.message);
}

/** SnapshotResponse: blob 3. */
async function* blobsOf(grpc: GrpcConnection, options?: AskOptions): AsyncGenerator<Uint8Array> {
  const pieces = grpc.serverStream("/etcdserverpb.Maintenance/Snapshot", encodeMessage([]), options);
  for await (const piece of pieces) yield decodeMessage(piece).bytes(3);
}

/** MoveLeaderRequest: targetID 1. */
async function moveLeader(grpc: GrpcConnection, targetId: bigint, options?: AskOptions): Promise<void> {
  const what = "MoveLeader";
  try {
    await grpc.unary(`/etcdserverpb.Maintenance/${what}`, encodeMessage([[1, "varint", targetId]]), options);
  } catch (error) {
    if (!isAppError(error, "rpc-failed") || error.params.status !== grpcStatus.unimplemented) throw error;
    throw new AppError(
      "etcd-not-supported",
      { endpoint: grpc.endpoint, what, since: "3.3" },
      { cause: error },
    );
  }
}

/** SHA-256 of all bytes before (etcd server/etcdserver/api/v3rpc/maintenance.go, Snapshot). */
const trailerBytes = 32;

/** Where a snapshot goes: a file, or what stands for one. Its `write`s come one after the other. */
export interface SnapshotSink {
  /** What errors name. */
  readonly name: string;
  write(bytes: Uint8Array): Promise<void>;
  /** Nothing more comes; resolves once the bytes would survive a loss of power. */
  sync(): Promise<void>;
  /** The bytes as they are stored, from the first. */
  readBack(): AsyncIterable<Uint8Array>;
}

export interface SnapshotReceipt {
  /** Of the whole file, trailer included. */
  readonly sizeBytes: number;
  /** Of the whole file, hex: what `sha256sum` prints. */
  readonly sha256: string;
  readonly pageSizeBytes: number;
  /** The store's revision just before: the snapshot holds at least that. null when the member would not say. */
  readonly revisionAtLeast: bigint | null;
}

/** Passes a snapshot on and checks it at its end. @throws AppError snapshot-damaged */
export async function* verifiedSnapshot(
  blobs: AsyncIterable<Uint8Array>,
  source: string,
): AsyncGenerator<Uint8Array> {
  const check = startCheck(source);
  for await (const blob of blobs) {
    check.add(blob);
    yield blob;
  }
  check.finish();
}

/**
 * Takes a snapshot, syncs it and reads it back: hash at its end, bbolt's head, every byte as it was sent.
 * What was written so far is the caller's to remove when this throws.
 * @throws AppError snapshot-damaged, and what `snapshot` and the sink throw
 */
export async function snapshotTo(
  etcd: Etcd,
  sink: SnapshotSink,
  options: { readonly signal?: AbortSignal } = {},
): Promise<SnapshotReceipt> {
  const revisionAtLeast = await revisionOf(etcd, options);
  const sent = createHash("sha256");
  for await (const blob of etcd.snapshot(options)) {
    sent.update(blob);
    await sink.write(blob);
  }
  await sink.sync();
  const check = startCheck(sink.name);
  for await (const chunk of sink.readBack()) {
    options.signal?.throwIfAborted();
    check.add(chunk);
  }
  const found = check.finish();
  const expected = sent.digest("hex");
  if (found.sha256 !== expected) {
    throw damaged(sink.name, "read-back-differs", `${found.sha256} instead of ${expected}`);
  }
  return { ...found, revisionAtLeast };
}

/** A member that does not tell its state may still give its data: that is worth more. */
async function revisionOf(etcd: Etcd, options: { readonly signal?: AbortSignal }): Promise<bigint | null> {
  try {
    return (await etcd.status(options)).header.revision;
  } catch (error) {
    if (isAppError(error, "rpc-failed") || isAppError(error, "endpoint-unreachable")) return null;
    throw error;
  }
}

interface SnapshotCheck {
  add(chunk: Uint8Array): void;
  finish(): Omit<SnapshotReceipt, "revisionAtLeast">;
}

/** Holds back the last 32 bytes, which are not part of what is hashed, and keeps the head. */
function startCheck(source: string): SnapshotCheck {
  const content = createHash("sha256");
  const whole = createHash("sha256");
  let head = Buffer.alloc(0);
  let tail = Buffer.alloc(0);
  let sizeBytes = 0;
  return {
    add: (chunk) => {
      whole.update(chunk);
      sizeBytes += chunk.length;
      if (head.length < boltHeadBytes) head = Buffer.concat([head, chunk]).subarray(0, boltHeadBytes);
      const joined = Buffer.concat([tail, chunk]);
      const hashed = Math.max(0, joined.length - trailerBytes);
      content.update(joined.subarray(0, hashed));
      tail = joined.subarray(hashed);
    },
    finish: () => {
      if (sizeBytes < boltHeadBytes + trailerBytes)
        throw damaged(source, "too-short", makeReason("{} bytes", sizeBytes));
      if (!content.digest().equals(tail))
        throw damaged(source, "hash-differs", makeReason("{} bytes", sizeBytes));
      const bolt = readBoltHead(head, sizeBytes - trailerBytes);
      if ("fault" in bolt) throw damaged(source, "not-bbolt", bolt.fault);
      return { sizeBytes, sha256: whole.digest("hex"), pageSizeBytes: bolt.pageSizeBytes };
    },
  };
}

function damaged(source: string, reason: SnapshotFault, detail: ReasonOrText): AppError<"snapshot-damaged"> {
  return new AppError("snapshot-damaged", { source, reason, detail });
}
