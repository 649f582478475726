// Reads and parses a whole collection.
import type { Json } from "../../../core/model/untrusted-json.ts";
import { type KubeClient, type KubeListOptions, refusalStatus } from "../client/client.ts";

/** Lists a collection. Only one page of unparsed objects is in memory at a time. */
export async function readAll<T>(
  client: KubeClient,
  path: string,
  parse: (item: Json) => T,
  options: KubeListOptions = {},
): Promise<readonly T[]> {
  // Objects repeat if the list expires and starts again.
  const found = new Map<unknown, T>();
  for await (const page of client.pages(path, options))
    for (const item of page) found.set(identify(item), parse(item));
  return [...found.values()];
}

/** Lists a collection in version `v1`, or in `v1beta1` if the server is too old for that. */
export async function readStableOrBeta<T>(
  client: KubeClient,
  { group, namespace, resource }: Readonly<Record<"group" | "namespace" | "resource", string>>,
  parse: (item: Json) => T,
  options: KubeListOptions,
): Promise<readonly T[]> {
  const read = (version: string): Promise<readonly T[]> =>
    readAll(
      client,
      `/apis/${group}/${version}/namespaces/${encodeURIComponent(namespace)}/${resource}`,
      parse,
      options,
    );
  return (await read("v1").catch(ignoreNotFound)) ?? read("v1beta1");
}

/** Returns the UID of an unparsed object, or the object itself if it has none. */
export function identify(item: Json): unknown {
  return (item["metadata"] as Json | null | undefined)?.["uid"] ?? item;
}

/** Returns null for the error of a resource that the API server does not serve, and rethrows any other error. */
export function ignoreNotFound(error: unknown): null {
  if (refusalStatus(error) === 404) return null;
  throw error;
}
