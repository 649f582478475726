// Refusals: the reasons why Perennial declines to plan or run an operation (exit code 4). encode-refusal.ts defines their stored
// format.
import type { CodedError } from "../errors.ts";
import { identifyProblem, mergeErrors } from "../shared-problem.ts";
import type { RefusalCode, RefusalWithError } from "./refusal-fields.ts";

/** One reason why Perennial refuses to plan or run an operation. */
export type Refusal<C extends RefusalCode = RefusalCode> = RefusalWithError<CodedError, C>;

/** A table that has one handler function for each refusal code. */
export type RefusalTable<R, A extends readonly unknown[] = []> = {
  readonly [K in RefusalCode]: (refusal: Refusal<K>, ...args: A) => R;
};

/** Calls the handler in `table` that corresponds to the refusal's code. */
export function callForRefusal<R, A extends readonly unknown[], C extends RefusalCode>(
  table: RefusalTable<R, A>,
  refusal: Refusal<C>,
  ...args: A
): R {
  return table[refusal.code](refusal, ...args);
}

type RefusalSubjects =
  | { readonly slots: readonly string[] }
  | { readonly nodes: readonly string[] }
  | { readonly subjects: readonly string[] }
  | Pick<Refusal<"members-missing">, "missingMembers">;

/** Returns the names of the certificates, processes, nodes or etcd members that the refusal applies to. */
export function refusedNames(refusal: RefusalSubjects): readonly string[] {
  if ("slots" in refusal) return refusal.slots;
  if ("nodes" in refusal) return refusal.nodes;
  if ("subjects" in refusal) return refusal.subjects;
  return refusal.missingMembers.map(({ name, host }) => (name === host ? host : `${name} (${host})`));
}

/** Merges refusals that differ only in the affected certificates or nodes into one refusal that lists all of them. */
export function mergedRefusals(refusals: readonly Refusal[]): readonly Refusal[] {
  const groups = new Map<string, Refusal>();
  for (const refusal of refusals) {
    const key = identifyRefusal(refusal);
    const first = groups.get(key);
    groups.set(key, first ? mergeRefusals(first, refusal) : refusal);
  }
  return [...groups.values()];
}

/** Returns a text that is equal for refusals that differ only in what they refuse. */
function identifyRefusal(refusal: Refusal): string {
  if (refusal.code === "node-unreachable" && refusal.error !== undefined) {
    const problem = identifyProblem(refusal.error);
    if (problem !== null) return problem;
  }
  return JSON.stringify(withNames(refusal, []));
}

function mergeRefusals(first: Refusal, next: Refusal): Refusal {
  const merged = withNames(first, [...refusedNames(first), ...refusedNames(next)]);
  if (merged.code !== "node-unreachable" || next.code !== "node-unreachable" || !merged.error || !next.error)
    return merged;
  return {
    ...merged,
    error: mergeErrors(merged.error, next.error),
    canBeSkipped: merged.canBeSkipped && next.canBeSkipped,
  };
}

function withNames(refusal: Refusal, names: readonly string[]): Refusal {
  if ("slots" in refusal) return { ...refusal, slots: names };
  if ("nodes" in refusal) return { ...refusal, nodes: names };
  return "subjects" in refusal ? { ...refusal, subjects: names } : refusal;
}
