// Validates the destination of an encrypted archive. Only `testArchiveDestination` writes: it creates a test file and removes it.
import { accessSync, closeSync, constants, lstatSync, openSync, rmSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import type { ArchiveProblem } from "../../core/model/faults.ts";
import type { ArchiveChoice } from "../../core/model/plan/plan.ts";
import { diskSpaceAt } from "../files/disk-space.ts";
import { errnoOf } from "../system/errno.ts";

export type ArchiveDestination = Pick<ArchiveChoice, "directory" | "name">;

/** Resolves a path to an archive destination: an existing directory, or a new file in one. @throws AppError `archive-target` */
export function resolveArchiveDestination(path: string): ArchiveDestination {
  const full = resolve(path);
  const found = statIfExists(full);
  const isDirectory = path.endsWith("/") || found?.isDirectory() === true;
  const place = isDirectory
    ? { directory: full, name: null }
    : { directory: dirname(full), name: basename(full) };
  checkArchiveDestination(place);
  return place;
}

/**
 * Checks, without writing, that an archive's destination directory is writable and that the archive file does not exist yet.
 * @throws AppError `archive-target`
 */
export function checkArchiveDestination({ directory, name }: ArchiveDestination): void {
  const found = statIfExists(directory);
  if (!found) throwDestinationError(directory, "missing");
  if (!found.isDirectory()) throwDestinationError(directory, "not-a-directory");
  if (name !== null && lstatIfExists(join(directory, name)))
    throwDestinationError(join(directory, name), "exists");
  attemptIn(directory, () => accessSync(directory, constants.W_OK | constants.X_OK));
}

/**
 * Checks that an archive's destination has enough free space, and creates and removes a test file there. On a network file system,
 * only a real write shows whether writing is allowed.
 * @throws AppError `archive-target`, `archive-full`
 */
export function testArchiveDestination(place: ArchiveDestination, neededBytes: number): void {
  checkArchiveDestination(place);
  const { directory } = place;
  const path = join(directory, `.perennial-trial-${process.pid}`);
  attemptIn(directory, () => {
    rmSync(path, { force: true });
    closeSync(openSync(path, "wx", 0o600));
    rmSync(path);
  });
  assertFreeSpace(directory, neededBytes);
}

/** Throws if the directory's file system is known to have less than `neededBytes` free. @throws AppError `archive-full` */
export function assertFreeSpace(directory: string, neededBytes: number): void {
  const { freeBytes } = diskSpaceAt(directory);
  if (freeBytes !== null && freeBytes < neededBytes)
    throw new AppError("archive-full", { path: directory, needed: neededBytes, free: freeBytes });
}

/** Returns the status of a path, or undefined if it is missing. Follows symbolic links, which may point to another mount. */
function statIfExists(path: string): Stats | undefined {
  return attemptIn(path, () => unlessBelowFile(() => statSync(path, { throwIfNoEntry: false })));
}

/** Returns the status of a path without following symbolic links, so a dangling link counts as existing. Undefined if missing. */
export function lstatIfExists(path: string): Stats | undefined {
  return attemptIn(path, () => unlessBelowFile(() => lstatSync(path, { throwIfNoEntry: false })));
}

/** Treats ENOTDIR as a missing path. Node.js 26 does this itself; older versions throw. */
function unlessBelowFile<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (errnoOf(error) === "ENOTDIR") return undefined;
    throw error;
  }
}

function attemptIn<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    const cause = errnoOf(error);
    if (cause === null) throw error;
    return throwDestinationError(path, cause === "ENOTDIR" ? "not-a-directory" : "not-writable", cause);
  }
}

export function throwDestinationError(path: string, problem: ArchiveProblem, cause = ""): never {
  throw new AppError("archive-target", { path, problem, cause });
}
