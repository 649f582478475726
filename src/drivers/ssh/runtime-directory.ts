// Creates the private (0700) directory for one host's SSH sockets, with a path short enough for a socket address. Also removes
// the same user's directories that killed processes left behind.
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmdirSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { InvokingUser } from "../system/invoking-user.ts";
import { isGone } from "../system/processes.ts";

/**
 * The maximum length of the parent path. sun_path has 104 bytes on macOS, including the NUL, and ssh appends a dot and 16
 * characters to the socket name `m` while creating it.
 */
const longestBase = 104 - 1 - "/perennial-ssh-4194304-NNNNXXXXXX/m".length - 17;
/** The subdirectory for the sockets of another user, who cannot replace it with a link. */
const userDirectory = "u";
const prefix = "perennial-ssh-";

export interface RuntimeDirectory {
  /** Only the user of this process can write here. */
  readonly path: string;
  /** The directory for the sockets, which belongs to the user who runs ssh. */
  readonly sockets: string;
  remove(): void;
}

export interface RuntimeDirectoryOptions {
  /** Replaces the default location. */
  readonly parent?: string | undefined;
  /** The user who runs ssh, or null for the user of this process. */
  readonly owner: InvokingUser | null;
  /** Avoids file systems that are mounted with `noexec`. */
  readonly runsPrograms: boolean;
}

/**
 * Creates a socket directory.
 * @throws AppError value-invalid if the path is too long for a socket
 */
export function createRuntimeDirectory(options: RuntimeDirectoryOptions): RuntimeDirectory {
  const { owner, parent: base = chooseBase(options) } = options;
  if (Buffer.byteLength(base) > longestBase) {
    throw new AppError("value-invalid", {
      what: makeReason("value-path"),
      value: base,
      expected: makeReason("expect-shorter-path"),
    });
  }
  sweep(base);
  const path = createIn(base);
  chmodSync(path, owner ? 0o711 : 0o700);
  const sockets = owner ? join(path, userDirectory) : path;
  if (owner) {
    mkdirSync(sockets, 0o700);
    chownSync(sockets, owner.uid, owner.gid);
  }
  return { path, sockets, remove: () => remove(path) };
}

function createIn(base: string): string {
  return mkdtempSync(join(base, `${prefix}${process.pid}-${readNamespaceTag()}`));
}

/** Returns four characters that identify the PID namespace. Containers can share a directory without seeing each other's processes. */
function readNamespaceTag(): string {
  const path = "/proc/self/ns/pid";
  return (existsSync(path) ? statSync(path).ino : 0).toString(36).padStart(4, "0").slice(-4);
}

function chooseBase({ owner, runsPrograms }: RuntimeDirectoryOptions): string {
  const runtime = process.env["XDG_RUNTIME_DIR"];
  // After `su`, XDG_RUNTIME_DIR can belong to another user.
  const own = [...(runtime !== undefined && isOwn(runtime) ? [runtime] : []), tmpdir()];
  const shared = ["/tmp", "/run", "/var/tmp", "/var/lib"];
  const directories = owner ? shared : [...own, ...shared, homedir()];
  return (
    directories.find((path) => path.length <= longestBase && (!runsPrograms || allowsPrograms(path))) ??
    "/tmp"
  );
}

function allowsPrograms(base: string): boolean {
  let path: string | undefined;
  try {
    path = createIn(base);
    writeFileSync(join(path, "program"), "", { mode: 0o700 });
    accessSync(join(path, "program"), constants.X_OK);
    return true;
  } catch {
    return false;
  } finally {
    if (path !== undefined) remove(path);
  }
}

/** Removes a runtime directory. It does not descend below the other user's directory, where a link could redirect it. */
function remove(path: string): void {
  const sockets = join(path, userDirectory);
  try {
    if (existsSync(sockets)) {
      for (const name of readdirSync(sockets)) unlinkSync(join(sockets, name));
      rmdirSync(sockets);
    }
  } catch {
    // The directory is in use. The next command tries again.
    return;
  }
  rmSync(path, { recursive: true, force: true });
}

function isOwn(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.uid === process.getuid?.();
}

function sweep(base: string): void {
  const ownTag = readNamespaceTag();
  for (const name of readdirSync(base)) {
    const [, pid, tag] = /^perennial-ssh-(\d+)-(\w{4})\w{6}$/.exec(name) ?? [];
    const path = join(base, name);
    if (tag === ownTag && isGone(Number(pid)) && isOwn(path)) remove(path);
  }
}
