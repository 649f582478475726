// The paths and the progress of a backup of etcd that a script writes on the member's own node.
import { randomBytes } from "node:crypto";
import { posix } from "node:path";
import { orError } from "../../core/model/errors.ts";
import { trackProgress } from "../system/activities.ts";
import type { Host } from "../system/host.ts";
import { quote } from "../system/quote.ts";

export interface NodeBackupOptions {
  readonly host: Host;
  /** The absolute path of the state directory on the host, such as `/var/lib/perennial`. */
  readonly stateDirectory: string;
}

/** The timeout of a copy. It allows for reading an 8 GiB database three times and writing it once. */
export const copyMs = 30 * 60 * 1000;
const progressEveryMs = 2000;

/** Maps a run's directory, such as `.../runs/RUN/etcd-data`, to the same path under the host's state directory. */
export function toRemoteRunDirectory(stateDirectory: string, directory: string): string {
  const [, inner] = /^.*\/(runs\/.+)$/.exec(posix.normalize(directory)) ?? [];
  if (inner === undefined) throw new TypeError(`not a folder of a run: ${directory}`);
  return posix.join(stateDirectory, inner);
}

/** Returns a unique name for an incomplete backup, because the script of a killed process may still be writing another. */
export function toTemporaryPath(path: string): string {
  return `${path}.${randomBytes(4).toString("hex")}.new`;
}

interface PendingBackup {
  readonly host: Host;
  readonly temporary: string;
  readonly measureTotal: () => Promise<number>;
}

/** Runs `write`, and reports the size of the incomplete backup as its progress. Removes that backup if `write` fails. */
export function withPendingBackup<T>(
  { host, temporary, measureTotal }: PendingBackup,
  write: () => Promise<T>,
): Promise<T> {
  return trackProgress({ kind: "etcd-data", node: host.name }, async (report) => {
    const path = quote(temporary);
    let total: number | undefined;
    let measuring: Promise<unknown> | null = null;
    const measure = async (): Promise<void> => {
      total ??= await measureTotal();
      const { stdout } = await host.sh(`stat -c %s ${path} ${path}/member/*/*`, {
        label: "measure-etcd-data",
      });
      const sizes = Buffer.from(stdout).toString().match(/\d+/g);
      if (sizes) report({ done: sizes.reduce((sum, size) => sum + Number(size), 0), total });
    };
    const timer = setInterval(() => {
      measuring ??= orError(measure()).finally(() => (measuring = null));
    }, progressEveryMs);
    try {
      return await write();
    } catch (error) {
      await orError(host.sh(`rm -rf ${path}`, { label: "remove-etcd-data" }));
      throw error;
    } finally {
      clearInterval(timer);
    }
  });
}
