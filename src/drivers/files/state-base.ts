// Opens, checks and creates the state directory itself, including missing parents.
import {
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  type Stats,
} from "node:fs";
import { posix } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import type { StateFault } from "../../core/model/faults.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath, openDirectory } from "./directory-handles.ts";
import { isPodGroup } from "./pod-group.ts";
import { withWriteErrors } from "./temporary-file.ts";

export interface StateBase {
  /** Absolute path of the state directory. */
  readonly path: string;
  readonly sync: (file: number) => void;
}

/** Opens the state directory and checks that it is safe. Returns null if it is absent. Throws `state-unsafe`. */
export function openState(state: StateBase): number | null {
  refuseLink(posix.dirname(state.path));
  refuseLink(state.path);
  let base: number;
  try {
    base = openDirectory(state.path);
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw notOpened(state.path, error);
  }
  try {
    refuseUnsafe(state.path, fstatSync(base));
    return base;
  } catch (error) {
    closeSync(base);
    throw error;
  }
}

function refuseLink(path: string): void {
  const stats = statsOf(path);
  if (stats?.isSymbolicLink()) throw unsafe(path, makeReason("is-link", { target: readlinkSync(path) }));
  if (stats && !stats.isDirectory()) throw unsafe(path, makeReason("not-a-directory"));
}

/** Returns the path's stats. Throws `state-unsafe` if that fails, as when a parent directory is inaccessible. */
function statsOf(path: string): Stats | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch (error) {
    throw notOpened(path, error);
  }
}

function refuseUnsafe(path: string, stats: Stats): void {
  const uid = process.geteuid?.() ?? stats.uid;
  if (stats.uid !== uid)
    throw refusal(
      path,
      stats.uid === 0 ? "of-root" : "unsafe",
      makeReason("wrong-owner", { uid: String(stats.uid) }),
    );
  // The kubelet also sets the setgid bit on the directories that it changes. The next write restores mode 0700.
  const isChangedByKubelet = (stats.mode & 0o2000) !== 0 && isPodGroup(stats.gid);
  if ((stats.mode & (isChangedByKubelet ? 0o002 : 0o022)) !== 0)
    throw unsafe(
      path,
      makeReason("wrong-mode", { mode: (stats.mode & 0o7777).toString(8).padStart(4, "0") }),
    );
}

function notOpened(path: string, cause: unknown): AppError {
  const code = errnoOf(cause);
  return new AppError(
    "state-unsafe",
    { path, fault: "not-opened", reason: code === null ? makeReason("unreadable") : foreignText(code) },
    { cause },
  );
}

function unsafe(path: string, reason: Reason): AppError {
  return refusal(path, "unsafe", reason);
}

function refusal(path: string, fault: StateFault, reason: Reason): AppError {
  return new AppError("state-unsafe", { path, fault, reason });
}

/** Creates Perennial's state directory, syncs it to disk and returns its descriptor. */
export function makeState(state: StateBase): number {
  const parent = posix.dirname(state.path);
  withWriteErrors(state.path, "mkdir", () => {
    makeParents(parent, state.sync);
    mkdirOnce(state.path);
    syncPath(parent, state.sync);
  });
  const base = openState(state);
  if (base === null) throw unsafe(state.path, makeReason("vanished"));
  return base;
}

/** The entries that this tool creates in a state directory, plus `lost+found` for a dedicated file system. */
const ownEntries =
  /^(?:runs|lock|clusters|output|pending|processes|serve|issued-users\.jsonl|by-hand-.+|lost\+found)$/;

/**
 * Restricts the state directory to mode 0700, because it holds backups of keys. Throws `state-unsafe` if it contains unrelated
 * entries: restricting a directory such as `/etc` or `/tmp` would break the machine.
 */
export function restrictStateDirectory(path: string, base: number): void {
  if ((fstatSync(base).mode & 0o7777) === 0o700) return;
  const other = readdirSync(childPath(base, ".")).find((name) => !ownEntries.test(name));
  if (other !== undefined) throw refusal(path, "in-use", makeReason("unrelated-files", { names: other }));
  chmodSync(childPath(base, "."), 0o700);
}

/** Creates missing parents such as `/var/lib` with mode 0755. They can be missing if the root is a partial tree. */
function makeParents(path: string, sync: (file: number) => void): void {
  if (lstatSync(path, { throwIfNoEntry: false })) return;
  makeParents(posix.dirname(path), sync);
  mkdirSync(path, { mode: 0o755 });
  syncPath(posix.dirname(path), sync);
}

export function mkdirOnce(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (errnoOf(error) !== "EEXIST") throw error;
  }
}

export function syncPath(path: string, sync: (file: number) => void): void {
  const directory = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    sync(directory);
  } finally {
    closeSync(directory);
  }
}
