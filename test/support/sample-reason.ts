import { ComposedReason, type Reason, isFixedReason } from "../../src/core/model/reason.ts";
import type { ReasonTemplate } from "../../src/core/model/reasons.ts";

/** Returns the reason with the arguments `Q1`, `Q2` and so on. */
export function sampleReason(id: ReasonTemplate): Reason {
  if (isFixedReason(id)) return id;
  return new ComposedReason(
    id,
    [...id.matchAll(/\{\}/g)].map((_, index) => `Q${index + 1}`),
  );
}
