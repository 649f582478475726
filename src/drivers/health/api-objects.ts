// Lists Kubernetes API objects with pagination.
import { type Json, arrayOf, objectOf, textOf } from "../../core/model/foreign-json.ts";
import { ReasonError } from "../../core/model/reason.ts";
import { type AskApi, complaint } from "./api-server.ts";

/** The maximum number of characters in one response. Each pod takes a few kilobytes. */
const pageLimit = 16 * 2 ** 20;
const pageSize = 250;
const mostPages = 40;

/** Lists the objects at an API path, page by page to limit the load on the API server. Throws if there are more than 10,000. */
export async function listObjects(
  ask: AskApi,
  path: string,
  fieldSelector?: string,
): Promise<readonly Json[]> {
  const items: Json[] = [];
  const selector = fieldSelector === undefined ? "" : `&fieldSelector=${encodeURIComponent(fieldSelector)}`;
  let next = "";
  for (let page = 0; page < mostPages; page++) {
    const query = `?limit=${pageSize}${selector}${next === "" ? "" : `&continue=${encodeURIComponent(next)}`}`;
    const answer = await ask("GET", path + query, undefined, pageLimit);
    if (answer.status !== 200) throw new ReasonError(complaint(`GET ${path}`, answer));
    const body = objectOf(JSON.parse(answer.body));
    items.push(...arrayOf(body["items"]).map(objectOf));
    next = textOf(objectOf(body["metadata"])["continue"]);
    if (next === "") return items;
  }
  throw new Error(`GET ${path} has more than ${mostPages * pageSize} objects`);
}
