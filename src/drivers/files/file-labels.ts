// Reads and writes extended attributes ("labels"): SELinux contexts, POSIX ACLs and user.*. Node.js has no API for them, so this
// runs getfattr and setfattr, or else stat, chcon and cp. Without getfattr and SELinux, labels are neither read nor preserved.
import { accessSync, closeSync, constants, existsSync, fstatSync } from "node:fs";
import { basename, delimiter, join } from "node:path";

/**
 * Reads and writes the extended attributes of files, such as SELinux labels, by running helper programs. The programs receive open
 * file descriptors instead of paths, so that they cannot be redirected to another file.
 */
export interface Labels {
  /** Returns the file's attributes by name, with base64 values. */
  read(file: number): Readonly<Record<string, string>>;
  copy(from: number, to: number): void;
  write(file: number, xattrs: Readonly<Record<string, string>>): void;
  /** Reads the attributes of several files with one process, in the given order. Absent if the program cannot do that. */
  readMany?(files: readonly number[]): readonly Readonly<Record<string, string>>[];
}

/** A `Labels` implementation that does nothing, for tests and for machines without extended attributes. */
export const noLabels: Labels = {
  read: () => ({}),
  copy: () => undefined,
  write: () => undefined,
};

/**
 * Returns the `Labels` implementation that reads and writes extended attributes on this machine. SELinux and helper programs such
 * as getfattr are detected on first use. `path` is the PATH in which the programs are searched. Its relative entries are ignored.
 */
export function systemLabels(path: string = process.env["PATH"] ?? ""): Labels {
  let found: Labels | null = null;
  const labels = (): Labels => (found ??= findLabels(path));
  return {
    read: (file) => labels().read(file),
    copy: (from, to) => labels().copy(from, to),
    write: (file, xattrs) => labels().write(file, xattrs),
    readMany: (files) => labels().readMany?.(files) ?? files.map((file) => labels().read(file)),
  };
}

export interface CachedLabels extends Labels {
  read(file: number, openOthers?: () => readonly number[]): Readonly<Record<string, string>>;
}

/**
 * Wraps `labels` with a cache of extended attributes, because starting getfattr for each file is slow. Entries are keyed by inode
 * and ctime, so they become invalid when the attributes change. `read` accepts a callback, `openOthers`, that opens further files
 * whose attributes are prefetched.
 */
export function cacheLabels(labels: Labels): CachedLabels {
  const known = new Map<string, Readonly<Record<string, string>>>();
  function read(file: number, openOthers?: () => readonly number[]): Readonly<Record<string, string>> {
    const key = identityOf(file);
    const remembered = known.get(key);
    if (remembered) return remembered;
    const others = labels.readMany ? (openOthers?.() ?? []) : [];
    try {
      const files = [file, ...others];
      const found = labels.readMany && others.length > 0 ? labels.readMany(files) : [labels.read(file)];
      for (const [index, xattrs] of found.entries()) known.set(identityOf(files[index] ?? file), xattrs);
      return found[0] ?? {};
    } finally {
      for (const other of others) closeSync(other);
    }
  }
  return {
    ...labels,
    read,
    // Skip the process if the source is known to have no labels.
    copy: (from, to) => {
      if (Object.keys(known.get(identityOf(from)) ?? { unknown: "" }).length > 0) labels.copy(from, to);
    },
  };
}

function identityOf(file: number): string {
  const { dev, ino, ctimeNs } = fstatSync(file, { bigint: true });
  return `${dev}:${ino}:${ctimeNs}`;
}

function findLabels(path: string): Labels {
  const [getfattr, setfattr] = [find("getfattr", path), find("setfattr", path)];
  if (getfattr !== null && setfattr !== null) return attrLabels(getfattr, setfattr);
  if (!existsSync("/sys/fs/selinux/enforce")) return noLabels;
  const [stat, chcon, cp] = [find("stat", path), find("chcon", path), find("cp", path)];
  return stat === null || chcon === null || cp === null ? noLabels : coreutilsLabels({ stat, chcon, cp });
}

function attrLabels(getfattr: string, setfattr: string): Labels {
  const read = (file: number): Readonly<Record<string, string>> => {
    const args = ["-d", "-m", "-", "-e", "base64", "--absolute-names", "/proc/self/fd/3"];
    return parseGetfattr(start(getfattr, args, [file]));
  };
  const write = (file: number, xattrs: Readonly<Record<string, string>>): void => {
    if (Object.keys(xattrs).length === 0) return;
    const lines = Object.entries(xattrs).map(([name, value]) => `${name}=0s${value}\n`);
    start(setfattr, ["--restore=-"], [file], `# file: /proc/self/fd/3\n${lines.join("")}`);
  };
  const readMany = (files: readonly number[]): readonly Readonly<Record<string, string>>[] => {
    const paths = files.map((_, index) => `/proc/self/fd/${index + 3}`);
    const args = ["-d", "-m", "-", "-e", "base64", "--absolute-names", ...paths];
    const sections = start(getfattr, args, files).split(/^# file: /m);
    return paths.map((path) =>
      parseGetfattr(sections.find((section) => section.startsWith(`${path}\n`)) ?? ""),
    );
  };
  return { read, write, readMany, copy: (from, to) => write(to, read(from)) };
}

/** Handles only SELinux contexts, using coreutils. Minimal installations lack the attr package. */
function coreutilsLabels(binaries: {
  readonly stat: string;
  readonly chcon: string;
  readonly cp: string;
}): Labels {
  const selinux = "security.selinux";
  return {
    read(file) {
      const context = start(binaries.stat, ["-L", "-c", "%C", "/proc/self/fd/3"], [file]).trim();
      return context === "" || context === "?"
        ? {}
        : { [selinux]: Buffer.from(`${context}\0`).toString("base64") };
    },
    write(file, xattrs) {
      const value = xattrs[selinux];
      if (value === undefined) return;
      const context = Buffer.from(value, "base64").toString().replace(/\0$/, "");
      start(binaries.chcon, ["--", context, "/proc/self/fd/3"], [file]);
    },
    copy(from, to) {
      const args = [
        "--attributes-only",
        "--preserve=context,xattr",
        "--",
        "/proc/self/fd/3",
        "/proc/self/fd/4",
      ];
      start(binaries.cp, args, [from, to]);
    },
  };
}

/** Parses the `name=0sBASE64` lines of `getfattr -e base64`. Names may contain octal escapes (`\075`). */
export function parseGetfattr(text: string): Readonly<Record<string, string>> {
  const pairs = text.split("\n").flatMap((line) => {
    const match = /^([^#=][^=]*)=0s([A-Za-z0-9+/=]*)$/.exec(line);
    return match ? [[match[1] ?? "", match[2] ?? ""] as const] : [];
  });
  return Object.fromEntries(pairs);
}

function start(command: string, args: readonly string[], files: readonly number[], input = ""): string {
  // Loaded lazily: it pulls in Node.js's network code, and most commands start no process.
  const { spawnSync } = process.getBuiltinModule("node:child_process");
  const result = spawnSync(command, args, {
    stdio: ["pipe", "pipe", "pipe", ...files],
    input,
    encoding: "utf8",
    timeout: 10_000,
    // Keeps the terminal's SIGHUP from the program. spawnSync supports this option, although its type omits it.
    ...({ detached: true } as object),
    env: { PATH: process.env["PATH"], LC_ALL: "C" },
  });
  if (result.error) throw result.error;
  if (result.status !== 0) {
    throw Object.assign(new Error(result.stderr.trim()), {
      code: `${basename(command)}-failed`,
      syscall: command,
    });
  }
  return result.stdout;
}

function find(name: string, path: string): string | null {
  const directories = path.split(delimiter).filter((directory) => directory.startsWith("/"));
  return directories.map((directory) => join(directory, name)).find(isExecutable) ?? null;
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
