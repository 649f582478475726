// Reads the files of one node below a root directory, resolving symlinks safely and never blocking. Linux only (needs /proc).
import {
  readdirSync,
  closeSync,
  fstatSync,
  lstatSync,
  statSync,
  type BigIntStats,
  type Stats,
} from "node:fs";
import { posix } from "node:path";
import { formatAddress, type StoredAddress } from "../../core/model/address.ts";
import { decodeFileName } from "../../core/model/file-name-encoding.ts";
import type { Permissions } from "../../core/model/run/file-record.ts";
import type { Observation, ReadOptions } from "../../engine/ports/store.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath } from "./directory-handles.ts";
import { readAt, type FileContent } from "./file-content.ts";
import type { CachedLabels } from "./file-labels.ts";
import {
  statDescriptor,
  isSameInode,
  joinNodePath,
  locate,
  locateDirectory,
  openRoot,
  splitNodePath,
  type ResolvedPath,
  type DirectoryEntry,
  type Root,
} from "./node-walk.ts";
import { withReadErrors } from "./read-errors.ts";

/**
 * The directories that usually hold certificates, keys and kubeconfigs. Perennial writes through a symlink only if the target is
 * under one of these directories or is explicitly allowed.
 */
export const defaultTrees: readonly string[] = [
  "/etc/kubernetes",
  "/var/lib/kubelet",
  "/var/lib/etcd",
  "/etc/etcd",
  "/etc/ssl/etcd",
  "/opt/etcd",
  "/root",
  "/home",
  // ostree systems: /root and /home are links into /var
  "/var/roothome",
  "/var/home",
  "/srv/kubernetes",
  "/opt/kubernetes",
];

export interface NodeFilesOptions {
  /** The directory that is `/` for the node; `/` is the live system. */
  readonly root: string;
  readonly node: string;
  /** Additional trees that symlinks may lead into, as absolute paths on the node. */
  readonly allowLinksTo?: readonly string[];
  readonly labels: CachedLabels;
}

export interface NodeFiles {
  readonly root: Root;
  /** Returns the formatted address. Throws a TypeError unless it is a whole file of this node. */
  object(address: StoredAddress): string;
  read(address: StoredAddress, options?: ReadOptions): Observation;
  /** Resolves an address without cached descriptors. The caller closes the result's directory. Throws system errors unchanged. */
  locate(address: StoredAddress): ResolvedPath;
  locateDirectory(path: string, object: string): DirectoryEntry | null;
  /** Reads the regular file at a place; throws `store-not-regular`, `store-too-large` and system errors. */
  readAt(place: DirectoryEntry, stats: Stats, object: string, limitBytes?: number): FileContent;
  leavesTree(place: DirectoryEntry): boolean;
  isInTree(path: string): boolean;
  /** Returns the sorted names in a directory; null if it is absent or not a directory. */
  list(address: StoredAddress): readonly string[] | null;
  /** Closes the directory handles that reads have kept open. */
  close(): void;
}

interface CachedDirectory {
  readonly place: DirectoryEntry;
  readonly identity: BigIntStats;
}

/**
 * Opens the root directory of a node on this machine, and returns an object for reading the files under it. Throws `not-a-node` if
 * the root is not a directory.
 */
export function openNodeFiles(options: NodeFilesOptions): NodeFiles {
  const root = openRoot(options.root);
  const directoryCache = new Map<string, CachedDirectory>();
  const trees = [...defaultTrees, ...(options.allowLinksTo ?? [])].map((tree) => posix.normalize(`${tree}/`));

  function object(address: StoredAddress): string {
    if (address.store !== "file" || address.node !== options.node || address.entry !== undefined) {
      throw new TypeError(`not a whole file of node ${options.node}: ${formatAddress(address)}`);
    }
    return formatAddress(address);
  }

  function isInTree(path: string): boolean {
    return trees.some((tree) => `${path}/`.startsWith(tree));
  }

  function leavesTree(place: DirectoryEntry): boolean {
    return place.isLinked && !isInTree(joinNodePath(place.directoryPath, place.name));
  }

  /** Opens a directory, reusing a cached descriptor if the path still leads to the same inode. */
  function openCachedDirectory(path: string, objectAddress: string): DirectoryEntry | null {
    const known = directoryCache.get(path);
    if (known && isSameDirectory(root, path, known.identity)) return known.place;
    if (known) closeSync(known.place.directory);
    directoryCache.delete(path);
    const place = locateDirectory(root, path, objectAddress);
    if (place) directoryCache.set(path, { place, identity: statDescriptor(place.directory) });
    return place;
  }

  /** Resolves an address like `locate`, but uses the cached directory unless the file is a symlink. */
  function locateForReading(
    address: StoredAddress,
    objectAddress: string,
  ): { readonly located: ResolvedPath; readonly isKept: boolean } {
    const names = splitNodePath(address.path);
    const name = names.at(-1);
    const directory = openCachedDirectory(`/${names.slice(0, -1).join("/")}`, objectAddress);
    if (directory && name !== undefined) {
      const place = { ...directory, name };
      const stats = lstatSync(childPath(place.directory, name), { throwIfNoEntry: false });
      if (!stats) return { located: { state: "absent", place, danglingLink: null }, isKept: true };
      if (!stats.isSymbolicLink()) return { located: { state: "found", place, stats }, isKept: true };
    }
    return { located: locate(root, address.path, objectAddress), isKept: false };
  }

  function observe(address: StoredAddress, objectAddress: string, wanted: ReadOptions): Observation {
    const { located, isKept } = locateForReading(address, objectAddress);
    try {
      if (located.state === "absent") return { state: "absent", address, danglingLink: located.danglingLink };
      const { place, stats } = located;
      const content = readAt(
        place,
        stats,
        objectAddress,
        wanted.limitBytes,
        wanted.labels === true ? options.labels : undefined,
      );
      return {
        state: "present",
        address,
        bytes: content.bytes,
        sha256: content.sha256,
        attributes: content.attributes,
        ...(content.hardLinks && { hardLinks: content.hardLinks }),
        ...(wanted.labels === true && { folders: listDirectories(root, address.path, objectAddress) }),
        link: place.isLinked ? joinNodePath(place.directoryPath, place.name) : null,
        linkLeavesTree: leavesTree(place),
      };
    } finally {
      if (!isKept && located.place) closeSync(located.place.directory);
    }
  }

  return {
    root,
    object,
    leavesTree,
    isInTree,
    readAt: (place, stats, objectAddress, limitBytes) => readAt(place, stats, objectAddress, limitBytes),
    locate: (address) => locate(root, address.path, object(address)),
    locateDirectory: (path, objectAddress) => locateDirectory(root, path, objectAddress),
    list(address) {
      const objectAddress = object(address);
      return withReadErrors(objectAddress, () =>
        listDirectory(locateDirectoryOrNull(root, address.path, objectAddress)),
      );
    },
    read(address, wanted = {}) {
      const objectAddress = object(address);
      wanted.signal?.throwIfAborted();
      return withReadErrors(objectAddress, () => observe(address, objectAddress, wanted));
    },
    close() {
      for (const { place } of directoryCache.values()) closeSync(place.directory);
      directoryCache.clear();
      closeSync(root.directory);
    },
  };
}

/** Returns the permissions of every directory on a path, starting with `/`. A symlink counts as its target. */
function listDirectories(root: Root, path: string, objectAddress: string): readonly Permissions[] {
  const names = splitNodePath(path).slice(0, -1);
  return ["", ...names].flatMap((_, depth) => {
    const place = locateDirectory(root, `/${names.slice(0, depth).join("/")}`, objectAddress);
    if (!place) return [];
    try {
      const { mode, uid, gid } = fstatSync(place.directory);
      return [{ mode: mode & 0o7777, uid, gid }];
    } finally {
      closeSync(place.directory);
    }
  });
}

function locateDirectoryOrNull(root: Root, path: string, objectAddress: string): DirectoryEntry | null {
  try {
    return locateDirectory(root, path, objectAddress);
  } catch (error) {
    if (errnoOf(error) === "ENOTDIR") return null;
    throw error;
  }
}

function listDirectory(place: DirectoryEntry | null): readonly string[] | null {
  if (!place) return null;
  try {
    return readdirSync(childPath(place.directory, "."), { encoding: "buffer" }).map(decodeFileName).sort();
  } finally {
    closeSync(place.directory);
  }
}

/** Checks whether a path still leads to the cached directory. Following symlinks is safe here, because the inode is compared. */
function isSameDirectory(root: Root, path: string, known: BigIntStats): boolean {
  const below = childPath(root.directory, path === "/" ? "." : path.slice(1));
  try {
    return isSameInode(known, statSync(below, { bigint: true }));
  } catch {
    // The full walk reports whether the cause is a missing path, a loop or a permission.
    return false;
  }
}
