// The digest of a plan: what an operator approves and what the engine checks again.
import { sha256Hex } from "../pki/fingerprints.ts";
import type { Plan } from "../model/plan.ts";
import { isComposedReason } from "../model/reason.ts";

/** These fields are the same in memory and in a plan file. */
type Covered = Omit<Plan, "decisions" | "notices" | "refusals">;

/**
 * `sha256:` over the canonical JSON of everything a plan does or relies on. Not covered: the clock, the request, decisions, notices and
 * refusals, which are for people; the tool's version and the text of a built-in profile, which change with every update. What the profile decides is
 * said by steps and guards; its id stays, since a run looks for processes by it. The definition of a profile file is covered for the same
 * reason. Steps that an earlier tool would misread need another `format`.
 */
export function digestOfPlan(plan: Omit<Covered, "digest">): string {
  const { format, root, profile, guards, phases, stages, nodes, manual } = plan;
  const { id, definition } = profile;
  return digestOf({ format, root, profile: { id, definition }, guards, phases, stages, nodes, manual });
}

/**
 * Whether the digest in a plan is that of its content. Up to 0.1.0 it covered the tool's version and the whole profile, and what it
 * was given for then holds as it is. No plan can borrow the digest of another: the older content always has a `toolVersion`, the newer never.
 */
export function isIntact(plan: Covered): boolean {
  if (plan.digest === digestOfPlan(plan)) return true;
  const { format, toolVersion, root, profile, guards, phases, nodes, manual } = plan;
  if (typeof toolVersion !== "string" || plan.stages !== undefined) return false;
  return plan.digest === digestOf({ format, toolVersion, root, profile, guards, phases, nodes, manual });
}

function digestOf(covered: Readonly<Record<string, unknown>>): string {
  return `sha256:${sha256Hex(new TextEncoder().encode(canonicalJson(covered)))}`;
}

/** JSON without white space and with the keys of every object in the order of their code units. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map((item) => canonicalJson(item ?? null)).join(",")}]`;
  if (typeof value !== "object" || value === null || isComposedReason(value)) return JSON.stringify(value);
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, field]) => `${JSON.stringify(key)}:${canonicalJson(field)}`);
  return `{${fields.join(",")}}`;
}
