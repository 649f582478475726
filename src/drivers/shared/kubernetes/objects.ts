// Reads and writes fields of API objects of any resource, including custom and aggregated ones.
import type { ObjectRef, Resource } from "../../../core/model/api-object.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import type { ClusterApi, ObjectQuery } from "../../../engine/ports/cluster-api.ts";
import type { Asking, KubeClient } from "./client.ts";
import { toApiObject } from "./object-fields.ts";
import { isOwn } from "./write-values.ts";

/** A page is held twice, as text and parsed. A large one saves round trips. */
const pageSize = 500;
const pageDeadlineMs = 60_000;

export function openObjects(client: KubeClient, asking: Asking): Pick<ClusterApi, "scan" | "read" | "write"> {
  return {
    async scan(query, visit) {
      const version = await preferredVersion(client, query, asking);
      if (version === null) return;
      const kind = { ...query, version };
      for await (const items of readPages(client, kind, asking)) {
        for (const item of items) {
          const isSelected = Object.entries(query.fields ?? {}).every(
            ([name, value]) => item[name] === value,
          );
          if (isSelected && !isOwn(item)) visit(toApiObject(kind, item));
        }
      }
    },
    async read(ref) {
      const item = await client.get(objectPath(ref), asking);
      return item === null ? null : toApiObject(ref, item);
    },
    async write({ ref, resourceVersion }, fields) {
      const values = [{ pointer: "/metadata/resourceVersion", value: resourceVersion }, ...fields];
      const patch = values.map(({ pointer, value }) => ({ op: "replace", path: pointer, value }));
      try {
        await client.patch(objectPath(ref), patch, asking);
        return true;
      } catch (error) {
        if (!isAppError(error, "api-refused")) throw error;
        if (error.params.status === 409 || error.params.status === 404) return false;
        throw new AppError("api-refused", { ...error.params, message: withoutValues(error.params.message) });
      }
    },
  };
}

/** Validation errors and admission webhooks can quote the rejected value, which may be a private key. */
function withoutValues(message: string): string {
  return message.replace(/(?:-----BEGIN |[A-Za-z\d+/]{40}|\[\]byte\{|(?:\d+,? ){16}).*/s, "...");
}

/** Returns the preferred version of an API group; null if the cluster does not have the group. */
export async function preferredVersion(
  client: KubeClient,
  { group }: Pick<Resource, "group">,
  asking: Asking,
): Promise<string | null> {
  if (group === "") return "v1";
  const found = await client.get(`/apis/${group}`, asking);
  return textOf(objectOf(found?.["preferredVersion"])["version"]) || null;
}

async function* readPages(
  client: KubeClient,
  query: ObjectQuery & { readonly version: string },
  asking: Asking,
): AsyncIterable<readonly Json[]> {
  const { name, fieldSelector } = query;
  if (name !== null) {
    const item = await client.get(objectPath({ ...query, name }), asking);
    if (item !== null) yield [item];
    return;
  }
  const options = {
    ...asking,
    pageSize,
    deadlineMs: pageDeadlineMs,
    ...(fieldSelector && { fieldSelector }),
  };
  try {
    yield* client.pages(collectionPath(query), options);
  } catch (error) {
    if (!isAppError(error, "api-refused") || error.params.status !== 404) throw error;
  }
}

function collectionPath({ group, version, namespace, resource }: Omit<ObjectRef, "name">): string {
  const scope = namespace === null ? "" : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${group === "" ? "/api" : `/apis/${group}`}/${version}${scope}/${resource}`;
}

function objectPath(ref: ObjectRef): string {
  return `${collectionPath(ref)}/${encodeURIComponent(ref.name)}`;
}
