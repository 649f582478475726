// Writes the trusted CAs to the bundles of applications, and reissues the certificates in their Secrets.
import {
  describeHeld,
  formatCopyName,
  listRotatedCas,
  planCopyUpdate,
  type RotatedCa,
} from "../../../core/checks/key-rotation/api-bundles.ts";
import {
  beginChanges,
  beginObjectChange,
  type ObjectChange,
  type Timeline,
} from "../../../core/checks/key-rotation/api-timeline.ts";
import { listLoadedObjects } from "../../../core/checks/key-rotation/pod-credentials.ts";
import { type ApiObject, type Field, withFields } from "../../../core/model/cluster/api-object.ts";
import { reissueFields } from "../../../core/plan/copies/reissue.ts";
import { selectLeaves, planChainRemoval } from "../../../core/plan/rotation/secret-leaves.ts";
import { currentApi } from "../api/current-api.ts";
import type { ObjectEdit } from "../api/write-objects.ts";
import { backdateMs, newSerial } from "../files/issuing.ts";
import {
  findPending,
  type KeyContext,
  type Pending,
  replaceFields,
  reconcile,
  storeTimeline,
  updateObjects,
} from "./key-context.ts";
import { readPods, scanCopies } from "./read-api.ts";
import { clusterInfo } from "./system-bundles.ts";

interface CopyUpdate {
  readonly name: string;
  readonly edit: ObjectEdit;
  readonly changes: readonly ObjectChange[];
}

/** An object whose update the API forbids is left as it is, and remains a dependant. */
export async function updateOtherCopies(context: KeyContext): Promise<void> {
  const { policy } = context.keys;
  const cas = listRotatedCas(policy.states);
  if (cas.length === 0) return;
  const skipped = new Set([...policy.ignored, formatCopyName(clusterInfo)]);
  await reconcile(context, "configmaps, secrets", async (own, api) => {
    const objects: ApiObject[] = [];
    await scanCopies(api, (object) => {
      if (object.isPublished || skipped.has(formatCopyName(object.ref))) return;
      if (describeHeld(object, cas).length > 0) objects.push(object);
    });
    const updates = (await Promise.all(objects.map((object) => composeUpdate(own, object, cas)))).flat();
    return updates.length === 0 ? null : write(own, updates);
  });
}

async function write(context: KeyContext, updates: readonly CopyUpdate[]): Promise<Pending | null> {
  const { record, states } = context.keys.policy;
  const { pods, timeline } = await readPods(currentApi(context), context.keys.policy);
  const loaded = new Set(pods.flatMap(listLoadedObjects));
  const begun = beginChanges(timeline, record.id, states, { isCaBehind: false, resigning: [] });
  const mark = (all: readonly CopyUpdate[]): Timeline | null =>
    begun &&
    all
      .filter(({ name }) => loaded.has(name))
      .flatMap(({ name, changes }) => changes.map((change) => ({ name, change })))
      .reduce((marked, { name, change }) => beginObjectChange(marked, change, [name]), begun);
  // Store the intent first, so that the pods are still restarted if this process is killed.
  await storeTimeline(context, mark(updates));
  const results = await updateObjects(
    context,
    updates.map(({ edit }) => edit),
  );
  const allowed = updates
    .map((update, index) => ({ ...update, result: results[index] }))
    .filter(
      ({ result }) => result?.outcome !== "denied" || ![400, 403, 422].includes(result.error.params.status),
    );
  await storeTimeline(context, mark(allowed));
  return allowed.flatMap(({ edit, result }) => findPending(edit.object, result) ?? [])[0] ?? null;
}

async function composeUpdate(
  context: KeyContext,
  object: ApiObject,
  cas: readonly RotatedCa[],
): Promise<readonly CopyUpdate[]> {
  const changes = new Set<ObjectChange>();
  let next = object;
  const apply = (change: ObjectChange, fields: readonly Field[]): void => {
    if (fields.length > 0) changes.add(change);
    next = withFields(next, fields);
  };
  for (const ca of cas) {
    apply(ca.trusted.length > 1 ? "extended" : "pruned", planCopyUpdate(next, [ca]));
    // With `--revoke-now`, pods may trust only the old CA after `distrust`.
    if (!context.keys.policy.record.revokesNow) apply("pruned", planChainRemoval(next, ca));
    apply("reissued", await reissue(context, next, ca));
  }
  const fields = next.fields.filter((field) => !object.fields.includes(field));
  if (fields.length === 0) return [];
  return [{ name: formatCopyName(object.ref), edit: replaceFields(object, fields), changes: [...changes] }];
}

/** The certificates get new keys, because the old ones may have leaked, but no later expiry date. */
async function reissue(
  { keys, ports }: KeyContext,
  object: ApiObject,
  ca: RotatedCa,
): Promise<readonly Field[]> {
  const at = ports.clock.now();
  const due = selectLeaves(object, { policy: keys.policy, ca, at });
  const issuerKey = keys.privateKey(ca.name, ca.signs);
  if (due.length === 0 || issuerKey === null) return [];
  const leaves = await Promise.all(
    due.map(async (leaf) => ({
      leaf,
      key: await ports.keys.generate(leaf.keySpec),
      serial: newSerial(ports.randomness),
    })),
  );
  return reissueFields(object, {
    issuer: ca[ca.signs],
    issuerKey,
    leaves,
    notBefore: at - backdateMs,
    notAfter: Math.max(...due.map(({ certificate }) => certificate.notAfter)),
    chain: ca.signs === "new" ? ca.cross : undefined,
  });
}
