// Tells which operation a plan belongs to. test/architecture.test.ts lists the parts of the run driver that may ask.
import { isRenewingStage } from "./key-rotation.ts";
import type { OperationKind, Plan } from "./plan.ts";

/** Returns the operation to which a plan belongs. */
export function findOperationKind({ repair, rotation, reconfiguration }: Plan): OperationKind {
  if (reconfiguration !== undefined) return "reconfiguration";
  if (repair !== undefined) return "repair";
  return rotation === undefined ? "renewal" : "rotation";
}

/** Checks whether a plan is applied as part of a rollback. Its run is then listed as rolled back, like the runs that it follows. */
export function isPartOfRollback({ rotation }: Plan): boolean {
  return rotation?.follows === "rollback";
}

/** Returns false for a plan that is meant to replace keys, CA bundles or settings. */
export function isRenewing({ rotation, reconfiguration }: Plan): boolean {
  return rotation === undefined ? reconfiguration === undefined : isRenewingStage(rotation.stage);
}
