// Parses the remote output of `stat` and `getfattr`, and formats attributes as arguments for `touch` and `setfattr`.
import type {
  Attributes,
  HardLinks,
  Permissions,
  WantedAttributes,
} from "../../../core/model/run/file-record.ts";
import { parseGetfattr } from "../../files/file-labels.ts";

const selinux = "security.selinux";

/** Parses the output of `stat` with `%s %a %u %g %Y %y`. Minimal systems report the time in whole seconds. */
export function parseStatOutput(text: string): Omit<Attributes, "xattrs"> & { readonly bytes: number } {
  const [bytes, mode, uid, gid, seconds, ...time] = text.trim().split(" ");
  const fraction = /\.(\d{1,9})/.exec(time.join(" "))?.[1] ?? "0";
  const micros = Math.round(Number(`0.${fraction}`) * 1e6);
  return {
    bytes: Number(bytes),
    mode: Number.parseInt(mode ?? "0", 8),
    uid: Number(uid),
    gid: Number(gid),
    mtimeMs: (Number(seconds) * 1e6 + micros) / 1000,
  };
}

/**
 * Parses the hard link count and inode number from `stat` output in the format `links=%h:%i`. Returns null if the file has only
 * one link.
 */
export function parseHardLinks(statOutput: string): HardLinks | null {
  const [, count = "1", inode = ""] = / links=(\d+):(\d+) /.exec(statOutput) ?? [];
  return Number(count) > 1 ? { count: Number(count), inode } : null;
}

/** Parses the output of getfattr, or a bare SELinux context if only `stat` was available. */
export function parseLabels(text: string): Readonly<Record<string, string>> {
  const context = text.trim();
  if (context === "" || context === "?") return {};
  if (context.includes("\n") || context.startsWith("#")) return parseGetfattr(text);
  return { [selinux]: Buffer.from(`${context}\0`).toString("base64") };
}

/** Parses directory permissions from lines of `%a %u %g`. */
export function parseDirectoryPermissions(text: string): readonly Permissions[] {
  const lines = text.split("\n").filter((line) => line !== "");
  return lines.map((line) => {
    const [mode, uid, gid] = line.split(" ");
    return { mode: Number.parseInt(mode ?? "0", 8), uid: Number(uid), gid: Number(gid) };
  });
}

/**
 * Converts a file's mode, owner, modification time and extended attributes to variables for the remote shell function `put`, which
 * writes the file. An empty value keeps the system's default.
 */
export function attributeVariables(attributes: WantedAttributes): Readonly<Record<string, string>> {
  const { mode, uid, gid, mtimeMs, xattrs = {} } = attributes;
  return {
    mode: mode.toString(8).padStart(4, "0"),
    uid: uid === undefined ? "" : String(uid),
    gid: gid === undefined ? "" : String(gid),
    mtime: mtimeMs === undefined ? "" : secondsOf(mtimeMs),
    xattrs: Object.entries(xattrs)
      .map(([name, value]) => `${name}=0s${value}`)
      .join("\n"),
    context: Buffer.from(xattrs[selinux] ?? "", "base64")
      .toString()
      .replace(/\0$/, ""),
  };
}

/** Formats a time as seconds with six decimals, using integers so that floating point cannot lose a microsecond. */
function secondsOf(mtimeMs: number): string {
  const micros = BigInt(Math.round(mtimeMs * 1000));
  const seconds = micros / 1_000_000n;
  return `${seconds}.${String(micros % 1_000_000n).padStart(6, "0")}`;
}
