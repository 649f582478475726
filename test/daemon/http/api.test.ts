// The routes of the daemon, its validation of requests, and the dashboard's files.
import { describe, expect, it, vi } from "vitest";
import type {
  HistoryPage,
  Overview,
  PlanView,
  Problem,
  Session,
} from "../../../src/daemon/views/documents.ts";
import {
  approval,
  basic,
  findPlanId,
  startFleet,
  startRun,
  startServer,
  users,
  writeWebConfig,
} from "./server.ts";

async function start() {
  const fleet = await startFleet();
  const server = await startServer(fleet, { webConfig: writeWebConfig(users) });
  return { fleet, server, root: server.client(basic("root")) };
}

describe("documents", () => {
  it("are compressed, not cached, and in the requested language", async () => {
    const { server, root } = await start();
    const { headers } = await root.get("/api/overview");
    expect(Object.fromEntries(headers)).toMatchObject({
      "cache-control": "no-store",
      "x-content-type-options": "nosniff",
      "content-encoding": "gzip",
    });
    const chinese = server.client({ ...basic("root"), "accept-language": "zh-CN,zh;q=0.9" });
    expect((await chinese.json<Overview>("/api/overview")).headline).toMatch(/\p{Script=Han}/u);
    expect((await chinese.json<Overview>("/api/overview?lang=en")).headline).not.toMatch(/\p{Script=Han}/u);
  });

  it("that do not exist are reported as not found", async () => {
    const { root } = await start();
    for (const path of ["/api/clusters/other", "/api/plans/other", "/api/runs/other", "/api/other"]) {
      const response = await root.get(path);
      expect([response.status, await response.json()]).toMatchObject([404, { error: `${path} not found` }]);
    }
  });

  it("include the second page of the history", async () => {
    const { fleet, root } = await start();
    for (let count = 0; count < 110; count++)
      await fleet.service.scan("pay-prod", { user: "root", role: "admin" });
    const first = await root.json<HistoryPage>("/api/history");
    expect(String(first.before)).toHaveLength(16);
    const second = await root.json<HistoryPage>(`/api/history?before=${first.before}`);
    expect(second.entries.length).toBeGreaterThanOrEqual(10);
    expect(second.entries[0]!.id).toBeLessThan(first.entries.at(-1)!.id);
    expect((await root.get("/api/history?before=x")).status).toBe(400);
  });

  it("include metrics, with and without compression", async () => {
    const { server } = await start();
    for (const encoding of ["gzip", "identity"]) {
      const response = await server
        .client({ ...basic("reader"), "accept-encoding": encoding })
        .get("/metrics");
      expect(response.headers.get("content-encoding") ?? "identity").toBe(encoding);
      expect(await response.text()).toContain("# TYPE ");
    }
  });
});

describe("changes", () => {
  it("are logged and recorded under the user's name", async () => {
    const { server, root } = await start();
    for (const name of ["scan", "look"]) {
      expect((await root.send(`/api/clusters/unknown/${name}`)).status).toBe(404);
      expect((await root.send(`/api/clusters/pay-prod/${name}`)).status).toBe(202);
    }
    expect(server.logs[1]).toEqual({
      level: "info",
      event: "change",
      user: "root",
      role: "admin",
      from: "127.0.0.1",
      method: "POST",
      path: "/api/clusters/pay-prod/scan",
      status: 202,
    });
    const { entries } = await root.json<HistoryPage>("/api/history");
    expect(entries.filter(({ text }) => text === "root requested a scan.")).toHaveLength(2);
  });

  it("include rejecting, reopening and approving a plan", async () => {
    const { fleet, root } = await start();
    const path = `/api/plans/${findPlanId(fleet)}`;
    expect((await root.send(`${path}/reopen`)).status).toBe(409);
    expect((await root.send(`${path}/reject`, { reason: "not this week" })).status).toBe(204);
    expect((await root.send(`${path}/approve`, approval)).status).toBe(409);
    expect((await root.send(`${path}/reopen`)).status).toBe(204);
    expect((await root.json<PlanView>(path)).state).toBe("waiting");
    expect((await root.send(`${path}/approve`, approval)).status).toBe(204);
    expect((await root.json<PlanView>(path)).answeredBy).toBe("root");
  });

  it.each([
    ["acknowledgeFailure", "clusters", "acknowledge", 204, undefined],
    ["createPlan", "clusters", "plan", 201, "id"],
    ["resumeRun", "clusters", "resume", 201, "id"],
    ["stopRun", "runs", "stop", 202, undefined],
    ["rollBackRun", "runs", "undo", 202, "id"],
  ] as const)("reach %s", async (operation, kind, action, status, result) => {
    const fleet = await startFleet();
    const id = kind === "runs" ? (await startRun(fleet)).run : "pay-prod";
    const spy = vi.spyOn(fleet.service, operation).mockResolvedValue(result);
    const server = await startServer(fleet, { webConfig: writeWebConfig(users) });
    expect((await server.client(basic("root")).send(`/api/${kind}/${id}/${action}`)).status).toBe(status);
    const flags = operation === "rollBackRun" || operation === "createPlan" ? [false] : [];
    expect(spy.mock.calls).toMatchObject([[id, { user: "root" }, ...flags]]);
  });

  it("need a valid JSON body", async () => {
    const { fleet, server, root } = await start();
    const path = `/api/plans/${findPlanId(fleet)}/approve`;
    for (const [body, message] of [
      [{ ...approval, ticket: 7 }, "ticket: string"],
      [{ start: "now", ticket: "" }, "missing required field: allowed"],
      [{ start: "now" }, "missing required fields: ticket, allowed"],
      [{ ...approval, ticket: "x".repeat(70_000) }, "Content-Length <= 65536"],
    ] as const) {
      const response = await root.send(path, body);
      expect(response.status).toBe(400);
      expect(((await response.json()) as Problem).error).toContain(message);
    }
    const form = server.client({ ...basic("root"), "content-type": "text/plain" });
    expect((await form.send(path, approval)).status).toBe(400);
    const headers = { ...basic("root"), "content-type": "application/json" };
    const chunked = {
      method: "POST",
      headers,
      body: new Blob([JSON.stringify(approval)]).stream(),
      duplex: "half",
    } as const;
    expect((await fetch(server.url + path, chunked)).status).toBe(204);
  });

  it("that hit a bug are logged, and the server continues", async () => {
    const { fleet, server, root } = await start();
    vi.spyOn(fleet.service, "scan").mockRejectedValue(new TypeError("bug"));
    expect((await root.send("/api/clusters/pay-prod/scan")).status).toBe(500);
    expect(server.logs).toMatchObject([
      { level: "error", event: "request", code: "internal" },
      { event: "change", status: 500 },
    ]);
    expect((await root.get("/readyz")).status).toBe(200);
  });
});

it("acts as the local user without users, and still needs the CSRF token", async () => {
  const server = await startServer(await startFleet(1));
  const session = await server.client().json<Session>("/api/session");
  expect(session).toMatchObject({ user: "ops", role: "admin", canLogOut: false });
  const scan = async (token: string) =>
    (await server.client({ "x-csrf-token": token }).send("/api/clusters/pay-prod/scan")).status;
  expect([await scan(""), await scan("A".repeat(43)), await scan(session.csrf)]).toEqual([403, 403, 202]);
});

it("is not ready while the service reports a reason", async () => {
  const { fleet, root } = await start();
  vi.spyOn(fleet.service, "listUnreadyReasons").mockReturnValue(["no directory"]);
  const response = await root.get("/readyz");
  expect([response.status, await response.text()]).toEqual([503, "no directory\n"]);
  expect((await root.get("/healthz")).status).toBe(200);
});

it("serves the dashboard at its own routes, including a cluster id with a dot, and no other files", async () => {
  const { root } = await start();
  for (const path of ["/", "/clusters/pay-prod", "/clusters/prod.eu", "/clusters/prod.js"]) {
    const response = await root.get(path);
    expect(await response.text()).toContain("<title>Perennial</title>");
    expect(response.headers.get("cache-control")).toBe("no-cache");
    expect(response.headers.get("content-security-policy")).toContain(
      "default-src 'none'; script-src 'self'; style-src 'self';",
    );
  }
  expect((await root.get("/page-AB12CD34.js")).headers.get("cache-control")).toContain("immutable");
  for (const path of ["/other.js", "/..%2fpackage.json"]) expect((await root.get(path)).status).toBe(404);
});
