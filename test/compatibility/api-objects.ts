// Stores the objects of a namespace as JSON, and restores them with their UIDs, which plans and journals refer to.
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import type { RealApiServer } from "../support/api-server.ts";

/** By the key in etcd, below `/registry/`. */
export type StoredObjects = Readonly<Record<string, Json>>;

/** The API version, kind and resource, and the prefix of the keys if it is not the resource. */
const kinds = [
  ["v1", "Namespace", "namespaces"],
  ["admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "validatingwebhookconfigurations"],
  ["v1", "Secret", "secrets"],
  ["v1", "Service", "services", "services/specs"],
  ["v1", "Pod", "pods"],
  ["apps/v1", "Deployment", "deployments"],
] as const;

/** Returns the objects in the namespace, and the cluster-scoped ones that have its name. */
export async function dumpObjects(client: KubeClient, wanted: string): Promise<StoredObjects> {
  const stored: Record<string, Json> = {};
  for (const [apiVersion, kind, resource, prefix = resource] of kinds)
    for (const item of (
      await client.list(`/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/${resource}`)
    ).items) {
      const { resourceVersion: _, ...metadata } = objectOrEmpty(item["metadata"]);
      const path = [metadata["namespace"] ?? [], metadata["name"]].flat().map(stringOrEmpty);
      if (path[0] === wanted) stored[[prefix, ...path].join("/")] = { ...item, apiVersion, kind, metadata };
    }
  return stored;
}

/** Replaces the namespace's objects. They are written to etcd, because the API would assign new UIDs. */
export async function loadObjects(
  { api, client }: { readonly api: RealApiServer; readonly client: KubeClient },
  namespace: string,
  objects: StoredObjects,
): Promise<void> {
  const send = async (verb: string, fields: Readonly<Record<string, string>>): Promise<void> => {
    const encoded = Object.entries(fields).map(([name, value]) => [
      name,
      Buffer.from(value).toString("base64"),
    ]);
    const body = JSON.stringify(Object.fromEntries(encoded));
    const response = await fetch(`http://127.0.0.1:${api.etcdPort}/v3/kv/${verb}`, { method: "POST", body });
    const reply = await response.text();
    if (!response.ok) throw new Error(`etcd refused ${verb}: ${reply}`);
  };
  for (const key of Object.keys(await dumpObjects(client, namespace)))
    if (!(key in objects)) await send("deleterange", { key: `/registry/${key}` });
  for (const [key, object] of Object.entries(objects))
    await send("put", { key: `/registry/${key}`, value: JSON.stringify(object) });
}
