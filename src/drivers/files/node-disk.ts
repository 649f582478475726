// Measures a file system of a running node through its shell, and finds the kubelet's thresholds that apply to it.
import { posix } from "node:path";
import type { EvictionThreshold } from "../../core/model/cluster/live.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import type { Host } from "../system/host.ts";
import { quote } from "../system/quote.ts";

/** The directories of the thresholds are resolved relative to `root`. */
export function createDiskReader(
  host: Host,
  thresholds: readonly EvictionThreshold[] = [],
  root = "/",
): NonNullable<LiveNodePorts["readDisk"]> {
  const inRoot = (directory: string): string => posix.join(root, directory);
  const watched = thresholds.flatMap(({ directories }) => directories.map(inRoot));
  return async (directory) => {
    const script = `at=${quote(posix.resolve(directory))}
while [ ! -e "$at/" ]; do at=\${at%/*}; done
stat -f -c '%S %b %f %a %c %d' "$at/" && stat -L -c '%d %n' "\${at:-/}" ${watched.map(quote).join(" ")}
[ ! -O / ] || echo root`;
    const result = await orError(host.sh(script, { label: "measure-disk" }));
    if (isAppError(result)) return null;
    const [counts = "", own = "", ...others] = Buffer.from(result.stdout).toString().split("\n");
    const [blockBytes = 0, blocks = 0, free = 0, available = 0, files = 0, freeFiles = 0] = counts
      .split(" ")
      .map(Number);
    const [, device, path] = /^(\d+) (.+)$/.exec(own) ?? [];
    if (path === undefined || !(blocks > 0)) return null;
    return {
      path,
      totalBytes: blocks * blockBytes,
      freeBytes: (others.includes("root") ? free : available) * blockBytes,
      availableBytes: available * blockBytes,
      freeFiles: files > 0 ? freeFiles : null,
      thresholds: thresholds
        .filter(({ directories }) => directories.some((one) => others.includes(`${device} ${inRoot(one)}`)))
        .map(({ value }) => value),
    };
  };
}
