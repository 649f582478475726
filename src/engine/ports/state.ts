// The interface to the state directory, which holds the lock, journals, backups and saved plans.
import type { Permissions, WantedAttributes } from "../../core/model/run/file-record.ts";
import type { Actor } from "../../core/model/run/run.ts";

/**
 * The files below the node's `var/lib/perennial` (or `--state-dir`). Paths are relative and use `/`. Directories are created with
 * mode 0700 and files with 0600. Every write is durable when it resolves: the data is synced, then the directory entry. A state
 * directory that is a symlink or writable by others is rejected with `state-unsafe`.
 */
export interface StateDirectory {
  /** Absolute path for messages. */
  readonly path: string;
  /** Returns the file's content, or null if it is absent. */
  read(file: string): Promise<Uint8Array | null>;
  /** Creates a file exclusively. Returns false, changing nothing, if it already exists. */
  create(file: string, bytes: Uint8Array): Promise<boolean>;
  /**
   * Appends to a file, creating it if needed. A failed sync is an error and is never retried. A failure may leave part of the
   * bytes in the file. They are not removed, because another process may have appended after them.
   */
  append(file: string, bytes: Uint8Array): Promise<void>;
  /** Atomically creates or replaces a file, with mode 0600. Does nothing if the content is identical. */
  replace(file: string, bytes: Uint8Array): Promise<void>;
  /** Maximum number of concurrent `keep` calls. Default 1. */
  readonly together?: number;
  /** Removes a file, or a directory with its contents. An absent path is not an error. */
  remove(file: string): Promise<void>;
  /** Returns the sorted names in a directory; empty if it is absent. */
  list(directory: string): Promise<readonly string[]>;
  /** Measures the etcd backups in a directory of runs, without reading them. May return null if there are none. */
  measureBackups?(directory: string): Promise<BackupSpace | null>;
  /**
   * Stores a backup with the given mode, owner, time and labels, so that an operator can restore it with `cp -a`. Does nothing if
   * identical bytes are already there.
   *
   * The innermost parent directories of `file` get the permissions in `folders` (outermost first). Otherwise `cp -a` would make
   * the live directories inaccessible. The enclosing 0700 directory protects the backups.
   */
  keep(
    file: string,
    bytes: Uint8Array,
    attributes: WantedAttributes & { readonly folders?: readonly Permissions[] },
  ): Promise<void>;
}

export interface BackupSpace {
  /** Omits the runs without an etcd backup in this directory. */
  readonly bytesByRun: ReadonlyMap<string, number>;
  /** Null if the file system does not report its free space. */
  readonly freeBytes: number | null;
}

export type ProcessLiveness = "alive" | "dead" | "unknown";

/** Identifies the current process, and checks whether the holder of a lock is still running. */
export interface Processes {
  self(): Actor;
  /**
   * Checks whether a process is running. Returns `unknown` if it is on another host or boot information is missing, and `dead` if
   * it belongs to an earlier boot.
   */
  isAlive(actor: Actor): ProcessLiveness | Promise<ProcessLiveness>;
}
