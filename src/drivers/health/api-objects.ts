// Lists of the API, page by page.
import { type Json, arrayOf, objectOf, textOf } from "../../core/model/foreign-json.ts";
import { ReasonError } from "../../core/model/reason.ts";
import { type AskApi, complaint } from "./api-server.ts";

/** Characters of one answer; a list of pods is some kilobytes each. */
const pageLimit = 16 * 2 ** 20;
const pageSize = 250;
const mostPages = 40;

/** In pages, so that a cluster of thousands of pods is no burden to its API server. */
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
