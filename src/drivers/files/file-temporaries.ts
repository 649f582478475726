// Manages staged (temporary) files on this machine: renames them for a new lock holder, discards them, and removes those of
// earlier lock holders.
import { closeSync, readdirSync, renameSync } from "node:fs";
import { posix } from "node:path";
import type { StoredAddress } from "../../core/model/address.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import { childPath } from "./directory-handles.ts";
import {
  failForMissingDirectory,
  syncParent,
  unlinkIfThere,
  type FileStoreContext,
} from "./file-replacing.ts";
import { nameOfTemporary, verifyTemporary } from "./file-target.ts";
import type { NodeFiles } from "./node-files.ts";
import { joinNodePath, type DirectoryEntry } from "./node-walk.ts";
import { withReadErrors } from "./read-errors.ts";
import { withWriteErrors, tokenOfTemporary, withToken } from "./temporary-file.ts";

/**
 * Takes over a staged (temporary) file from an earlier lock holder, by renaming it to contain `token`, the number of the current
 * lock. Also finds the file if an interrupted call has already renamed it for another lock.
 */
export function adoptFile(store: FileStoreContext, staged: StagedFile, token: number): StagedFile {
  if (staged.unchanged) return staged;
  const directoryPath = posix.dirname(staged.temporary);
  const newName = withToken(nameOfTemporary(staged), token);
  const adopted = { ...staged, temporary: joinNodePath(directoryPath, newName) };
  const directory = withReadErrors(staged.object, () =>
    store.files.locateDirectory(directoryPath, staged.object),
  );
  if (!directory) return failForMissingDirectory(staged.object);
  try {
    const oldName = earlierName(directory, staged, token);
    if (oldName !== null && oldName !== newName) {
      withWriteErrors(staged.object, "adopt-temporary", () =>
        renameSync(childPath(directory.directory, oldName), childPath(directory.directory, newName)),
      );
      syncParent(store, { object: staged.object, place: directory });
    }
    verifyTemporary(store.files, { object: staged.object, place: directory, content: null }, adopted);
    return adopted;
  } finally {
    closeSync(directory.directory);
  }
}

/** Returns the staged file's current name, with the highest token up to `token`; null if there is none. */
function earlierName(place: DirectoryEntry, staged: StagedFile, token: number): string | null {
  const stagedName = nameOfTemporary(staged);
  const first = tokenOfTemporary(stagedName) ?? token;
  const isSame = (name: string, found: number): boolean =>
    found >= first && found <= token && withToken(name, token) === withToken(stagedName, token);
  const names = withReadErrors(staged.object, () => readdirSync(childPath(place.directory, ".")));
  const [newest] = names
    .map((name) => ({ name, found: tokenOfTemporary(name) }))
    .filter((candidate) => candidate.found !== null && isSame(candidate.name, candidate.found))
    .sort((a, b) => (b.found ?? 0) - (a.found ?? 0));
  return newest?.name ?? null;
}

/** Removes a local staged (temporary) file. Implements `WritableStore.discard`. */
export function discardFile(store: FileStoreContext, staged: StagedFile): void {
  if (staged.unchanged) return;
  const name = nameOfTemporary(staged);
  const directory = withReadErrors(staged.object, () =>
    store.files.locateDirectory(posix.dirname(staged.temporary), staged.object),
  );
  if (!directory) return;
  try {
    unlinkIfThere(directory, name, staged.object);
    syncParent(store, { object: staged.object, place: directory });
  } finally {
    closeSync(directory.directory);
  }
}

/** Removes the local temporary files that earlier lock holders left behind. Implements `WritableStore.sweep`. */
export function sweepFiles(
  store: FileStoreContext,
  addresses: readonly StoredAddress[],
  token: number,
): readonly string[] {
  const swept = new Map<string, readonly string[]>();
  for (const address of addresses) {
    const object = store.files.object(address);
    for (const directory of directoriesOf(store.files, address, object)) {
      try {
        const path = directory.directoryPath;
        if (!swept.has(path)) swept.set(path, sweepDirectory(store, directory, token, object));
      } finally {
        closeSync(directory.directory);
      }
    }
  }
  return [...swept.values()].flat().sort();
}

/**
 * Opens the address's directory and that of its symlink target, where files are staged. Omits those outside the allowed trees.
 */
function directoriesOf(files: NodeFiles, address: StoredAddress, object: string): readonly DirectoryEntry[] {
  const named = withReadErrors(object, () => files.locateDirectory(posix.dirname(address.path), object));
  const located = withReadErrors(object, () => files.locate(address));
  const places = [named, located.place].filter((place) => place !== null);
  const [ours, others] = [
    places.filter((place) => !files.leavesTree(place)),
    places.filter((place) => files.leavesTree(place)),
  ];
  for (const place of others) closeSync(place.directory);
  return ours;
}

function sweepDirectory(
  store: FileStoreContext,
  place: DirectoryEntry,
  token: number,
  object: string,
): readonly string[] {
  const names = withReadErrors(object, () => readdirSync(childPath(place.directory, ".")));
  const old = names.filter((name) => (tokenOfTemporary(name) ?? token) < token);
  for (const name of old) unlinkIfThere(place, name, object);
  // An earlier lock holder may also have been killed between a rename and its sync.
  syncParent(store, { object, place });
  return old.map((name) => joinNodePath(place.directoryPath, name));
}
