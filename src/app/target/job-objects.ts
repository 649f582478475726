// Creates the objects of a renewal Job in the cluster that hosts a control plane.
import type { Json } from "../../core/model/untrusted-json.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { parseAnyObject } from "../../drivers/kubernetes/resources/any-object.ts";

/** Creates or patches the objects in the given order. Existing Secrets, ServiceAccounts and Jobs are left unchanged. */
export async function applyObjects(client: KubeClient, objects: readonly Json[]): Promise<void> {
  for (const object of objects) {
    const collection = collectionFor(object);
    const path = `${collection}/${metadataName(object)}`;
    if ((await client.get(path)) === null) await client.create(collection, object);
    else if (!["Secret", "ServiceAccount", "Job"].includes(parseAnyObject(object).kind))
      await client.patch(path, object);
  }
}

/**
 * Returns the API path of the collection that contains an object.
 * The resource name is assumed to be the regular plural of the kind, which is true for every kind that Perennial generates.
 */
export function collectionFor(object: Json): string {
  const { apiVersion, kind, metadata } = parseAnyObject(object);
  const root = apiVersion.includes("/") ? "/apis" : "/api";
  return `${root}/${apiVersion}/namespaces/${metadata.namespace}/${kind.toLowerCase()}s`;
}

export function metadataName(object: Json): string {
  return parseAnyObject(object).metadata.name;
}
