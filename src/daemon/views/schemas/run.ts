// The schemas of runs.
import * as v from "valibot";
import { pendingChangeSchema } from "./approvals.ts";
import {
  count,
  describe,
  flag,
  optionalText,
  optionalTimestamp,
  shownActionSchema,
  text,
  texts,
  timestamp,
} from "./common.ts";
import { dependantsSchema } from "./operation.ts";

export const runStateSchema = describe(
  v.picklist(["running", "succeeded", "rolled-back", "stopped", "ended", "failed", "cancelled"]),
  "`running` includes queued runs. `stopped` means interrupted. `ended` means that the run ended outside the daemon. `cancelled` means that a user stopped it before it changed anything.",
);

const rowEntries = {
  id: text("The id of the run in this API and in the metrics."),
  journalId: optionalText(
    "The id of the run's journal, which `perennial runs show` and `perennial rollback` accept; null if the run has not started.",
  ),
  cluster: text("The id of the cluster."),
  state: runStateSchema,
  isIncomplete: v.exactOptional(
    describe(v.literal(true), "Set if the run succeeded on the nodes, but did not change all API objects."),
  ),
  isPaused: v.exactOptional(
    describe(v.literal(true), "Set if a rotation has reached its pause, and waits for `finish-rotation`."),
  ),
  title: text("What the run does."),
  by: text("The user who started it; `perennial` for an automatic run."),
  approvers: v.exactOptional(texts("The users who approved it, if there are several.")),
  stoppedBy: v.exactOptional(text("The user who stopped it.")),
  pending: v.exactOptional(pendingChangeSchema),
  startedAt: timestamp("When the run was queued."),
  endedAt: optionalTimestamp("When the run ended."),
  after: optionalText("The id of the run that resumed this one or rolled it back."),
};

export const runRowSchema = describe(v.object(rowEntries), "The summary of a run.");

export const cellStateSchema = describe(
  v.picklist(["to-come", "now", "done", "failed"]),
  "The state of a phase on a node: pending, in progress, done or failed.",
);

const cellSchema = v.object({
  state: cellStateSchema,
  text: text("The current or last step."),
  seconds: describe(v.nullable(v.number()), "The duration."),
});

const quorumSchema = v.object({
  members: count("The number of etcd members."),
  healthy: count("The number of healthy members."),
  needed: count("The number of members that form a quorum."),
});

const verificationSchema = v.object({
  node: v.string(),
  subject: text("The endpoint or process that is verified."),
  was: text("The old serial number; empty if unknown."),
  wasEnds: optionalTimestamp("The old expiry."),
  is: text("The new serial number; empty if unknown."),
  isEnds: optionalTimestamp("The new expiry."),
  outcome: describe(v.picklist(["proved", "failed", "to-come"]), "Verified, failed or pending."),
});

const logEntrySchema = v.object({
  at: timestamp("The time of the entry."),
  phase: text("The id of the phase."),
  label: text("The name of the phase, as the command line prints it."),
  text: v.string(),
});

export const runViewSchema = describe(
  v.object({
    ...rowEntries,
    plan: optionalText("The id of the plan."),
    phases: texts("The names of the phases."),
    nodes: describe(
      v.array(v.object({ node: v.string(), cells: v.array(cellSchema) })),
      "The progress of each node, with one cell for each of `phases`.",
    ),
    quorum: describe(v.nullable(quorumSchema), "The state of etcd; null if unknown or not affected."),
    proofs: describe(v.array(verificationSchema), "The checks that the new certificates are in use."),
    log: v.array(logEntrySchema),
    next: texts("The errors and recommended actions as lines of text; empty after a success."),
    actions: describe(v.array(shownActionSchema), "The content of `next` as a list of actions."),
    canStop: flag("Whether the run can be stopped."),
    stop: optionalText(
      "The command that stops the run after its current step; null if it is queued or stopping.",
    ),
    host: optionalText(
      "The host of the run's process, on which `stop` has to be executed; null if it is queued.",
    ),
    resume: optionalText("The command that resumes the run; null unless it was interrupted."),
    dependants: v.exactOptional(dependantsSchema),
    requiredApprovals: count("The number of different users who must request a rollback."),
    undoRisk: v.exactOptional(
      text(
        "What a rollback would break. The request has to accept it with `allowed=true` for a finished rotation, or if several approvals are required.",
      ),
    ),
    undo: optionalText("The command that rolls the run back; null if that is not possible."),
  }),
  "The details of a run.",
);
