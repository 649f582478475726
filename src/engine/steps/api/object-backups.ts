// Saves and reads the old values of API objects. Each backup is a patch for `kubectl patch --type json --patch-file`. It may
// contain private keys, so it stays on a node.
import { type FieldValues, valuesInPatch } from "../../../core/codec/json-fields.ts";
import { splitIntoBatches } from "../../../core/model/batches.ts";
import { formatObjectName, type ObjectRef } from "../../../core/model/cluster/api-object.ts";
import type { JournalBody, ObjectBackup, StagedFile } from "../../../core/model/run/run.ts";
import { type Json, tryParseJsonBytes } from "../../../core/model/untrusted-json.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import type { RunView } from "../../journal/derive-run.ts";
import { runDirectory } from "../../journal/journal.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { readBackupFile } from "../../rollback/undo-swaps.ts";
import { mapInParallel } from "../../run/batches.ts";
import { currentRunView, nodeOf, type RunContext } from "../../run/run-context.ts";
import { currentPlace, objectAddress } from "./current-api.ts";

/** Identifies one write of one object. */
export interface WriteIdentity {
  /** The ID under which the write is journalled. Within a stage, it does not have to be in the plan. */
  readonly step: string;
  readonly object: ObjectRef;
  /** The backup's file name without the extension, and its key in the journal. Default: `patch` and the object's address. */
  readonly backup?: { readonly name: string; readonly key: string };
}

export interface IntendedWrite extends WriteIdentity {
  /** The patch that undoes the write. */
  readonly undo: readonly Json[];
  /** The hashes of the values before and after the write. */
  readonly expect: string;
  readonly sha256: string;
}

/** Saves the backups, and records that the writes may happen from now on. Skips what the journal already has. */
export async function recordIntents(context: RunContext, writes: readonly IntendedWrite[]): Promise<void> {
  const entries: JournalBody[] = [];
  for (const batch of splitIntoBatches(writes, context.ports.state.together))
    entries.push(...(await mapInParallel(batch, (write) => backUp(context, write))).flat());
  if (entries.length === 0) return;
  await context.journal.append(...entries);
  await updateCopies(context);
}

async function backUp(context: RunContext, write: IntendedWrite): Promise<readonly JournalBody[]> {
  const { step, undo, expect, sha256 } = write;
  const view = currentRunView(context);
  const bytes = new TextEncoder().encode(`${JSON.stringify(undo, null, 2)}\n`);
  const intend = (object: string): readonly JournalBody[] => [
    { type: "staged", step, staged: { object, temporary: "", expect, sha256, unchanged: false } },
    { type: "intent", step },
  ];
  const earlier = findIntended(view, step);
  if (earlier?.expect === expect && earlier.object.split("#")[0] === objectAddress(context, write.object))
    return earlier.sha256 === sha256 && isBegun(context, { id: step }) ? [] : intend(earlier.object);
  const image = { ...reserveName(context, write), sha256: sha256Hex(bytes), link: null };
  await context.ports.state.replace(`${runDirectory(context.run)}/${image.file}`, bytes);
  return [{ type: "before-image", step, image }, ...intend(image.object)];
}

/** Returns a file and a key that no other backup of the run has. An object's later backups are numbered from 2. */
function reserveName(
  context: RunContext,
  { step, object, backup }: WriteIdentity,
): Pick<ObjectBackup, "object"> & { readonly file: string } {
  const { name, key } = backup ?? { name: "patch", key: objectAddress(context, object) };
  const node = context.stage?.definition.node ?? nodeOf(context, step);
  const stem = `before/${node}/${currentPlace(context)}-api/${formatObjectName(object)}/${name}`;
  const { backupFiles } = context.memory;
  let free = { object: key, file: `${stem}.json` };
  for (let count = 2; backupFiles.has(free.file); count++)
    free = { object: `${key}#${count}`, file: `${stem}-${count}.json` };
  backupFiles.add(free.file);
  return free;
}

/** Returns true if the step may have changed something that has not been rolled back. */
export function isBegun(context: RunContext, { id }: { readonly id: string }): boolean {
  const record = currentRunView(context).steps.get(id);
  return record?.intent === true && !record.undone;
}

/** Returns the hashes of the values before and after a step's latest write. */
export function findIntended(view: RunView, step: string): StagedFile | undefined {
  return view.staged.get(view.backupKeys.get(step) ?? "");
}

/**
 * Returns the values of these fields before a step's write; empty if the step has no backup.
 * @throws AppError `store-mismatch` for a damaged backup
 */
export async function readOldValues(
  stored: Parameters<typeof readBackupFile>[0],
  view: RunView,
  { step, pointers }: { readonly step: string; readonly pointers: readonly string[] },
): Promise<FieldValues> {
  const image = view.images.get(view.backupKeys.get(step) ?? "");
  if (image === undefined) return [];
  return valuesInPatch(pointers, tryParseJsonBytes(await readBackupFile(stored, image)));
}
