// Retries and journals the work of a key rotation on the Kubernetes API, whose servers may restart meanwhile.
import { formatCopyName } from "../../../core/checks/key-rotation/api-bundles.ts";
import { parseTimeline, type Timeline } from "../../../core/checks/key-rotation/api-timeline.ts";
import {
  type ApiObject,
  type Field,
  formatObjectName,
  type ObjectName,
} from "../../../core/model/cluster/api-object.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError } from "../../../core/model/errors.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import { canonicalJson } from "../../../core/plan/common/digest.ts";
import type { ClusterApi } from "../../ports/cluster-api.ts";
import type { RotatedKeys } from "../../ports/key-objects.ts";
import type { RunContext } from "../../run/run-context.ts";
import { pollApi } from "../../stages/poll-api.ts";
import { currentStage } from "../../stages/stage-context.ts";
import { type ObjectEdit, writeObjects, type WriteResult } from "../api/write-objects.ts";

export type KeyContext = RunContext & { readonly keys: RotatedKeys };

/** An object that has not reached its state yet. */
export interface Pending {
  readonly what: string;
  readonly reason: Reason;
}

const pollMs = 250;

/**
 * Repeats `attempt` until it returns null, and reconnects after each API error.
 * @throws AppError `rotation-refused` if the stage's timeout expires after the first failure
 */
export async function reconcile(
  context: KeyContext,
  what: string,
  attempt: (context: KeyContext, api: ClusterApi) => Promise<Pending | null>,
): Promise<void> {
  const { definition, api: current } = currentStage(context);
  const outcome = await pollApi(context, (api) => attempt({ ...context, stage: { definition, api } }, api), {
    ...definition,
    api: current,
    intervalMs: (_, progress) => pollMs * Math.min(progress.attempt, 4),
    until: (pending) => pending === null,
    nameObject: (pending) => pending?.what,
  });
  const pending = "error" in outcome ? { what, reason: toFailureReason(outcome.error) } : outcome.value;
  if (pending !== null) throw new AppError("rotation-refused", { why: "api", ...pending });
}

export function buildEdit(
  { ref, resourceVersion }: Pick<ApiObject, "ref" | "resourceVersion">,
  fields: ObjectEdit["fields"],
): ObjectEdit {
  return { step: `cluster/update/${formatObjectName(ref)}`, object: ref, resourceVersion, fields };
}

export function replaceFields(object: ApiObject, fields: readonly Field[]): ObjectEdit {
  const readOld = (pointer: string): string | null =>
    object.fields.find((one) => one.pointer === pointer)?.value ?? null;
  return buildEdit(
    object,
    fields.map(({ pointer, value }) => ({ pointer, old: readOld(pointer), new: value })),
  );
}

/** Writes and reports the edits. */
export async function updateObjects(
  context: RunContext,
  edits: readonly ObjectEdit[],
): Promise<readonly WriteResult[]> {
  if (edits.length === 0) return [];
  const results = await writeObjects(context, edits);
  for (const [index, { object }] of edits.entries())
    if (results[index]?.outcome === "written") context.emit({ type: "object-updated", object, reason: null });
  return results;
}

/** Returns why a write must be repeated, or null if it succeeded. */
export function findPending(object: ObjectName, result: WriteResult | undefined): Pending | null {
  if (result?.outcome === "written") return null;
  const reason = result?.outcome === "denied" ? toFailureReason(result.error) : makeReason("keeps-changing");
  return { what: formatCopyName(object), reason };
}

/** Stores the timeline, or removes it if it is null. */
export function storeTimeline(context: KeyContext, timeline: Timeline | null): Promise<void> {
  return reconcile(context, "namespace/kube-system", async (own, api) => {
    const field = await api.readTimeline();
    if (
      canonicalJson(parseTimeline(field.value ?? "", own.keys.policy.record.id)) === canonicalJson(timeline)
    )
      return null;
    const change = { pointer: field.pointer, old: field.value, new: timeline && JSON.stringify(timeline) };
    return findPending(field.ref, (await writeObjects(own, [buildEdit(field, [change])]))[0]);
  });
}
