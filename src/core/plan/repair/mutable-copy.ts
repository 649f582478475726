// Relates an immutable Secret to the mutable copy that an operator creates so that it can be repaired. Pure.
import type { InClusterFacts } from "../../checks/in-cluster/facts.ts";
import { secretsIn } from "../../checks/in-cluster/serving-secret.ts";
import { formatObjectName, type ObjectRef } from "../../model/cluster/api-object.ts";

export function mutableCopyName({ name }: Pick<ObjectRef, "name">): string {
  return `${name}-mutable`;
}

/** Returns the immutable Secret that `copy` has replaced; null if there is none, or if it may still be in use. */
export function findReplacedSecret(copy: ObjectRef, facts: InClusterFacts): ObjectRef | null {
  const original = secretsIn(facts.stored, copy.namespace ?? "").find(
    ({ isImmutable, metadata }) => isImmutable && mutableCopyName(metadata.ref) === copy.name,
  )?.metadata.ref;
  if (original === undefined || !facts.hasAllUsers) return null;
  return (facts.users.get(formatObjectName(original)) ?? []).length === 0 ? original : null;
}
