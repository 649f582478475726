// The schemas of the approvals of a change.
import * as v from "valibot";
import { count, describe, optionalText, text, timestamp } from "./common.ts";

export const approvalsSchema = describe(
  v.object({
    required: count("The number of different users who must approve the same start."),
    count: count("The largest number of users who agree on a start."),
    given: v.array(
      v.object({
        by: v.string(),
        at: timestamp("When the user approved."),
        start: text("The approved start."),
      }),
    ),
  }),
  "Absent if one approval is enough.",
);

export const pendingChangeSchema = describe(
  v.object({
    kind: v.picklist(["plan", "resume", "rollback"]),
    id: optionalText("The id of the plan or the run; null for a run that was started from the command line."),
    title: text("What the change does."),
    approvals: approvalsSchema,
  }),
  "A change that a user has approved, and that needs another approval.",
);
