// Recreates a directory that was moved away (`mv pki pki.old`), so that its files can be recreated. It creates only one level,
// inside the allowed trees, and only if the parent exists and is reached without a symlink.
import { chmodSync, closeSync, fstatSync, mkdirSync } from "node:fs";
import { posix } from "node:path";
import { formatAddress, type StoredAddress } from "../../core/model/address.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath, syncDirectory } from "./directory-handles.ts";
import type { FileStoreContext } from "./file-replacing.ts";
import type { NodeFiles } from "./node-files.ts";
import type { DirectoryEntry } from "./node-walk.ts";
import { withReadErrors } from "./read-errors.ts";
import { withWriteErrors } from "./temporary-file.ts";

/**
 * Determines whether the missing directory of a file may be created. If so, calls `action` with the open parent directory and the
 * name to create. Calls `action` with null if the directory exists, is behind a symlink or is outside the allowed directories, or
 * if its parent is missing too (which suggests an unmounted file system).
 */
export function withMissingDirectory<T>(
  files: NodeFiles,
  address: StoredAddress,
  action: (place: DirectoryEntry | null) => T,
): T {
  const directory = { ...address, path: posix.dirname(address.path) };
  if (!files.isInTree(directory.path)) return action(null);
  const located = withReadErrors(formatAddress(address), () => files.locate(directory));
  try {
    const isMissing = located.state === "absent" && located.danglingLink === null;
    return action(isMissing && located.place?.isLinked === false ? located.place : null);
  } finally {
    if (located.place) closeSync(located.place.directory);
  }
}

/**
 * Creates a file's missing directory with its parent's mode, minus write access for group and others. Throws `store-write-failed`
 * (`make-directory`).
 */
export function createMissingDirectory(store: FileStoreContext, address: StoredAddress): void {
  withMissingDirectory(store.files, address, (place) => {
    if (!place) return;
    const object = formatAddress(address);
    const path = childPath(place.directory, place.name);
    withWriteErrors(object, "make-directory", () => {
      try {
        mkdirSync(path, 0o700);
      } catch (error) {
        if (errnoOf(error) === "EEXIST") return;
        throw error;
      }
      chmodSync(path, fstatSync(place.directory).mode & 0o755);
      syncDirectory(place.directory, store.sync);
    });
  });
}
