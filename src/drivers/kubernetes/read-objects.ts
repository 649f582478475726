// Reads cluster objects with few requests. Reads in the same turn of the event loop are shared, and lists are cached.
import type { ObjectPath } from "../../core/model/cluster/hosted-path.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Json } from "../../core/model/untrusted-json.ts";
import type { KubeClient } from "./client/client.ts";
import { collectionApiPath, objectApiPath } from "./paths.ts";
import { type DataObject, parseDataObject } from "./resources/data-objects.ts";

export type ObjectKind = Pick<ObjectPath, "namespace" | "kind">;
export type ObjectName = ObjectKind & Pick<ObjectPath, "name">;

/** A Secret, ConfigMap or workload. A workload has no data, and its spec is parsed from `json`. */
export type HostedObject = DataObject & { readonly json: Json };

export interface ObjectReader {
  /** Returns an object, or null if it does not exist. If its kind was listed, the result comes from that cached list. */
  get(object: ObjectName): Promise<HostedObject | null>;
  /** Returns the objects of a kind by name; null if listing them is forbidden. */
  list(kind: ObjectKind): Promise<ReadonlyMap<string, HostedObject> | null>;
}

export function openObjectReader(client: KubeClient): ObjectReader {
  const pendingReads = new Map<string, Promise<HostedObject | null>>();
  const lists = new Map<string, Promise<ReadonlyMap<string, HostedObject> | null>>();
  const known = new Map<string, ReadonlyMap<string, HostedObject>>();
  return {
    get: (object) => {
      const listed = known.get(collectionApiPath(object));
      if (listed) return Promise.resolve(listed.get(object.name) ?? null);
      const path = objectApiPath(object);
      const response = pendingReads.get(path) ?? client.get(path).then((item) => item && parse(item));
      if (!pendingReads.has(path)) {
        pendingReads.set(path, response);
        setImmediate(() => pendingReads.delete(path));
      }
      return response;
    },
    list: (kind) => {
      const path = collectionApiPath(kind);
      const response = lists.get(path) ?? listAll(client, path);
      lists.set(path, response);
      void response.then(
        (found) => found && known.set(path, found),
        () => lists.delete(path),
      );
      return response;
    },
  };
}

async function listAll(client: KubeClient, path: string): Promise<ReadonlyMap<string, HostedObject> | null> {
  try {
    const { items } = await client.list(path);
    return new Map(items.map(parse).map((item) => [item.metadata.name, item]));
  } catch (error) {
    if (isAppError(error, "api-refused") && error.params.status === 403) return null;
    throw error;
  }
}

function parse(json: Json): HostedObject {
  return { ...parseDataObject(json), json };
}
