// Decides which copy of a cluster file is stored, if the replicas have different ones.
//
// An edit takes effect immediately. Otherwise the stored copy stays for as long as a live replica has it, so that a replica with
// the wrong directory neither replaces nor removes a cluster.
import { type ClusterFile, isParsed, hashFile } from "../model/cluster-file.ts";
import type { ClusterRecord } from "../model/records.ts";
import type { TransitionContext } from "../model/settings.ts";
import { recordFile, recordRemoval } from "./files.ts";
import { staleAt } from "./status.ts";

/** The cluster files that another live replica has. */
export interface PeerFiles {
  readonly site: string;
  /** The result of `hashFile` by cluster id. */
  readonly hashes: ReadonlyMap<string, string>;
}

export interface FileSync extends TransitionContext {
  readonly site: string;
  readonly files: ReadonlyMap<string, ClusterFile>;
  /** This replica's files at its previous read; null at start-up. */
  readonly previous: ReadonlyMap<string, ClusterFile> | null;
  readonly peers: readonly PeerFiles[];
}

/** Returns the records that have to change. */
export function syncFiles(records: readonly ClusterRecord[], sync: FileSync): readonly ClusterRecord[] {
  const { site, files, now } = sync;
  const known = new Set(records.map(({ file }) => file.id));
  const added = [...files.values()].filter(({ id }) => !known.has(id));
  const rejected = records.filter(({ rejection }) => now < (rejection?.untilAt ?? 0));
  return [
    ...added.map((file) =>
      inheritRejection(markConflict(recordFile(undefined, { file, site, now }), sync), rejected),
    ),
    ...records.flatMap((record) => {
      const next = markConflict(syncRecord(record, sync), sync);
      if (next === record) return [];
      return record.isRemoved || record.file.target !== next.file.target
        ? inheritRejection(next, rejected)
        : next;
    }),
  ];
}

/** Applies a rejection to another file for the same cluster, so that renaming a file does not cancel it. */
function inheritRejection(record: ClusterRecord, rejected: readonly ClusterRecord[]): ClusterRecord {
  const source = rejected.find(
    ({ file, site }) => isParsed(file) && file.target === record.file.target && site === record.site,
  );
  return source === undefined ? record : { ...record, rejection: source.rejection };
}

function syncRecord(record: ClusterRecord, sync: FileSync): ClusterRecord {
  const { site, files, previous, peers, now } = sync;
  const { id } = record.file;
  const [file, old] = [files.get(id), previous?.get(id)];
  const copies = peers.flatMap((peer) => (peer.site === record.site ? (peer.hashes.get(id) ?? []) : []));
  if (file === undefined)
    return record.site === site && !record.isRemoved && copies.length === 0 ? recordRemoval(record) : record;
  const isEdited = old !== undefined && hashFile(old) !== hashFile(file);
  const isReplaced =
    record.site === site
      ? isEdited || !copies.includes(hashFile(record.file))
      : !isSiteActive(record, sync) ||
        ((old === undefined || isEdited) && maySelectSameCluster(record.file, file));
  return record.isRemoved || isReplaced ? recordFile(record, { file, site, now }) : record;
}

function maySelectSameCluster(stored: ClusterFile, file: ClusterFile): boolean {
  return !isParsed(stored) || stored.target === file.target;
}

/** Checks whether the cluster's site still scans it. A file that cannot be parsed is never scanned, so its site counts as active. */
function isSiteActive({ file, scanning }: ClusterRecord, { now, settings }: TransitionContext): boolean {
  return !isParsed(file) || now < staleAt({ at: scanning.dueAt }, settings);
}

/** Records whether a replica of this site lacks the stored file, or one of another site has a file with its name. */
function markConflict(record: ClusterRecord, { site, files, peers }: FileSync): ClusterRecord {
  if (record.site !== site || record.isRemoved) return record;
  const { id } = record.file;
  const [own, stored] = [files.get(id), hashFile(record.file)];
  const hasFileConflict =
    (own && hashFile(own)) !== stored ||
    peers.some((peer) => (peer.site === site ? peer.hashes.get(id) !== stored : peer.hashes.has(id)));
  return hasFileConflict === (record.hasFileConflict ?? false) ? record : { ...record, hasFileConflict };
}
