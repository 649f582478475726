// The roles, approvers and input of operations, and the export of the history.
import { expect, it, vi } from "vitest";
import { startHttp } from "../../../src/daemon/http/start-http.ts";
import type { HistoryEntry } from "../../../src/daemon/views/documents.ts";
import { planOperation, startFleet } from "../fake-fleet.ts";
import { approval, basic, logIn, passwordHash, startServer, writeWebConfig } from "./server.ts";

const root = { user: "root", role: "admin" } as const;

async function start() {
  const fleet = await startFleet([
    { id: "prod", days: 20, labels: { env: "prod" }, requiredApprovals: 2 },
    { id: "lab", days: 300, labels: { env: "lab" } },
  ]);
  const webConfig = writeWebConfig(`
basic_auth_users: { root: "${passwordHash}", mixed: "${passwordHash}", lab: "${passwordHash}" }
perennial_roles:
  root: admin
  mixed: [{ role: admin, selector: env=lab }, { role: approver }]
  lab: [{ role: viewer, selector: env=lab }]
`);
  return { fleet, server: await startServer(fleet, { webConfig }) };
}

it("does not count a user's token as a second approver", async () => {
  const { fleet, server } = await start();
  const session = server.client(await logIn(server, "root"));
  const created = await session.send("/api/tokens", { name: "ci", role: "admin", expiresInDays: 1 });
  const { token } = (await created.json()) as { token: string };
  const path = `/api/plans/${fleet.service.plans("en")[0]!.id}/approve`;
  const results = [];
  for (const client of [
    session,
    server.client({ authorization: `Bearer ${token}` }),
    server.client(basic("mixed")),
  ])
    results.push([(await client.send(path, approval)).status, fleet.service.runs("en").length]);
  expect(results).toEqual([
    [204, 0],
    [409, 0],
    [204, 1],
  ]);
});

it("requires the administrator role for the cluster whose keys are rotated", async () => {
  const { fleet, server } = await start();
  const statuses = [];
  for (const cluster of ["prod", "lab"]) {
    const id = await planOperation(fleet, cluster, { operation: "rotate", names: ["sa"] }, root);
    statuses.push((await server.client(basic("mixed")).send(`/api/plans/${id}/approve`, approval)).status);
  }
  expect(statuses).toEqual([403, 204]);
});

it.each([
  [{ operation: "repair" }, "names"],
  [{ operation: "finish-rotation", names: ["ca"] }, "names"],
  [{ operation: "rotate", names: ["--revoke-now"] }, "names"],
  [{ operation: "rotate", names: ["ca"], kubeconfigOut: "admin.conf" }, "kubeconfigOut"],
  [{ operation: "approve-csrs", suspendWebhooks: true }, "suspendWebhooks"],
])("rejects the request %j", async (request, field) => {
  const { server } = await start();
  const response = await server.client(basic("root")).send("/api/clusters/lab/operations", request);
  expect([response.status, await response.json()]).toMatchObject([
    400,
    { error: expect.stringContaining(field) },
  ]);
});

it("exports every page of the history that the user may see", async () => {
  const { fleet, server } = await start();
  for (let index = 0; index < 250; index += 1) await fleet.service.scan(index < 200 ? "lab" : "prod", root);
  await fleet.service.scan("lab", { ...root, user: "mixed" });
  const text = await (await server.client(basic("lab")).get("/api/history/export?user=root")).text();
  const entries = text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as HistoryEntry);
  expect(entries.map(({ by, cluster }) => `${by} ${cluster}`)).toEqual(Array(200).fill("root lab"));
});

it("does not start the daemon if the server's options are invalid", async () => {
  const startService = vi.fn<() => Promise<never>>();
  const options = { listen: "no-port", webConfig: null, page: "", localUser: "ops", log: () => {} };
  await expect(startHttp(startService, options)).rejects.toMatchObject({ code: "value-invalid" });
  expect(startService).not.toHaveBeenCalled();
});
