// Saves and reads the old values of the fields that a repair edits. Each backup is a patch for
// `kubectl patch --type json --patch-file`.
import { formatObjectName, isSameObject } from "../../../core/model/api-object.ts";
import type { Plan } from "../../../core/model/plan.ts";
import type { EditObjectStep } from "../../../core/model/repair.ts";
import type { ExpiredBackupCertificate } from "../../../core/model/rollback-impact.ts";
import { type Json, tryParseJsonBytes } from "../../../core/model/untrusted-json.ts";
import { isExpired } from "../../../core/model/validity.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import {
  decodeBase64Value,
  type FieldValues,
  formatApiAddress,
  valuesInPatch,
} from "../../../core/plan/repair/object-values.ts";
import { allSteps } from "../../../core/plan/steps.ts";
import { certificatesIn } from "../../../core/policy/observe.ts";
import type { RunView } from "../../journal/derive-run.ts";
import type { StoredRun } from "../../rollback/expired-before.ts";
import { runDirectory } from "../../journal/journal.ts";
import { nodeOf, type RunContext } from "../../run/run-context.ts";
import { readBackupFile } from "../../rollback/undo-swaps.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { listEdits } from "./repair-context.ts";

/** Returns the key of a step's backup in the journal. The purpose is appended if the object has several backups. */
export function backupAddress(plan: Plan, step: EditObjectStep): string {
  const all = listEdits(plan, "suspend", "add-ca", "write-secret", "remove-ca");
  const isOnly = all.every((other) => other.id === step.id || !isSameObject(other.object, step.object));
  return isOnly ? formatApiAddress(step.object) : `${formatApiAddress(step.object)}#${fileStem(plan, step)}`;
}

/** Starts with the step's position, so that the files of an object sort in the order of the writes. */
function fileStem(plan: Plan, { id, purpose }: EditObjectStep): string {
  const position = allSteps(plan).findIndex((step) => step.id === id) + 1;
  return `${String(position).padStart(3, "0")}-${purpose}`;
}

export interface PlannedChange {
  /** The patch that undoes the change. */
  readonly undo: readonly Json[];
  /** The hashes of the step's values before and after the change. */
  readonly expect: string;
  readonly sha256: string;
}

/** Saves the backup of a step, and records that its write may happen from now on. */
export async function backUp(
  context: RunContext,
  step: EditObjectStep,
  { undo, expect, sha256 }: PlannedChange,
): Promise<void> {
  const { ports, plan, journal, run } = context;
  const object = backupAddress(plan, step);
  const bytes = new TextEncoder().encode(`${JSON.stringify(undo, null, 2)}\n`);
  const file = `before/${nodeOf(context, step.id)}/cluster-api/${formatObjectName(step.object)}/${fileStem(plan, step)}.json`;
  await ports.state.replace(`${runDirectory(run)}/${file}`, bytes);
  await journal.append(
    { type: "before-image", step: step.id, image: { object, file, sha256: sha256Hex(bytes), link: null } },
    { type: "staged", step: step.id, staged: { object, temporary: "", expect, sha256, unchanged: false } },
    { type: "intent", step: step.id },
  );
  await updateCopies(context);
}

/**
 * Returns the values of a step's fields before its write; null if the step has no backup.
 * @throws AppError `store-mismatch` for a damaged backup
 */
export async function readBackup(
  stored: StoredRun,
  view: RunView,
  step: EditObjectStep,
): Promise<FieldValues | null> {
  const image = view.images.get(backupAddress(stored.plan, step));
  return image === undefined
    ? null
    : valuesInPatch(step, tryParseJsonBytes(await readBackupFile(stored, image)));
}

/** Returns the objects in which a rollback would leave a field whose certificates have expired. */
export async function findExpiredValues(
  stored: StoredRun,
  view: RunView,
): Promise<readonly ExpiredBackupCertificate[]> {
  const found: ExpiredBackupCertificate[] = [];
  for (const step of listEdits(stored.plan, "write-secret", "add-ca")) {
    if (view.steps.get(step.id)?.undone === true) continue;
    const dates = ((await readBackup(stored, view, step)) ?? []).flatMap((value) => {
      const ends = certificatesIn(decodeBase64Value(value)).map(({ notAfter }) => notAfter);
      // A chain fails with its first certificate. A bundle works while any of its CAs is valid.
      return step.purpose === "write-secret" ? ends.slice(0, 1) : ends.toSorted((a, b) => b - a).slice(0, 1);
    });
    const [name, notAfter] = [formatObjectName(step.object), Math.min(...dates)];
    if (isExpired({ notAfter }, stored.ports.clock.now()))
      found.push({ slot: name, node: "", name, notAfter });
  }
  return found;
}
