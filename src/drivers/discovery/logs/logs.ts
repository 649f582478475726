// Finds a node's logs under its root and reads their tails: /var/log/pods, /var/log/containers, docker's container logs,
// /var/log/messages and /var/log/syslog.
import { closeSync, fstatSync, readSync, readdirSync, type Stats } from "node:fs";
import { isAppError } from "../../../core/model/errors.ts";
import { type Reason, foreignText, isSystemCode } from "../../../core/model/reason.ts";
import { childPath, openForReading } from "../../files/directory-handles.ts";
import { type DirectoryEntry, type Root, locate, locateDirectory, openRoot } from "../../files/node-walk.ts";
import { errnoOf } from "../../system/errno.ts";

/** The last part of a log file. */
export interface LogTail {
  readonly state: "read";
  /** The path on the node. */
  readonly source: string;
  /** The container's name; null for the system log, where each line names its component. */
  readonly component: string | null;
  readonly text: string;
  readonly mtimeMs: number;
}

/** A log that exists but could not be read, to be reported to the operator. */
export interface UnreadLog {
  readonly state: "unread";
  readonly source: string;
  readonly reason: Reason;
}

interface Candidate {
  readonly path: string;
  readonly component: string | null;
  readonly mtimeMs: number;
}

type LogSearchResult = Candidate | UnreadLog;

interface LogSearch {
  readonly root: Root;
  /** The directories that could not be listed. */
  readonly unread: UnreadLog[];
}

const tailBytes = 256 * 1024;
const totalBytes = 8 * 1024 * 1024;
const maxFiles = 40;
/** The maximum number of directory entries to examine. A node has at most a few hundred containers. */
const maxEntries = 2000;
const systemLogs = ["/var/log/messages", "/var/log/syslog"];

/** Matches the components with known error messages. Their logs are read first. */
const knownComponents =
  /^(?:kube-apiserver|etcd|kube-controller-manager|kube-scheduler|kubelet|tke-.*|.*-hosted-apiserver)$/;

/** Yields the tails of the node's logs one at a time to limit memory use. Yields nothing if there are no logs. */
export function* nodeLogs(rootPath: string): Generator<LogTail | UnreadLog> {
  const root = openRoot(rootPath);
  try {
    const search: LogSearch = { root, unread: [] };
    const found = [...containerLogs(search), ...systemLogs.flatMap((path) => candidate(root, path, null))];
    yield* [...search.unread, ...found.flatMap((one) => ("state" in one ? [one] : []))];
    let left = totalBytes;
    for (const one of newestFirst(found)) {
      const piece = readEnd(root, one, Math.min(tailBytes, left));
      if (piece.state === "read") left -= piece.text.length;
      yield piece;
      if (left <= 0) return;
    }
  } finally {
    closeSync(root.directory);
  }
}

function newestFirst(found: readonly LogSearchResult[]): readonly Candidate[] {
  const rank = ({ component }: Candidate): number =>
    component === null || knownComponents.test(component) ? 0 : 1;
  return found
    .flatMap((one) => ("state" in one ? [] : [one]))
    .sort((a, b) => rank(a) - rank(b) || b.mtimeMs - a.mtimeMs)
    .slice(0, maxFiles);
}

/** Finds the container logs. The three locations have the same content, so the first that has any logs is used. */
function containerLogs(search: LogSearch): readonly LogSearchResult[] {
  for (const find of [podLogs, linkedLogs, dockerLogs]) {
    const found = find(search);
    if (found.length > 0) return found;
  }
  return [];
}

/** Finds the kubelet's `/var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log`. Before 1.14, the path has no namespace. */
function podLogs(search: LogSearch): readonly LogSearchResult[] {
  const pods = "/var/log/pods";
  const containers = names(search, pods)
    .flatMap((pod) => names(search, `${pods}/${pod}`).map((container) => ({ pod, container })))
    .slice(0, maxEntries);
  return containers.flatMap(({ pod, container }) => {
    const directory = `${pods}/${pod}/${container}`;
    const writer = nameWriter({ pod, container }, containers);
    const logs = names(search, directory).filter((name) => name.endsWith(".log"));
    return logs.flatMap((name) => candidate(search.root, `${directory}/${name}`, writer));
  });
}

interface LogDirectory {
  /** The pod's directory name, `NAMESPACE_POD_UID`. */
  readonly pod: string;
  readonly container: string;
}

/**
 * Returns the container's name, or the pod's name for a second static pod with a component's container name. The component is the
 * pod `COMPONENT-NODE`, which is the shortest name with that prefix. The UID of a static pod is a hash without dashes.
 */
function nameWriter({ pod, container }: LogDirectory, all: readonly LogDirectory[]): string {
  const staticName = (directory: string): string => /^[^_]+_([^_]+)_[0-9a-f]{32}$/.exec(directory)?.[1] ?? "";
  const name = staticName(pod);
  if (name === "" || !knownComponents.test(container)) return container;
  const [component = name] = all
    .flatMap((one) => (one.container === container ? [staticName(one.pod)] : []))
    .filter((one) => one.startsWith(`${container}-`))
    .toSorted((one, other) => one.length - other.length);
  return component === name ? container : name;
}

/** Finds `/var/log/containers/POD_NAMESPACE_CONTAINER-ID.log`, which are links into /var/log/pods. */
function linkedLogs(search: LogSearch): readonly LogSearchResult[] {
  const directory = "/var/log/containers";
  return names(search, directory)
    .filter((name) => name.endsWith(".log"))
    .flatMap((name) =>
      candidate(
        search.root,
        `${directory}/${name}`,
        /_([^_]+)-[0-9a-f]{12,64}\.log$/.exec(name)?.[1] ?? null,
      ),
    );
}

/** Finds docker's json-file logs. The container's name comes from the label that the kubelet set. */
function dockerLogs(search: LogSearch): readonly LogSearchResult[] {
  const directory = "/var/lib/docker/containers";
  return names(search, directory).flatMap((id) =>
    candidate(
      search.root,
      `${directory}/${id}/${id}-json.log`,
      dockerLabel(search.root, `${directory}/${id}/config.v2.json`),
    ),
  );
}

function dockerLabel(root: Root, path: string): string | null {
  const found = candidate(root, path, null)[0];
  if (found === undefined || "state" in found) return null;
  const piece = readEnd(root, found, tailBytes);
  // Use a pattern instead of parsing: only one label is needed, and the tail may be truncated JSON.
  const match = piece.state === "read" && /"io\.kubernetes\.container\.name":"([\w.-]+)"/.exec(piece.text);
  return match ? (match[1] ?? null) : null;
}

/** Lists a directory. Returns nothing if it is missing or not a directory, and records other errors in `search.unread`. */
function names(search: LogSearch, path: string): readonly string[] {
  try {
    const place = locateDirectory(search.root, path, path);
    if (place === null) return [];
    try {
      return readdirSync(childPath(place.directory, ".")).sort().slice(0, maxEntries);
    } finally {
      closeSync(place.directory);
    }
  } catch (error) {
    const refused = unread(path, error);
    if (!isSystemCode(refused.reason, "ENOTDIR")) search.unread.push(refused);
    return [];
  }
}

function candidate(root: Root, path: string, component: string | null): readonly LogSearchResult[] {
  try {
    const located = locate(root, path, path);
    if (located.place) closeSync(located.place.directory);
    if (located.state === "absent" || !located.stats.isFile()) return [];
    return [{ path, component, mtimeMs: located.stats.mtimeMs }];
  } catch (error) {
    return [unread(path, error)];
  }
}

function readEnd(root: Root, { path, component }: Candidate, limitBytes: number): LogTail | UnreadLog {
  try {
    const located = locate(root, path, path);
    if (located.state === "absent") {
      if (located.place) closeSync(located.place.directory);
      return { state: "unread", source: path, reason: foreignText("ENOENT") };
    }
    const { text, stats } = tailOf(located.place, limitBytes);
    return { state: "read", source: path, component, text, mtimeMs: stats.mtimeMs };
  } catch (error) {
    return unread(path, error);
  }
}

function tailOf(place: DirectoryEntry, limitBytes: number): { readonly text: string; readonly stats: Stats } {
  try {
    const file = openForReading(childPath(place.directory, place.name));
    try {
      const stats = fstatSync(file);
      const start = Math.max(0, stats.size - limitBytes);
      const buffer = Buffer.alloc(Math.min(limitBytes, stats.size));
      const length = stats.isFile() ? readSync(file, buffer, 0, buffer.length, start) : 0;
      const text = buffer.toString("utf8", 0, length);
      // Drop the first line of a tail, which is incomplete.
      return { text: start === 0 ? text : text.slice(text.indexOf("\n") + 1), stats };
    } finally {
      closeSync(file);
    }
  } finally {
    closeSync(place.directory);
  }
}

function unread(source: string, error: unknown): UnreadLog {
  const reason = reasonOf(error);
  if (reason === null) throw error;
  return { state: "unread", source, reason: foreignText(reason) };
}

function reasonOf(error: unknown): string | null {
  return isAppError(error) ? error.code : errnoOf(error);
}
