// A failed read that must not block an operation is reported in its plan, with the cause (ADR 0041).
import { afterAll, beforeEach, expect, it } from "vitest";
import { planAddressChangeFor } from "../../src/app/operations/reconfigure/plan.ts";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { setDeadlines } from "../support/deadlines.ts";
import { closeServers } from "../support/tls-server.ts";
import { ask, endpoint, openHosted, openNodes, reads } from "./operations.ts";
import { cause } from "./reads.ts";

function listCauses(
  { notices, refusals }: Plan,
  code: "budgets-unknown" | "nodes-unknown" | "plugin-unknown" | "secondary-address",
): readonly string[] {
  expect(refusals).toEqual([]);
  return notices.flatMap((notice) => (notice.code === code ? String(notice.reason) : []));
}

beforeEach(() => {
  reads.select = () => null;
});
afterAll(closeServers);

it("warns a user who may neither list budgets nor evict pods", async () => {
  const { target } = await openHosted("pods/eviction");
  const plan = async () => listCauses((await planRenewal(target, ask())).plan, "budgets-unknown");
  expect(await plan()).toEqual([]);
  reads.select = ({ name }) => (name.endsWith("/poddisruptionbudgets") ? "denied" : null);
  expect(await plan()).toEqual([expect.stringContaining(cause)]);
});

it("changes the endpoint during an outage, and reports why the nodes could not be listed", async () => {
  const target = await openNodes({ stopped: ["m1", "m2", "m3"] });
  const plan = async () =>
    listCauses(await planAddressChangeFor(target, ask(), { moves: [], endpoint }), "nodes-unknown");
  expect(await plan()).toEqual([expect.stringMatching(/^m1:.*snap\/db.*unreadable.*m2:.*m3:/)]);
  setDeadlines({ etcdDatabase: 0 });
  expect(await plan()).toEqual([expect.stringMatching(/^m1:[^;]*time[^;]*$/)]);
});

it.each([
  ["plugin-unknown", "daemonsets"],
  ["secondary-address", "secondaries"],
] as const)("moves a node with the notice %s if the %s cannot be read", async (code, read) => {
  const target = await openNodes({});
  const request = { moves: [{ from: "192.0.2.11", to: "192.0.2.111" }], endpoint: null };
  const plan = async () => listCauses(await planAddressChangeFor(target, ask(), request), code);
  expect(await plan()).toEqual([]);
  reads.select = ({ name }) => (name.endsWith(read) ? "denied" : null);
  expect(await plan()).toEqual([expect.stringContaining(cause)]);
});
