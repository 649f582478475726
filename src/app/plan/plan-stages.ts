// Adds the stages in the cluster's API to the plan for its nodes, with a preview of what they would select now.
import { AppError } from "../../core/model/errors.ts";
import type { LiveFacts } from "../../core/model/live.ts";
import type { Plan, RenewRequest } from "../../core/model/plan.ts";
import type { Stage, Survey } from "../../core/model/stage.ts";
import { draftStages, replacedSlots, withStages } from "../../core/plan/copies/stages.ts";
import type { Facts } from "../../core/policy/facts.ts";
import type { Store } from "../../engine/ports/store.ts";
import { previewStage } from "../../engine/stages/survey.ts";
import { openClusterApis } from "../session/cluster-apis.ts";
import type { Session } from "../session/session.ts";

export interface ReadNodes {
  readonly facts: Facts;
  readonly live: readonly LiveFacts[];
  readonly store: Pick<Store, "read">;
}

/** @throws AppError `usage` if the request has options for stages that this session cannot have */
export async function planStages(
  session: Session,
  plan: Plan,
  nodes: ReadNodes,
  isByHand: boolean,
): Promise<Plan> {
  if (plan.refusals.length > 0) return plan;
  const { request } = plan;
  const stages = stagesFor(session, nodes, { request, replaced: replacedSlots(plan) });
  if (stages.length === 0 && asksForStages(request)) {
    const reason =
      "--copies all, --copy, --restart and --restart-workloads need a running control-plane node with admin.conf";
    throw new AppError("usage", { reason });
  }
  if (stages.length === 0) return plan;
  const preview = await previewStages(session, nodes, stages);
  return isByHand ? { ...plan, preview } : withStages(plan, stages, preview);
}

function asksForStages({ copies, namedCopies, restartsWorkloads, namedWorkloads }: RenewRequest): boolean {
  return copies === "all" || (namedCopies ?? namedWorkloads ?? restartsWorkloads) !== undefined;
}

/** A control plane in Secrets has its copies among its own slots, and no stages. */
export function stagesFor(
  { cluster, places }: Session,
  { facts, live }: ReadNodes,
  asked: Pick<Parameters<typeof draftStages>[0], "request" | "replaced">,
): readonly Stage[] {
  if (places.some(({ keepsRuns }) => keepsRuns)) return [];
  return draftStages({
    facts,
    live,
    ...asked,
    namedCopies: cluster?.copies,
    globalCluster: cluster?.globalCluster,
  });
}

export function previewStages(
  session: Session,
  { facts, store }: ReadNodes,
  stages: readonly Stage[],
): Promise<readonly Survey[]> {
  const apis = openClusterApis(session, store);
  return Promise.all(stages.map((stage) => previewStage({ apis, store }, stage, { at: facts.at })));
}
