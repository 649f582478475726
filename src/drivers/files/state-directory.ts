// The local state directory: one 0700 directory that holds the lock, journals and backups.
import { randomBytes } from "node:crypto";
import {
  chmodSync,
  chownSync,
  closeSync,
  fdatasyncSync,
  fsyncSync,
  linkSync,
  lstatSync,
  renameSync,
  rmSync,
  constants,
  openSync,
} from "node:fs";
import { posix } from "node:path";
import type { Permissions } from "../../core/model/run/file-record.ts";
import type { Failpoints } from "../../engine/ports/environment.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import { errnoOf } from "../system/errno.ts";
import { measureBackups } from "./backup-space.ts";
import { systemLabels, type Labels } from "./file-labels.ts";
import { restrictStateDirectory, makeState, openState } from "./state-base.ts";
import {
  entryPath,
  listDirectory,
  createParentDirectories,
  readFile,
  checkStatePath,
  syncParent,
  incompletePrefix,
  type State,
} from "./state-entries.ts";
import { withWriteErrors, hit, removeQuietly, writeTemporary, writeFully } from "./temporary-file.ts";

export interface StateDirectoryOptions {
  readonly failpoints?: Failpoints;
  readonly labels?: Labels;
  /** Replaces fsync(2) and fdatasync(2), to test a failing disk. */
  readonly sync?: (file: number) => void;
}

/**
 * Opens the state directory at an absolute path. The directory is created by the first write, so read-only commands do not create
 * it. This call and every later use throw `state-unsafe` if the directory or its parent is a symlink, or if another user owns the
 * directory or can write to it.
 */
export function openStateDirectory(path: string, options: StateDirectoryOptions = {}): StateDirectory {
  if (!path.startsWith("/")) throw new TypeError(`not an absolute path: ${path}`);
  const state: State = {
    path: posix.normalize(path).replace(/(?<=.)\/$/, ""),
    failpoints: options.failpoints,
    labels: () => options.labels ?? systemLabels(),
    sync: options.sync ?? fsyncSync,
    dataSync: options.sync ?? fdatasyncSync,
  };
  const existing = openState(state);
  if (existing !== null) closeSync(existing);
  return {
    path: state.path,
    read: (file) =>
      whenPresent(state, file, { missing: null, action: (base) => readFile(state, base, file) }),
    list: (directory) =>
      whenPresent(state, directory, { missing: [], action: (base) => listDirectory(state, base, directory) }),
    measureBackups: (directory) =>
      whenPresent(state, directory, {
        missing: null,
        action: (base) => measureBackups(state, base, directory),
      }),
    remove: (file) =>
      whenPresent(state, file, { missing: undefined, action: (base) => removeEntry(state, base, file) }),
    create: (file, bytes) => inside(state, (base) => create(state, base, file, bytes)),
    append: (file, bytes) => inside(state, (base) => append(state, base, file, bytes)),
    replace: (file, bytes) =>
      inside(state, (base) => replaceAtomically(state, base, { file, bytes, attributes: {} })),
    keep: (file, bytes, attributes) =>
      inside(state, (base) => keep(state, base, { file, bytes, attributes })),
  };
}

async function whenPresent<T>(
  state: State,
  file: string,
  { missing, action }: { readonly missing: T; readonly action: (base: number) => T },
): Promise<T> {
  checkStatePath(file);
  const base = openState(state);
  if (base === null) return missing;
  try {
    return action(base);
  } finally {
    closeSync(base);
  }
}

/** Runs a write operation, creating the directory if needed. Each operation rechecks it and uses the checked descriptor. */
async function inside<T>(state: State, action: (base: number) => Promise<T>): Promise<T> {
  const base = openState(state) ?? makeState(state);
  try {
    withWriteErrors(state.path, "chmod", () => restrictStateDirectory(state.path, base));
    return await action(base);
  } finally {
    closeSync(base);
  }
}

function removeEntry(state: State, base: number, file: string): void {
  const path = entryPath(base, file);
  if (file === "") throw new TypeError("the state directory itself is not removed");
  withWriteErrors(posix.join(state.path, file), "remove", () => {
    if (!lstatSync(path, { throwIfNoEntry: false })) return;
    rmSync(path, { recursive: true, force: true });
    syncParent(state, base, file);
  });
}

/** Creates a file atomically with link(2), which neither overwrites a file nor exposes a partial one. */
async function create(state: State, base: number, file: string, bytes: Uint8Array): Promise<boolean> {
  const object = posix.join(state.path, file);
  const path = entryPath(base, file);
  withWriteErrors(object, "mkdir", () => createParentDirectories(state, base, file));
  if (lstatSync(path, { throwIfNoEntry: false })) return false;
  const name = `${incompletePrefix}${process.pid}-${randomBytes(6).toString("hex")}`;
  const temporary = entryPath(base, posix.join(posix.dirname(file), name));
  await writeNew(state, object, { path: temporary, bytes });
  try {
    const isCreated = withWriteErrors(object, "create", () => linkIfFree(temporary, path));
    if (!isCreated) return false;
  } finally {
    removeQuietly(temporary);
  }
  withWriteErrors(object, "sync-directory", () => syncParent(state, base, file));
  await hit(state.failpoints, "state.after-create");
  return true;
}

function linkIfFree(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    throw error;
  }
}

type NewStateFile = { readonly path: string; readonly bytes: Uint8Array } & Partial<BackupFile["attributes"]>;

/** Writes a new file without hitting the `file.*` failpoints, which are reserved for live files. */
async function writeNew(state: State, object: string, file: NewStateFile): Promise<void> {
  const { mode = 0o600, uid = null, gid = null, mtimeMs = null, xattrs = {} } = file;
  const hasLabels = Object.keys(xattrs).length > 0;
  const label = hasLabels ? (descriptor: number) => state.labels().write(descriptor, xattrs) : null;
  const whole = { path: file.path, bytes: file.bytes, mode, uid, gid, mtimeMs, label };
  await writeTemporary(whole, { object, failpoints: undefined, sync: state.sync });
}

/**
 * Gives a backup's innermost directories the mode and owner of the live ones. Works outwards, since an outer one may deny access.
 */
function copyDirectoryPermissions(base: number, file: string, directories: readonly Permissions[]): void {
  let directory = posix.dirname(file);
  for (const { mode, uid, gid } of directories.toReversed()) {
    const path = entryPath(base, directory);
    const now = lstatSync(path);
    if (now.uid !== uid || now.gid !== gid) chownSync(path, uid, gid);
    if ((now.mode & 0o7777) !== mode) chmodSync(path, mode);
    directory = posix.dirname(directory);
  }
}

interface BackupFile {
  readonly file: string;
  readonly bytes: Uint8Array;
  readonly attributes: Parameters<StateDirectory["keep"]>[2];
}

async function keep(state: State, base: number, backup: BackupFile): Promise<void> {
  const { file, attributes } = backup;
  await replaceAtomically(state, base, backup);
  withWriteErrors(posix.join(state.path, file), "chmod-folders", () =>
    copyDirectoryPermissions(base, file, attributes.folders ?? []),
  );
  await hit(state.failpoints, "state.after-keep");
}

type FileToWrite = Pick<BackupFile, "file" | "bytes"> & {
  readonly attributes: Partial<BackupFile["attributes"]>;
};

/**
 * Atomically replaces a file. The lock allows one writer, so the temporary name is fixed, and a retry overwrites a leftover key.
 */
async function replaceAtomically(
  state: State,
  base: number,
  { file, bytes, attributes }: FileToWrite,
): Promise<void> {
  const object = posix.join(state.path, file);
  const path = entryPath(base, file);
  withWriteErrors(object, "mkdir", () => createParentDirectories(state, base, file));
  const before = readFile(state, base, file);
  if (before !== null && Buffer.compare(before, bytes) === 0) return;
  const name = `${incompletePrefix}${posix.basename(file)}`.slice(0, 200);
  const temporary = entryPath(base, posix.join(posix.dirname(file), name));
  await writeNew(state, object, { ...attributes, path: temporary, bytes });
  withWriteErrors(object, "rename", () => renameSync(temporary, path));
  withWriteErrors(object, "sync-directory", () => syncParent(state, base, file));
}

// Durable appends to files of the state directory, used for journals.

/** Appends bytes to a file in the state directory and syncs the file. Implements `StateDirectory.append`. */
export async function append(state: State, base: number, file: string, bytes: Uint8Array): Promise<void> {
  const object = posix.join(state.path, file);
  const path = entryPath(base, file);
  withWriteErrors(object, "mkdir", () => createParentDirectories(state, base, file));
  const isNew = !lstatSync(path, { throwIfNoEntry: false });
  const { O_APPEND, O_CREAT, O_NOFOLLOW, O_WRONLY } = constants;
  const flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW;
  const descriptor = withWriteErrors(object, "create", () => openSync(path, flags, 0o600));
  try {
    await appendWhole(state, descriptor, bytes, object);
    withWriteErrors(object, "fsync", () => state.dataSync(descriptor));
  } finally {
    closeSync(descriptor);
  }
  if (isNew) withWriteErrors(object, "sync-directory", () => syncParent(state, base, file));
  await turn();
}

/** Yields to the event loop. All I/O here is synchronous, so a signal would otherwise be noticed only after the run. */
function turn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

/**
 * Appends the bytes. A partial write is not truncated: a writer that has lost its lock could cut off the new holder's entries,
 * and no prior check can rule that out. Readers recognize partial lines.
 */
async function appendWhole(
  state: State,
  descriptor: number,
  bytes: Uint8Array,
  object: string,
): Promise<void> {
  const half = state.failpoints ? bytes.length >> 1 : 0;
  withWriteErrors(object, "write", () => writeFully(descriptor, bytes.subarray(0, half)));
  await hit(state.failpoints, "state.torn-append");
  withWriteErrors(object, "write", () => writeFully(descriptor, bytes.subarray(half)));
}
