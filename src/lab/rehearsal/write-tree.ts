// Writes a collected node's files below a directory, with substitute keys and the original modes, owners and times. `writeLinks`
// creates the symlinks last, so that no write can follow one.
// OUTPUTS: files below the directory
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  closeSync,
  ftruncateSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, posix } from "node:path";
import type { CollectedFile } from "../../core/checks/collected/collected.ts";
import type { SubstitutedFile, SubstitutionKind } from "../../core/model/substituted-file.ts";
import { listAllPemBlocks, extractSpki } from "./embedded-pem.ts";
import { type Link, inferSymlinks, toSafeNodePath } from "./node-paths.ts";
import type { CollectedHost } from "./read-facts.ts";
import { type Materials, substitute } from "./substitute.ts";

type FoundCollectedFile = Extract<CollectedFile, { readonly state: "found" }>;

export interface TreeReport {
  readonly madeUp: readonly SubstitutedFile[];
  /** The symlinks to create after all other files. */
  readonly links: readonly Link[];
}

/**
 * Writes a collected node's files, except symlinks, below `root`.
 * The directory is created if necessary, and must not already contain any of the files.
 */
export function writeTree(root: string, host: CollectedHost, materials: Materials): TreeReport {
  const { collected, name: node } = host;
  const madeUp: SubstitutedFile[] = [];
  const say = (path: string, what: SubstitutionKind): void => void madeUp.push({ node, path, what });
  mkdirSync(root, { recursive: true });
  const files = [...collected.files.values()].flatMap((file) => {
    const isPlaced = toSafeNodePath(file.path) !== null && toSafeNodePath(linkOf(file) ?? file.path) !== null;
    if (!isPlaced && file.state !== "absent") say(file.path, "left-out");
    return isPlaced ? [file] : [];
  });
  for (const file of files) {
    if (file.state === "found") writeFound(root, file, { host, materials, recordSubstitution: say });
    else writeSpecialFile(root, file, say);
  }
  writeFolders(root, host, say);
  const linked = files.map((file) => ({ path: toSafeNodePath(file.path) ?? "", real: linkOf(file) }));
  return { madeUp, links: inferSymlinks(linked) };
}

/** Returns a file's resolved path or dangling target, or null if no symlink is involved. */
function linkOf(file: CollectedFile): string | null {
  if (file.state === "found") return file.link;
  return file.state === "absent" ? file.danglingLink : null;
}

interface WriteContext {
  readonly host: CollectedHost;
  readonly materials: Materials;
  readonly recordSubstitution: (path: string, what: SubstitutionKind) => void;
}

function writeFound(
  root: string,
  file: FoundCollectedFile,
  { host, materials, recordSubstitution: say }: WriteContext,
): void {
  const at = join(root, toSafeNodePath(file.link ?? file.path) ?? "");
  // The file has already been written under another path that resolves to it.
  if (lstatSync(at, { throwIfNoEntry: false })) return;
  const content = file.hasContent ? file.bytes : emptyKubeconfig;
  const bytes = substitute(content, materials, findSiblingSpki(file.path, host));
  mkdirSync(dirname(at), { recursive: true });
  writeFileSync(at, bytes, { mode: 0o600, flag: "wx" });
  applyFileMetadata(at, file);
  for (const what of whatIsMadeUp(file, materials)) say(file.path, what);
}

/** The substitute for a JSON kubeconfig, whose content is not collected. */
const emptyKubeconfig = Buffer.from(
  '{"apiVersion":"v1","kind":"Config","clusters":[],"contexts":[],"users":[]}\n',
);

function applyFileMetadata(at: string, { mode, uid, gid, mtimeMs }: FoundCollectedFile): void {
  if (process.getuid?.() === 0) lchownSync(at, uid, gid);
  // Drop the setuid, setgid and sticky bits, because the facts are untrusted.
  chmodSync(at, mode & 0o777);
  utimesSync(at, mtimeMs / 1000, mtimeMs / 1000);
}

function whatIsMadeUp(
  { bytes, size, hasContent }: FoundCollectedFile,
  { keys }: Materials,
): readonly SubstitutionKind[] {
  const blocks = listAllPemBlocks(bytes);
  const labels = new Set(blocks.map(({ label }) => label));
  const isFaulty = ["ENCRYPTED", "TRUNCATED", "BROKEN"].some((word) => labels.has(`PERENNIAL ${word} KEY`));
  const isKept = blocks.map(extractSpki).some((spki) => spki !== null && keys.of(spki) === null);
  const isLeftOut = !hasContent || Buffer.from(bytes).equals(Buffer.from(`${size} bytes left out\n`));
  return [
    ...(labels.has("PERENNIAL PUBLIC HALF") ? (["key"] as const) : []),
    ...(labels.has("PERENNIAL UNREAD KEY") ? (["key-unread"] as const) : []),
    ...(isFaulty ? (["key-faulty"] as const) : []),
    ...(isKept ? (["kept"] as const) : []),
    ...(isLeftOut ? (["content"] as const) : []),
  ];
}

/** Returns the public key of `NAME.crt`, `NAME.pem` or `NAME.cert` next to `NAME.key`. */
function findSiblingSpki(path: string, { collected }: CollectedHost): Uint8Array | null {
  const stem = path.replace(/\.key$/, "");
  const neighbours = [".crt", ".pem", ".cert"].map((ending) => collected.files.get(`${stem}${ending}`));
  const keys = neighbours.flatMap((file) =>
    file?.state === "found" ? listAllPemBlocks(file.bytes).map(extractSpki) : [],
  );
  return keys.find((spki) => spki !== null) ?? null;
}

/** Recreates a path that is not a readable regular file, such as a directory, a FIFO or an oversized file. */
function writeSpecialFile(
  root: string,
  file: Exclude<CollectedFile, FoundCollectedFile>,
  say: (path: string, what: SubstitutionKind) => void,
): void {
  const at = join(root, toSafeNodePath(file.path) ?? "");
  switch (file.state) {
    case "absent":
      return;
    case "irregular":
      mkdirSync(file.type === "directory" ? at : dirname(at), { recursive: true });
      if (file.type !== "directory") spawnSync("mkfifo", [at]);
      return;
    case "large":
      mkdirSync(dirname(at), { recursive: true });
      writeSparse(at, file.size);
      say(file.path, "content");
      return;
    case "unreadable":
      say(file.path, "unread");
  }
}

function writeSparse(at: string, size: number): void {
  const file = openSync(at, "wx", 0o600);
  try {
    ftruncateSync(file, size);
  } finally {
    closeSync(file);
  }
}

/**
 * Creates the directories and their uncollected entries. The type of those is unknown, so one without an extension is a
 * directory.
 */
function writeFolders(
  root: string,
  { collected }: CollectedHost,
  say: (path: string, what: SubstitutionKind) => void,
): void {
  for (const [directory, found] of collected.folders) {
    const place = toSafeNodePath(directory);
    if (found.state !== "found" || place === null || isBehindLink(directory, collected)) continue;
    mkdirSync(join(root, place), { recursive: true });
    for (const name of found.names) {
      const path = posix.join(directory, name);
      const at = toSafeNodePath(path);
      if (at === null || collected.files.has(path) || lstatSync(join(root, at), { throwIfNoEntry: false }))
        continue;
      say(path, "name");
      if (/\.[a-z]+$|_state$/.test(name)) writeFileSync(join(root, at), "", { mode: 0o600, flag: "wx" });
      else mkdirSync(join(root, at), { recursive: true });
    }
  }
}

/** Checks whether a directory's files resolve elsewhere, so that it will become a symlink. */
function isBehindLink(directory: string, { files }: CollectedHost["collected"]): boolean {
  const below = [...files.values()].filter(({ path }) => posix.dirname(path) === directory);
  const found = below.filter(({ state }) => state === "found");
  return found.length > 1 && found.every((file) => linkOf(file) !== null && linkOf(file) !== file.path);
}

/** Creates the symlinks, skipping paths that already exist. */
export function writeLinks(root: string, links: readonly Link[]): void {
  for (const { path, target } of links) {
    const at = join(root, path);
    if (lstatSync(at, { throwIfNoEntry: false })) continue;
    mkdirSync(dirname(at), { recursive: true });
    symlinkSync(target, at);
  }
}
