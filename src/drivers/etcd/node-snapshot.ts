// Saves a snapshot of a running etcd member on its own node, so that the data does not cross the network (ADR 0045).
//
// etcd serves a snapshot from a read transaction: two meta pages, and then the rest of its database file (etcd-io/bbolt, tx.go,
// WriteTo). While that transaction is open, none of its pages is overwritten. This driver reads only the meta pages, keeps the
// call open, and lets the node copy the rest of the file.
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { etcdBackup, nodeSnapshot } from "../../core/shell/shell.gen.ts";
import type { NodeSnapshotRequest, SavedEtcdData } from "../../engine/ports/live.ts";
import { assign, minifyShell } from "../system/quote.ts";
import { type BoltMeta, readBoltMeta } from "./bolt-meta.ts";
import type { Etcd } from "./etcd.ts";
import {
  copyMs,
  type NodeBackupOptions,
  toRemoteRunDirectory,
  toTemporaryPath,
  withPendingBackup,
} from "./node-backup.ts";
import { trailerBytes } from "./verified-snapshot.ts";

interface SaveRequest extends NodeSnapshotRequest {
  readonly signal: AbortSignal | undefined;
  readonly saveV2Keys: () => Promise<Pick<SavedEtcdData, "hasV2Data" | "v2File">>;
}

/** See `EtcdMember.snapshotOnNode`. The client must have HTTP/2's default window. */
export type SaveOnNode = (etcd: Etcd, request: SaveRequest) => Promise<SavedEtcdData | null>;

/** A smaller database is streamed in a few round trips. The limit also far exceeds what etcd can send to a paused reader. */
const minBytes = 8 * 2 ** 20;
/** The versions that are known to keep the transaction open until the client has read the snapshot. */
const knownVersions = /^3\.[1-6]\./;
/** The length of each sample that `describe` prints in node-snapshot.sh. */
const sampleBytes = 128;

export function createNodeSnapshotter({ host, stateDirectory: state }: NodeBackupOptions): SaveOnNode {
  return async (etcd, { dataDirectory, file: localFile, hasRoom, saveV2Keys, signal }) => {
    const file = toRemoteRunDirectory(state, localFile);
    const temporary = toTemporaryPath(file);
    const values = assign({ db: `${dataDirectory}/member/snap/db`, state, file, new: temporary });
    const run = async (call: string, input: Uint8Array = new Uint8Array()): Promise<string> => {
      const script = `${values}\n${minifyShell(etcdBackup, nodeSnapshot)}${call}`;
      const { stdout } = await host.sh(script, { label: "copy-etcd-data", input, timeoutMs: copyMs, signal });
      return Buffer.from(stdout).toString();
    };
    const before = parseDatabase(await run("describe"));
    if (before === null || before.bytes < minBytes) return null;
    const options = signal ? { signal } : {};
    const approval = Promise.all([etcd.status(options), hasRoom(state, before.bytes)]);
    // It is awaited only if the snapshot starts.
    approval.catch(() => {});
    return withOpenSnapshot(etcd, options, async ({ meta, head, isOpen }) => {
      const [{ version }, fits] = await approval;
      const bytes = Number(meta.pages) * meta.pageSizeBytes + trailerBytes;
      if (!fits || !knownVersions.test(version) || bytes < minBytes) return null;
      return withPendingBackup({ host, temporary, measureTotal: async () => bytes }, async () => {
        const save = `${assign({ page: meta.pageSizeBytes, pages: Number(meta.pages) })}\nsave`;
        const [output, v2] = await Promise.allSettled([run(save, head), saveV2Keys()]);
        if (output.status === "rejected") throw output.reason;
        if (v2.status === "rejected") throw v2.reason;
        const [, sha256 = "", size] = /^saved ([0-9a-f]{64}) (\d+)$/m.exec(output.value) ?? [];
        const isValid =
          Number(size) === bytes && isSource(meta, before, parseDatabase(output.value)) && (await isOpen());
        if (isValid && (await run('publish "$file"')) === "done\n") return { bytes, sha256, ...v2.value };
        throw new AppError("snapshot-failed", { step: file, reason: makeReason("cold-copy-interrupted") });
      });
    });
  };
}

interface OpenSnapshot {
  readonly meta: BoltMeta;
  /** The two meta pages. */
  readonly head: Buffer;
  readonly isOpen: () => Promise<boolean>;
}

/** Starts a snapshot, and pauses it after the meta pages while `action` runs. Returns null if it does not start with them. */
async function withOpenSnapshot<T>(
  etcd: Etcd,
  options: { readonly signal?: AbortSignal },
  action: (snapshot: OpenSnapshot) => Promise<T>,
): Promise<T | null> {
  let isOpen: OpenSnapshot["isOpen"] = async () => false;
  let received = Buffer.alloc(0);
  for await (const blob of etcd.snapshot({ ...options, onStart: (check) => (isOpen = check) })) {
    received = Buffer.concat([received, blob]);
    const meta = readBoltMeta(received);
    if ("fault" in meta) return null;
    // Leaving the loop cancels the call, so the action must end first.
    if (received.length >= 2 * meta.pageSizeBytes)
      return await action({ meta, head: received.subarray(0, 2 * meta.pageSizeBytes), isOpen });
  }
  return null;
}

interface Database {
  /** The file's device and inode. */
  readonly identity: string;
  readonly bytes: number;
  /** The latest committed transaction. */
  readonly transaction: bigint;
}

function parseDatabase(output: string): Database | null {
  const [, identity = "", samples = ""] = /^database (\S+)\nmeta (\S+)$/m.exec(output) ?? [];
  const decoded = Buffer.from(samples, "base64");
  const [latest] = Array.from({ length: decoded.length / sampleBytes }, (_, index) =>
    readBoltMeta(decoded.subarray(index * sampleBytes)),
  )
    .flatMap((meta) => ("fault" in meta ? [] : meta))
    .toSorted((a, b) => Number(b.transaction - a.transaction));
  if (latest === undefined) return null;
  return { identity, bytes: Number(latest.pages) * latest.pageSizeBytes, transaction: latest.transaction };
}

/**
 * Checks that the copied file is the one that etcd serves. The plan can name an outdated directory, and a defragmentation or a
 * snapshot from the leader replaces the file.
 */
function isSource({ transaction }: BoltMeta, before: Database, after: Database | null): boolean {
  return (
    after?.identity === before.identity &&
    before.transaction <= transaction &&
    transaction <= after.transaction
  );
}
