// Lists the objects of an API collection, page by page.
import { isAppError } from "../../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { KubeListOptions, ObjectList } from "./client.ts";
import type { ApiRequest } from "./transport.ts";

const defaultPageSize = 250;

/** Sends a request and returns its JSON response. */
export type RequestJson = (request: ApiRequest, options: KubeListOptions) => Promise<Json>;

/**
 * Lists all objects of a collection. If the continue token expires (410), requests the list without paging, as client-go does
 * (tools/pager). If a page is too large, retries with a smaller page size.
 */
export async function listObjects(
  send: RequestJson,
  path: string,
  options: KubeListOptions,
): Promise<ObjectList> {
  let pageSize = options.pageSize ?? defaultPageSize;
  for (;;) {
    try {
      return await pages({ requestJson: send, path, options }, pageSize);
    } catch (error) {
      if (isAppError(error, "api-refused") && error.params.status === 410 && pageSize > 0) pageSize = 0;
      else if (isAppError(error, "api-answer-too-large") && pageSize > 1) pageSize = Math.ceil(pageSize / 8);
      else throw error;
    }
  }
}

/** Lists a collection one page at a time. The next page is requested while the caller works on the current one. */
export async function* listPages(
  send: RequestJson,
  path: string,
  options: KubeListOptions,
): AsyncIterable<readonly Json[]> {
  let pageSize = options.pageSize ?? defaultPageSize;
  let restarts = 0;
  const request = async (next: string): Promise<Json> => {
    try {
      return await fetchPage({ requestJson: send, path, options }, pageSize, next);
    } catch (error) {
      if (isAppError(error, "api-refused") && error.params.status === 410 && restarts++ < 2)
        return request("");
      if (!isAppError(error, "api-answer-too-large") || pageSize <= 1) throw error;
      pageSize = Math.ceil(pageSize / 8);
      return request(next);
    }
  };
  for (let pending: Promise<Json> | null = request(""); pending !== null;) {
    const page: Json = await pending;
    const next = stringOrEmpty(objectOrEmpty(page["metadata"])["continue"]);
    pending = next === "" ? null : request(next);
    // The caller may stop before it has awaited the next page.
    pending?.catch(() => {});
    yield arrayOrEmpty(page["items"]).map(objectOrEmpty);
  }
}

function fetchPage(
  { requestJson: ask, path, options }: Collection,
  pageSize: number,
  next: string,
): Promise<Json> {
  const query = {
    ...selectorQuery(options),
    ...(pageSize > 0 && { limit: String(pageSize) }),
    ...(next !== "" && { continue: next }),
    ...(next === "" && options.isCached === true && { resourceVersion: "0" }),
  };
  const { accept, isCompressed = false } = options;
  const headers = {
    ...(accept !== undefined && { accept }),
    ...(isCompressed && { "accept-encoding": "gzip" }),
  };
  return ask({ verb: "list", path, query, headers }, options);
}

interface Collection {
  readonly requestJson: RequestJson;
  readonly path: string;
  readonly options: KubeListOptions;
}

/** Fetches all pages. A `pageSize` of 0 turns paging off. */
async function pages(collection: Collection, pageSize: number): Promise<ObjectList> {
  const items: Json[] = [];
  let next = "";
  for (;;) {
    const page = await fetchPage(collection, pageSize, next);
    const metadata = objectOrEmpty(page["metadata"]);
    items.push(...itemsOf(page));
    next = stringOrEmpty(metadata["continue"]);
    if (next === "") return { items, resourceVersion: stringOrEmpty(metadata["resourceVersion"]) };
  }
}

/** Returns a list's items with `apiVersion` and `kind`, which lists of built-in kinds omit. */
function itemsOf(list: Json): readonly Json[] {
  const apiVersion = list["apiVersion"];
  const kind = stringOrEmpty(list["kind"]).replace(/List$/, "");
  return arrayOrEmpty(list["items"]).map((item) => ({ apiVersion, kind, ...objectOrEmpty(item) }));
}

export function selectorQuery({
  labelSelector,
  fieldSelector,
}: KubeListOptions): Readonly<Record<string, string>> {
  return {
    ...(labelSelector === undefined ? {} : { labelSelector }),
    ...(fieldSelector === undefined ? {} : { fieldSelector }),
  };
}
