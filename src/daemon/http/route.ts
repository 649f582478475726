// Defines a route. One definition validates the request, types the response and describes both in the OpenAPI document.
import type { Context } from "hono";
import * as v from "valibot";
import { chooseLanguage, type Language } from "../../report/language.ts";
import type { ClusterFilter } from "../service.ts";
import type { Role } from "../views/documents.ts";
import type { Access } from "./access.ts";
import { includesRole, toClusterFilter } from "./bindings.ts";
import type { Principal } from "./identity.ts";
import type { Client } from "./proxy.ts";
import { refusal } from "./refusal.ts";
import { isSameSecret } from "./secrets.ts";

export interface Env {
  readonly Bindings: Client;
  readonly Variables: {
    /** Set after authentication, for the log. */
    principal: Principal | undefined;
    /** Selects the request's cluster in the commands that an error advises. */
    targetArgs: readonly string[] | undefined;
  };
}

interface Description<Body, Query, Result> {
  readonly method: "GET" | "POST" | "DELETE";
  /** May contain the parameter `:id`. */
  readonly path: string;
  readonly summary: string;
  /** The status of a successful response; 200 by default. */
  readonly status?: 200 | 201 | 202 | 204 | 302;
  readonly query?: v.GenericSchema<unknown, Query> & { readonly entries: v.ObjectEntries };
  readonly body?: v.GenericSchema<unknown, Body>;
  readonly response?: v.GenericSchema<unknown, Result>;
  /** The media type of a response that is not JSON. */
  readonly mediaType?: string;
}

export interface Route extends Description<unknown, unknown, unknown> {
  /** The lowest role that may use the route; null if it needs no authentication. */
  readonly role: Role | null;
  readonly respond: (c: Context<Env>, access: Access) => Promise<Response>;
}

interface Input<Body, Query> {
  readonly c: Context<Env>;
  readonly id: string;
  readonly body: Body;
  readonly query: Query;
  readonly lang: Language;
}

export interface Caller {
  readonly principal: Principal;
  readonly filter: ClusterFilter | undefined;
}

type DeepReadonly<T> = T extends object ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> } : T;
/** Null means that the object was not found. */
type Output<Result> = DeepReadonly<NoInfer<Result>> | Response | null;
type Handler<In, Result> = (input: In) => Output<Result> | Promise<Output<Result>>;

const maxBodyBytes = 64 * 1024;

export function definePublicRoute<Body = undefined, Query = undefined, Result = void>(
  description: Description<Body, Query, Result>,
  handle: Handler<Input<Body, Query>, Result>,
): Route {
  const respond: Route["respond"] = async (c) =>
    toResponse(c, description, await handle(await readInput(c, description)));
  return { ...description, role: null, respond };
}

/** Defines a route that needs `role` for at least one cluster. The handler checks the cluster that the request names. */
export function defineRoute<Body = undefined, Query = undefined, Result = void>(
  description: Description<Body, Query, Result> & { readonly role: Role },
  handle: Handler<Input<Body, Query> & Caller, Result>,
): Route {
  const respond: Route["respond"] = async (c, access) => {
    const principal = await access.authenticate(c.req.raw.headers, c.env.from);
    if (principal === null) throw refusal("not-signed-in");
    c.set("principal", principal);
    const { csrf, role, bindings } = principal;
    if (
      description.method !== "GET" &&
      csrf !== null &&
      !isSameSecret(c.req.header("x-csrf-token") ?? "", csrf)
    )
      throw refusal("token");
    if (!includesRole(role, description.role)) throw refusal("role", description.role);
    const input = await readInput(c, description);
    return toResponse(
      c,
      description,
      await handle({ ...input, principal, filter: toClusterFilter(bindings) }),
    );
  };
  return { ...description, respond };
}

/** Returns the language of `?lang=`, or else the one that the browser prefers. */
export function getLanguage(c: Context): Language {
  return chooseLanguage({ flag: c.req.query("lang"), env: { LANG: c.req.header("accept-language") } });
}

function toResponse(c: Context<Env>, { status = 200 }: Pick<Route, "status">, result: unknown): Response {
  if (result instanceof Response) return result;
  if (result === null) throw refusal("not-there", c.req.path);
  return result === undefined || status === 204 ? c.body(null, status) : c.json(result, status);
}

async function readInput<Body, Query>(
  c: Context<Env>,
  { body, query }: Pick<Description<Body, Query, unknown>, "body" | "query">,
): Promise<Input<Body, Query>> {
  return {
    c,
    id: c.req.param("id") ?? "",
    body: (body && validate(body, await readJson(c.req.raw))) as Body,
    query: (query && validate(query, c.req.query())) as Query,
    lang: getLanguage(c),
  };
}

function validate<T>(schema: v.GenericSchema<unknown, T>, value: unknown): T {
  const result = v.safeParse(schema, value);
  if (result.success) return result.output;
  const missing = result.issues.flatMap((one) => (one.input === undefined ? (v.getDotPath(one) ?? []) : []));
  if (missing.length > 0) throw refusal("field-missing", missing.join(", "));
  const [issue] = result.issues;
  if (issue.type === "strict_object" && issue.expected === "never")
    throw refusal("field-unknown", v.getDotPath(issue) ?? "");
  throw refusal("form", `${v.getDotPath(issue) ?? "JSON"}: ${issue.expected ?? issue.type}`);
}

/** Reads the body up to the size limit, regardless of Content-Length. */
async function readJson({ headers, body }: Request): Promise<unknown> {
  // Another site can send this type only after a CORS preflight, which the daemon does not grant.
  if (!/^application\/json\b/i.test(headers.get("content-type") ?? ""))
    throw refusal("form", "Content-Type: application/json");
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body ?? []) {
    length += chunk.byteLength;
    if (length > maxBodyBytes) throw refusal("form", `Content-Length <= ${maxBodyBytes}`);
    chunks.push(chunk);
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString("utf8"));
  } catch {
    throw refusal("form", "JSON");
  }
}
