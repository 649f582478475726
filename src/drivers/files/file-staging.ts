// Stages a local file: writes its new bytes and attributes to `.perennial-RUN-TOKEN-NAME` next to it, and syncs them.
import { closeSync } from "node:fs";
import type { StoredAddress } from "../../core/model/address.ts";
import { matchesWantedAttributes, ownerOnly } from "../../core/model/run/file-record.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type { StageOptions } from "../../engine/ports/store.ts";
import { childPath, openForReading } from "./directory-handles.ts";
import { statsToAttributes } from "./file-content.ts";
import type { Labels } from "./file-labels.ts";
import { failForMissingDirectory, type FileStoreContext, syncParent } from "./file-replacing.ts";
import { expectLive, withTarget, type Target } from "./file-target.ts";
import { createMissingDirectory } from "./missing-directory.ts";
import { joinNodePath } from "./node-walk.ts";
import { withReadErrors } from "./read-errors.ts";
import { removeQuietly, temporaryName, writeTemporary } from "./temporary-file.ts";

/** Writes the new content of a local file to a temporary file in the same directory. Implements `WritableStore.stage`. */
export async function stageFile(
  store: FileStoreContext,
  address: StoredAddress,
  bytes: Uint8Array,
  options: StageOptions,
): Promise<StagedFile> {
  options.signal?.throwIfAborted();
  if (options.expect === "absent") createMissingDirectory(store, address);
  return withTarget(store.files, address, async (target, object) => {
    expectLive(target, object, options.expect);
    if (!target) return failForMissingDirectory(object);
    const name = temporaryName(options.run, options.token, target.place.name);
    const temporary = joinNodePath(target.place.directoryPath, name);
    const staged = { object, temporary, expect: options.expect, sha256: sha256Hex(bytes) };
    if (isUnchanged(store.labels, target, staged.sha256, options)) return { ...staged, unchanged: true };
    await writeSibling(store, target, bytes, { name, attributes: options.attributes });
    return { ...staged, unchanged: false };
  });
}

async function writeSibling(
  store: FileStoreContext,
  target: Target,
  bytes: Uint8Array,
  options: { readonly name: string; readonly attributes: StageOptions["attributes"] },
): Promise<void> {
  const { mode, uid, gid, mtimeMs, xattrs } = options.attributes ?? ownerOnly;
  const file = {
    path: childPath(target.place.directory, options.name),
    bytes,
    mode,
    uid: uid ?? target.content?.stats.uid ?? null,
    gid: gid ?? target.content?.stats.gid ?? null,
    mtimeMs: mtimeMs ?? null,
    label: (descriptor: number) => applyLabels(store.labels, target, descriptor, xattrs ?? {}),
  };
  await writeTemporary(file, { object: target.object, failpoints: store.failpoints, sync: store.sync });
  try {
    // A resumed run needs the file's name too, which fsync(2) of the file does not guarantee.
    syncParent(store, target);
  } catch (error) {
    removeQuietly(file.path);
    throw error;
  }
}

/** Sets the requested labels, or copies those of the live file if none are requested. */
function applyLabels(
  labels: Labels,
  target: Target,
  descriptor: number,
  xattrs: Readonly<Record<string, string>>,
): void {
  if (Object.keys(xattrs).length > 0) labels.write(descriptor, xattrs);
  else withLive(target, (live) => labels.copy(live, descriptor));
}

function withLive<T>(target: Target, action: (file: number) => T): T | null {
  if (!target.content) return null;
  const file = openForReading(childPath(target.place.directory, target.place.name));
  try {
    return action(file);
  } finally {
    closeSync(file);
  }
}

function isUnchanged(labels: Labels, target: Target, sha256: string, options: StageOptions): boolean {
  if (!target.content || target.content.sha256 !== sha256) return false;
  const { attributes = ownerOnly } = options;
  const hasLabels = Object.keys(attributes.xattrs ?? {}).length > 0;
  const found = hasLabels
    ? withReadErrors(target.object, () => withLive(target, (file) => labels.read(file)))
    : null;
  return matchesWantedAttributes(statsToAttributes(target.content.stats, found ?? {}), attributes);
}
