// Updates the CA certificates in the Kubernetes API objects that the controller-manager does not maintain.
import {
  type ApiObject,
  certificateResources,
  type Field,
  type ObjectRef,
} from "../../../core/model/api-object.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { RotatedKeyName } from "../../../core/model/key-rotation.ts";
import type { Reason } from "../../../core/model/reason.ts";
import { objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import {
  formatCopyName,
  holdsTrusted,
  listHeld,
  planCopyUpdate,
  type RotatedCa,
  withTrusted,
} from "../../../core/policy/key-rotation/api-bundles.ts";
import { isDiscoverySigned } from "../../../core/policy/key-rotation/api-tokens.ts";
import { objectPath, openObjects } from "../../../drivers/kubernetes/objects.ts";
import { type KubeCall, listBootstrapTokens } from "../../../drivers/kubernetes/rotation-objects.ts";
import { type ApiContext, type Pending, retryUntilDone } from "./api-context.ts";

const configMaps = { group: "", version: "v1", resource: "configmaps" };
const clusterInfo: ObjectRef = { ...configMaps, namespace: "kube-public", name: "cluster-info" };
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

const toReplace = ({ pointer, value }: Field) => ({ op: "replace", path: pointer, value });

function pendingObject(ref: ObjectRef, reason: Reason): Pending {
  return { what: formatCopyName(ref), reason };
}

/** Writes the trusted CAs to `cluster-info`, the signer first, and waits until it is signed for every bootstrap token. */
export function alignClusterInfo(context: ApiContext, ca: RotatedCa): Promise<void> {
  const name = formatCopyName(clusterInfo);
  if (context.policy.ignored.includes(name)) return Promise.resolve();
  return retryUntilDone(context, name, async (call) => {
    const objects = openObjects(call.client, call.options);
    const object = await objects.read(clusterInfo);
    if (object === null) return null;
    const due = object.fields.filter(
      (field) => !["", ca.trusted.join()].includes(listHeld(field, ca).join()),
    );
    if (due.length > 0) {
      const fields = due.map((field) => withTrusted(field, ca));
      if (!(await objects.write(object.ref, object.resourceVersion, fields.map(toReplace))))
        return pendingObject(clusterInfo, "another client keeps changing it");
      context.onEvent({ type: "object-updated", name });
    }
    const data = objectOrEmpty((await call.client.get(objectPath(clusterInfo), call.options))?.["data"]);
    const isSigned = [...(await listBootstrapTokens(call))].every(([id, secret]) => {
      const jws = stringOrEmpty(data[`jws-kubeconfig-${id}`]);
      return jws === "" || isDiscoverySigned(stringOrEmpty(data["kubeconfig"]), jws, secret);
    });
    return isSigned ? null : pendingObject(clusterInfo, "kube-controller-manager has not signed it");
  });
}

/** Waits until `extension-apiserver-authentication` has the trusted CAs, and removes the others, which API servers never do. */
export function alignAuthentication(context: ApiContext, cas: readonly RotatedCa[]): Promise<void> {
  const name = formatCopyName(authentication);
  if (context.policy.ignored.includes(name) || !cas.some((ca) => ca.name in authenticationFields))
    return Promise.resolve();
  const listBehind = (object: ApiObject | null): readonly { field: Field; ca: RotatedCa }[] =>
    cas.flatMap((ca) =>
      (object?.fields ?? [])
        .filter((field) => field.pointer === authenticationFields[ca.name] && !holdsTrusted(field, ca))
        .map((field) => ({ field, ca })),
    );
  let isReported = false;
  return retryUntilDone(context, name, async ({ client, options }) => {
    const objects = openObjects(client, options);
    const object = await objects.read(authentication);
    const behind = listBehind(object);
    if (object === null || behind.length === 0) return null;
    if (behind.some(({ field, ca }) => ca.trusted.some((age) => !listHeld(field, ca).includes(age))))
      return pendingObject(authentication, "no API server has added the trusted CA");
    const fields = behind.map(({ field, ca }) => withTrusted(field, ca));
    if (!(await objects.write(object.ref, object.resourceVersion, fields.map(toReplace))))
      return pendingObject(authentication, "another client keeps changing it");
    if (!isReported) context.onEvent({ type: "object-updated", name });
    isReported = true;
    await context.timer.sleep(settleMs, context.signal);
    return listBehind(await objects.read(authentication)).length === 0
      ? null
      : pendingObject(authentication, "an API server keeps adding the removed CA");
  });
}

/** Calls `visit` for each built-in object that holds PEM data. */
export async function scanCopies(
  { client, options }: KubeCall,
  visit: (object: ApiObject) => void,
): Promise<void> {
  const objects = openObjects(client, options);
  await Promise.all(
    certificateResources.map((resource) =>
      objects.scan({ ...resource, namespace: null, name: null }, (object) => {
        if (object.fields.length > 0) visit(object);
      }),
    ),
  );
}

/** Writes the trusted CAs to the other CA bundles. A bundle whose update the API denies is left as it is, and remains a dependant. */
export function alignCopies(context: ApiContext, cas: readonly RotatedCa[]): Promise<void> {
  if (cas.length === 0) return Promise.resolve();
  const skipped = new Set([...context.policy.ignored, formatCopyName(clusterInfo)]);
  return retryUntilDone(context, "configmaps, secrets", async (call) => {
    const updates: { object: ApiObject; fields: readonly Field[] }[] = [];
    await scanCopies(call, (object) => {
      const fields =
        object.isPublished || skipped.has(formatCopyName(object.ref)) ? [] : planCopyUpdate(object, cas);
      if (fields.length > 0) updates.push({ object, fields });
    });
    let pending: Pending | null = null;
    for (const { object, fields } of updates) {
      try {
        if (
          await openObjects(call.client, call.options).write(
            object.ref,
            object.resourceVersion,
            fields.map(toReplace),
          )
        )
          context.onEvent({ type: "object-updated", name: formatCopyName(object.ref) });
        else pending = pendingObject(object.ref, "another client keeps changing it");
      } catch (error) {
        if (!isAppError(error, "api-refused") || ![400, 403, 422].includes(error.params.status)) throw error;
      }
    }
    return pending;
  });
}
