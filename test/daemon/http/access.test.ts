// Sessions, passwords, API tokens and label selectors. Two servers on one database act as replicas.
import { writeFileSync } from "node:fs";
import { hashSync } from "bcryptjs";
import { describe, expect, it } from "vitest";
import type { TokenView } from "../../../src/daemon/http/schemas.ts";
import type { HistoryPage } from "../../../src/daemon/views/documents.ts";
import {
  approval,
  basic,
  type Client,
  logIn,
  passwordHash,
  startFleet,
  startRun,
  startServer,
  users,
  writeWebConfig,
} from "./server.ts";

const eventually = { timeout: 30_000 };

async function start() {
  const fleet = await startFleet();
  const webConfig = writeWebConfig(users);
  const [a, b] = [await startServer(fleet, { webConfig }), await startServer(fleet, { webConfig })];
  const reconfigure = async (text: string): Promise<void> => {
    writeFileSync(webConfig, text);
    await a.refresh();
  };
  return { fleet, a, b, reconfigure };
}

const read = async (client: Client, path = "/api/overview"): Promise<number> =>
  (await client.get(path)).status;
const scan = async (client: Client, cluster: string): Promise<number> =>
  (await client.send(`/api/clusters/${cluster}/scan`)).status;

async function createToken(client: Client, fields: object = {}) {
  const response = await client.send("/api/tokens", {
    name: "ci",
    role: "viewer",
    expiresInDays: 1,
    ...fields,
  });
  expect(response.status).toBe(201);
  const { id, token } = (await response.json()) as { id: string; token: string };
  return { id, token, headers: { authorization: `Bearer ${token}` } };
}

describe("a session", () => {
  it("has a protected cookie, is stored as a hash, and is shared until the user logs out", async () => {
    const { fleet, a, b } = await start();
    const response = await a.client().send("/api/session", { user: "root", password: "right" });
    expect(response.headers.get("set-cookie")).toMatch(
      /^__Host-perennial=[\w-]{43}; Path=\/; Secure; HttpOnly; SameSite=Strict; Max-Age=43200$/,
    );
    const headers = await logIn(a, "root");
    const rows = await fleet.query("SELECT * FROM sessions");
    expect(rows).toHaveLength(2);
    for (const secret of [headers.cookie.split("=")[1]!, headers["x-csrf-token"], passwordHash])
      expect(JSON.stringify(rows)).not.toContain(secret);
    expect(await scan(b.client(headers), "pay-prod")).toBe(202);
    expect((await a.client(headers).send("/api/session", undefined, "DELETE")).status).toBe(204);
    expect(await read(a.client(headers))).toBe(401);
    await expect.poll(() => read(b.client(headers)), eventually).toBe(401);
  });

  it("needs its own CSRF token for a change", async () => {
    const { a } = await start();
    const [{ cookie }, other] = [await logIn(a, "root"), await logIn(a, "root")];
    expect(await scan(a.client({ cookie }), "pay-prod")).toBe(403);
    expect(await scan(a.client({ ...other, cookie }), "pay-prod")).toBe(403);
  });

  it("follows the user's role, and ends with the password", async () => {
    const { a, reconfigure } = await start();
    const client = a.client(await logIn(a, "root"));
    await reconfigure(users.replace("root: admin", "root: viewer"));
    expect([await read(client), await scan(client, "pay-prod")]).toEqual([200, 403]);
    await reconfigure(users.replace(passwordHash, () => hashSync("other", 4)));
    expect(await read(client)).toBe(401);
  });

  it("and its event stream end when the user is removed", async () => {
    const { a, reconfigure } = await start();
    const clients = [a.client(await logIn(a, "reader")), a.client(basic("reader"))];
    const streams = await Promise.all(clients.map((client) => client.get("/api/events")));
    await reconfigure(users.replace("reader:", "other:"));
    for (const stream of streams) expect(await stream.text()).toContain(": heartbeat");
    expect(await read(a.client(basic("root")))).toBe(200);
  });
});

it("expires sessions and tokens", async () => {
  const { fleet, a } = await start();
  const clients = [
    a.client(await logIn(a, "root")),
    a.client((await createToken(a.client(basic("root")))).headers),
  ];
  for (const client of clients) expect(await read(client)).toBe(200);
  for (const table of ["sessions", "api_tokens"])
    await fleet.query(`UPDATE ${table} SET expires_at = ?`, [Date.now()]);
  await a.refresh();
  for (const client of clients) expect(await read(client)).toBe(401);
});

it("keeps known credentials working for reads while the database is down", async () => {
  const { fleet, a, b } = await start();
  const [session, { headers: token }] = [await logIn(a, "root"), await createToken(a.client(basic("root")))];
  expect(await read(a.client(token))).toBe(200);
  fleet.setDatabaseDown(true);
  await a.refresh();
  for (const headers of [session, token, basic("reader")])
    for (const path of ["/api/overview", "/metrics", "/readyz"])
      expect(await read(a.client(headers), path)).toBe(200);
  expect(await scan(a.client(session), "pay-prod")).toBe(503);
  expect(await read(b.client(session))).toBe(503);
});

describe("a password", () => {
  it("cannot be used for a change by another site", async () => {
    const { a } = await start();
    expect(await scan(a.client({ ...basic("root"), origin: "https://other.example" }), "pay-prod")).toBe(403);
  });

  it("can be wrong ten times, while a right one does not count", async () => {
    const { a } = await start();
    for (let count = 0; count < 12; count++)
      expect(await read(a.client(basic("root")), "/api/session")).toBe(200);
    const attempts = Array.from({ length: 16 }, (_, index) =>
      read(a.client(basic(index % 2 ? "root" : "unknown", "wrong"))),
    );
    const statuses = await Promise.all(attempts);
    expect(new Set(statuses)).toEqual(new Set([401, 429]));
    expect(statuses.filter((status) => status === 401).length).toBeGreaterThanOrEqual(10);
  });
});

describe("a selector", () => {
  it("hides other clusters from every document and action", async () => {
    const { fleet, a } = await start();
    const { plan, run } = await startRun(fleet);
    const [root, stage, mixed] = [
      a.client(basic("root")),
      a.client(basic("stage")),
      a.client(basic("mixed")),
    ];
    const lists = ["overview", "search?q=apiserver", "plans", "runs", "history", "history?cluster=pay-prod"];
    for (const path of [...lists.map((name) => `/api/${name}`), "/metrics"]) {
      expect(await (await root.get(path)).text(), path).toContain("pay-prod");
      const response = await stage.get(path);
      expect(response.status).toBe(200);
      expect(await response.text(), path).not.toContain("pay-prod");
    }
    const objects = {
      "/api/clusters/pay-prod": ["scan", "look", "plan", "resume", "acknowledge"],
      [`/api/plans/${plan}`]: ["approve", "reject", "reopen"],
      [`/api/plans/${plan.split("-")[0]}`]: ["approve"],
      [`/api/runs/${run}`]: ["stop", "undo"],
    };
    for (const [path, actions] of Object.entries(objects)) {
      expect([await read(stage, path), await read(mixed, path)]).toEqual([404, 200]);
      for (const action of actions) {
        const send = async (client: Client) =>
          (await client.send(`${path}/${action}`, action === "reject" ? { reason: "" } : approval)).status;
        expect([await send(stage), await send(mixed)], action).toEqual([404, 403]);
      }
    }
    expect([
      await scan(stage, "tos-sh"),
      await scan(mixed, "tos-sh"),
      await scan(a.client(basic("reader")), "tos-sh"),
    ]).toEqual([202, 202, 403]);
  });

  it("hides the events of other clusters", async () => {
    const { a } = await start();
    const { body } = await a.client(basic("stage")).get("/api/events");
    for (const cluster of ["pay-prod", "tos-sh"]) await scan(a.client(basic("root")), cluster);
    let text = "";
    for await (const chunk of body!.pipeThrough(new TextDecoderStream()))
      if ((text += chunk).includes("tos-sh")) break;
    expect(text).not.toContain("pay-prod");
  });
});

describe("an API token", () => {
  it("is shown once, audited, and revoked on every replica", async () => {
    const { fleet, a, b } = await start();
    const [root, stage] = [a.client(basic("root")), a.client(basic("stage"))];
    const { id, token, headers } = await createToken(a.client(basic("mixed")), { selector: "env=staging" });
    expect(await (await b.client(headers).get("/metrics")).text()).toContain("tos-sh");
    expect(await read(b.client(headers), "/api/clusters/pay-prod")).toBe(404);
    expect(await scan(b.client(headers), "tos-sh")).toBe(403);
    const listed = await root.json<TokenView[]>("/api/tokens");
    expect(listed).toMatchObject([{ id, createdBy: "mixed", selector: "env=staging" }]);
    expect(listed[0]!.expiresAt - listed[0]!.createdAt).toBe(86_400_000);
    const stored = [
      await fleet.query("SELECT * FROM api_tokens"),
      await fleet.query("SELECT * FROM history"),
    ];
    expect(JSON.stringify([listed, stored, a.logs])).not.toContain(token);

    expect(await stage.json("/api/tokens")).toEqual([]);
    expect((await stage.send(`/api/tokens/${id}`, undefined, "DELETE")).status).toBe(404);
    expect((await root.send(`/api/tokens/${id}`, undefined, "DELETE")).status).toBe(204);
    await b.refresh();
    expect(await read(b.client(headers))).toBe(401);
    expect(
      (await root.json<HistoryPage>("/api/history")).entries.slice(0, 3).map(({ text }) => text),
    ).toEqual([
      "root revoked the API token ci (viewer, env=staging).",
      "mixed (token ci) tried to start a scan: this action requires the role approver.",
      "mixed created the API token ci (viewer, env=staging).",
    ]);
    expect(await (await stage.get("/api/history")).text()).not.toContain("API token");
  });

  it("never has more permissions than its creator", async () => {
    const { a, reconfigure } = await start();
    const mixed = a.client(basic("mixed"));
    const request = { name: "x", role: "viewer", expiresInDays: 1 };
    expect((await mixed.send("/api/tokens", { ...request, role: "admin" })).status).toBe(403);
    expect((await mixed.send("/api/tokens", { ...request, selector: "" })).status).toBe(400);
    const client = a.client((await createToken(mixed, { role: "approver" })).headers);
    expect([await scan(client, "tos-sh"), await scan(client, "pay-prod")]).toEqual([202, 403]);
    expect((await client.send("/api/tokens", request)).status).toBe(403);
    await reconfigure(users.replace("role: approver", "role: viewer"));
    expect(await scan(client, "tos-sh")).toBe(403);
    await reconfigure(users.replaceAll("mixed:", "other:"));
    expect(await read(client)).toBe(401);
  });
});
