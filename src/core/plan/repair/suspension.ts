// Builds the JSON patches that make webhooks fail open during a repair, and fail closed again. The annotation that marks a
// suspension changes in the same write as the failure policy, so the object alone shows whether a run has suspended it.
import { distinct } from "../../model/distinct.ts";
import { type EditObjectStep, type Suspension, suspensionAnnotation } from "../../model/repair.ts";
import type { RunId } from "../../model/run.ts";
import {
  arrayOrEmpty,
  isObject,
  type Json,
  objectOrEmpty,
  stringOrEmpty,
  tryParseJsonBytes,
} from "../../model/untrusted-json.ts";
import { isPlannedObject, readValues, toPatch } from "./object-values.ts";

const annotationPointer = `/metadata/annotations/${suspensionAnnotation.replace("/", "~1")}`;

function readSuspension({ metadata }: Json): Suspension {
  const text = stringOrEmpty(objectOrEmpty(objectOrEmpty(metadata)["annotations"])[suspensionAnnotation]);
  const { run, webhooks } = objectOrEmpty(tryParseJsonBytes(Buffer.from(text)));
  return { run: stringOrEmpty(run), webhooks: arrayOrEmpty(webhooks).map(stringOrEmpty) };
}

function listWebhooks({ edits }: EditObjectStep): readonly string[] {
  return edits.flatMap(({ webhook }) => webhook ?? []);
}

function annotate(suspension: Suspension): Json {
  return suspension.webhooks.length === 0
    ? { op: "remove", path: annotationPointer }
    : { op: "add", path: annotationPointer, value: JSON.stringify(suspension) };
}

/**
 * Returns the patch that suspends a step's webhooks. It is empty if the run has already suspended them, and null if another
 * client has replaced the object or changed a failure policy.
 */
export function toSuspendPatch(
  step: EditObjectStep,
  object: Json | null,
  run: RunId,
): readonly Json[] | null {
  const policies = readValues(step, object);
  if (policies === null || object === null) return null;
  const [marked, names] = [readSuspension(object), listWebhooks(step)];
  const isOwn = (index: number): boolean =>
    marked.run === run && marked.webhooks.includes(names[index] ?? "");
  if (policies.some((policy, index) => policy !== "Fail" && !isOwn(index))) return null;
  if (!policies.includes("Fail")) return [];
  const hasAnnotations = isObject(objectOrEmpty(object["metadata"])["annotations"]);
  return [
    ...toPatch(
      step,
      names.map(() => "Ignore"),
    ),
    ...(hasAnnotations ? [] : [{ op: "add", path: "/metadata/annotations", value: {} }]),
    annotate({ run, webhooks: distinct([...marked.webhooks, ...names]) }),
  ];
}

/**
 * Returns the patch that ends a run's suspension of a step's webhooks; empty if there is none. The webhooks are found by name.
 * With `isKnown`, the run knows that it suspended them, so they are restored even if another client removed the annotation.
 */
export function toUnsuspendPatch(
  step: EditObjectStep,
  object: Json | null,
  { run, isKnown }: { readonly run: RunId; readonly isKnown: boolean },
): readonly Json[] {
  if (!isPlannedObject(object, step)) return [];
  const marked = readSuspension(object);
  const own = listWebhooks(step).filter((name) => marked.run === run && marked.webhooks.includes(name));
  const names = isKnown ? listWebhooks(step) : own;
  const policies = arrayOrEmpty(object["webhooks"])
    .map(objectOrEmpty)
    .flatMap(({ name, failurePolicy }, index) =>
      names.includes(stringOrEmpty(name)) && failurePolicy === "Ignore"
        ? [{ op: "add", path: `/webhooks/${index}/failurePolicy`, value: "Fail" }]
        : [],
    );
  const others = marked.webhooks.filter((name) => !own.includes(name));
  return own.length === 0 ? policies : [...policies, annotate({ run, webhooks: others })];
}

/** Returns the patch with which an operator can end a suspension by hand. */
export function toManualUnsuspendPatch(step: EditObjectStep): readonly Json[] {
  return [
    ...toPatch(
      step,
      step.edits.map(() => "Fail"),
    ),
    { op: "remove", path: annotationPointer },
  ];
}
