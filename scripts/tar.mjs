// Builds reproducible tar archives for releases with the product's tar writer.
import { tarEnd, tarHeader, tarPadding } from "../src/core/codec/tar.ts";

/**
 * Returns a tar archive of `entries`, in the given order. Each has a `path` (ending in `/` for a directory), a `mode` and, for a
 * file, `bytes`. Everything is owned by root, and `mtime` is in Unix seconds.
 */
export function tar(entries, mtime) {
  const mtimeNs = BigInt(Math.floor(mtime)) * 1_000_000_000n;
  const parts = entries.flatMap(({ path, mode, bytes = Buffer.alloc(0) }) => [
    tarHeader({ path, mode, uid: 0, gid: 0, ownerName: "root", mtimeNs, sizeBytes: bytes.length }),
    bytes,
    tarPadding(bytes.length),
  ]);
  return Buffer.concat([...parts, tarEnd]);
}
