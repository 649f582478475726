// Approvers whose roles change, and the history of refused requests.
import { expect, it } from "vitest";
import { createAccess } from "../../../src/daemon/http/access.ts";
import { createRoleCheck, getOwnerKey } from "../../../src/daemon/http/identity.ts";
import { parseWebConfig } from "../../../src/daemon/http/web-config.ts";
import type { HistoryPage } from "../../../src/daemon/views/documents.ts";
import { startFleet } from "../fake-fleet.ts";
import { approval, basic, findPlanId, startServer, users, writeWebConfig } from "./server.ts";

const prod = { id: "prod", days: 20, labels: { env: "production" }, requiredApprovals: 2 };
const issuer = "https://id.example";
const sso = `perennial_oidc: { issuer: "${issuer}", client_id: perennial, groups: { sre: approver, dev: viewer } }`;
const config = parseWebConfig(users + sso, "web.yaml");

it.each([
  [["file", "root"], undefined, true],
  [["file", "removed"], undefined, false],
  [["file", "reader"], undefined, false],
  [["file", "stage"], undefined, false],
  [["local", "root"], undefined, false],
  [["oidc", issuer, "1"], ["sre"], true],
  [["oidc", issuer, "1"], ["dev"], false],
  [["oidc", "https://old.example", "1"], ["sre"], false],
  [["oidc", issuer, "1"], undefined, true],
])("checks whether %j in the groups %j may approve", (account, groups, expected) => {
  const user = { account: JSON.stringify(account), ...(groups && { groups }) };
  expect(createRoleCheck(() => config)(user, "approver", prod.labels)).toBe(expected);
});

it.each([
  ["sre", 1],
  ["dev", 0],
])("keeps the approvals of a user who logs in with the group %s: %i", async (group, count) => {
  const fleet = await startFleet([prod]);
  const { service } = fleet;
  const identity = { kind: "oidc", name: "oidc:wei", issuer, subject: "1", groups: [group] } as const;
  await service.approve(findPlanId(fleet, "prod"), approval, {
    user: identity.name,
    role: "approver",
    account: getOwnerKey(identity),
    groups: ["sre"],
  });
  await createAccess({ config: () => config, store: service.store, localUser: "", now: Date.now }).logIn(
    identity,
  );
  expect(service.plans("en")).toMatchObject([{ approvals: { count } }]);
});

it("records each refused request once, without revealing a hidden cluster", async () => {
  const fleet = await startFleet([prod]);
  const server = await startServer(fleet, { webConfig: writeWebConfig(users) });
  const statuses = [];
  for (const user of ["reader", "reader", "stage", "unknown", "root", "root"])
    statuses.push(
      (await server.client(basic(user)).send(`/api/plans/${findPlanId(fleet, "prod")}/approve`, approval))
        .status,
    );
  expect(statuses).toEqual([403, 403, 404, 401, 204, 409]);
  const listRefused = async (user: string) =>
    (await server.client(basic(user)).json<HistoryPage>("/api/history")).entries.filter(
      ({ event }) => event === "refused",
    );
  expect(await listRefused("root")).toMatchObject([
    { text: "root tried to approve a plan: root has already approved this change." },
    { by: "stage" },
    { by: "reader", cluster: "prod", outcome: "refused" },
  ]);
  expect(await listRefused("stage")).toEqual([]);
});
