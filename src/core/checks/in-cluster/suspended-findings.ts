// Finds the webhooks that a repair has suspended and not restored. The mark is in the cluster, so every operator sees it. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { formatObjectName, isSameObject, type ObjectRef } from "../../model/cluster/api-object.ts";
import { formatRepairTarget, repairTargetFor } from "../../model/cluster/in-cluster.ts";
import { distinctBy } from "../../model/distinct.ts";
import { type Suspension, suspensionAnnotation } from "../../model/plan/repair.ts";
import type { Caller } from "./facts.ts";
import { objectFindingFactory } from "./object-finding.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A repair set the failure policy of these entries to `Ignore`, and has not restored it. */
    "webhook-suspended": {
      readonly object: ObjectRef;
      readonly run: string;
      readonly webhooks: readonly { readonly name: string; readonly index: number }[];
    };
  }
}

export function suspendedFindings(callers: readonly Caller[]): readonly AnyFinding[] {
  const inScope = callers.filter(({ isInScope }) => isInScope);
  return distinctBy(inScope, ({ ref }) => formatObjectName(ref.object)).flatMap(({ ref, metadata }) => {
    const { object } = ref;
    const suspension = parseSuspension(metadata.annotations[suspensionAnnotation]);
    if (suspension === null) return [];
    const webhooks = callers.flatMap(({ ref: { object: own, webhook: name }, admission }) => {
      const isMarked = name !== null && isSameObject(own, object) && suspension.webhooks.includes(name);
      return isMarked && admission?.failurePolicy === "Ignore" ? [{ name, index: admission.index }] : [];
    });
    if (webhooks.length === 0) return [];
    const report = objectFindingFactory(formatRepairTarget(repairTargetFor(ref)), object);
    return report("webhook-suspended", "warning", { object, run: suspension.run, webhooks });
  });
}

/** Returns null for a value that Perennial did not write. */
function parseSuspension(text: string | undefined): Suspension | null {
  if (text === undefined) return null;
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== "object" || value === null || !("run" in value && "webhooks" in value)) return null;
    const { run, webhooks } = value;
    if (typeof run !== "string" || !Array.isArray(webhooks)) return null;
    return { run, webhooks: webhooks.filter((name) => typeof name === "string") };
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}
