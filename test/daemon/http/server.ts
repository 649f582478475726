// Starts HTTP servers for a daemon with simulated clusters. Everything is closed when the test finishes.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { hashSync } from "bcryptjs";
import { expect, onTestFinished } from "vitest";
import { type HttpOptions, type RunningHttp, startHttp } from "../../../src/daemon/http/start-http.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { type Simulated, simulated } from "../simulated.ts";

export type RequestHeaders = Readonly<Record<string, string>>;

export interface Client {
  readonly get: (path: string) => Promise<Response>;
  readonly send: (path: string, body?: unknown, method?: string) => Promise<Response>;
  /** Returns the body of a successful GET request. */
  readonly json: <T>(path: string) => Promise<T>;
}

export interface TestServer extends RunningHttp {
  readonly logs: readonly Readonly<Record<string, unknown>>[];
  readonly client: (headers?: RequestHeaders) => Client;
}

export const passwordHash = hashSync("right", 4);

/** `stage` sees only staging, and `mixed` sees everything. Both can change only staging. */
export const users = `
basic_auth_users: { root: "${passwordHash}", reader: "${passwordHash}", stage: "${passwordHash}", mixed: "${passwordHash}" }
perennial_roles:
  root: admin
  stage: [{ role: admin, selector: env!=production }]
  mixed: [{ role: approver, selector: env=staging }, { role: viewer }]
`;

export function basic(user: string, password = "right"): RequestHeaders {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}` };
}

export function writeWebConfig(text: string): string {
  const path = join(freshFolder(), "web.yaml");
  writeFileSync(path, text);
  return path;
}

/** The first cluster is pay-prod, which has `env=production` and a waiting plan. */
export async function startFleet(count = 4): Promise<Simulated> {
  const fleet = await simulated(count);
  onTestFinished(fleet.close);
  return fleet;
}

export async function startServer(
  { service }: Pick<Simulated, "service">,
  options: Partial<HttpOptions> = {},
): Promise<TestServer> {
  const page = freshFolder();
  writeFileSync(
    join(page, "index.html"),
    '<title>Perennial</title><script src="/page-AB12CD34.js"></script>',
  );
  writeFileSync(join(page, "page-AB12CD34.js"), `//${"x".repeat(2_000)}`);
  const logs: Record<string, unknown>[] = [];
  const http = await startHttp(async () => service, {
    listen: "127.0.0.1:0",
    webConfig: null,
    page,
    localUser: "ops",
    log: (level, event, fields) => void logs.push({ level, event, ...fields }),
    ...options,
  });
  onTestFinished(http.close);
  return { ...http, logs, client: (headers = {}) => createClient(http.url, headers) };
}

function createClient(url: string, headers: RequestHeaders): Client {
  const get: Client["get"] = (path) => fetch(url + path, { headers });
  return {
    get,
    send: (path, body, method = "POST") =>
      fetch(url + path, {
        method,
        headers: { "content-type": "application/json", ...headers },
        ...(body !== undefined && { body: JSON.stringify(body) }),
      }),
    json: async <T>(path: string) => {
      const response = await get(path);
      expect(response.status, path).toBe(200);
      return (await response.json()) as T;
    },
  };
}

/** Returns the headers of a new session. */
export async function logIn(
  server: TestServer,
  user: string,
): Promise<{ cookie: string; "x-csrf-token": string }> {
  const response = await server.client().send("/api/session", { user, password: "right" });
  const { csrf } = (await response.json()) as { csrf: string };
  return { cookie: response.headers.get("set-cookie")!.split(";")[0]!, "x-csrf-token": csrf };
}

export function findPlanId({ service }: Simulated, cluster = "pay-prod"): string {
  return service.plans("en").find((plan) => plan.cluster === cluster)!.id;
}

export const approval = { start: "now", ticket: "CHG-7", allowed: true };

/** Approves the plan of pay-prod, and returns its id and that of the run. */
export async function startRun(fleet: Simulated): Promise<{ plan: string; run: string }> {
  const plan = findPlanId(fleet);
  await fleet.service.approve(plan, approval, { user: "root", role: "admin" });
  await fleet.clock.pass(100);
  return { plan, run: fleet.service.runs("en").find(({ cluster }) => cluster === "pay-prod")!.id };
}
