// Reads API objects with bounded parallelism. A request that is denied or fails is recorded as unchecked instead of throwing.
import { setMaxListeners } from "node:events";
import { formatResource, type ObjectRef } from "../../../core/model/cluster/api-object.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { UncheckedItem } from "../../../core/model/plan/stage.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { type KubeClient, type KubeListOptions, refusalStatus } from "../client/client.ts";
import { collectionPath, objectPath } from "../objects.ts";
import { identify } from "../resources/read-all.ts";
import { createLimit } from "./limit.ts";

export type ResourceVersion = Pick<ObjectRef, "group" | "version" | "resource">;

export interface ListQuery
  extends
    ResourceVersion,
    Pick<
      KubeListOptions,
      "labelSelector" | "fieldSelector" | "accept" | "pageSize" | "deadlineMs" | "isCompressed"
    > {
  /** Default: all namespaces. */
  readonly namespace?: string | null;
  /** Set if the check is incomplete when the list fails for another reason than a missing permission. */
  readonly isRequired?: true;
  /** Set if a missing permission makes the check incomplete too. */
  readonly needsPermission?: boolean;
  /** Set if the caller has an alternative, so that a failure is not recorded. */
  readonly isQuiet?: boolean;
}

/** `absent`: the cluster does not serve the resource in this version. */
export type ListResult<T> =
  | { readonly state: "listed" | "absent"; readonly items: readonly T[] }
  | { readonly state: "failed"; readonly items: readonly T[]; readonly error: AppError };

export interface ApiReader {
  readonly client: KubeClient;
  readonly signal: AbortSignal;
  /**
   * Lists a collection page by page, and keeps only what `convert` returns. A failed list has the items of the earlier pages.
   * @throws AppError `value-invalid` if the API server rejects the label selector
   */
  list<T>(query: ListQuery, convert: (item: Json) => T | null): Promise<ListResult<T>>;
  /** Returns an object, null if it does not exist, or undefined if it could not be read. */
  get(ref: ObjectRef, options?: Pick<ListQuery, "isQuiet">): Promise<Json | null | undefined>;
  /** Records an unchecked item, unless one with the same `what` exists. */
  record(item: UncheckedItem): void;
  unchecked(): readonly UncheckedItem[];
}

/** Each parallel request needs its own connection, because the client uses HTTP/1.1. */
const concurrency = 6;
const pageDefaults = { pageSize: 500, isCompressed: true };

/** Runs `work` with a reader. Requests that are still running when `work` ends are cancelled. */
export async function withApiReader<T>(
  client: KubeClient,
  signal: AbortSignal | undefined,
  work: (reader: ApiReader) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  const abort = (): void => controller.abort(signal?.reason);
  signal?.addEventListener("abort", abort, { once: true });
  try {
    const result = await work(createApiReader(client, controller.signal));
    signal?.throwIfAborted();
    return result;
  } finally {
    signal?.removeEventListener("abort", abort);
    controller.abort();
  }
}

function createApiReader(client: KubeClient, signal: AbortSignal): ApiReader {
  const limit = createLimit(concurrency);
  const unchecked = new Map<string, UncheckedItem>();
  const record = (item: UncheckedItem): void => {
    if (!unchecked.has(item.what)) unchecked.set(item.what, item);
  };
  const fail = (query: ListQuery, error: unknown): AppError => {
    signal.throwIfAborted();
    if (!isAppError(error)) throw error;
    const what = [formatResource(query), query.namespace ?? []].flat().join("/");
    const isForbidden = refusalStatus(error) === 403;
    const isRequired = query.isRequired === true && (!isForbidden || query.needsPermission === true);
    if (query.isQuiet !== true)
      record({
        what,
        reason: toFailureReason(error),
        ...(isRequired && { isRequired }),
        ...(isForbidden && { isForbidden }),
      });
    return error;
  };
  return {
    client,
    signal,
    record,
    unchecked: () => [...unchecked.values()].toSorted((a, b) => (a.what < b.what ? -1 : 1)),
    list: <T>(query: ListQuery, convert: (item: Json) => T | null) =>
      limit(async (): Promise<ListResult<T>> => {
        // An expired list starts over, and then repeats objects.
        const found = new Map<unknown, T>();
        const path = collectionPath({ namespace: null, ...query });
        try {
          for await (const page of client.pages(path, {
            ...pageDefaults,
            deadlineMs: getDeadlineMs("apiCheckPage"),
            ...query,
            signal,
          })) {
            for (const item of page) {
              const value = convert(item);
              if (value !== null) found.set(identify(item), value);
            }
          }
          return { state: "listed", items: [...found.values()] };
        } catch (error) {
          if (refusalStatus(error) === 404) return { state: "absent", items: [] };
          if (refusalStatus(error) === 400 && query.labelSelector !== undefined)
            throw invalidSelector(query.labelSelector, error);
          return { state: "failed", items: [...found.values()], error: fail(query, error) };
        }
      }),
    get: (ref, options) =>
      limit(() =>
        client
          .get(objectPath(ref), { signal })
          .catch((error: unknown) => void fail({ ...ref, ...options }, error)),
      ),
  };
}

function invalidSelector(value: string, cause: unknown): AppError<"value-invalid"> {
  const expected = makeReason("expect-label-selector");
  return new AppError("value-invalid", { what: foreignText("--selector"), value, expected }, { cause });
}
