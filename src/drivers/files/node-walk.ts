// Resolves a path below a node's root one component at a time. Symlinks are resolved here, not by the kernel.
import {
  closeSync,
  fstatSync,
  lstatSync,
  readlinkSync,
  statSync,
  type BigIntStats,
  type Stats,
} from "node:fs";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath, errnoError, openDirectory, openNamedDirectory } from "./directory-handles.ts";

/** The same limit as in Linux (MAXSYMLINKS). */
const maxLinks = 40;

/** The open root directory of a node: `/`, or a directory that holds the node's file tree. */
export interface Root {
  readonly directory: number;
  /** The path as the operator specified it. */
  readonly path: string;
  /** True if this is the machine's real root. `..` then stops there, as in the kernel, instead of being rejected. */
  readonly isLive: boolean;
}

/** A file name together with an open descriptor of its directory. The caller must close the descriptor. */
export interface DirectoryEntry {
  readonly directory: number;
  /** The directory's path on the node, with symlinks resolved. */
  readonly directoryPath: string;
  readonly name: string;
  /** True if a symlink was followed to get here. */
  readonly isLinked: boolean;
}

export type ResolvedPath =
  | { readonly state: "found"; readonly place: DirectoryEntry; readonly stats: Stats }
  | {
      readonly state: "absent";
      /** Null when the parent directory is missing too. */
      readonly place: DirectoryEntry | null;
      readonly danglingLink: string | null;
    };

/** Opens a node's root directory. Throws `not-a-node` if it cannot be opened. */
export function openRoot(path: string): Root {
  try {
    const directory = openNamedDirectory(path);
    // Fail early without /proc, because every child path would appear to be absent.
    readlinkSync(`/proc/self/fd/${directory}`);
    return {
      directory,
      path,
      isLive: isSameInode(statDescriptor(directory), statSync("/", { bigint: true })),
    };
  } catch (error) {
    const code = errnoOf(error);
    throw new AppError(
      "not-a-node",
      { root: path, ...(code === null ? {} : { cause: code }) },
      { cause: error },
    );
  }
}

export function statDescriptor(directory: number): BigIntStats {
  return fstatSync(directory, { bigint: true });
}

export function isSameInode(a: BigIntStats, b: BigIntStats): boolean {
  return a.dev === b.dev && a.ino === b.ino;
}

/** Splits an absolute path into components. Throws `value-invalid` if it is relative or contains `.`, `..` or NUL. */
export function splitNodePath(path: string): readonly string[] {
  const names = path.split("/").slice(1);
  const isClean =
    path.startsWith("/") && !path.includes("\0") && !names.includes("..") && !names.includes(".");
  if (!isClean) {
    throw new AppError("value-invalid", {
      what: makeReason("value-path"),
      value: path,
      expected: makeReason("expect-absolute-path"),
    });
  }
  return names.filter((name) => name !== "");
}

/**
 * Resolves a path below the root. Throws `store-link-refused` if a symlink escapes the root, `store-not-regular` if the path ends
 * without a name (`/`, `..`), and system errors (ENOTDIR, ELOOP, EACCES, ...).
 */
export function locate(root: Root, path: string, object: string): ResolvedPath {
  const trail = openTrail(root);
  try {
    return follow(trail, splitNodePath(path), object);
  } catch (error) {
    trail.close();
    throw error;
  }
}

/** Opens the directory at a path, following symlinks; returns null if it is absent. The caller closes it. */
export function locateDirectory(root: Root, path: string, object: string): DirectoryEntry | null {
  // Appending "." requires every component to be a directory, and makes the last one the result's directory.
  const trail = openTrail(root);
  try {
    const located = follow(trail, [...splitNodePath(path), "."], object);
    return located.state === "found" ? located.place : null;
  } catch (error) {
    trail.close();
    throw error;
  }
}

interface Pending {
  readonly name: string;
  readonly isFromLink: boolean;
}

function follow(trail: Trail, names: readonly string[], object: string): ResolvedPath {
  const pending: Pending[] = names.map((name) => ({ name, isFromLink: false }));
  let links = 0;
  let target = "";
  for (let next = pending.shift(); next !== undefined; next = pending.shift()) {
    if (next.name === "..") {
      trail.up(object, target);
      continue;
    }
    const stats = lstatOrNull(trail.child(next.name));
    if (stats === null) return absent(trail, next, pending, links > 0);
    if (stats.isSymbolicLink()) {
      links += 1;
      if (links > maxLinks) throw errnoError("ELOOP", "readlink");
      target = readlinkSync(trail.child(next.name));
      if (target.startsWith("/")) trail.toRoot();
      pending.unshift(...linkNames(target));
    } else if (pending.length === 0) {
      return { state: "found", place: trail.end(next.name, links > 0), stats };
    } else if (!stats.isDirectory()) {
      throw errnoError("ENOTDIR", "open");
    } else {
      trail.down(next.name);
    }
  }
  throw new AppError("store-not-regular", { address: object, type: "directory" });
}

function absent(trail: Trail, missing: Pending, rest: readonly Pending[], isLinked: boolean): ResolvedPath {
  const last = rest.findIndex((pending) => !pending.isFromLink);
  const ofLink = rest.slice(0, last === -1 ? rest.length : last).map(({ name }) => name);
  const danglingLink = missing.isFromLink
    ? joinNodePath(trail.path(), [missing.name, ...ofLink].join("/"))
    : null;
  if (rest.length === 0) return { state: "absent", place: trail.end(missing.name, isLinked), danglingLink };
  trail.close();
  return { state: "absent", place: null, danglingLink };
}

function linkNames(target: string): readonly Pending[] {
  return target
    .split("/")
    .filter((name) => name !== "" && name !== ".")
    .map((name) => ({ name, isFromLink: true }));
}

export function joinNodePath(directory: string, name: string): string {
  return directory === "/" ? `/${name}` : `${directory}/${name}`;
}

function lstatOrNull(path: string): Stats | null {
  try {
    // Discovery probes many absent paths, and creating an error for each one is slow.
    return lstatSync(path, { throwIfNoEntry: false }) ?? null;
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw error;
  }
}

/** The open directories from the root down to the current position. */
interface Trail {
  path(): string;
  child(name: string): string;
  down(name: string): void;
  /** Moves to the parent. `target` is the symlink text that contained `..`, for the error message. */
  up(object: string, target: string): void;
  toRoot(): void;
  /** Passes ownership of the last descriptor to the caller, and closes the others. */
  end(name: string, isLinked: boolean): DirectoryEntry;
  close(): void;
}

function openTrail(root: Root): Trail {
  const steps: { readonly directory: number; readonly name: string }[] = [];
  const here = (): number => steps.at(-1)?.directory ?? root.directory;
  const path = (): string => `/${steps.map((step) => step.name).join("/")}`;
  const close = (): void => {
    for (const step of steps.splice(0)) closeSync(step.directory);
  };
  return {
    path,
    close,
    toRoot: close,
    child: (name) => childPath(here(), name),
    down(name) {
      steps.push({ directory: openDirectory(childPath(here(), name)), name });
    },
    up(object, target) {
      const step = steps.pop();
      if (step) closeSync(step.directory);
      else if (!root.isLive) throw new AppError("store-link-refused", { address: object, target });
    },
    end(name, isLinked) {
      const directoryPath = path();
      const directory = steps.pop()?.directory ?? openDirectory(childPath(root.directory, "."));
      close();
      return { directory, directoryPath, name, isLinked };
    },
  };
}
