// What scripts and Prometheus rely on in the daemon: routes, status codes, JSON fields and metrics.
import { type DaemonClient, startNow } from "../support/daemon-client.ts";
import { type Answer, fieldsOf, listMetrics, type Surface } from "./surface.ts";

/** The fields that every release has in the lists of plans and runs. */
export interface Listed {
  readonly id: string;
  readonly cluster: string;
  readonly state: string;
}

/**
 * Sends a request to every route of a daemon that has two clusters with expired certificates, `one` and
 * `two`. In each result, `exit` is the HTTP status and `names` are the metrics and the entries of the OpenAPI document.
 */
export async function recordHttpSurface(api: DaemonClient): Promise<Omit<Surface, "commands">> {
  const answers: Record<string, Answer> = {};
  const record = async (request: string, response: Response): Promise<void> => {
    const type = response.headers.get("content-type")?.replace(/;.*/, "") ?? "";
    // An event stream never ends.
    const body =
      type === "text/event-stream" ? await response.body?.cancel().then(() => "") : await response.text();
    const fields = !body ? [] : type === "application/json" ? fieldsOf(JSON.parse(body)) : [type];
    answers[request] = { exit: response.status, fields: [...new Set(fields)].toSorted() };
  };
  const get = async (route: string, id = ""): Promise<void> =>
    record(`GET ${route}`, await fetch(`${api.url}${route.replace("ID", id)}`));
  const post = async (route: string, id: string, body?: object): Promise<void> =>
    record(`POST ${route}`, await api.post(route.replace("ID", id), body));
  const metrics = async (): Promise<string> => (await fetch(`${api.url}/metrics`)).text();
  const planOf = (cluster: string): Promise<Listed> =>
    api.waitForItem<Listed>("/api/plans", (plan) => plan.cluster === cluster);

  const [one, two] = [await planOf("one"), await planOf("two")];
  for (const route of [
    "/",
    "/healthz",
    "/readyz",
    "/metrics",
    "/api/session",
    "/api/overview",
    "/api/events",
  ])
    await get(route);
  await get("/api/search?q=apiserver");
  await get("/api/clusters/ID", "one");
  await get("/api/clusters/unknown");
  await get("/api/plans");
  await get("/api/plans/ID", one.id);
  await get("/plans/ID", one.id);
  const whileWaiting = await metrics();

  await post("/api/session", "", { user: "nobody", password: "wrong" });
  await post("/api/clusters/ID/plan", "two");
  await post("/api/plans/ID/reject", two.id, { reason: "not this week" });
  await post("/api/clusters/ID/look", "two");
  await post("/api/clusters/ID/resume", "two");
  await post("/api/plans/ID/approve", one.id, { ...startNow, ticket: "CHG-1" });
  const run = await api.waitForItem<Listed>("/api/runs", ({ state }) => state === "succeeded");
  await get("/api/runs");
  await get("/api/runs/ID", run.id);
  await get("/api/history?cluster=one");
  const afterRun = await metrics();
  await post("/api/runs/ID/stop", run.id);
  await post("/api/runs/ID/undo", run.id);
  await api.waitForItem<Listed>("/api/runs", ({ state }) => state === "rolled-back");
  await post("/api/plans/ID/reopen", two.id);
  await post("/api/clusters/ID/scan", "two");
  await post("/api/clusters/ID/acknowledge", "two");
  await post("/api/clusters/ID/operations", "two", { operation: "unknown" });
  for (const route of ["/api/login", "/api/tokens", "/api/history/export"]) await get(route);
  const openApi = listOpenApiNames(await api.get("/api/openapi.json"));
  return { answers, names: [...listMetrics(`${whileWaiting}\n${afterRun}`), ...openApi] };
}

interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, object>>>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, unknown>> };
}

/** Lists each operation with its parameters, status codes and fields, including those that the fixture's clusters do not produce. */
function listOpenApiNames({ paths, components }: OpenApi): readonly string[] {
  const list = (value: unknown, at: string, seen: readonly string[]): readonly string[] => {
    if (typeof value !== "object" || value === null) return [];
    return Object.entries(value).flatMap(([key, inner]): readonly string[] => {
      if (key === "$ref") {
        const name = String(inner).replace(/.*\//, "");
        return seen.includes(name) ? [] : list(components?.schemas?.[name], at, [...seen, name]);
      }
      if (key === "parameters") return (inner as { name: string }[]).map(({ name }) => `${at}?${name}`);
      if (key !== "properties" && key !== "responses") return list(inner, at, seen);
      return Object.entries(inner as object).flatMap(([name, field]) =>
        [`${at}.${name}`].concat(list(field, `${at}.${name}`, seen)),
      );
    });
  };
  const names = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, operation]) =>
      list(operation, `${method.toUpperCase()} ${path} `, []),
    ),
  );
  return [...new Set(names)];
}
