// Computes the digest of a plan, which the operator approves and the engine verifies.
import type { Plan } from "../../model/plan/plan.ts";
import { isReason } from "../../model/reason.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";

/** The fields of a plan that are the same in memory and in a plan file. */
type Covered = Omit<Plan, "decisions" | "notices" | "refusals">;

/**
 * Returns a plan's digest: `sha256:` followed by the hash of the canonical JSON of its steps and preconditions.
 * - The profile ID and the content of a profile file are included, because a run uses them to find processes.
 * - The time, request, decisions, notices and refusals are excluded, because they are informational.
 * - The Perennial version and the text of a built-in profile are excluded, because they change with every update. A plan
 * with steps that an earlier version would misread must therefore have a new `format`.
 */
export function digestOfPlan(plan: Omit<Covered, "digest">): string {
  const { format, root, profile, guards, phases, stages, nodes, manual, repair, rotation } = plan;
  const { id, definition } = profile;
  return digestOf({
    format,
    root,
    profile: { id, definition },
    guards,
    phases,
    stages,
    nodes,
    manual,
    repair,
    rotation,
    reconfiguration: plan.reconfiguration,
  });
}

/**
 * Checks whether a plan's digest matches the plan's content. Also accepts digests from Perennial 0.1.0 and earlier, which
 * covered the Perennial version and the whole profile. The two kinds cannot collide, because only the older kind hashes a
 * `toolVersion`.
 */
export function isIntact(plan: Covered): boolean {
  if (plan.digest === digestOfPlan(plan)) return true;
  const { format, toolVersion, root, profile, guards, phases, nodes, manual } = plan;
  const hasLaterFields = [plan.stages, plan.repair, plan.rotation, plan.reconfiguration].some(
    (field) => field !== undefined,
  );
  if (typeof toolVersion !== "string" || hasLaterFields) return false;
  return plan.digest === digestOf({ format, toolVersion, root, profile, guards, phases, nodes, manual });
}

export function digestOf(covered: Readonly<Record<string, unknown>>): string {
  return `sha256:${sha256Hex(new TextEncoder().encode(canonicalJson(covered)))}`;
}

/** Serializes a value as JSON without whitespace, with object keys sorted by code unit. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map((item) => canonicalJson(item ?? null)).join(",")}]`;
  if (typeof value !== "object" || value === null || isReason(value)) return JSON.stringify(value);
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, field]) => `${JSON.stringify(key)}:${canonicalJson(field)}`);
  return `{${fields.join(",")}}`;
}
