// Resolves, reads and lists paths inside the state directory, and creates their parent directories.
import { closeSync, fstatSync, lstatSync, readdirSync } from "node:fs";
import { posix } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import type { Failpoints } from "../../engine/ports/environment.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath, openForReading, readUpTo, syncDirectory } from "./directory-handles.ts";
import type { Labels } from "./file-labels.ts";
import { mkdirOnce, syncPath, type StateBase } from "./state-base.ts";

/**
 * The name prefix of files that are still being written. A crash may leave such a file behind, so `StateDirectory.list` omits
 * them.
 */
export const incompletePrefix = ".new-";

/** Guards against a file that another process has enlarged. The longest journal is far smaller. */
const limitBytes = 256 * 1024 * 1024;

export interface State extends StateBase {
  readonly failpoints: Failpoints | undefined;
  readonly labels: () => Labels;
  readonly dataSync: (file: number) => void;
}

/**
 * Resolves a relative path inside the state directory. An empty path means the state directory itself. Throws a TypeError if the
 * path could point outside that directory.
 */
export function entryPath(base: number, file: string): string {
  checkStatePath(file);
  return childPath(base, file === "" ? "." : file);
}

export function checkStatePath(file: string): void {
  const names = file === "" ? [] : file.split("/");
  if (names.some((name) => name === "" || name === "." || name === ".." || name.includes("\0"))) {
    throw new TypeError(`not a path inside the state directory: ${JSON.stringify(file)}`);
  }
}

/** Reads a file of the state directory; returns null if it is absent. Throws `store-unreadable`. */
export function readFile(state: State, base: number, file: string): Uint8Array | null {
  const path = entryPath(base, file);
  try {
    const descriptor = openForReading(path);
    try {
      return readUpTo(descriptor, fstatSync(descriptor).size, limitBytes);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    const code = errnoOf(error);
    if (code === "ENOENT") return null;
    throw unreadable(state, file, error);
  }
}

/** Returns the sorted names in a directory; empty if it is absent. */
export function listDirectory(state: State, base: number, directory: string): readonly string[] {
  try {
    const names = readdirSync(entryPath(base, directory));
    return names.filter((name) => !name.startsWith(incompletePrefix)).sort();
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return [];
    throw unreadable(state, directory, error);
  }
}

function unreadable(state: State, file: string, error: unknown): unknown {
  const code = errnoOf(error);
  if (code === null) return error;
  const address = posix.join(state.path, file);
  return new AppError(
    "store-unreadable",
    { address, reason: foreignText(code), cause: foreignText(code) },
    { cause: error },
  );
}

/** Syncs a file's parent directory, making its name durable. */
export function syncParent(state: State, base: number, file: string): void {
  const parent = posix.dirname(file);
  if (parent === ".") syncDirectory(base, state.sync);
  else syncPath(entryPath(base, parent), state.sync);
}

/** Durably creates a file's missing parent directories, with mode 0700. */
export function createParentDirectories(state: State, base: number, file: string): void {
  const parent = posix.dirname(file);
  if (parent === "." || lstatSync(entryPath(base, parent), { throwIfNoEntry: false })) return;
  createParentDirectories(state, base, parent);
  mkdirOnce(entryPath(base, parent));
  syncParent(state, base, parent);
}
