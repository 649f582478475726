// Reads this replica's cluster files, and stores what has changed in them.
import { formatSelector, matchesSelector } from "../../core/model/cluster/labels.ts";
import { type AppError, isAppError } from "../../core/model/errors.ts";
import type { Clock } from "../clock.ts";
import type { Log } from "../log.ts";
import { type ClusterFile, type ClusterSource, isParsed, hashFile } from "../model/cluster-file.ts";
import type { ClusterRecord } from "../model/records.ts";
import type { DaemonSettings } from "../model/settings.ts";
import { syncFiles } from "../policy/file-sync.ts";
import type { FleetStore } from "../store/fleet-store.ts";
import { createAnnouncer } from "../store/replicas.ts";

export interface FileWatcher {
  /** The formatted selector of this replica. */
  readonly site: string;
  /** Reads the files and stores their changes. Returns false if the directory cannot be read. @throws AppError of the database */
  readonly reload: () => Promise<boolean>;
  /** Checks whether this replica may work on a cluster: it belongs to this site, and the local file equals the stored one. */
  readonly serves: (record: ClusterRecord) => boolean;
  /** Returns why the directory cannot be read, or null. */
  readonly error: () => AppError | null;
  /** Checks whether the replicas have different files for a cluster. */
  readonly hasConflict: (record: ClusterRecord) => boolean;
}

export interface FileWatcherOptions {
  readonly source: ClusterSource;
  /** The name of this replica; null if there are no others. */
  readonly replica: string | null;
  readonly store: FleetStore;
  readonly settings: DaemonSettings;
  readonly clock: Clock;
  readonly log: Log;
  /** Called once, before the first files are stored. */
  readonly prepare: (files: ReadonlyMap<string, ClusterFile>, site: string) => Promise<void>;
}

export function createFileWatcher({
  source,
  replica,
  store,
  settings,
  clock,
  log,
  prepare,
}: FileWatcherOptions): FileWatcher {
  const site = formatSelector(settings.selector);
  /** The files as they were when they were last stored; null before the first time. */
  let stored: ReadonlyMap<string, ClusterFile> | null = null;
  let error: AppError | null = null;
  let queue: Promise<unknown> = Promise.resolve();

  const isSelected = (file: ClusterFile): boolean => {
    if (isParsed(file)) return matchesSelector(settings.selector, file.labels);
    // The file's labels are unknown.
    const record = store.get(file.id);
    return record === undefined || record.isRemoved || record.site === site;
  };

  const announce = replica === null ? null : createAnnouncer(replica);

  const storeChanges = async (files: ReadonlyMap<string, ClusterFile>): Promise<void> => {
    const sync = { site, files, previous: stored, settings };
    const isNeeded =
      announce !== null || syncFiles(store.list(), { ...sync, peers: [], now: clock.now() }).length > 0;
    const changed = !isNeeded
      ? []
      : await store.write(async ({ sql, list, put, now }) => {
          const hashes = new Map([...files].map(([id, file]) => [id, hashFile(file)]));
          const peers = (await announce?.(sql, { site, hashes }, now)) ?? [];
          const records = syncFiles(list(), { ...sync, peers, now });
          for (const record of records) await put(record);
          return records;
        });
    for (const { file, isRemoved } of changed)
      if (isRemoved) log("info", "cluster-removed", { cluster: file.id });
    for (const { id, error: fileError } of files.values())
      if (fileError !== null && fileError.en !== stored?.get(id)?.error?.en)
        log("warn", "cluster-file-invalid", { cluster: id, error: fileError.en });
    stored = files;
  };

  const read = async (): Promise<boolean> => {
    let listed: readonly ClusterFile[];
    try {
      listed = await source.list();
      error = null;
    } catch (cause) {
      // An unreadable directory removes no cluster.
      if (!isAppError(cause)) throw cause;
      error = cause;
      if (stored !== null) await storeChanges(stored);
      return false;
    }
    if (stored === null) await store.refresh();
    const files = new Map(listed.filter(isSelected).map((file) => [file.id, file]));
    if (stored === null) await prepare(files, site);
    await storeChanges(files);
    return true;
  };

  const serves = ({ file, site: owner, isRemoved }: ClusterRecord): boolean => {
    const local = stored?.get(file.id);
    if (local === undefined || owner !== site || isRemoved) return false;
    return hashFile(local) === hashFile(file);
  };

  return {
    site,
    // Reads run in sequence, so that an older version of a file never replaces a newer one.
    reload: () => {
      const result = queue.then(read);
      queue = result.catch(() => {});
      return result;
    },
    serves,
    error: () => error,
    hasConflict: (record) =>
      record.hasFileConflict === true || (stored?.has(record.file.id) === true && !serves(record)),
  };
}
