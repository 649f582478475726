// Stores a streamed etcd snapshot, and verifies it both as received and as stored.
import { createHash } from "node:crypto";
import { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { Progress } from "../../core/model/activity.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { SnapshotFault } from "../../core/model/faults.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";
import { boltHeadBytes, readBoltHead, readBoltMeta } from "./bolt-meta.ts";
import type { Etcd } from "./etcd.ts";

/** How much is received while the sink is busy. */
const bufferBytes = 4 * 2 ** 20;

/** The size of the SHA-256 that etcd appends to a snapshot (etcd server/etcdserver/api/v3rpc/maintenance.go, Snapshot). */
export const trailerBytes = 32;

/** The destination of a snapshot, usually a file. Calls to `write` never overlap. */
export interface SnapshotSink {
  /** The name used in errors. */
  readonly name: string;
  write(bytes: Uint8Array): Promise<void>;
  /** Finishes writing. Resolves once the data would survive a power loss. */
  sync(): Promise<void>;
  /** Reads the stored data from the beginning. */
  readBack(): AsyncIterable<Uint8Array>;
}

export interface SnapshotReceipt {
  /** The size of the whole file, including the trailing hash. */
  readonly sizeBytes: number;
  /** The SHA-256 of the whole file in hex, as `sha256sum` prints it. */
  readonly sha256: string;
  readonly pageSizeBytes: number;
  /** The store's revision just before the snapshot, which contains at least that revision. Null if the status request failed. */
  readonly revisionAtLeast: bigint | null;
}

/**
 * Writes a snapshot to the sink, syncs it and reads it back. Verifies the trailing hash, the bbolt header, and that the stored
 * bytes are those received. On failure, the caller must remove the partial output.
 * @throws AppError snapshot-damaged, and the errors of `snapshot` and the sink
 */
export async function writeVerifiedSnapshot(
  etcd: Etcd,
  sink: SnapshotSink,
  {
    onProgress,
    ...options
  }: { readonly signal?: AbortSignal; readonly onProgress?: (progress: Progress) => void } = {},
): Promise<SnapshotReceipt> {
  const revisionAtLeast = await revisionOf(etcd, options);
  const received = startCheck(etcd.endpoint);
  async function* receive(): AsyncGenerator<Uint8Array> {
    for await (const blob of etcd.snapshot(options)) {
      received.add(blob);
      onProgress?.(received.getProgress());
      yield blob;
    }
  }
  await pipeline(receive, toWritable(sink));
  const expected = received.finish().sha256;
  await sink.sync();
  const check = startCheck(sink.name);
  for await (const chunk of sink.readBack()) {
    options.signal?.throwIfAborted();
    check.add(chunk);
  }
  const found = check.finish();
  if (found.sha256 !== expected) {
    throw damaged(
      sink.name,
      "read-back-differs",
      makeReason("value-differs", { found: found.sha256, expected }),
    );
  }
  return { ...found, revisionAtLeast };
}

/** Combines the chunks that arrive during one write into the next. */
function toWritable(sink: SnapshotSink): Writable {
  return new Writable({
    highWaterMark: bufferBytes,
    writev: (chunks: readonly { chunk: Uint8Array }[], done) =>
      void sink.write(Buffer.concat(chunks.map(({ chunk }) => chunk))).then(() => done(), done),
  });
}

/**
 * Returns the current revision, or null if the status request fails. The member may still serve the snapshot, which matters more.
 */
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
  getProgress(): Progress;
  finish(): Omit<SnapshotReceipt, "revisionAtLeast">;
}

/** Starts an incremental snapshot check. It hashes all but the last 32 bytes and keeps the bbolt header. */
function startCheck(source: string): SnapshotCheck {
  const content = createHash("sha256");
  let head = Buffer.alloc(0);
  let tail = Buffer.alloc(0);
  let sizeBytes = 0;
  let total = 0;
  return {
    add: (chunk) => {
      sizeBytes += chunk.length;
      if (head.length < boltHeadBytes) {
        head = Buffer.concat([head, chunk]).subarray(0, boltHeadBytes);
        const meta = readBoltMeta(head);
        if (!("fault" in meta)) total = Number(meta.pages) * meta.pageSizeBytes + trailerBytes;
      }
      const isShort = chunk.length < trailerBytes;
      if (!isShort) content.update(tail);
      const rest = isShort ? Buffer.concat([tail, chunk]) : chunk;
      content.update(rest.subarray(0, -trailerBytes));
      tail = Buffer.from(rest.subarray(-trailerBytes));
    },
    getProgress: () => ({ done: sizeBytes, total }),
    finish: () => {
      if (sizeBytes < boltHeadBytes + trailerBytes)
        throw damaged(source, "too-short", makeReason("byte-count", { bytes: sizeBytes }));
      if (!content.copy().digest().equals(tail))
        throw damaged(source, "hash-differs", makeReason("byte-count", { bytes: sizeBytes }));
      const bolt = readBoltHead(head, sizeBytes - trailerBytes);
      if ("fault" in bolt) throw damaged(source, "not-bbolt", bolt.fault);
      return { sizeBytes, sha256: content.update(tail).digest("hex"), pageSizeBytes: bolt.pageSizeBytes };
    },
  };
}

function damaged(source: string, reason: SnapshotFault, detail: Reason): AppError<"snapshot-damaged"> {
  return new AppError("snapshot-damaged", { source, reason, detail });
}
