// Updates the two ConfigMaps of Kubernetes whose CA certificates no controller removes or replaces.
import {
  formatCopyName,
  holdsTrusted,
  listHeld,
  listRotatedCas,
  type RotatedCa,
  withTrusted,
} from "../../../core/checks/key-rotation/api-bundles.ts";
import type { ApiObject, Field, ObjectRef } from "../../../core/model/cluster/api-object.ts";
import type { RotatedKeyName } from "../../../core/model/plan/key-rotation.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { sleepFor } from "../../ports/poll.ts";
import {
  findPending,
  type KeyContext,
  type Pending,
  replaceFields,
  reconcile,
  updateObjects,
} from "./key-context.ts";

const configMaps = { group: "", version: "v1", resource: "configmaps" };
export const clusterInfo: ObjectRef = { ...configMaps, namespace: "kube-public", name: "cluster-info" };
const authentication: ObjectRef = {
  ...configMaps,
  namespace: "kube-system",
  name: "extension-apiserver-authentication",
};
const authenticationFields: Partial<Record<RotatedKeyName, string>> = {
  ca: "/data/client-ca-file",
  "front-proxy-ca": "/data/requestheader-client-ca-file",
};
/** How long a pruned CA must stay absent. An API server that still trusts it adds it again as soon as it sees the change. */
const settleMs = 1500;

async function update(
  context: KeyContext,
  object: ApiObject,
  fields: readonly Field[],
): Promise<Pending | null> {
  if (fields.length === 0) return null;
  return findPending(object.ref, (await updateObjects(context, [replaceFields(object, fields)]))[0]);
}

/** Writes the trusted CAs to `cluster-info`, the signer first, and waits until it is signed for every bootstrap token. */
export async function updateClusterInfo(context: KeyContext): Promise<void> {
  const { states, ignored } = context.keys.policy;
  const ca = listRotatedCas(states).find(({ name }) => name === "ca");
  const what = formatCopyName(clusterInfo);
  if (ca === undefined || ignored.includes(what)) return;
  await reconcile(context, what, async (own, api) => {
    const object = await api.read(clusterInfo);
    if (object === null) return null;
    const due = object.fields.filter(
      (field) => !["", ca.trusted.join()].includes(listHeld(field, ca).join()),
    );
    const pending = await update(
      own,
      object,
      due.map((field) => withTrusted(field, ca)),
    );
    if (pending !== null || (await api.isClusterInfoSigned())) return pending;
    return { what, reason: makeReason("not-signed-by-controller") };
  });
}

/** Waits until `extension-apiserver-authentication` has the trusted CAs, and removes the others, which API servers never do. */
export async function updateAuthentication(context: KeyContext): Promise<void> {
  const { states, ignored } = context.keys.policy;
  const cas = listRotatedCas(states).filter(({ name }) => name in authenticationFields);
  const what = formatCopyName(authentication);
  if (cas.length === 0 || ignored.includes(what)) return;
  const listBehind = (object: ApiObject | null): readonly { field: Field; ca: RotatedCa }[] =>
    cas.flatMap((ca) =>
      (object?.fields ?? [])
        .filter((field) => field.pointer === authenticationFields[ca.name] && !holdsTrusted(field, ca))
        .map((field) => ({ field, ca })),
    );
  await reconcile(context, what, async (own, api) => {
    const object = await api.read(authentication);
    const behind = listBehind(object);
    if (object === null || behind.length === 0) return null;
    if (behind.some(({ field, ca }) => ca.trusted.some((age) => !listHeld(field, ca).includes(age))))
      return { what, reason: makeReason("trusted-ca-not-added") };
    const pending = await update(
      own,
      object,
      behind.map(({ field, ca }) => withTrusted(field, ca)),
    );
    if (pending !== null) return pending;
    await sleepFor({ kind: "api-object", subject: what }, api.timer, settleMs, context.signal);
    if (listBehind(await api.read(authentication)).length === 0) return null;
    return { what, reason: makeReason("removed-ca-returns") };
  });
}
