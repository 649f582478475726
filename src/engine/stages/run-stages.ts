// Runs the stages that update Kubernetes API objects after the nodes are renewed. Each stage waits for its API server, searches
// for outdated certificate copies, plans the steps and executes them.
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { StagePlan } from "../../core/model/plan.ts";
import type { Stage, StaleCopy } from "../../core/model/stage.ts";
import { planStage, unreachedSurvey } from "../../core/plan/copies/stage-plan.ts";
import type { ClusterApi } from "../ports/cluster-api.ts";
import { checkSignal, type RunContext, currentRunView } from "../run/run-context.ts";
import { runGroups, seal } from "../run/run-phases.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { awaitApi, awaitPublishedCa, describeGate, isApiError } from "./gate.ts";
import { readSources } from "./sources.ts";
import { enterStage, stageError } from "./stage-context.ts";
import { searchApi } from "./survey.ts";

/**
 * Runs the plan's unfinished stages, which update Kubernetes API objects after the nodes are renewed.
 * @throws AppError `stage-api-lost`, `interrupted`, and the journal's errors
 */
export async function runStages(context: RunContext): Promise<void> {
  const { stages = [] } = context.plan;
  if (stages.length === 0) return;
  if (!currentRunView(context).areNodesDone) {
    if (!currentRunView(context).allStaged) await seal(context);
    await endStage(context, "nodes");
  }
  for (const stage of stages) {
    if (currentRunView(context).stages.get(stage.id)?.isEnded === true) continue;
    checkSignal(context);
    context.emit({ type: "stage-entered", stage: stage.id });
    await runStage(context, stage);
    await endStage(context, stage.id);
  }
}

async function endStage(context: RunContext, stage: Stage["id"] | "nodes"): Promise<void> {
  await context.journal.append({ type: "stage-ended", stage });
  await updateCopies(context);
  await context.ports.failpoints.hit("stage.after-ended");
}

/** Runs one stage. If the connection is lost, reconnects and retries once, because another API server may still be up. */
async function runStage(context: RunContext, stage: Stage, isRepeated = false): Promise<void> {
  const api = await awaitApi(context, stage, stage.gate.timeoutSeconds);
  const begun = currentRunView(context).stages.get(stage.id)?.plan;
  if (isAppError(api)) {
    if (stage.gate.otherwise === "stop" || begun !== undefined)
      throw stageError(context, stage, { cause: api, isRollback: false });
    const survey = unreachedSurvey(stage, {
      what: describeGate(stage),
      reason: toFailureReason(api),
      isRequired: true,
    });
    return context.journal.append({ type: "stage-started", stage: stage.id, plan: { survey, phases: [] } });
  }
  try {
    const plan = begun ?? (await startStage(context, stage, api));
    const own = enterStage(context, stage, api);
    for (const phase of plan.phases) await runGroups(own, phase, begun === undefined ? "apply" : "recover");
    return;
  } catch (error) {
    if (!isApiError(error)) throw error;
    if (isRepeated) throw stageError(context, stage, { cause: error, isRollback: false });
  } finally {
    api.close();
  }
  return runStage(context, stage, true);
}

async function startStage(context: RunContext, stage: Stage, api: ClusterApi): Promise<StagePlan> {
  const { ports, journal, approveCopies } = context;
  const sources = await readSources(ports.store, stage.rule, ports.clock.now());
  await awaitPublishedCa(context, { stage, api, sources });
  const at = ports.clock.now();
  const isApproved = journal.entries().some(({ body }) => body.type === "run-started" && body.approvesCopies);
  const approve = (copies: readonly StaleCopy[]): Promise<boolean> => approveCopies(copies, isApproved);
  const plan = planStage(stage, await searchApi({ api, rule: stage.rule, sources, at, approve }), at);
  checkSignal(context);
  await journal.append({ type: "stage-started", stage: stage.id, plan });
  await ports.failpoints.hit("stage.after-started");
  return plan;
}
