// Extends a plan for nodes with the stages that update Kubernetes API objects, and with a preview of the objects they would
// select.
import { formatObjectName, isSameObject } from "../../../core/model/cluster/api-object.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Plan, RenewRequest } from "../../../core/model/plan/plan.ts";
import type { Survey } from "../../../core/model/plan/stage.ts";
import { makeReason, noReason } from "../../../core/model/reason.ts";
import { refuseForbidden } from "../../../core/plan/common/forbidden-files.ts";
import { allSteps } from "../../../core/plan/common/steps.ts";
import { replacedSlots, withStages, listNamedObjects } from "../../../core/plan/copies/stages.ts";
import { previewStages, stagesFor } from "../../snapshot/api/stage-previews.ts";
import type { SnapshotWithFacts } from "../../snapshot/snapshot.ts";
import { readTrustHistory } from "../../snapshot/trust-history.ts";

/**
 * Adds to `plan` the stages that update Kubernetes API objects and restart workloads, and a preview of their changes. If
 * `isByHand` is true, the plan is for a shell script or runbook, which cannot run these stages, so only the preview is added.
 * @throws AppError `usage` if an option such as `--copy` is given but the target has no running control-plane node with
 *   admin.conf; `reissue-refused`
 */
export async function planStages(snapshot: SnapshotWithFacts, plan: Plan, isByHand: boolean): Promise<Plan> {
  if (plan.refusals.length > 0) return plan;
  const { request } = plan;
  const pastRotations =
    listNamedObjects(request).length === 0 ? [] : (await readTrustHistory(snapshot)).rotations;
  const stages = stagesFor(snapshot, { request, pastRotations, replaced: replacedSlots(plan) });
  const [object] = request.namedSecrets ?? [];
  if (object !== undefined && stages.length === 0) refuseForbidden(snapshot.facts, "admin.conf");
  if (object !== undefined && (isByHand || stages.length === 0))
    throw new AppError("reissue-refused", { object, why: stages.length === 0 ? "no-node" : "by-hand" });
  if (stages.length === 0 && asksForStages(request)) {
    const reason = makeReason("copies-need-control-plane");
    throw new AppError("usage", { reason });
  }
  if (stages.length === 0) return plan;
  const preview = await previewStages(snapshot, stages);
  requireReissued(request, preview[0]);
  if (isByHand) return { ...plan, preview };
  if (preview[0]?.isReached === true || restoresApi(plan)) return withStages(plan, stages, preview);
  // Add no stages, because the API may stay down, for example on the first of several nodes that are renewed separately.
  const isRequired = asksForStages(request) && ({ isRequired: true } as const);
  return {
    ...plan,
    preview: preview.map((one) => ({
      ...one,
      unchecked: one.unchecked.map((entry) => ({ ...entry, ...isRequired })),
    })),
  };
}

/** Refuses a named Secret that the preview does not list, because the operator has to see each identity that is signed. */
function requireReissued({ namedSecrets = [] }: RenewRequest, survey: Survey | undefined): void {
  const { copies = [], refusals = [], unchecked = [] } = survey ?? {};
  const object = namedSecrets.find((one) => !copies.some((copy) => isSameObject(copy.object, one)));
  if (object === undefined) return;
  const { reason = noReason } =
    unchecked.find(({ what }) => what === formatObjectName(object)) ?? unchecked[0] ?? {};
  throw new AppError("reissue-refused", refusals[0] ?? { object, why: "unread", reason });
}

/** Checks whether the node steps verify that the API accepts a write, so that it is available for the later stages. */
function restoresApi(plan: Plan): boolean {
  return allSteps(plan).some((step) => step.kind === "prove-live" && step.api !== null);
}

function asksForStages({ copies, namedCopies, restartsWorkloads, namedWorkloads }: RenewRequest): boolean {
  return copies === "all" || (namedCopies ?? namedWorkloads ?? restartsWorkloads) !== undefined;
}
