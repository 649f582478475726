// Checks whether a file could be replaced, without changing it. An existing file is opened for writing and closed again, which
// detects an immutable file.
import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  openSync,
  readFileSync,
  readlinkSync,
  statfsSync,
} from "node:fs";
import { parseMountinfo } from "../../core/formats/mountinfo.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath } from "./directory-handles.ts";
import type { Target } from "./file-target.ts";
import { withWriteErrors } from "./temporary-file.ts";

const { O_NOFOLLOW, O_NONBLOCK, O_WRONLY, W_OK, X_OK } = constants;

/** Free space required in addition to the new file, for directory blocks and the next journal entries. */
const marginBytes = 16 * 1024;

/**
 * Checks, without writing, that a local file can be replaced with `bytes` bytes of content. Throws `store-write-failed` if it
 * cannot.
 */
export function preflightFile(target: Target, bytes: number): void {
  const { object, place } = target;
  withWriteErrors(object, "create", () => accessSync(childPath(place.directory, "."), W_OK | X_OK));
  if (target.content) {
    refuseImmutable(target);
    refuseMountPoint(target);
    refuseForeign(target);
  }
  refuseFullDisk(target, bytes);
}

function failWith(object: string, operation: string, cause: string): never {
  throw new AppError("store-write-failed", { address: object, operation, cause: foreignText(cause) });
}

/** Detects `chattr +i` and `+a`. Querying them needs an ioctl, but they make an open for writing fail with EPERM. */
function refuseImmutable({ object, place }: Target): void {
  try {
    closeSync(openSync(childPath(place.directory, place.name), O_WRONLY | O_NOFOLLOW | O_NONBLOCK));
  } catch (error) {
    const code = errnoOf(error);
    // EACCES does not matter, because a rename only needs permission on the directory.
    if (code === "EACCES") return;
    withWriteErrors(object, "rename", () => {
      throw error;
    });
  }
}

/** Detects a bind-mounted file, for which rename(2) would fail with EBUSY. */
function refuseMountPoint({ object, place, content }: Target): void {
  if (content && content.stats.dev !== fstatSync(place.directory).dev) failWith(object, "rename", "EBUSY");
  const path = `${readlinkSync(`/proc/self/fd/${place.directory}`)}/${place.name}`.replace(/^\/\//, "/");
  const mounts = parseMountinfo(readFileSync("/proc/self/mountinfo", "utf8"));
  if (mounts.some(({ point }) => point === path)) failWith(object, "rename", "EBUSY");
}

/** Rejects a file of another user or group, because only root could give that owner to its replacement. */
function refuseForeign({ object, content }: Target): void {
  const uid = process.geteuid?.();
  if (!content || uid === undefined || uid === 0) return;
  const groups = [process.getegid?.(), ...(process.getgroups?.() ?? [])];
  if (content.stats.uid !== uid || !groups.includes(content.stats.gid)) failWith(object, "chown", "EPERM");
}

function refuseFullDisk({ object, place }: Target, bytes: number): void {
  const disk = withWriteErrors(object, "create", () => statfsSync(childPath(place.directory, ".")));
  const free = (process.geteuid?.() === 0 ? disk.bfree : disk.bavail) * disk.bsize;
  const hasInode = disk.files === 0 || disk.ffree > 0;
  if (free < bytes + marginBytes || !hasInode) failWith(object, "write", "ENOSPC");
}
