// Watches an API collection for changes.
import { createInterface } from "node:readline";
import { isObject, type Json, objectOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { ApiConnection } from "./api-connection.ts";
import { selectorQuery } from "./api-list.ts";
import type { KubeWatchOptions, WatchEvent } from "./client.ts";

/** Yields the changes after a resource version. Ends with the response, or at an error event such as an expired version. */
export async function* watchObjects(
  api: ApiConnection,
  path: string,
  options: KubeWatchOptions,
): AsyncIterable<WatchEvent> {
  const query = { ...selectorQuery(options), watch: "true", resourceVersion: options.resourceVersion };
  const input = await api.stream({ verb: "watch", path, query }, options);
  const lines = createInterface({ input });
  try {
    for await (const line of lines) {
      const { type, object }: Json = objectOrEmpty(JSON.parse(line));
      if (type === "ERROR" || !isObject(object)) return;
      yield { object, isDeleted: type === "DELETED" };
    }
  } finally {
    lines.close();
    input.destroy();
  }
}
