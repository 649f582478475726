// Validates the repair in a plan. A digest shows that a plan is unchanged, but not that Perennial wrote it.
import { formatObjectName, formatResource, isSameObject } from "../../model/cluster/api-object.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { type EditObjectStep, isRepairStep, type Repair, type RepairStep } from "../../model/plan/repair.ts";
import { makeReason, type Reason } from "../../model/reason.ts";
import { arrayOrEmpty, objectOrEmpty } from "../../model/untrusted-json.ts";
import { findInvalidField } from "./repair-schema.ts";

export interface RepairDefect {
  /** A step ID, an object, or a path in the plan. */
  readonly path: string;
  readonly reason: Reason;
}

/** Returns the first defect of a plan's repair, or null. A plan without a repair must not have its steps. */
export function findRepairDefect(plan: Pick<Plan, "phases" | "repair">): RepairDefect | null {
  if (plan.repair === undefined) {
    const steps = plan.phases
      .flatMap((phase) => arrayOrEmpty(objectOrEmpty(phase)["nodes"]))
      .flatMap((node) => arrayOrEmpty(objectOrEmpty(node)["steps"]));
    const hasRepairStep = steps.some((step) => isRepairStep({ kind: String(objectOrEmpty(step)["kind"]) }));
    return hasRepairStep
      ? { path: "phases", reason: makeReason("field-missing", { field: "repair" }) }
      : null;
  }
  const invalid = findInvalidField(plan);
  if (invalid !== null) return { path: invalid, reason: makeReason("field-invalid") };
  const steps = plan.phases.flatMap(({ nodes }) =>
    nodes.flatMap((node) => node.steps.filter((step) => isRepairStep(step))),
  );
  for (const step of steps) {
    const defect = step.kind === "edit-object" ? findEditDefect(step, steps, plan.repair) : null;
    if (defect !== null) return defect;
  }
  return null;
}

const webhookBundle = /^\/webhooks\/\d+\/clientConfig\/caBundle$/;
const bundlePointers: Readonly<Record<string, RegExp>> = {
  "validatingwebhookconfigurations.admissionregistration.k8s.io": webhookBundle,
  "mutatingwebhookconfigurations.admissionregistration.k8s.io": webhookBundle,
  "customresourcedefinitions.apiextensions.k8s.io": /^\/spec\/conversion\/webhook\/clientConfig\/caBundle$/,
  "apiservices.apiregistration.k8s.io": /^\/spec\/caBundle$/,
};

/** Returns the fields that a step may write. */
function findAllowedPointers({ purpose, object }: EditObjectStep): RegExp | undefined {
  const resource = formatResource(object);
  if (purpose === "write-secret") return resource === "secrets" ? /^\/data\/[\w.-]+$/ : undefined;
  if (purpose === "add-ca" || purpose === "remove-ca") return bundlePointers[resource];
  return bundlePointers[resource] === webhookBundle ? /^\/webhooks\/\d+\/failurePolicy$/ : undefined;
}

function findEditDefect(
  step: EditObjectStep,
  steps: readonly RepairStep[],
  { guards }: Repair,
): RepairDefect | null {
  const { id: path, purpose, object, edits } = step;
  const [before, after] = [steps.slice(0, steps.indexOf(step)), steps.slice(steps.indexOf(step) + 1)];
  const outputs = edits.flatMap(({ value }) => value.filter((part) => "step" in part));
  const leaksKey = purpose !== "write-secret" && outputs.some(({ output }) => output === "key");
  const isAllowed = edits.every(
    ({ pointer, webhook }) =>
      findAllowedPointers(step)?.test(pointer) === true &&
      pointer.startsWith("/webhooks/") === (webhook !== null),
  );
  if (leaksKey || !isAllowed) return { path, reason: makeReason("field-not-writable") };
  const guard = guards.find((one) => isSameObject(one.object, object) && one.uid === step.uid);
  if (!edits.every(({ pointer }) => guard?.fields.some((field) => field.pointer === pointer)))
    return { path: formatObjectName(object), reason: makeReason("guard-missing") };
  const unissued = outputs.find(
    (part) => !before.some(({ kind, id }) => kind === "issue-serving" && id === part.step),
  );
  if (unissued !== undefined)
    return { path, reason: makeReason("issue-step-missing", { name: unissued.step }) };
  const isLeftSuspended = purpose === "suspend" && findUnsuspend(step, after) === undefined;
  return isLeftSuspended ? { path, reason: makeReason("field-missing", { field: "unsuspend" }) } : null;
}

/** Returns the step that ends a suspension. */
export function findUnsuspend(
  suspend: EditObjectStep,
  steps: readonly RepairStep[],
): EditObjectStep | undefined {
  const webhooks = ({ edits }: EditObjectStep): string =>
    edits
      .map(({ webhook }) => webhook ?? "")
      .toSorted()
      .join();
  return steps.find(
    (step): step is EditObjectStep =>
      step.kind === "edit-object" &&
      step.purpose === "unsuspend" &&
      isSameObject(step.object, suspend.object) &&
      webhooks(step) === webhooks(suspend),
  );
}
