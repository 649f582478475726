// Names and writes temporary files, which are synced to disk and later renamed over the files that they replace.
import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  futimesSync,
  openSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type { Failpoint } from "../../engine/failpoints.ts";
import type { Failpoints } from "../../engine/ports/environment.ts";
import { errnoOf } from "../system/errno.ts";
import { openForReading, readUpTo } from "./directory-handles.ts";

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_WRONLY } = constants;

/** Longest name of most file systems, in bytes. */
const longestName = 255;

/** Matches a run id, or an alphanumeric word for other callers. Neither can be confused with the token. */
const runPattern = String.raw`(?:\d{8}T\d{6}Z-[0-9a-f]{6}|[A-Za-z0-9]+)`;
const namePattern = new RegExp(`^\\.perennial-(${runPattern})-(\\d+)-(.+)$`, "s");

/**
 * Returns the name of a temporary file, `.perennial-RUN-TOKEN-NAME`, from the run id, the lock token and the target's name. The
 * leading dot keeps the kubelet from loading the file as a static pod manifest. A long NAME is truncated and gets a hash suffix.
 */
export function temporaryName(run: string, token: number, name: string): string {
  if (!new RegExp(`^${runPattern}$`).test(run)) throw new TypeError(`not a run id: ${run}`);
  if (!Number.isSafeInteger(token) || token < 0) throw new TypeError(`not a token: ${token}`);
  const prefix = `.perennial-${run}-${token}-`;
  if (Buffer.byteLength(prefix + name) <= longestName) return prefix + name;
  const digest = sha256Hex(Buffer.from(name)).slice(0, 32);
  return `${prefix}${name.slice(0, 16)}-${digest}`;
}

/**
 * Parses the lock token (the sequence number of the writer's lock) from the name of a Perennial temporary file. Returns null for
 * any other name.
 */
export function tokenOfTemporary(name: string): number | null {
  const match = namePattern.exec(name);
  return match ? Number(match[2]) : null;
}

/** Returns the run id in the name of a temporary file; null for any other name. */
export function runOfTemporary(name: string): string | null {
  return namePattern.exec(name)?.[1] ?? null;
}

/**
 * Returns the name of a Perennial temporary file with another lock token (the sequence number of the writer's lock). Throws a
 * TypeError for any other name.
 */
export function withToken(name: string, token: number): string {
  const match = namePattern.exec(name);
  if (!match) throw new TypeError(`not a temporary name: ${name}`);
  const rest = match[0].slice(`.perennial-`.length);
  const run = rest.slice(0, rest.indexOf(`-${match[2]}-${match[3]}`));
  return `.perennial-${run}-${token}-${match[3]}`;
}

export interface NewFile {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly mode: number;
  /** The owner. For `uid` and `gid`, null keeps the default: this process's, or the group of a setgid directory. */
  readonly uid: number | null;
  readonly gid: number | null;
  readonly mtimeMs: number | null;
  /** Sets the file's labels; `file` is an open descriptor. */
  readonly label: ((file: number) => void) | null;
}

export interface WritingOptions {
  /** The address to show in errors. */
  readonly object: string;
  readonly failpoints: Failpoints | undefined;
  /** Replaces fsync(2), to test a failing disk. */
  readonly sync?: (file: number) => void;
}

/**
 * Creates a file with mode 0600, writes its bytes, sets owner, labels, mode and time, syncs it and reads it back. On failure it
 * removes the file and throws `store-write-failed`, or `store-mismatch` if different bytes are read back.
 */
export async function writeTemporary(file: NewFile, options: WritingOptions): Promise<void> {
  const { object, failpoints } = options;
  const descriptor = withWriteErrors(object, "create", () => createExclusively(file.path));
  try {
    await hit(failpoints, "file.after-open-temporary");
    await writeInTwo(descriptor, file.bytes, options);
    await hit(failpoints, "file.after-write");
    applyAttributes(descriptor, file, object);
    await hit(failpoints, "file.after-attributes");
    withWriteErrors(object, "fsync", () => (options.sync ?? fsyncSync)(descriptor));
    await hit(failpoints, "file.after-sync");
    expectBytes(file.path, file.bytes, object);
    await hit(failpoints, "file.after-read-back");
  } catch (error) {
    removeQuietly(file.path);
    throw error;
  } finally {
    closeSync(descriptor);
  }
}

/** Runs `action`; a system error becomes `store-write-failed` with its code as the cause. */
export function withWriteErrors<T>(object: string, operation: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    const cause = errnoOf(error);
    if (cause === null) throw error;
    throw new AppError(
      "store-write-failed",
      { address: object, operation, cause: foreignText(cause) },
      { cause: error },
    );
  }
}

/** Removes a file and ignores errors, so that a failed cleanup does not hide the original error. */
export function removeQuietly(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // The next run sweeps any leftover.
  }
}

export async function hit(failpoints: Failpoints | undefined, point: Failpoint): Promise<void> {
  const pending = failpoints?.hit(point);
  if (pending) await pending;
}

/** Creates the file, replacing a leftover of the same name. The name includes the run and token, so no other writer uses it. */
function createExclusively(path: string): number {
  const flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW;
  try {
    return openSync(path, flags, 0o600);
  } catch (error) {
    if (errnoOf(error) !== "EEXIST") throw error;
    unlinkSync(path);
    return openSync(path, flags, 0o600);
  }
}

async function writeInTwo(descriptor: number, bytes: Uint8Array, options: WritingOptions): Promise<void> {
  const half = options.failpoints ? bytes.length >> 1 : 0;
  withWriteErrors(options.object, "write", () => writeFully(descriptor, bytes.subarray(0, half)));
  await hit(options.failpoints, "file.after-first-bytes");
  withWriteErrors(options.object, "write", () => writeFully(descriptor, bytes.subarray(half)));
}

/** Writes all bytes, repeating write(2) after a partial write. */
export function writeFully(descriptor: number, bytes: Uint8Array): void {
  for (let written = 0; written < bytes.length;) {
    written += writeSync(descriptor, bytes, written);
  }
}

/** Sets the attributes, owner before mode: chown clears setuid bits, and the mode must not grant access to the wrong group. */
function applyAttributes(descriptor: number, file: NewFile, object: string): void {
  const stats = fstatSync(descriptor);
  const uid = file.uid ?? stats.uid;
  const gid = file.gid ?? stats.gid;
  if (uid !== stats.uid || gid !== stats.gid)
    withWriteErrors(object, "chown", () => fchownSync(descriptor, uid, gid));
  const { label, mtimeMs } = file;
  if (label) withWriteErrors(object, "labels", () => label(descriptor));
  withWriteErrors(object, "chmod", () => fchmodSync(descriptor, file.mode));
  // Add 0.4 microseconds, because floating point may lose a third of one. Node.js 20 truncates to microseconds; later versions
  // keep the fraction.
  if (mtimeMs !== null) {
    const seconds = mtimeMs / 1000 + 0.4e-6;
    withWriteErrors(object, "utimes", () => futimesSync(descriptor, seconds, seconds));
  }
}

function expectBytes(path: string, bytes: Uint8Array, object: string): void {
  const file = withWriteErrors(object, "read-back", () => openForReading(path));
  try {
    const found = sha256Hex(
      withWriteErrors(object, "read-back", () => readUpTo(file, bytes.length, bytes.length)),
    );
    const expected = sha256Hex(bytes);
    if (found !== expected)
      throw new AppError("store-mismatch", { address: object, expected: foreignText(expected), found });
  } finally {
    closeSync(file);
  }
}
