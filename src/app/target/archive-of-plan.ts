// Checks and writes the encrypted backup archives of a plan. The encryption library is loaded only if the plan has an archive.
import type { Plan } from "../../core/model/plan/plan.ts";
import { archiveSteps } from "../../core/plan/common/steps.ts";
import type { EnginePorts } from "../../engine/ports/engine-ports.ts";
import type { Failpoints } from "../../engine/ports/environment.ts";
import type { Store } from "../../engine/ports/store.ts";

export async function archivesOfPlan(
  plan: Plan,
  failpoints?: Failpoints,
): Promise<Pick<EnginePorts, "archives">> {
  if (archiveSteps(plan).length === 0) return {};
  return { archives: (await import("./archive.ts")).openArchives(failpoints) };
}

/**
 * Checks, before the lock is taken, that the plan's encrypted backup archives can be written.
 * @throws AppError the same errors as `preflightArchive`
 */
export async function preflightArchives(plan: Plan, store: Store): Promise<void> {
  if (archiveSteps(plan).length === 0) return;
  await (await import("./archive.ts")).preflightArchive(plan, store);
}
