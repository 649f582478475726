// Summarizes a run's journal and plan for `runs list` and `runs show`.
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { JournalEntry, RunStepSummary, RunSummary } from "../../../core/model/run/run.ts";
import { allSteps, removeSteps } from "../../../core/plan/common/steps.ts";
import { reachesPause } from "../../../core/plan/rotation/sequence.ts";
import type { RunDetails } from "../../../engine/journal/runs.ts";
import { stepsOf } from "../../../engine/run/phases.ts";

export function summarizeRun({ view, plan, entries }: RunDetails): RunSummary {
  const { run, startedAt, endedAt, state, actor, planDigest, ticket, reason } = view;
  const stages = [...view.stages.values()];
  const steps = [...allSteps(plan), ...stages.flatMap((stage) => stage.plan.phases.flatMap(stepsOf))];
  const removed = new Set(removeSteps(plan).map(({ object }) => object));
  return {
    run,
    startedAt,
    endedAt,
    state,
    actor,
    planDigest,
    ticket,
    reason,
    steps: steps.map(({ id, kind }) => ({ id, kind, ...stepTimestamps(entries, id) })),
    ...describeMilestone(plan),
    ...failureOf(entries, state),
    issued: [...view.issued.values()],
    objects: [
      ...[...view.images.values()].map(({ object, sha256 }) => ({
        object,
        // The backup of a repair is a patch, so its hash is not that of the old values.
        before: (plan.repair && view.staged.get(object)?.expect) ?? sha256,
        after: removed.has(object) ? "absent" : (view.staged.get(object)?.sha256 ?? null),
      })),
      ...stages
        .flatMap((stage) => [...stage.view.staged.values()])
        .map(({ object, expect, sha256 }) => ({ object, before: expect, after: sha256 })),
    ],
  };
}

function describeMilestone({ rotation }: Plan): Pick<RunSummary, "reaches"> {
  if (rotation?.record === undefined || rotation.follows === "rollback") return {};
  if (rotation.stage === "close") return { reaches: "end" };
  return reachesPause(rotation.record, rotation.stage) ? { reaches: "pause" } : {};
}

function failureOf(
  entries: readonly JournalEntry[],
  state: RunSummary["state"],
): Pick<RunSummary, "failure"> {
  const last = entries.findLast(({ body }) => body.type === "failed" || body.type === "resumed");
  if (state === "succeeded" || last?.body.type !== "failed") return {};
  const { step, code, detail } = last.body;
  return { failure: { step, at: last.at, code, detail } };
}

/** Returns the timestamps of a step's journal entries. The latest of each kind is used, because a step may have started twice. */
function stepTimestamps(entries: readonly JournalEntry[], step: string): Omit<RunStepSummary, "id" | "kind"> {
  const at = (...types: readonly JournalEntry["body"]["type"][]): number | undefined =>
    entries.findLast(({ body }) => types.includes(body.type) && "step" in body && body.step === step)?.at;
  const timestamps = {
    intentAt: at("intent", "bounce-begun"),
    effectAt: at("effect", "issued", "before-image", "staged", "snapshot", "archived"),
    proofAt: at("proof", "nodes-ready"),
    undoneAt: at("undone"),
  };
  return Object.fromEntries(Object.entries(timestamps).filter(([, value]) => value !== undefined));
}
