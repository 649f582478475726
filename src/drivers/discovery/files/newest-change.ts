// Finds the most recent modification among a node's files. A time in the future shows that the clock was set back.
import { closeSync, lstatSync, readdirSync } from "node:fs";
import { isAppError } from "../../../core/model/errors.ts";
import { childPath, openDirectory } from "../../files/directory-handles.ts";
import { locate, locateDirectory, openRoot } from "../../files/node-walk.ts";
import { errnoOf } from "../../system/errno.ts";

export interface NewestChange {
  readonly path: string;
  /** The modification time in milliseconds since the epoch. */
  readonly at: number;
}

/**
 * Returns the most recently modified of the given files on a node, or null if there is none. Ignores files that are missing,
 * unreadable or modified after `until`.
 */
export function newestChange(
  rootPath: string,
  paths: readonly string[],
  until = Number.POSITIVE_INFINITY,
): NewestChange | null {
  const root = openRoot(rootPath);
  try {
    return paths.reduce<NewestChange | null>((newest, path) => {
      const at = mtimeOf(() => locate(root, path, path));
      return at !== null && at <= until && (newest === null || at > newest.at) ? { path, at } : newest;
    }, null);
  } finally {
    closeSync(root.directory);
  }
}

function mtimeOf(action: () => ReturnType<typeof locate>): number | null {
  try {
    const located = action();
    if (located.place) closeSync(located.place.directory);
    return located.state === "found" ? located.stats.mtimeMs : null;
  } catch (error) {
    // The checks have already reported this file as unreadable.
    if (isAppError(error) || errnoOf(error) !== null) return null;
    throw error;
  }
}

/**
 * The maximum number of entries examined under one directory. It covers all logs of a node and bounds a maliciously large tree.
 */
const maxEntries = 5000;

/**
 * Returns the most recently modified regular file in a directory and `depth` levels below it, or null. Ignores symbolic links,
 * unreadable entries and files newer than `until`.
 */
export function findNewestChangeUnder(
  rootPath: string,
  directory: string,
  { depth, until }: { readonly depth: number; readonly until: number },
): NewestChange | null {
  const root = openRoot(rootPath);
  try {
    const place = locateDirectory(root, directory, directory);
    return place === null
      ? null
      : newestIn(place.directory, { folder: directory, depth, until, budget: { left: maxEntries } });
  } catch (error) {
    if (isAppError(error) || errnoOf(error) !== null) return null;
    throw error;
  } finally {
    closeSync(root.directory);
  }
}

interface Level {
  readonly folder: string;
  readonly depth: number;
  /** Files modified after this time are ignored. */
  readonly until: number;
  readonly budget: { left: number };
}

/** Returns the newest file under an open directory, and closes the directory. */
function newestIn(directory: number, level: Level): NewestChange | null {
  try {
    let newest: NewestChange | null = null;
    for (const name of readdirSync(childPath(directory, "."))) {
      level.budget.left -= 1;
      if (level.budget.left < 0) break;
      const found = newestAt(directory, name, level);
      if (found !== null && (newest === null || found.at > newest.at)) newest = found;
    }
    return newest;
  } finally {
    closeSync(directory);
  }
}

function newestAt(directory: number, name: string, level: Level): NewestChange | null {
  const path = `${level.folder}/${name}`;
  try {
    const stats = lstatSync(childPath(directory, name));
    if (stats.isFile()) return stats.mtimeMs <= level.until ? { path, at: stats.mtimeMs } : null;
    if (!stats.isDirectory() || level.depth === 0) return null;
    const below = { ...level, folder: path, depth: level.depth - 1 };
    return newestIn(openDirectory(childPath(directory, name)), below);
  } catch (error) {
    // The entry was removed meanwhile or is not readable.
    if (errnoOf(error) !== null) return null;
    throw error;
  }
}
