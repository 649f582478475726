// Chooses the directories of a node that are searched for certificates, and returns the files in them (ADR 0047).
import { posix } from "node:path";
import { findBindSource, parseMountinfo } from "../../../core/formats/mountinfo.ts";
import { distinct, distinctBy } from "../../../core/model/distinct.ts";
import { hasInvalidUtf8 } from "../../../core/model/file-name-encoding.ts";
import { type SearchGap, searchLimits, type SearchResult } from "../../../core/model/pki/file-search.ts";
import { findStoreOfBundle, trustStores } from "../../../core/model/pki/trust-stores.ts";
import { hasReason } from "../../../core/model/reason.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { isBackupName } from "../files/backup-copies.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import { pathsOfOthers } from "../processes/other-processes.ts";
import { podContainers } from "../processes/pod-containers.ts";

/** The search follows a symlink only where it starts, and /etc/kubernetes can be one. */
const fixedDirectories: readonly string[] = [
  "/etc/kubernetes",
  "/etc",
  "/usr/local/etc",
  "/opt",
  "/srv",
  "/root/.kube",
  "/var/lib/kube-router",
  ...trustStores.map(({ anchors }) => anchors).filter((path) => !path.startsWith("/etc/")),
];

/**
 * Matches the directories that are not searched even if a process names them. The kubelet's have old certificates and the pods'
 * volumes, home directories have working copies, and the rest belongs to the system.
 */
const unsearched = [
  /^(?!\/)|\n|^\/(?:var|var\/lib|usr|usr\/local)?$/,
  /^\/(?:root|home|proc|sys|dev|run|boot|lib|tmp|usr\/(?!local)[^/]+|var\/(?:run|log|home|roothome))(?:\/|$)/,
  /\/(?:kubelet|docker|containerd|containers|sandboxes)(?:\/|$)|\/pods\/[0-9a-f-]{32,36}\//,
];

const mountTable = "/proc/1/mountinfo";

export interface FoundPaths extends SearchResult {
  /** The files that are named like private keys. They are not in `paths`, and have not been read. */
  readonly keys: readonly string[];
}

/** Finds and reads the files that may hold a certificate, except for backups. Also searches next to the `known` files. */
export async function searchNode(view: NodeView, known: readonly string[] = []): Promise<FoundPaths> {
  const usual = await Promise.all([searchIn(view, fixedDirectories), searchHomes(view), searchMounts(view)]);
  const missed = await listMissedDirectories(view, known, new Set(usual.flatMap(({ paths }) => paths)));
  const results = [...usual, await searchIn(view, missed)];
  return {
    paths: distinct([...results.flatMap(({ paths }) => paths), ...(await pathsOfOthers(view))]),
    keys: distinct(results.flatMap(({ keys }) => keys)),
    gaps: distinctBy(
      results.flatMap(({ gaps }) => gaps),
      ({ path }) => path,
    ),
  };
}

/** Searches the `.kube` directories. Users of a directory service are not in /etc/passwd, so /home is listed too. */
async function searchHomes(view: NodeView): Promise<FoundPaths> {
  const path = "/etc/passwd";
  const [names, passwd] = await Promise.all([listDirectoryOrEmpty(view, "/home"), view.read(path)]);
  const accounts = passwd.state === "present" ? Buffer.from(passwd.bytes).toString().split("\n") : [];
  const directories = [
    ...names.map((name) => `/home/${name}`),
    ...accounts.map((line) => line.split(":")[5] ?? ""),
  ]
    .filter((home) => home.startsWith("/") && !/^\/(?:root$|dev|proc)\b/.test(home) && !hasInvalidUtf8(home))
    .map((home) => posix.join(home, ".kube"));
  return withGapIfUnreadable(view, path, await searchIn(view, distinct(directories)));
}

/** Adds a gap if the file at `path`, from which the searched directories were taken, could not be read. */
async function withGapIfUnreadable(view: NodeView, path: string, found: FoundPaths): Promise<FoundPaths> {
  return (await isReadable(view, path))
    ? found
    : { ...found, gaps: [...found.gaps, { path, cause: "unreadable" }] };
}

function isSearchable(directory: string): boolean {
  return !unsearched.some((pattern) => pattern.test(directory));
}

/** Searches what the node's containers mount. */
async function searchMounts(view: NodeView): Promise<FoundPaths> {
  const volumes = (await podContainers(view, undefined)).flatMap((container) => container.volumes);
  const paths = volumes.map(([, path]) => posix.normalize(path).replace(/(?<=.)\/$/, ""));
  const points = paths.filter((path) => /\/pods\/[0-9a-f-]{32,36}\/volume-subpaths\//.test(path));
  const directories = distinct([...paths, ...(await resolveSubPaths(view, points))]).filter(
    (path) => isSearchable(path) && !`${path}/`.startsWith("/etc/"),
  );
  const found = await searchIn(view, directories);
  return points.length === 0 ? found : withGapIfUnreadable(view, mountTable, found);
}

/**
 * Returns the directories behind the kubelet's `subPath` mounts. They are only searched, because the mount table does not
 * distinguish a `hostPath` from the persistent volume of an unprivileged pod, which must not get a certificate renewed.
 */
async function resolveSubPaths(view: NodeView, points: readonly string[]): Promise<readonly string[]> {
  const table = points.length === 0 ? null : await view.read(mountTable);
  const mounts = table?.state === "present" ? parseMountinfo(Buffer.from(table.bytes).toString()) : [];
  return points
    .flatMap((point) => findBindSource(mounts, point) ?? [])
    .map((path) => (/\.(?:crt|cert?|pem)$|kubeconfig$/.test(path) ? posix.dirname(path) : path));
}

/** Returns the directories of the existing files in `known` that the search has not come across. */
async function listMissedDirectories(
  view: NodeView,
  known: readonly string[],
  found: ReadonlySet<string>,
): Promise<readonly string[]> {
  const missed = known.filter((path) => !found.has(path) && isSearchable(posix.dirname(path)));
  const readings = await Promise.all(missed.map((path) => view.read(path)));
  return distinct(
    readings.flatMap((reading) =>
      reading.state === "present" && !found.has(reading.facts.link ?? "")
        ? posix.dirname(reading.facts.address.path)
        : [],
    ),
  );
}

async function searchIn(view: NodeView, directories: readonly string[]): Promise<FoundPaths> {
  if (view.search === undefined || directories.length === 0) return { paths: [], keys: [], gaps: [] };
  const result = await view.search(directories);
  const findTop = (path: string): number => directories.findIndex((top) => path.startsWith(`${top}/`));
  const isWanted = (path: string): boolean => {
    const below = path.slice((directories[findTop(path)] ?? path).length + 1);
    return !below.split("/").some(isBackupName) && findStoreOfBundle(path) === undefined;
  };
  const all = distinct(result.paths.filter(isWanted))
    .toSorted()
    .toSorted((one, other) => findTop(one) - findTop(other));
  const files = all.filter((path) => !isKeyName(path) && !isKeystoreName(path));
  const paths = files.slice(0, searchLimits.files);
  const omitted = files.slice(searchLimits.files).map((path) => directories[findTop(path)] ?? path);
  // Listing a directory records why it is unreadable; see unlisted-directories.ts.
  const unread = result.gaps.filter(
    ({ path, cause }) => cause === "unreadable" && isWanted(path) && !hasInvalidUtf8(path),
  );
  await Promise.all(unread.slice(0, searchLimits.files).map(({ path }) => view.list(path)));
  const isRead = await Promise.all(paths.map((path) => isReadable(view, path)));
  return {
    paths: paths.filter((_, index) => isRead[index]),
    keys: all.filter((path) => isKeyName(path) && !hasInvalidUtf8(path)).slice(0, searchLimits.files),
    gaps: [
      ...result.gaps.filter(({ path }) => isWanted(path)),
      ...paths.filter((_, index) => !isRead[index]).map((path): SearchGap => ({ path, cause: "unreadable" })),
      ...all.filter(isKeystoreName).map((path): SearchGap => ({ path, cause: "keystore" })),
      ...omitted.map((path): SearchGap => ({ path, cause: "files" })),
    ],
  };
}

async function isReadable(view: NodeView, path: string): Promise<boolean> {
  if (hasInvalidUtf8(path)) return false;
  const reading = await view.read(path);
  return reading.state !== "unreadable" || hasReason(reading.reason, "not-collected");
}

function isKeyName(path: string): boolean {
  return /\.key$|(?:[-_./]|priv)key\d*\.pem$/.test(path);
}

function isKeystoreName(path: string): boolean {
  return /\.(?:p12|pfx|jks)$/.test(path);
}
