// Builds a `RunContext` for one stage (a set of changes to Kubernetes API objects), so that the step handlers can execute it like
// a whole run.
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Stage } from "../../core/model/stage.ts";
import type { Journal } from "../journal/journal.ts";
import type { ClusterApi } from "../ports/cluster-api.ts";
import { type RunContext, currentRunView } from "../run/run-context.ts";

export function enterStage(context: RunContext, stage: Stage, api: ClusterApi): RunContext {
  const journal: Journal = {
    append: (...bodies) => context.journal.append(...bodies.map((body) => ({ ...body, inStage: stage.id }))),
    entries: () => context.journal.entries().filter(({ body }) => body.inStage === stage.id),
    view: () => {
      const { stages, state, rollback } = currentRunView(context);
      const own = stages.get(stage.id)?.view;
      return own === undefined ? null : { ...own, state, rollback };
    },
  };
  // The files and guards of the first stage do not apply to this one.
  const plan = { ...context.plan, guards: [], phases: [] };
  return { ...context, plan, journal, found: new Map(), stage: { definition: stage, api } };
}

/**
 * Returns the definition and the API client of the stage (a set of changes to Kubernetes API objects) that is being executed.
 * @throws TypeError if no stage is being executed
 */
export function currentStage({ stage }: RunContext): NonNullable<RunContext["stage"]> {
  if (stage === undefined) throw new TypeError("the step belongs to a stage");
  return stage;
}

export function stageError(
  { run }: RunContext,
  { id }: Stage,
  { cause, isRollback }: { readonly cause: AppError; readonly isRollback: boolean },
): AppError<"stage-api-lost"> {
  return new AppError(
    "stage-api-lost",
    { run, stage: id, isRollback, reason: toFailureReason(cause) },
    { cause },
  );
}
