// The schema of the history.
import * as v from "valibot";
import {
  clusterStatusSchema,
  count,
  describe,
  legacyStatusSchema,
  optionalText,
  text,
  texts,
  timestamp,
} from "./common.ts";
import { clusterRowSchema } from "./overview.ts";
import { runStateSchema } from "./run.ts";

export const historyEntrySchema = describe(
  v.object({
    id: count("The id of the entry. Later entries have higher ids."),
    at: timestamp("The time of the event."),
    cluster: text("The id of the cluster."),
    event: v.exactOptional(
      text("The kind of event, such as `approved`, `rejected`, `refused`, `run` or `removed`."),
    ),
    by: v.exactOptional(text("The user who caused the event.")),
    text: text("What happened."),
    more: texts("Further findings that appeared or were resolved at the same time."),
    standing: v.nullable(legacyStatusSchema),
    status: describe(
      v.nullable(clusterStatusSchema),
      "The new status; null if the event is no change of status.",
    ),
    isCritical: clusterRowSchema.entries.isCritical,
    isPartlyChecked: clusterRowSchema.entries.isPartlyChecked,
    outcome: text("The new status or the outcome of the run, as text; may be empty."),
    runState: v.exactOptional(runStateSchema),
    isIncomplete: v.exactOptional(
      describe(v.literal(true), "Set if the run did not change all API objects."),
    ),
    run: optionalText("The id of the run that the entry is about."),
  }),
  "An event in the history.",
);

export const historyPageSchema = describe(
  v.object({
    entries: describe(v.array(historyEntrySchema), "The entries, newest first."),
    before: describe(
      v.nullable(v.number()),
      "The `before` parameter for the next page; null on the last page.",
    ),
  }),
  "A page of the history.",
);
