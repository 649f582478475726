// Builds tar headers in ustar format (POSIX.1-1988), with pax records (POSIX.1-2001) for values that do not fit. The output is
// deterministic. Backups have numeric owners only, because a name can refer to a different user on another machine.
export interface TarEntry {
  /** The path in the archive. Directories end with `/`. */
  readonly path: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** The name of both the user and the group. Release archives use `root`. */
  readonly ownerName?: string;
  /** The modification time in nanoseconds since the epoch. */
  readonly mtimeNs: bigint;
  /** The size of the content; 0 for directories. */
  readonly sizeBytes: number;
}

const blockBytes = 512;
const second = 1_000_000_000n;

/** The end-of-archive marker: two blocks of zeros. */
export const tarEnd: Uint8Array = new Uint8Array(2 * blockBytes);

/** Returns the zeros that pad a file of this size to a whole number of blocks. */
export function tarPadding(sizeBytes: number): Uint8Array {
  return new Uint8Array((blockBytes - (sizeBytes % blockBytes)) % blockBytes);
}

/** Returns the header blocks of an entry, including a pax header if one is needed. */
export function tarHeader(entry: TarEntry): Uint8Array {
  const name = splitName(entry.path);
  const records = [
    ...(name ? [] : [paxRecord("path", entry.path)]),
    ...(entry.sizeBytes > largest(12) ? [paxRecord("size", String(entry.sizeBytes))] : []),
    ...(entry.mtimeNs % second === 0n ? [] : [paxRecord("mtime", decimal(entry.mtimeNs))]),
    ...(entry.uid > largest(8) ? [paxRecord("uid", String(entry.uid))] : []),
    ...(entry.gid > largest(8) ? [paxRecord("gid", String(entry.gid))] : []),
  ];
  const plain = block(entry, name ?? { prefix: "", name: "long-name" }, entry.path.endsWith("/") ? "5" : "0");
  if (records.length === 0) return plain;
  const body = Buffer.from(records.join(""));
  const pax = { ...entry, mode: 0o600, uid: 0, gid: 0, sizeBytes: body.length };
  return Buffer.concat([
    block(pax, { prefix: "", name: "pax-header" }, "x"),
    body,
    tarPadding(body.length),
    plain,
  ]);
}

/** Returns the size in bytes of a tar archive with these entries. */
export function tarSize(entries: readonly TarEntry[]): number {
  const sizes = entries.map(
    (entry) => tarHeader(entry).length + entry.sizeBytes + tarPadding(entry.sizeBytes).length,
  );
  return sizes.reduce((sum, size) => sum + size, tarEnd.length);
}

/** Returns the largest value of a numeric field. The last byte is a terminator and the others are octal digits. */
function largest(fieldBytes: number): number {
  return 8 ** (fieldBytes - 1) - 1;
}

/** Splits a path at a slash into a ustar prefix (up to 155 bytes) and name (up to 100 bytes). Returns null if it does not fit. */
function splitName(path: string): { readonly prefix: string; readonly name: string } | null {
  if (Buffer.byteLength(path) <= 100) return { prefix: "", name: path };
  for (let at = path.indexOf("/"); at !== -1 && at < path.length - 1; at = path.indexOf("/", at + 1)) {
    const [prefix, name] = [path.slice(0, at), path.slice(at + 1)];
    if (Buffer.byteLength(prefix) <= 155 && Buffer.byteLength(name) <= 100) return { prefix, name };
  }
  return null;
}

/** Formats nanoseconds as seconds with nine decimals. */
function decimal(ns: bigint): string {
  return `${ns / second}.${String(ns % second).padStart(9, "0")}`;
}

/** Formats a pax record, `LENGTH KEY=VALUE\n`. The length includes its own digits. */
function paxRecord(key: string, value: string): string {
  const rest = Buffer.byteLength(` ${key}=${value}\n`);
  const digits = String(rest + String(rest).length).length;
  return `${rest + digits} ${key}=${value}\n`;
}

function block(
  { mode, uid, gid, mtimeNs, sizeBytes, ownerName = "" }: TarEntry,
  { prefix, name }: { readonly prefix: string; readonly name: string },
  type: string,
): Uint8Array {
  const bytes = Buffer.alloc(blockBytes);
  const octal = (value: number, at: number, length: number): void => {
    const shown = value >= 0 && value <= largest(length) ? Math.floor(value) : 0;
    bytes.write(`${shown.toString(8).padStart(length - 1, "0")}\0`, at);
  };
  bytes.write(name, 0);
  octal(mode & 0o7777, 100, 8);
  octal(uid, 108, 8);
  octal(gid, 116, 8);
  octal(sizeBytes, 124, 12);
  octal(Number(mtimeNs / second), 136, 12);
  bytes.fill(" ", 148, 156);
  bytes.write(type, 156);
  bytes.write("ustar\x0000", 257);
  bytes.write(ownerName, 265, 31);
  bytes.write(ownerName, 297, 31);
  bytes.write(prefix, 345);
  const sum = bytes.reduce((total, byte) => total + byte, 0);
  bytes.write(`${sum.toString(8).padStart(6, "0")}\0 `, 148);
  return bytes;
}
