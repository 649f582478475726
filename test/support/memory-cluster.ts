// An in-memory Kubernetes API. Objects are stored by path, each with a version that every write increments.
import { AppError } from "../../src/core/model/errors.ts";
import { noReason } from "../../src/core/model/reason.ts";
import { type Json, isObject, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";

export interface MemoryCluster {
  readonly objects: Map<string, Json>;
  /** The requests received, as `VERB PATH`. Dry runs are prefixed with `dry`. */
  readonly asked: string[];
  readonly client: KubeClient;
  /** Called before each request. Throw to make the request fail. */
  fail: (verb: string, path: string) => void;
}

export function refusal(status: number, path: string): AppError<"api-refused"> {
  const output = { reason: noReason, message: `status ${status}`, kubectl: [], credentials: null };
  return new AppError("api-refused", { server: "memory", verb: "", path, status, ...output });
}

/** Applies a JSON merge patch (RFC 7386). */
function merged(old: unknown, change: unknown): unknown {
  if (!isObject(change)) return change;
  const fields = { ...objectOrEmpty(old) } as Record<string, unknown>;
  for (const [name, value] of Object.entries(change)) {
    if (value === null) delete fields[name];
    else fields[name] = merged(fields[name], value);
  }
  return fields;
}

export function memoryCluster(): MemoryCluster {
  const objects = new Map<string, Json>();
  const requests: string[] = [];
  let version = 0;
  const keep = (path: string, object: Json, isDry: boolean): Json => {
    const metadata = { ...objectOrEmpty(object["metadata"]), resourceVersion: String(version + 1) };
    const kept = { ...object, metadata };
    if (!isDry) {
      version += 1;
      objects.set(path, kept);
    }
    return structuredClone(kept);
  };
  const cluster: MemoryCluster = {
    objects,
    asked: requests,
    fail: () => {},
    client: {
      server: "memory",
      context: "memory",
      presented: () => null,
      namespace: "default",
      get: async (path) => {
        begin("GET", path);
        // Delay the response, so that other clients can write in the meantime.
        const found = structuredClone(objects.get(path) ?? null);
        await new Promise((done) => setImmediate(done));
        return found;
      },
      text: async () => "",
      list: async (path) => {
        begin("LIST", path);
        const items = [...objects].filter(([one]) => one.slice(0, one.lastIndexOf("/")) === path);
        return {
          items: items.map(([, object]) => structuredClone(object)),
          resourceVersion: String(version),
        };
      },
      async *pages(path) {
        yield (await cluster.client.list(path)).items;
      },
      create: async (collection, object, { dryRun } = {}) => {
        const path = `${collection}/${stringOrEmpty(objectOrEmpty(object["metadata"])["name"])}`;
        begin(dryRun ? "dry POST" : "POST", path);
        if (objects.has(path)) throw refusal(409, path);
        return keep(path, merged({}, object) as Json, dryRun === true);
      },
      replace: async (path, object) => keep(path, object, false),
      patch: async (path, change, { dryRun } = {}) => {
        begin(dryRun ? "dry PATCH" : "PATCH", path);
        const old = objects.get(path);
        if (old === undefined) throw refusal(404, path);
        const expected = objectOrEmpty(objectOrEmpty(change)["metadata"])["resourceVersion"];
        if (expected !== undefined && expected !== objectOrEmpty(old["metadata"])["resourceVersion"])
          throw refusal(409, path);
        return keep(path, merged(old, change) as Json, dryRun === true);
      },
      remove: async (path) => objects.delete(path),
      respondedAt: () => null,
      watch: () => {
        throw new TypeError("this API has no watches");
      },
      isAllowed: async () => true,
      connect: async () => {
        throw new TypeError("there are no pods here");
      },
      close: () => {},
    },
  };
  function begin(verb: string, path: string): void {
    requests.push(`${verb} ${path}`);
    cluster.fail(verb, path);
  }
  return cluster;
}
