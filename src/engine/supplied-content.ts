// Provides the file contents that the caller of a run supplies. The plan holds only their hashes.
import { AppError } from "../core/model/errors.ts";
import type { StageStep } from "../core/model/plan.ts";
import { sha256Hex } from "../core/pki/fingerprints.ts";
import { stageSteps } from "../core/plan/steps.ts";
import type { RunContext } from "./run-context.ts";

/**
 * Returns a copy of the supplied bytes of a step, which the run may zero.
 * @throws AppError `step-failed` if they were not supplied, or do not have the planned hash
 */
export function copySuppliedBytes({ supplied }: RunContext, step: StageStep, sha256: string): Uint8Array {
  const bytes = supplied.get(step.object);
  if (bytes === undefined) throw notSupplied(step);
  if (sha256Hex(bytes) !== sha256)
    throw new AppError("step-failed", { step: step.id, reason: "the new content differs from the plan" });
  return Uint8Array.from(bytes);
}

/** Returns the error for the first file whose content was not supplied, or null if none is missing. */
export function findMissingContent({ plan, supplied }: RunContext): AppError | null {
  const step = stageSteps(plan).find(
    ({ object, content }) => content.form === "supplied" && !supplied.has(object),
  );
  return step ? notSupplied(step) : null;
}

function notSupplied({ id }: StageStep): AppError {
  return new AppError("step-failed", {
    step: id,
    reason: "the new content is no longer in memory, so this stage must be planned again",
  });
}
