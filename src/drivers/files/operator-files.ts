// Creates files for the operator. Under sudo they belong to the invoking user, who could not read them otherwise.
import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  mkdirSync,
  openSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { errnoOf } from "../system/errno.ts";
import { findInvokingUser } from "../system/invoking-user.ts";
import { syncPath } from "./state-base.ts";

/**
 * Gives a file that was just created to the invoking user, if that user can write to its directory. Elsewhere, such as below /etc,
 * it stays root's, because programs that run as root may trust it. Returns true if the owner has changed.
 */
export function giveToOperator(descriptor: number, path: string): boolean {
  const user = findInvokingUser();
  if (user === null) return false;
  const { uid, gid, mode } = statSync(dirname(path));
  if (uid !== user.uid && (mode & (gid === user.gid ? 0o022 : 0o002)) === 0) return false;
  try {
    fchownSync(descriptor, user.uid, user.gid);
    return true;
  } catch (error) {
    // FAT has no owners, and NFS may not trust root.
    if (["EPERM", "EINVAL", "ENOTSUP"].includes(errnoOf(error) ?? "")) return false;
    throw error;
  }
}

/** Creates a file that must not exist. If it stays root's under sudo, the umask is ignored, so that a public file is readable. */
export function createOperatorFile(path: string, content: string | Uint8Array, mode: number): void {
  const descriptor = openSync(path, "wx", mode);
  try {
    if (!giveToOperator(descriptor, path) && findInvokingUser() && (mode & 0o044) !== 0)
      fchmodSync(descriptor, mode);
    writeFileSync(descriptor, content);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
  syncOperatorDirectory(dirname(path));
}

/** Makes a directory's entries survive a power failure, unless it is unreadable or its file system cannot sync directories. */
export function syncOperatorDirectory(directory: string): void {
  try {
    syncPath(directory, fsyncSync);
  } catch (error) {
    if (!["EACCES", "EPERM", "EBADF", "EINVAL", "ENOTSUP"].includes(errnoOf(error) ?? "")) throw error;
  }
}

/** Creates a directory and its missing parents. */
export function createOperatorDirectory(directory: string): void {
  const path = resolve(directory);
  if (!existsSync(dirname(path))) createOperatorDirectory(dirname(path));
  if (mkdirSync(path, { recursive: true, mode: 0o755 }) === undefined) return;
  const descriptor = openSync(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    giveToOperator(descriptor, path);
  } finally {
    closeSync(descriptor);
  }
  syncOperatorDirectory(dirname(path));
}
