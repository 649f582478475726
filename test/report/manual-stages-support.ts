// The set-up that manual-stages.test.ts and manual-stages.integration.test.ts share.
import type { Plan } from "../../src/core/model/plan/plan.ts";
import type { Survey } from "../../src/core/model/plan/stage.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { controlPlane } from "../support/control-plane.ts";
import { renewRequest } from "../support/renew-request.ts";
import { nodeSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";

export const empty: Survey = { stage: "copies", isReached: true, copies: [], workloads: [], unchecked: [] };
export const unreached: Survey = {
  ...empty,
  isReached: false,
  unchecked: [{ what: "kube-apiserver", reason: foreignText("connection refused") }],
};

export async function planWith(survey: Survey, flags: Partial<Plan["request"]> = {}): Promise<Plan> {
  const request = { ...renewRequest, names: ["apiserver"] };
  const plan = await planFor(nodeSession(await controlPlane()), { request, at: Date.now() });
  return { ...plan, request: { ...request, ...flags }, preview: [survey] };
}
