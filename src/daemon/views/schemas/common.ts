// Schemas that several API documents share.
import * as v from "valibot";

/** Adds the description that the OpenAPI document shows. */
export function describe<Schema extends v.GenericSchema>(schema: Schema, description: string) {
  return v.pipe(schema, v.description<v.InferOutput<Schema>, string>(description));
}

export const text = (description: string) => describe(v.string(), description);
export const optionalText = (description: string) => describe(v.nullable(v.string()), description);
export const texts = (description: string) => describe(v.array(v.string()), description);
export const count = (description: string) => describe(v.number(), description);
export const flag = (description: string) => describe(v.boolean(), description);

const timestampUnit = "In milliseconds since the Unix epoch.";
export const timestamp = (description: string) => describe(v.number(), `${description} ${timestampUnit}`);
export const optionalTimestamp = (description: string) =>
  describe(v.nullable(v.number()), `${description} ${timestampUnit}`);

export const legacyStatusSchema = describe(
  v.picklist(["down", "due", "running", "unreachable", "well"]),
  "The status in the terms of release 0.1. New clients should use `status`.",
);

export const clusterStatusSchema = describe(
  v.picklist(["down", "due", "running", "unreachable", "invalid", "unknown", "stale", "healthy"]),
  [
    "The status of a cluster.",
    "`down`: the control plane is failing.",
    "`due`: an approval or another action is required.",
    "`running`: a run is in progress.",
    "`unreachable`: the cluster, one of its nodes or its webhooks could not be scanned.",
    "`invalid`: the cluster file cannot be used.",
    "`unknown`: the cluster has not been scanned yet.",
    "`stale`: the last scan found no problem, but is too old or predates a change.",
    "`healthy`: no action is needed.",
  ].join(" "),
);

export const shownActionSchema = describe(
  v.object({
    text: text("What to do."),
    command: v.exactOptional(text("A shell command that can be pasted.")),
    code: v.exactOptional(text("Identifies the action.")),
    params: v.exactOptional(describe(v.unknown(), "The values in the text.")),
    runOn: v.exactOptional(describe(v.unknown(), "Where to run the command.")),
  }),
  "A recommended action. Those of findings and errors also have the fields of `actions[]` in the JSON output of the command line.",
);

export const problemSchema = describe(
  v.object({
    error: text("What failed."),
    hint: text("How to resolve it; may be empty."),
    actions: v.exactOptional(describe(v.array(shownActionSchema), "The advice of `hint` as a list.")),
  }),
  "The body of a response with a 4xx or 5xx status.",
);

export const changeSchema = describe(
  v.object({
    kind: describe(
      v.picklist(["cluster", "plan", "run", "history", "all"]),
      "The kind of document. `all` means that the client missed events and has to reload everything.",
    ),
    id: text("The id of the document; empty for `all`."),
  }),
  "An event that reports that a document has changed.",
);
