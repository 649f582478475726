// Replaces an operator's kubeconfig atomically, under the lock file that kubectl uses.
import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { access, chmod, open, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { poll } from "../../../engine/ports/poll.ts";
import { syncOperatorDirectory } from "../../files/operator-files.ts";
import { errnoOf } from "../../system/errno.ts";
import { systemTimer } from "../../system/system-timer.ts";

const lockWaitMs = 5000;
const lockPollMs = 50;

/** Calls `use` with the resolved path. Rejects with `EEXIST` if another program keeps the lock. */
export async function withKubeconfigLock<T>(path: string, use: (resolved: string) => Promise<T>): Promise<T> {
  const lock = `${path}.lock`;
  await takeLock(lock);
  try {
    return await use(await realpath(path));
  } finally {
    await rm(lock, { force: true });
    // A lock file that reappears after a power failure would block kubectl.
    syncOperatorDirectory(dirname(lock));
  }
}

async function takeLock(path: string): Promise<void> {
  const { last: failure } = await poll(
    () =>
      open(path, "wx", 0).then(
        (file) => file.close(),
        (error: unknown) => error,
      ),
    {
      timer: systemTimer,
      timeoutMs: lockWaitMs,
      intervalMs: lockPollMs,
      until: (error) => error === undefined || errnoOf(error) !== "EEXIST",
    },
  );
  if (failure !== undefined) throw failure;
}

/** Prepares a temporary file with the owner and mode of `path`, and passes `use` a function that replaces `path` atomically. */
export async function withReplacement<T>(
  path: string,
  use: (replace: (bytes: Uint8Array) => Promise<void>) => Promise<T>,
  maxMode = 0o777,
): Promise<T> {
  await access(path, constants.W_OK);
  const { uid, gid, mode } = await stat(path);
  const temporary = `${path}.${randomUUID()}.tmp`;
  const file = await open(temporary, "wx", 0o600);
  try {
    await file.chown(uid, gid);
    await file.chmod(mode & maxMode);
    return await use(async (bytes) => {
      await file.writeFile(bytes);
      await file.sync();
      // A file that is mounted into a container cannot be replaced. Like kubectl, write it in place.
      await rename(temporary, path).catch(async () => {
        if ((mode & maxMode) !== (mode & 0o777)) await chmod(path, mode & maxMode);
        await writeFile(path, bytes, { flush: true });
      });
      syncOperatorDirectory(dirname(path));
    });
  } finally {
    await file.close();
    await rm(temporary, { force: true });
  }
}
