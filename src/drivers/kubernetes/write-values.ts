// Atomically writes keys of a Secret or ConfigMap, provided that it has not changed since it was read.
import type { DataObjectKind } from "../../core/model/cluster/hosted-path.ts";
import { ownLabels } from "../../core/model/cluster/labels.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { KubeClient, KubeWriteOptions } from "./client/client.ts";
import { patchIfUnchanged } from "./conditional-write.ts";
import { collectionApiPath, objectApiPath } from "./paths.ts";
import type { ObjectName } from "./read-objects.ts";
import {
  buildDataPatch,
  type DataObject,
  parseDataObject,
  readDataObject,
} from "./resources/data-objects.ts";

export type DataObjectName = ObjectName & { readonly kind: DataObjectKind };

/** The values to write, by key. Null removes a key. */
export type Values = ReadonlyMap<string, Uint8Array | null>;

const kindNames = { secrets: "Secret", configmaps: "ConfigMap" } as const;

interface Change {
  readonly found: DataObject | null;
  readonly values: Values;
  /** The labels to set if the object is created. */
  readonly labels?: Readonly<Record<string, string>>;
}

/**
 * Writes keys of a Secret or ConfigMap. `found` is the object as it was last read, or null to create it. Returns the written
 * object, or null if another client has changed, deleted or created the object in the meantime.
 */
export async function writeValues(
  client: KubeClient,
  holder: DataObjectName,
  { found, values, labels = {} }: Change,
  options: KubeWriteOptions = {},
): Promise<DataObject | null> {
  const change = buildDataPatch(holder.kind, values);
  if (found !== null) {
    const version = { path: objectApiPath(holder), resourceVersion: found.metadata.resourceVersion };
    const written = await patchIfUnchanged(client, version, change, options);
    return written && parseDataObject(written);
  }
  try {
    const { name, namespace, kind } = holder;
    const object = {
      apiVersion: "v1",
      kind: kindNames[kind],
      metadata: { name, namespace, labels },
      ...change,
    };
    return parseDataObject(await client.create(collectionApiPath(holder), object, options));
  } catch (error) {
    if (isAppError(error, "api-refused") && error.params.status === 409) return null;
    throw error;
  }
}

/** Each failed attempt means that another writer made progress. */
const maxAttempts = 20;

/**
 * Updates a Secret or ConfigMap that Perennial owns with read-modify-write, retrying on conflicts. If `decide` returns null for
 * `values`, nothing is written.
 */
export async function updateValues<T>(
  client: KubeClient,
  holder: DataObjectName,
  decide: (found: DataObject | null) => { readonly values: Values | null; readonly result: T },
  known?: DataObject | null,
): Promise<{ readonly result: T; readonly object: DataObject | null }> {
  let found = known === undefined ? await readDataObject(client, holder) : known;
  for (let tries = 1; ; tries++) {
    const { values, result } = decide(found);
    if (values === null) return { result, object: found };
    const object = await writeValues(client, holder, { found, values, labels: ownLabels });
    if (object !== null) return { result, object };
    found = await readDataObject(client, holder);
    if (tries === maxAttempts) throw new Error(`${objectApiPath(holder)} changes all the time`);
  }
}
