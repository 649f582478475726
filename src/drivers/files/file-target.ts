// Opens the file that a write will replace, and checks it against the expected revision up to the moment of the rename.
import { closeSync, linkSync, lstatSync, renameSync, unlinkSync, type Stats } from "node:fs";
import { posix } from "node:path";
import type { StoredAddress } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath, fileType } from "./directory-handles.ts";
import type { FileContent } from "./file-content.ts";
import type { NodeFiles } from "./node-files.ts";
import { joinNodePath, type DirectoryEntry } from "./node-walk.ts";
import { withReadErrors } from "./read-errors.ts";
import { withWriteErrors, removeQuietly, tokenOfTemporary } from "./temporary-file.ts";

/** Larger than any staged file. It only guards against a temporary file that another process has enlarged. */
const temporaryLimitBytes = 64 * 1024 * 1024;

export interface Target {
  /** The file's address, from `formatAddress`. */
  readonly object: string;
  readonly place: DirectoryEntry;
  /** The live content; null if the file is absent. */
  readonly content: FileContent | null;
}

/**
 * Opens a file that is about to be written, runs `action`, and closes the file's directory. `action` receives null if the
 * directory is missing. Throws read errors, or `store-link-refused` for a symlink that is broken or points outside the allowed
 * directories.
 */
export async function withTarget<T>(
  files: NodeFiles,
  address: StoredAddress,
  action: (target: Target | null, object: string) => Promise<T> | T,
): Promise<T> {
  const object = files.object(address);
  const located = withReadErrors(object, () => files.locate(address));
  try {
    if (located.state === "absent" && located.danglingLink !== null) {
      throw new AppError("store-link-refused", { address: object, target: located.danglingLink });
    }
    const place = located.place;
    if (place === null) return await action(null, object);
    if (files.leavesTree(place)) {
      const target = joinNodePath(place.directoryPath, place.name);
      throw new AppError("store-link-refused", { address: object, target });
    }
    const content =
      located.state === "absent"
        ? null
        : withReadErrors(object, () => files.readAt(place, located.stats, object));
    return await action({ object, place, content }, object);
  } finally {
    if (located.place) closeSync(located.place.directory);
  }
}

/** Returns the SHA-256 of the file's current content, or `absent` if the file does not exist. */
export function targetRevision(target: Target | null): string {
  return target?.content?.sha256 ?? "absent";
}

/** Checks that the file's current revision (its SHA-256, or `absent`) is `expected`. Throws `store-conflict` otherwise. */
export function expectLive(target: Target | null, object: string, expected: string): void {
  const found = targetRevision(target);
  if (found !== expected) throw new AppError("store-conflict", { address: object, expected, found });
}

/**
 * Rereads a file just before it is replaced, and throws `store-conflict` if it has changed. This prevents overwriting a change
 * made by a program that does not take the lock.
 */
export function recheckTarget(files: NodeFiles, target: Target): void {
  const { object, place } = target;
  const expected = targetRevision(target);
  const stats = withReadErrors(object, () => lstatIfPresent(childPath(place.directory, place.name)));
  const found = stats ? nowAt(files, target, stats) : "absent";
  if (found !== expected) throw new AppError("store-conflict", { address: object, expected, found });
}

function nowAt(files: NodeFiles, target: Target, stats: Stats): string {
  if (!stats.isFile()) return fileType(stats);
  return withReadErrors(target.object, () => files.readAt(target.place, stats, target.object)).sha256;
}

/**
 * Checks that the temporary file with the new content is unchanged and is in the same directory as the file to replace. Throws
 * `store-write-failed` otherwise.
 */
export function verifyTemporary(files: NodeFiles, target: Target, staged: StagedFile): void {
  const name = nameOfTemporary(staged);
  const fail = (cause: string): never => {
    throw new AppError("store-write-failed", {
      address: target.object,
      operation: "verify-temporary",
      cause: foreignText(cause),
    });
  };
  if (posix.dirname(staged.temporary) !== target.place.directoryPath) return fail("directory-moved");
  const stats = withWriteErrors(target.object, "verify-temporary", () =>
    lstatIfPresent(childPath(target.place.directory, name)),
  );
  if (!stats) return fail("ENOENT");
  if (!stats.isFile()) return fail("not-regular");
  const place = { ...target.place, name };
  const content = withReadErrors(target.object, () =>
    files.readAt(place, stats, target.object, temporaryLimitBytes),
  );
  if (content.sha256 !== staged.sha256) return fail("bytes-changed");
}

/**
 * Moves the temporary file to its final path. For a new file, uses link(2), which fails if the path exists, whereas rename(2)
 * would overwrite it.
 */
export function makeLive(target: Target, staged: StagedFile): void {
  const { object, place } = target;
  const temporary = childPath(place.directory, nameOfTemporary(staged));
  const live = childPath(place.directory, place.name);
  if (staged.expect !== "absent") {
    try {
      return withWriteErrors(object, "rename", () => renameSync(temporary, live));
    } catch (error) {
      removeQuietly(temporary);
      throw error;
    }
  }
  linkExclusively(temporary, live, object);
  withWriteErrors(object, "unlink-temporary", () => unlinkSync(temporary));
}

function linkExclusively(temporary: string, live: string, object: string): void {
  try {
    linkSync(temporary, live);
  } catch (error) {
    if (errnoOf(error) === "EEXIST") {
      throw new AppError(
        "store-conflict",
        { address: object, expected: "absent", found: "present" },
        { cause: error },
      );
    }
    removeQuietly(temporary);
    withWriteErrors(object, "link", () => {
      throw error;
    });
  }
}

/**
 * Returns the base name of a staged (temporary) file. Throws `value-invalid` if the path is not one that Perennial uses for
 * temporary files.
 */
export function nameOfTemporary(staged: StagedFile): string {
  const name = posix.basename(staged.temporary);
  if (tokenOfTemporary(name) === null) {
    throw new AppError("value-invalid", {
      what: makeReason("value-temporary-name"),
      value: staged.temporary,
      expected: makeReason("expect-temporary-name"),
    });
  }
  return name;
}

/** Returns a path's stats without following a symlink; null if it is absent. */
export function lstatIfPresent(path: string): Stats | null {
  return lstatSync(path, { throwIfNoEntry: false }) ?? null;
}
