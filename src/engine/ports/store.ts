// The store port: where certificates, keys and kubeconfigs live. One contract suite runs against every store.
import type { NodeName, StoredAddress } from "../../core/model/address.ts";
import type { AppError } from "../../core/model/errors.ts";
import type { Staged } from "../../core/model/run.ts";
import type { Attributes, HardLinks, Permissions, WantedAttributes } from "../../core/model/file-record.ts";

/** An object that is there. What is in it is enough to undo a later write. */
export interface Present {
  readonly state: "present";
  readonly address: StoredAddress;
  /** The reader's own copy, which it may overwrite (keys are zeroed after use). */
  readonly bytes: Uint8Array;
  /** sha256 of the bytes, hex: the revision that `expect` compares. */
  readonly sha256: string;
  /** The record of a file; other stores have none. */
  readonly attributes?: Attributes;
  /** When the bytes were written, ms since the epoch, of a store that knows it and has no `attributes`. */
  readonly changedAt?: number;
  /** Path (as seen on the node) where the bytes really live when links led there; null without links. */
  readonly link: string | null;
  /**
   * The folders on the object's path, outermost first, for stores that have folders. Only with `labels`, before a write: a
   * before-image lies in folders like them.
   */
  readonly folders?: readonly Permissions[];
  /** Set for a file with several names. Replacing it separates this name from the others. */
  readonly hardLinks?: HardLinks;
  /** True when the links lead out of the trees that may be written without an explicit word. */
  readonly linkLeavesTree: boolean;
  /** Set by a store of collected facts: public halves stand for private keys, so the bytes are not those of the object. */
  readonly isKeyFree?: true;
}

/** Absent is a value. `danglingLink` is set when a link is there that leads nowhere. */
export interface Absent {
  readonly state: "absent";
  readonly address: StoredAddress;
  readonly danglingLink: string | null;
}

export type Observation = Present | Absent;

export interface ReadOptions {
  readonly signal?: AbortSignal;
  /** Bytes read at most; larger objects are `store-too-large`. Default 1 MiB. */
  readonly limitBytes?: number;
  /** Reads extended attributes too; default false, since it may start a process per object. Ask for it before a write. */
  readonly labels?: boolean;
}

export interface StageOptions {
  readonly signal?: AbortSignal;
  /** sha256 of the live bytes, or "absent". */
  readonly expect: string;
  /** For a store of files, whose default is `ownerOnly`. A rollback gives back what `read` gave. */
  readonly attributes?: WantedAttributes | undefined;
  readonly run: string;
  /** Fencing token of the lock: part of the temporary name, so that a thief can sweep it. */
  readonly token: number;
}

export interface CommitOptions {
  readonly signal?: AbortSignal;
  /** Called as late as possible before the live bytes change; throws `lock-lost` when the lock is not ours. */
  readonly fence: () => Promise<void>;
}

export interface LinkOptions extends CommitOptions {
  /** The other name, without a folder. */
  readonly file: string;
  readonly isUndone: boolean;
}

export interface CommitAllOptions {
  readonly signal?: AbortSignal;
  /** As in {@link CommitOptions}, of the node whose objects come next; called once for each of them. */
  readonly fence: (node: NodeName) => Promise<void>;
}

/** What came of many commits. */
export interface CommitReport {
  /** Live now, in the order given. */
  readonly committed: readonly Staged[];
  /** Why some are not; null when all are. What is in neither may be live or not: only a look says so. */
  readonly failure: { readonly error: unknown } | null;
}

/**
 * Contract (architecture, section 4):
 * (1) absent is a value, "could not look" is an error (`store-unreadable`, `store-not-regular`, `store-too-large`);
 * (2) `stage` and `commit` fail with `store-conflict` and change nothing when the live bytes are not `expect`;
 * (3) a crash during `commit` leaves old bytes or new ones, never a mix;
 * (4) after `commit` resolves anyone reads exactly the staged bytes;
 * (5) identical bytes and attributes are `unchanged` and touch nothing;
 * (6) neighbours survive, and links keep their meaning;
 * (7) a staged file is 0600 before its first byte and gets its mode, owner and labels before its name;
 * (8) what `read` returns is enough to undo;
 * (9) a read-only store has no `stage`;
 * (10) `signal` is honoured before each effect;
 * (11) no error ever contains bytes of the object.
 */
export interface Store {
  readonly id: string;
  read(address: StoredAddress, options?: ReadOptions): Promise<Observation>;
}

export interface WritableStore extends Store {
  /** Writes, syncs and reads back the new bytes beside the target; the live object is not touched. */
  stage(address: StoredAddress, bytes: Uint8Array, options: StageOptions): Promise<Staged>;
  /**
   * Makes staged bytes live. Idempotent: live bytes that already are the staged ones resolve "unchanged"
   * (a resume after a crash between rename and journal). A lost temporary file is `store-write-failed`.
   */
  commit(staged: Staged, options: CommitOptions): Promise<"written" | "unchanged">;
  /**
   * Hands a staged file to the holder of a newer lock: renames the temporary file atomically to the name it has under
   * `token`, so that a woken writer that knows only the older name can no longer make it live; the live object is not
   * touched. The file may lie under the token in `staged` or under any later one up to `token` (a crash during an earlier
   * adoption): the bytes must be `staged.sha256`. Adopted already resolves with the same result. No such file, or one
   * with other bytes, is `store-write-failed`.
   */
  adopt(staged: Staged, token: number): Promise<Staged>;
  /** Removes the temporary file, if it is still there. */
  discard(staged: Staged): Promise<void>;
  /**
   * Gives the file another name in its folder and puts a link to that in its place; `isUndone` puts the file back. There is an object at every
   * moment, with the same bytes. Done already resolves. Only stores of files have it.
   */
  link?(address: StoredAddress, options: LinkOptions): Promise<void>;
  /** Undo of a creation: removes the object if its bytes are `expect`; absent resolves. */
  remove(address: StoredAddress, options: { readonly expect: string } & CommitOptions): Promise<void>;
  /**
   * Removes temporary files left beside `addresses` by tokens lower than `token`; returns their paths.
   * After it, a writer holding an older token can no longer rename anything into place.
   */
  sweep(addresses: readonly StoredAddress[], token: number): Promise<readonly string[]>;
  /** How many calls of `stage`, `adopt`, `discard` may be under way at once; default 1. More where a call is a way to a node and back. */
  readonly together?: number;
  /**
   * `commit` of many for one way to a node and back, where that counts; each of them keeps the contract of `commit`. On one node they
   * follow each other in the order given, a group's back to back, and the first that fails is the last that was begun; nodes go side by
   * side, and what fails on one does not stop another. Never rejects.
   */
  commitAll?(groups: readonly (readonly Staged[])[], options: CommitAllOptions): Promise<CommitReport>;
}

/** A store whose objects lie in directories. */
export interface ListingStore extends Store {
  /** Names in a directory, sorted; null when it is absent or no directory. Throws `store-unreadable`. */
  list(directory: StoredAddress): Promise<readonly string[] | null>;
  /** For files that are too large to read whole, such as etcd's database. */
  readonly readRange?: ReadFileRange;
}

/** Reads part of a file, by its path on the node. The result is shorter at the end of the file, and null if the file is absent or unreadable. */
export type ReadFileRange = (path: string, offset: number, length: number) => Promise<Uint8Array | null>;

/** A store that can say beforehand whether a write would be possible. */
export interface PreflightStore {
  /**
   * The error that `stage` or `commit` would end with (read-only file system, immutable file, mount point, missing permission,
   * full disk, refused link), or null. Changes nothing, and cannot promise: the world may move.
   * `bytes` is the size of the new object, default 64 KiB.
   */
  preflight(address: StoredAddress, options?: PreflightOptions): Promise<AppError | null>;
}

export interface PreflightOptions {
  readonly signal?: AbortSignal;
  readonly bytes?: number;
}
