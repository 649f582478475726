// Stores a streamed etcd snapshot, and verifies it both as received and as stored.
import { createCipheriv, createHash, randomBytes } from "node:crypto";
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

/** The destination of a snapshot, usually a file. Calls to `write` never overlap. Both sides may reuse their buffers. */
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
  const key = randomBytes(16);
  const [written, stored] = [startChecksum(key), startChecksum(key)];
  async function* receive(): AsyncGenerator<Uint8Array> {
    for await (const blob of etcd.snapshot(options)) {
      received.add(blob);
      onProgress?.(received.getProgress());
      yield blob;
    }
  }
  await pipeline(
    receive,
    toWritable((bytes) => {
      written.add(bytes);
      return sink.write(bytes);
    }),
  );
  const receipt = { ...received.finish(), revisionAtLeast };
  await sink.sync();
  const readBack = async (into: Pick<SnapshotCheck, "add">): Promise<void> => {
    for await (const chunk of sink.readBack()) {
      options.signal?.throwIfAborted();
      into.add(chunk);
    }
  };
  await readBack(stored);
  if (stored.finish().equals(written.finish())) return receipt;
  // Read it again to describe the damage.
  const check = startCheck(sink.name);
  await readBack(check);
  const detail = makeReason("value-differs", { found: check.finish().sha256, expected: receipt.sha256 });
  throw damaged(sink.name, "read-back-differs", detail);
}

/** Starts a GMAC (NIST SP 800-38D), which is far cheaper than a second SHA-256. It is only compared, and encrypts nothing. */
function startChecksum(key: Uint8Array): { add(chunk: Uint8Array): void; finish(): Buffer } {
  const gmac = createCipheriv("aes-128-gcm", key, Buffer.alloc(12));
  return {
    add: (chunk) => void gmac.setAAD(chunk),
    finish() {
      gmac.final();
      return gmac.getAuthTag();
    },
  };
}

/** Collects small chunks into large writes. It reuses one buffer, because large allocations trigger full garbage collections. */
function toWritable(write: SnapshotSink["write"]): Writable {
  const batch = Buffer.allocUnsafe(2 ** 20);
  let size = 0;
  async function add(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + batch.length - size);
      batch.set(part, size);
      at += part.length;
      size = (size + part.length) % batch.length;
      if (size === 0) await write(batch);
    }
  }
  return new Writable({
    highWaterMark: bufferBytes,
    write: (chunk: Uint8Array, _, done) => void add(chunk).then(() => done(), done),
    final: (done) => void write(batch.subarray(0, size)).then(() => done(), done),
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
