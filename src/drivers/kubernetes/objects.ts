// Reads and writes fields of API objects of any resource, including custom and aggregated ones.
import {
  type ApiObject,
  formatResource,
  type ObjectRef,
  type Resource,
} from "../../core/model/cluster/api-object.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { UncheckedItem } from "../../core/model/plan/stage.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { Json } from "../../core/model/untrusted-json.ts";
import type { ObjectApi, ObjectQuery } from "../../engine/ports/cluster-api.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { timeoutSignal } from "../system/timeout-signal.ts";
import type { KubeRequestOptions, KubeClient } from "./client/client.ts";
import { patchIfUnchanged } from "./conditional-write.ts";
import { toApiObject, isOwn } from "./object-fields.ts";
import { parseApiGroup } from "./resources/discovery.ts";

/** Large pages save round trips, but each page is held in memory twice: as text and as parsed objects. */
const pageSize = 500;

/** A cluster can have hundreds of custom resources. */
const customConcurrency = 8;

type Visit = (object: ApiObject) => void;

export function openObjects(
  client: KubeClient,
  requestOptions: KubeRequestOptions,
  limits = {
    concurrency: customConcurrency,
    pageMs: getDeadlineMs("customPage"),
    totalMs: getDeadlineMs("allCustomPages"),
  },
): ObjectApi {
  return {
    scan: (query, visit) => scan({ client, asking: requestOptions }, query, visit),
    async scanCustom(resources, visit) {
      const timeout = timeoutSignal(limits.totalMs);
      const signal = requestOptions.signal ? AbortSignal.any([requestOptions.signal, timeout]) : timeout;
      const limited = { client, asking: { signal, deadlineMs: limits.pageMs } };
      const unchecked: UncheckedItem[] = [];
      const queue = resources.values();
      const work = async (): Promise<void> => {
        for (const resource of queue) {
          try {
            signal.throwIfAborted();
            await scan(limited, { ...resource, namespace: null, name: null }, visit);
          } catch (error) {
            requestOptions.signal?.throwIfAborted();
            if (!isAppError(error) && !timeout.aborted) throw error;
            const reason = isAppError(error) ? toFailureReason(error) : makeReason("timed-out");
            unchecked.push({ what: formatResource(resource), reason });
          }
        }
      };
      await Promise.all(Array.from({ length: limits.concurrency }, work));
      return unchecked.toSorted((a, b) => (a.what < b.what ? -1 : 1));
    },
    async read(ref) {
      const item = await client.get(objectPath(ref), requestOptions);
      return item === null ? null : toApiObject(ref, item);
    },
    readJson: (ref) => client.get(objectPath(ref), requestOptions),
    write: async (ref, resourceVersion, patch) =>
      (await patchIfUnchanged(client, { path: objectPath(ref), resourceVersion }, patch, requestOptions)) !==
      null,
  };
}

async function scan(
  { client, asking }: { readonly client: KubeClient; readonly asking: KubeRequestOptions },
  query: ObjectQuery,
  visit: Visit,
): Promise<void> {
  const version = query.version ?? (await preferredVersion(client, query, asking));
  if (version === null) return;
  const kind = { ...query, version };
  for await (const items of readPages(client, kind, asking)) {
    for (const item of items) {
      const isSelected = Object.entries(query.fields ?? {}).every(([name, value]) => item[name] === value);
      if (isSelected && !isOwn(item)) visit(toApiObject(kind, item));
    }
  }
}

/** Returns the preferred version of an API group; null if the cluster does not have the group. */
export async function preferredVersion(
  client: KubeClient,
  { group }: Pick<Resource, "group">,
  requestOptions: KubeRequestOptions,
): Promise<string | null> {
  if (group === "") return "v1";
  const found = await client.get(`/apis/${group}`, requestOptions);
  return parseApiGroup(found).preferredVersion.version || null;
}

async function* readPages(
  client: KubeClient,
  query: ObjectQuery & { readonly version: string },
  requestOptions: KubeRequestOptions,
): AsyncIterable<readonly Json[]> {
  const { name, fieldSelector } = query;
  if (name !== null) {
    const item = await client.get(objectPath({ ...query, name }), requestOptions);
    if (item !== null) yield [item];
    return;
  }
  const options = {
    pageSize,
    deadlineMs: getDeadlineMs("apiSearchPage"),
    ...requestOptions,
    ...(fieldSelector && { fieldSelector }),
  };
  try {
    yield* client.pages(collectionPath(query), options);
  } catch (error) {
    if (!isAppError(error, "api-refused") || error.params.status !== 404) throw error;
  }
}

export function collectionPath({ group, version, namespace, resource }: Omit<ObjectRef, "name">): string {
  const scope = namespace === null ? "" : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${group === "" ? "/api" : `/apis/${group}`}/${version}${scope}/${resource}`;
}

export function objectPath(ref: ObjectRef): string {
  return `${collectionPath(ref)}/${encodeURIComponent(ref.name)}`;
}
