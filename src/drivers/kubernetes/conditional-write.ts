// Writes an API object on condition that no other client has changed it since it was read.
import { AppError, isAppError } from "../../core/model/errors.ts";
import { isObject, type Json, objectOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeClient, KubeWriteOptions } from "./client/client.ts";
import { readResourceVersion } from "./resources/any-object.ts";

interface ObjectVersion {
  readonly path: string;
  readonly resourceVersion: string;
}

/** Applies a JSON patch or a merge patch. Returns the written object, or null if the object was deleted or has another version. */
export function patchIfUnchanged(
  client: KubeClient,
  version: ObjectVersion,
  change: Json | readonly Json[],
  options: KubeWriteOptions = {},
): Promise<Json | null> {
  const { path, resourceVersion } = version;
  const patch = isObject(change)
    ? { ...change, metadata: { ...objectOrEmpty(change["metadata"]), resourceVersion } }
    : [{ op: "replace", path: "/metadata/resourceVersion", value: resourceVersion }, ...change];
  return unlessChanged(client, version, client.patch(path, patch, options));
}

/** Awaits a write that names a resourceVersion. Returns null if the object was deleted or has another version. */
export async function unlessChanged(
  client: KubeClient,
  { path, resourceVersion }: ObjectVersion,
  write: Promise<Json>,
): Promise<Json | null> {
  const hasChanged = (): Promise<boolean> =>
    client.get(path).then(
      (found) => found === null || readResourceVersion(found) !== resourceVersion,
      () => false,
    );
  try {
    return await write;
  } catch (error) {
    if (!isAppError(error, "api-refused")) throw error;
    const { status, message } = error.params;
    // A JSON patch that does not fit a newer version gets 422 before the versions are compared. Admission can also respond with
    // 404 or 422, so a read decides.
    if (status === 409 || ([404, 422].includes(status) && (await hasChanged()))) return null;
    throw new AppError("api-refused", { ...error.params, message: withoutValues(message) });
  }
}

/**
 * Removes values from an error message. Validation errors and admission webhooks can quote the rejected value, which may be a
 * private key.
 */
export function withoutValues(message: string): string {
  return message.replace(/(?:-----BEGIN |[A-Za-z\d+/]{40}|\[\]byte\{|(?:\d+,? ){16}).*/s, "...");
}
