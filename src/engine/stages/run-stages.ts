// Runs the stages that follow the changes on the nodes. Each stage waits for its API server, plans its steps from fresh facts and
// executes them.
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import {
  type ApiStage,
  isCopyStage,
  type Stage,
  type CopyStage,
  type StaleCopy,
} from "../../core/model/plan/stage.ts";
import { planStage, unreachedSurvey } from "../../core/plan/copies/stage-plan.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { checkSignal, currentRunView, type RunContext } from "../run/run-context.ts";
import { runGroups, seal } from "../run/run-phases.ts";
import { currentApi } from "../steps/api/current-api.ts";
import { awaitPublishedCa, describeGate } from "./gate.ts";
import { catchApiError, pollApi } from "./poll-api.ts";
import { reinstateWorkloads } from "./reinstate-workloads.ts";
import { readSources } from "./sources.ts";
import { enterStage, stageError, type StagePlanner } from "./stage-context.ts";
import { searchApi } from "./survey.ts";

/**
 * Runs the plan's unfinished stages. Returns the failure of a stage whose work a later run can derive again. The run ends despite
 * it, so that it blocks no renewal.
 * @throws AppError `stage-api-lost`, `interrupted`, and the journal's errors
 */
export async function runStages(context: RunContext): Promise<AppError | null> {
  const { stages = [] } = context.plan;
  if (stages.length === 0) return null;
  if (!currentRunView(context).areNodesDone) {
    if (!currentRunView(context).allStaged) await seal(context);
    await endStage(context, "nodes");
  }
  // A resumed stage may skip the restart that was interrupted.
  await reinstateWorkloads(context);
  for (const stage of stages) {
    if (currentRunView(context).stages.get(stage.id)?.isEnded === true) continue;
    checkSignal(context);
    try {
      const planner = await prepare(context, stage);
      if (planner === null) continue;
      context.emit({ type: "stage-entered", stage: stage.id });
      await ("place" in stage ? runOnApi(context, stage, planner) : runSteps(context, stage, planner));
    } catch (error) {
      checkSignal(context);
      if (isCopyStage(stage) || !isAppError(error) || isAppError(error, "lock-lost")) throw error;
      await context.journal.append({
        type: "failed",
        step: stage.id,
        code: error.code,
        detail: error.message,
      });
      context.emit({ type: "step-failed", step: stage.id, code: error.code });
      return error;
    }
    await endStage(context, stage.id);
  }
  return null;
}

async function prepare(context: RunContext, stage: Stage): Promise<StagePlanner | null> {
  if (isCopyStage(stage)) return prepareCopyStage(stage);
  return (await import("../steps/rotation/plan-key-stage.ts")).prepareKeyStage(context, stage);
}

async function endStage(context: RunContext, stage: Stage["id"] | "nodes"): Promise<void> {
  await context.journal.append({ type: "stage-ended", stage });
  await updateCopies(context);
  await context.ports.failpoints.hit("stage.after-ended");
}

/** If the connection is lost, reconnects and retries once, because another API server may still be up. */
async function runOnApi(
  context: RunContext,
  stage: ApiStage,
  planner: StagePlanner,
  isRepeated = false,
): Promise<void> {
  const outcome = await pollApi(
    context,
    (api) => catchApiError(runSteps({ ...context, stage: { definition: stage, api } }, stage, planner)),
    stage,
  );
  if ("error" in outcome) {
    const plan = currentRunView(context).stages.has(stage.id) ? null : planner.planUnreached?.(outcome.error);
    if (!plan) throw stageError(context, stage, { cause: outcome.error, isRollback: false });
    return context.journal.append({ type: "stage-started", stage: stage.id, plan });
  }
  if (outcome.value === null) return;
  if (isRepeated) throw stageError(context, stage, { cause: outcome.value, isRollback: false });
  return runOnApi(context, stage, planner, true);
}

async function runSteps(context: RunContext, stage: Stage, planner: StagePlanner): Promise<void> {
  const begun = currentRunView(context).stages.get(stage.id)?.plan;
  const plan = begun ?? (await planner.plan(context));
  if (begun === undefined) {
    checkSignal(context);
    await context.journal.append({ type: "stage-started", stage: stage.id, plan });
    await context.ports.failpoints.hit("stage.after-started");
  }
  const own = enterStage(context, stage);
  for (const { id, nodes } of plan.phases) {
    const kept = nodes.map(({ node, steps }) => ({
      node,
      steps: steps.filter((step) => planner.skips?.(step) !== true),
    }));
    await runGroups(own, { id, nodes: kept }, begun === undefined ? "apply" : "recover");
  }
}

/** Plans a stage that updates the copies of renewed certificates. */
function prepareCopyStage(stage: CopyStage): StagePlanner {
  return {
    async plan(context) {
      const { ports, journal, approveCopies } = context;
      const api = currentApi(context);
      const sources = await readSources(ports.store, stage.rule, ports.clock.now());
      await awaitPublishedCa(context, { stage, api, sources });
      const at = ports.clock.now();
      const isApproved = journal
        .entries()
        .some(({ body }) => body.type === "run-started" && body.approvesCopies);
      const approve = (copies: readonly StaleCopy[]): Promise<boolean> => approveCopies(copies, isApproved);
      return planStage(stage, await searchApi({ api, rule: stage.rule, sources, at, approve }), at);
    },
    planUnreached(error) {
      if (stage.gate.otherwise === "stop") return null;
      const unchecked = {
        what: describeGate(stage),
        reason: toFailureReason(error),
        isRequired: true,
      } as const;
      return { survey: unreachedSurvey(stage, unchecked), phases: [] };
    },
  };
}
