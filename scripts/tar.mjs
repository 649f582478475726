// Writes reproducible tar archives (POSIX.1-1988 ustar), which do not depend on the user, the clock or the directory order.

const block = 512;

/**
 * Returns a tar archive of `entries`, in the given order. Each has a `path` (at most 100 bytes, ending in `/` for a directory), a
 * `mode` and, for a file, `bytes`. Everything is owned by root, and `mtime` is in Unix seconds.
 */
export function tar(entries, mtime) {
  const parts = entries.flatMap(({ path, mode, bytes = Buffer.alloc(0) }) => [
    header({ path, mode, size: bytes.length, mtime }),
    bytes,
    Buffer.alloc((block - (bytes.length % block)) % block),
  ]);
  return Buffer.concat([...parts, Buffer.alloc(2 * block)]);
}

function header({ path, mode, size, mtime }) {
  const name = Buffer.from(path);
  if (name.length > 100) throw new TypeError(`too long for this archive: ${path}`);
  const bytes = Buffer.alloc(block);
  name.copy(bytes);
  const octal = (value, at, length) => bytes.write(`${value.toString(8).padStart(length - 1, "0")}\0`, at);
  octal(mode, 100, 8);
  octal(0, 108, 8);
  octal(0, 116, 8);
  octal(size, 124, 12);
  octal(mtime, 136, 12);
  bytes.write(path.endsWith("/") ? "5" : "0", 156);
  bytes.write("ustar\0", 257);
  bytes.write("00", 263);
  bytes.write("root", 265);
  bytes.write("root", 297);
  bytes.fill(" ", 148, 156);
  const sum = bytes.reduce((total, byte) => total + byte, 0);
  bytes.write(`${sum.toString(8).padStart(6, "0")}\0 `, 148);
  return bytes;
}
