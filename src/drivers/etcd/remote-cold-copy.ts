// Copies the data of a stopped etcd member on a remote host into the run's directory on that host (0700, files 0600). Until the
// copy is read, only names, sizes, hashes and a small raft snapshot are transferred.
import { createHash } from "node:crypto";
import type { EtcdDirectories } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { coldCopy, coldList, etcdBackup } from "../../core/shell/shell.gen.ts";
import type { EtcdMember, SavedEtcdData } from "../../engine/ports/live.ts";
import { startActivity } from "../system/activities.ts";
import type { Host } from "../system/host.ts";
import { assign, quote, minifyShell } from "../system/quote.ts";
import { detectV2Keys } from "./etcd-cold-copy.ts";
import {
  copyMs,
  type NodeBackupOptions,
  toRemoteRunDirectory,
  toTemporaryPath,
  withPendingBackup,
} from "./node-backup.ts";

const listTimeoutMs = 60_000;
/** The largest raft snapshot that is fetched to check for v2 keys. Larger ones are assumed to have none. */
const snapshotLimitBytes = 8 * 2 ** 20;

/**
 * Returns a function that copies the data directory of a stopped etcd member to the state directory on the same remote host, and
 * verifies the copy. The function takes the path of a local run directory (`.../runs/RUN/...`) and writes to the corresponding
 * path on the host. It rejects with `snapshot-failed`, a connection error, or a TypeError if the path is not in a run directory.
 */
export function remoteColdCopy({ host, stateDirectory }: NodeBackupOptions): EtcdMember["coldCopy"] {
  return async (source, directory, signal) => {
    signal?.throwIfAborted();
    const place = toRemoteRunDirectory(stateDirectory, directory);
    const { dataDirectory } = source;
    const temporary = toTemporaryPath(place);
    const values = assign({ ...toVariables(source), state: stateDirectory, folder: place, new: temporary });
    const measureTotal = async (): Promise<number> => (await remoteSize(host)(source)).all;
    const { stdout } = await withPendingBackup({ host, temporary, measureTotal }, () =>
      host.sh(`${values}\n${minifyShell(etcdBackup, coldCopy)}`, {
        label: "copy-etcd-data",
        timeoutMs: copyMs,
        signal,
      }),
    );
    const lines = Buffer.from(stdout).toString("utf8").trim().split("\n");
    const last = lines.at(-1) ?? "";
    const refuse = (reason: Reason): AppError => new AppError("snapshot-failed", { step: directory, reason });
    if (last.startsWith("missing "))
      throw refuse(makeReason("files-missing-in", { files: last.slice(8), directory: dataDirectory }));
    if (last !== "done") {
      const message = last.replace(/^failed /, "");
      // cold-copy.sh prints the stored form of this reason.
      const stillWriting = makeReason("etcd-still-writing");
      if (message === String(stillWriting)) throw refuse(stillWriting);
      throw refuse(message === "" ? makeReason("cold-copy-interrupted") : foreignText(message));
    }
    const files = lines
      .slice(0, -1)
      .map(fileIn)
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const newest = files.findLast(({ name }) => name.endsWith(".snap"));
    const hasV2Data =
      newest !== undefined && (await hasV2Keys(host, `${place}/${newest.name}`, newest.bytes));
    return { ...savedOf(files), hasV2Data };
  };
}

function toVariables({ dataDirectory, walDirectory }: EtcdDirectories): Readonly<Record<string, string>> {
  return { data: dataDirectory, wal: walDirectory ?? `${dataDirectory}/member/wal` };
}

/** Returns a function that measures the size of etcd's data files on a remote host. Missing files count as zero bytes. */
export function remoteSize(host: Host): NonNullable<EtcdMember["size"]> {
  return async (source, signal) => {
    const sizeScript = `${assign(toVariables(source))}
cd "$data/member" 2>/dev/null || exit 0
for file in snap/db snap/*.snap "$wal"/*.wal; do [ ! -f "$file" ] || stat -L -c '%s %n' "$file"; done`;
    const { stdout } = await host.sh(sizeScript, {
      label: "measure-etcd-data",
      timeoutMs: listTimeoutMs,
      signal,
    });
    const files = Buffer.from(stdout)
      .toString("utf8")
      .split("\n")
      .flatMap((line) => {
        const [, bytes, name] = /^(\d+) (.+)$/.exec(line) ?? [];
        return name === undefined ? [] : [{ name, bytes: Number(bytes) }];
      });
    const all = files.reduce((sum, { bytes }) => sum + bytes, 0);
    return { database: files.find(({ name }) => name === "snap/db")?.bytes ?? 0, all };
  };
}

/** The size of one transferred chunk. Its base64 (6 MB) is well below a script's output limit and needs few round trips. */
const pieceBytes = 4 * 2 ** 20;
const pieceMs = 120_000;

/**
 * Returns a function that opens a backup of etcd's data directory on a remote host. The function verifies the backup's hash and
 * returns a reader for each file. It rejects with `store-mismatch` or a connection error.
 */
export function remoteCopyReader({
  host,
  stateDirectory,
}: NodeBackupOptions): NonNullable<EtcdMember["copied"]> {
  return async (directory, sha256, signal) => {
    const place = toRemoteRunDirectory(stateDirectory, directory);
    const list = `${assign({ folder: place })}\n${minifyShell(coldList)}`;
    const { code, stdout } = await host.sh(list, { label: "list-etcd-data", timeoutMs: copyMs, signal });
    const lines = Buffer.from(stdout).toString("utf8").split("\n").slice(0, -1);
    const files = code === 0 ? lines.map(fileIn) : [];
    const found = savedOf(files).sha256;
    if (found !== sha256)
      throw new AppError("store-mismatch", { address: place, expected: foreignText(sha256), found });
    const progress = { done: 0, total: savedOf(files).bytes };
    return files.map((file) => ({
      ...file,
      async *read(stop?: AbortSignal) {
        const end = startActivity({ kind: "etcd-data", node: host.name, getProgress: () => progress });
        try {
          for await (const piece of pieces(
            { host, path: `${place}/${file.name}`, bytes: file.bytes },
            stop,
          )) {
            progress.done += piece.length;
            yield piece;
          }
        } finally {
          end("ended");
        }
      },
    }));
  };
}

interface ChunkedFile {
  readonly host: Host;
  readonly path: string;
  readonly bytes: number;
}

async function* pieces(
  { host, path, bytes }: ChunkedFile,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  for (let at = 0; at * pieceBytes < bytes; at++) {
    signal?.throwIfAborted();
    const read = `dd if=${quote(path)} bs=${pieceBytes} skip=${at} count=1 2>/dev/null | base64`;
    const { stdout } = await host.sh(read, { label: "read-etcd-data", timeoutMs: pieceMs, signal });
    const piece = Buffer.from(Buffer.from(stdout).toString("latin1"), "base64");
    if (piece.length === 0)
      throw new AppError("command-failed", { command: "dd", reason: makeReason("output-truncated") });
    yield piece;
  }
}

interface CopiedFile {
  readonly sha256: string;
  readonly bytes: number;
  readonly name: string;
}

function fileIn(line: string): CopiedFile {
  const [, sha256 = "", bytes = "", name = ""] = /^file ([0-9a-f]{64}) (\d+) (member\/.+)$/.exec(line) ?? [];
  if (name === "")
    throw new AppError("command-failed", { command: "sh", reason: makeReason("output-truncated") });
  return { sha256, bytes: Number(bytes), name };
}

/** Returns the total size and the hash of the files' `sha256sum` listing, as for a local copy. */
function savedOf(files: readonly CopiedFile[]): Omit<SavedEtcdData, "hasV2Data"> {
  const list = files.map(({ sha256, name }) => `${sha256}  ${name}\n`).join("");
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  return { bytes, sha256: createHash("sha256").update(list).digest("hex") };
}

async function hasV2Keys(host: Host, path: string, bytes: number): Promise<boolean> {
  if (bytes > snapshotLimitBytes) return false;
  const { code, stdout } = await host.sh(`base64 <${quote(path)}`, {
    label: "read-etcd-data",
    timeoutMs: listTimeoutMs,
  });
  if (code !== 0) return false;
  return detectV2Keys(Buffer.from(Buffer.from(stdout).toString("latin1"), "base64")) === "present";
}
