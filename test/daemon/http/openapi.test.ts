// The OpenAPI document, compared with the routes and their real responses.
import { Hono } from "hono";
import { expect, it, vi } from "vitest";
import { approval, basic, startFleet, startRun, startServer, users, writeWebConfig } from "./server.ts";

interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
}

interface Document {
  readonly openapi: string;
  readonly paths: Record<
    string,
    Record<
      string,
      { security: unknown[]; responses: Record<string, { content?: Record<string, { schema: Schema }> }> }
    >
  >;
  readonly components: { schemas: { Problem: Schema } };
}

/** Returns the paths at which a value violates a JSON schema. A field that is not documented is a violation too. */
function listViolations(schema: Schema | undefined, value: unknown, path = "$"): readonly string[] {
  if (schema === undefined) return [path];
  const options = schema.anyOf ?? schema.oneOf;
  if (options) return options.some((option) => listViolations(option, value).length === 0) ? [] : [path];
  const type = value === null ? "null" : Array.isArray(value) ? "array" : typeof value;
  const allowed = "const" in schema ? [schema.const] : (schema.enum ?? [value]);
  if (![schema.type ?? type].flat().includes(type) || !allowed.includes(value)) return [path];
  if (typeof value !== "object" || value === null || schema.type === undefined) return [];
  return [
    ...(schema.required ?? []).filter((key) => !(key in value)).map((key) => `${path}.${key}`),
    ...Object.entries(value).flatMap(([key, item]) =>
      listViolations(
        schema.items ?? schema.properties?.[key] ?? schema.additionalProperties,
        item,
        `${path}.${key}`,
      ),
    ),
  ];
}

it("lists every route, and each route that it marks as protected requires authentication", async () => {
  const fleet = await startFleet(1);
  // Record the routes that the server registers with its router.
  const add = vi.spyOn(Object.getPrototypeOf(new Hono().router) as Hono["router"], "add");
  const server = await startServer(fleet, { webConfig: writeWebConfig(users) });
  const registered = add.mock.calls.map(([, , [, route]]) => route);
  add.mockRestore();
  const { openapi, paths } = await server.client().json<Document>("/api/openapi.json");
  expect(openapi).toBe("3.1.0");
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { security }]) => ({
      method: method.toUpperCase(),
      path: path.replace("{id}", ":id"),
      security,
    })),
  );
  const format = ({ method, path }: { method: string; path: string }): string => `${method} ${path}`;
  expect(operations.map(format).toSorted()).toEqual(
    registered
      .filter(({ path }) => path !== "/*")
      .map(format)
      .toSorted(),
  );
  expect(operations.filter(({ security }) => security.length === 0).map(format)).toEqual([
    "GET /healthz",
    "GET /readyz",
    "GET /api/login",
    "POST /api/session",
    "GET /api/oidc/login",
    "GET /api/oidc/callback",
    "GET /api/openapi.json",
  ]);
  for (const { method, path } of operations.filter(({ security }) => security.length > 0))
    expect((await server.client().send(path, undefined, method)).status, path).toBe(401);
});

it("describes the real responses", async () => {
  const fleet = await startFleet(12);
  const { plan, run } = await startRun(fleet);
  const root = (await startServer(fleet, { webConfig: writeWebConfig(users) })).client(basic("root"));
  const { paths, components } = await root.json<Document>("/api/openapi.json");
  const check = async (path: string, method: string, response: Response): Promise<void> => {
    const schema = paths[path]![method]!.responses[response.status]?.content?.["application/json"]?.schema;
    expect(listViolations(schema, await response.json()), path).toEqual([]);
  };
  await check(
    "/api/tokens",
    "post",
    await root.send("/api/tokens", { name: "ci", role: "viewer", expiresInDays: 1 }),
  );
  await check("/api/session", "post", await root.send("/api/session", { user: "root", password: "right" }));
  const ids: Record<string, string> = { clusters: "pay-prod", plans: plan, runs: run };
  for (const [path, { get }] of Object.entries(paths)) {
    if (path.endsWith(".json") || !get?.responses["200"]?.content?.["application/json"]) continue;
    await check(
      path,
      "get",
      await root.get(`${path.replace("{id}", ids[path.split("/")[2]!] ?? "")}?q=apiserver`),
    );
  }
  const problem: unknown = await (await root.send(`/api/plans/${plan}/approve`, approval)).json();
  expect(listViolations(components.schemas.Problem, problem)).toEqual([]);
  expect(listViolations(components.schemas.Problem, { error: 1, extra: "" })).toEqual([
    "$.hint",
    "$.error",
    "$.extra",
  ]);
});
