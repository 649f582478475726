// Lists the files for a cold copy: a file-level backup of etcd, used when no snapshot can be taken. Also checks the newest raft
// snapshot for v2 keys. etcd must be stopped, because the files of a running member are inconsistent.
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import { decodeMessage } from "../network/protobuf.ts";
import { errnoOf } from "../system/errno.ts";

export interface ColdFile {
  /** The current path of the file. */
  readonly path: string;
  /** The path relative to a data directory, such as `member/wal/0000000000000000-0000000000000000.wal`. */
  readonly name: string;
  readonly sizeBytes: number;
}

export interface ColdCopy {
  /** The files to copy, sorted by name. */
  readonly files: readonly ColdFile[];
  /** The required parts that are missing. A member cannot start without them. */
  readonly missing: readonly ("member/snap/db" | "member/wal")[];
  readonly v2Keys: V2Keys;
}

/**
 * Whether etcd holds keys of the v2 API (used by old flannel and Calico), which a v3 snapshot does not include. The value is only
 * a hint: it is read from the newest raft snapshot file (`*.snap`), which lacks later writes. `unknown` means that the raft
 * snapshot is missing, too large or malformed.
 */
export type V2Keys = "present" | "none-in-raft-snapshot" | "unknown";

export interface ColdCopyOptions {
  /** The value of etcd's --wal-dir, if set. Not needed if member/wal is a symbolic link. */
  readonly walDir?: string | undefined;
  /** Whether to check for v2 keys. Defaults to true. */
  readonly checksV2Keys?: boolean;
}

const limitBytes = 64 * 2 ** 20;

/**
 * Lists the files in an etcd data directory that are needed for a cold copy (a backup of a stopped member). Copies nothing.
 * @throws AppError store-unreadable
 */
export async function listColdCopyFiles(dataDir: string, options: ColdCopyOptions = {}): Promise<ColdCopy> {
  const snapDir = join(dataDir, "member/snap");
  const walDir = options.walDir ?? join(dataDir, "member/wal");
  await withReadErrors(dataDir, () => stat(dataDir));
  const snap = await filesIn(snapDir, "member/snap", /^db$|\.snap$/);
  const wal = await filesIn(walDir, "member/wal", /\.wal$/);
  return {
    files: [...snap, ...wal],
    missing: [
      ...(snap.some((file) => file.name === "member/snap/db") ? [] : (["member/snap/db"] as const)),
      ...(wal.length > 0 ? [] : (["member/wal"] as const)),
    ],
    // Term and index in the name are hexadecimal with leading zeros, so the last name is the newest.
    v2Keys:
      options.checksV2Keys === false
        ? "unknown"
        : await v2KeysIn(snap.findLast((file) => file.name.endsWith(".snap"))),
  };
}

async function filesIn(dir: string, prefix: string, pattern: RegExp): Promise<readonly ColdFile[]> {
  const names = await withReadErrors(dir, () => readdir(dir).catch(nothingIfAbsent));
  const files: ColdFile[] = [];
  for (const name of names.filter((entry) => pattern.test(entry)).sort()) {
    const path = join(dir, name);
    const { size } = await withReadErrors(path, () => stat(path));
    files.push({ path, name: `${prefix}/${name}`, sizeBytes: size });
  }
  return files;
}

function nothingIfAbsent(error: unknown): readonly string[] {
  if (errnoOf(error) === "ENOENT") return [];
  throw error;
}

async function withReadErrors<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const cause = errnoOf(error);
    if (cause === null) throw error;
    throw new AppError(
      "store-unreadable",
      { address: path, reason: makeReason("cold-copy-failed"), cause: foreignText(cause) },
      { cause: error },
    );
  }
}

async function v2KeysIn(file: ColdFile | undefined): Promise<V2Keys> {
  if (!file || file.sizeBytes > limitBytes) return "unknown";
  return detectV2Keys(await withReadErrors(file.path, () => readFile(file.path)));
}

/** Checks whether an etcd raft snapshot file (`*.snap`) contains keys that clients wrote through the v2 API. */
export function detectV2Keys(snapshot: Uint8Array): V2Keys {
  try {
    // snappb.Snapshot: crc 1, data 2, which is a raftpb.Snapshot: data 1, metadata 2.
    const store = decodeMessage(decodeMessage(snapshot).bytes(2)).text(1);
    return keysOfUsers(JSON.parse(store)) > 0 ? "present" : "none-in-raft-snapshot";
  } catch {
    // This is only a hint. A damaged or unrecognized snapshot is still copied, and etcd decides whether it is usable.
    return "unknown";
  }
}

/**
 * Counts the user keys in `{"Root":{"Children":{"0":{...},"1":{"Children":{...}}}}}` (etcd api/v2store/store.go, Save). Cluster
 * data is under `/0` and user keys are under `/1`.
 */
function keysOfUsers(store: unknown): number {
  const users = childOf(childOf(store, "Root"), "1");
  if (users === undefined) throw new TypeError("no v2 store");
  const { Children: children } = users as { readonly Children?: unknown };
  return typeof children === "object" && children !== null ? Object.keys(children).length : 0;
}

function childOf(node: unknown, name: string): unknown {
  const fields = (node ?? {}) as Readonly<Record<string, unknown>>;
  const inside = (fields["Children"] ?? fields) as Readonly<Record<string, unknown>>;
  return inside[name];
}
