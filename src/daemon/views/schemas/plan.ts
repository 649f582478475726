// The schemas of plans and approvals.
import * as v from "valibot";
import { approvalsSchema } from "./approvals.ts";
import {
  describe,
  flag,
  optionalText,
  optionalTimestamp,
  shownActionSchema,
  text,
  texts,
  timestamp,
} from "./common.ts";
import { dependantsSchema, operationNameSchema } from "./operation.ts";

export const planStateSchema = describe(
  v.picklist(["waiting", "approved", "rejected", "running", "done", "failed", "stale"]),
  "The state of a plan. A `stale` plan no longer matches its cluster and cannot be approved.",
);

const rowEntries = {
  id: text("The id of the plan, derived from its cluster and digest."),
  digest: text("The digest as the command line prints it: `sha256:…`."),
  cluster: text("The id of the cluster."),
  state: planStateSchema,
  operation: v.exactOptional(operationNameSchema),
  title: text("What the plan does."),
  api: text("How the run affects the Kubernetes API."),
  madeAt: timestamp("When the plan was created."),
  latestStart: optionalTimestamp("The latest start that prevents an expiry; null if there is none."),
  approvals: v.exactOptional(approvalsSchema),
};

export const planRowSchema = describe(v.object(rowEntries), "The summary of a plan.");

export const startOptionSchema = describe(
  v.object({
    id: text("The value for `start` in an approval: `now`, or the start of a maintenance window."),
    label: text("The time, in the daemon's time zone."),
  }),
  "A time at which the run can start.",
);

export const planViewSchema = describe(
  v.object({
    ...rowEntries,
    staysExpired: describe(
      v.nullable(v.object({ text: v.string(), actions: v.array(shownActionSchema) })),
      "The expired certificates that the plan does not renew, and how to renew them; null if there are none.",
    ),
    lead: text("The nodes that are changed, and in which order."),
    facts: describe(
      v.array(v.object({ label: v.string(), text: v.string() })),
      "The effects of the run, and what happens if a step fails.",
    ),
    steps: describe(v.array(v.object({ phase: v.string(), text: v.string() })), "The steps on the nodes."),
    stages: describe(
      v.array(v.object({ title: v.string(), lines: texts("The preview. Indentation shows nesting.") })),
      "The later stages, which change Kubernetes API objects.",
    ),
    changes: describe(
      v.array(
        v.object({
          name: text("The name of the certificate."),
          nodes: texts("The nodes on which it is replaced."),
          path: text("The path of its file."),
          was: optionalTimestamp("Its current expiry; null if unknown."),
        }),
      ),
      "The certificates that are replaced.",
    ),
    dependants: v.exactOptional(dependantsSchema),
    needsAdmin: v.exactOptional(flag("True if only an administrator can approve the plan.")),
    starts: v.array(startOptionSchema),
    mustAllow: optionalText("A risk that the approval has to accept with `allowed`; null if there is none."),
    printed: text("The plan as the command line prints it."),
    command: text("The equivalent command."),
    answeredBy: optionalText("Who approved or rejected the plan."),
    answeredAt: optionalTimestamp("When the plan was approved or rejected."),
    isAutomatic: flag(
      "True if the renewal policy approved the plan. A user can still approve it to start earlier.",
    ),
    rejection: describe(
      v.nullable(v.object({ reason: v.string(), until: timestamp("When the rejection expires.") })),
      "Null unless the plan is rejected.",
    ),
    run: optionalText("The id of the plan's latest run."),
  }),
  "The details of a plan.",
);

export const approvalRequestSchema = describe(
  v.object({
    start: text("The `id` of one of the plan's `starts`."),
    ticket: text("A change ticket, which is recorded in the history and the journal; may be empty."),
    allowed: flag("Accepts the risk in the plan's `mustAllow`."),
  }),
  "The approval of a plan.",
);
