// Names the backups of a repair, and finds the expired certificates in them.
import { certificatesIn } from "../../../core/checks/observe.ts";
import { formatObjectName, isSameObject } from "../../../core/model/cluster/api-object.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { EditObjectStep } from "../../../core/model/plan/repair.ts";
import type { ExpiredBackupCertificate } from "../../../core/model/run/rollback-impact.ts";
import { allSteps } from "../../../core/plan/common/steps.ts";
import { decodeBase64Value, formatApiAddress } from "../../../core/plan/repair/object-values.ts";
import type { RunView } from "../../journal/derive-run.ts";
import type { StoredRun } from "../../run/run-context.ts";
import { readOldValues, type WriteIdentity } from "../api/object-backups.ts";
import { listEdits } from "./repair-context.ts";

/**
 * Names a step's backup after its position, so that the files of an object sort in the order of the writes. The key includes that
 * name if the object has several backups.
 */
export function identifyWrite(plan: Plan, { id, object, purpose }: EditObjectStep): WriteIdentity {
  const position = allSteps(plan).findIndex((step) => step.id === id) + 1;
  const name = `${String(position).padStart(3, "0")}-${purpose}`;
  const all = listEdits(plan, "suspend", "add-ca", "write-secret", "remove-ca");
  const isOnly = all.every((other) => other.id === id || !isSameObject(other.object, object));
  return { step: id, object, backup: { name, key: formatApiAddress(object) + (isOnly ? "" : `#${name}`) } };
}

/** Returns the objects in which a rollback would leave a field whose certificates have expired. */
export async function findExpiredValues(
  stored: StoredRun,
  view: RunView,
): Promise<readonly ExpiredBackupCertificate[]> {
  const found: ExpiredBackupCertificate[] = [];
  for (const step of listEdits(stored.plan, "write-secret", "add-ca")) {
    if (view.steps.get(step.id)?.undone === true) continue;
    const pointers = step.edits.map(({ pointer }) => pointer);
    const dates = (await readOldValues(stored, view, { step: step.id, pointers })).flatMap((value) => {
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
