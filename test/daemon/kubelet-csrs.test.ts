// When the daemon approves kubelet CSRs unattended. test/app/confirm-csrs.test.ts covers which CSRs it selects.
import { expect, it, vi } from "vitest";
import { objectFindingFactory } from "../../src/core/checks/in-cluster/object-finding.ts";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { countFailures } from "../../src/daemon/policy/failures.ts";
import { maxRuns } from "../../src/daemon/policy/runs.ts";
import { startNow } from "../support/daemon-client.ts";
import {
  type ClusterSpec,
  forbiddenWebhooks,
  listNotifications,
  planOperation,
  startFleet,
} from "./fake-fleet.ts";
import { hourMs, minuteMs } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;
const manual = { operation: "approve-csrs", names: [] } as const;
const pending = { ...forbiddenWebhooks, findings: [], findingCounts: [], pendingCsrs: 1, confirmedCsrs: 1 };

/** Starts a cluster in which a CSR is always pending after the first scan. */
async function setUp(spec: Partial<ClusterSpec> = {}) {
  const fleet = await startFleet([{ id: "a", days: 300, approvesKubeletCsrs: true, ...spec }]);
  fleet.cluster("a").inCluster = pending;
  return fleet;
}

it("approves while the kubelet waits, outside windows and without users, and records who did", async () => {
  const windows = [{ days: [5], from: 240, to: 300, zone: "UTC" }];
  const { clock, orders, service } = await setUp({ windows, requiredApprovals: 2 });
  await clock.pass(13 * minuteMs);
  expect(orders).toMatchObject([
    { by: "perennial", window: null, request: { ...manual, isUnattended: true } },
  ]);
  const { entries } = await service.history({ before: null, cluster: "a" }, "en");
  expect(JSON.stringify(entries.find(({ run }) => run === orders[0]!.key))).toMatch(/perennial|automatic/i);
});

it("is off by default", async () => {
  const fleet = await startFleet([{ id: "a", days: 300, inCluster: pending }]);
  await fleet.clock.pass(minuteMs);
  expect(fleet.service.store.get("a")!.operationPlanning).toBeUndefined();
});

it("starts no run if the setting is removed during planning", async () => {
  const { clock, orders, commands, cluster, service } = await setUp();
  const propose = commands.propose!;
  vi.spyOn(commands, "propose").mockImplementation((...args) => {
    cluster("a").file = { ...cluster("a").file, policy: defaultRenewalPolicy };
    return propose(...args);
  });
  await clock.pass(13 * minuteMs);
  expect(service.store.get("a")!.operationPlans).toMatchObject([{ state: "stale" }]);
  expect(orders).toEqual([]);
});

it("notifies of a refused CSR once, and does not plan for it", async () => {
  const fleet = await setUp();
  const params = { csr: "x", node: "w1", names: ["vault.example.com"] };
  const finding = objectFindingFactory("csr/x", null)("kubelet-csr-unconfirmed", "warning", params);
  fleet.cluster("a").inCluster = {
    ...pending,
    confirmedCsrs: 0,
    findings: [finding],
    findingCounts: [{ ...finding, count: 1 }],
  };
  await fleet.clock.pass(25 * minuteMs);
  expect(fleet.service.store.get("a")!.operationPlanning).toBeUndefined();
  expect((await listNotifications(fleet)).map(({ row }) => JSON.stringify(row.en))).toEqual([
    expect.stringContaining("vault.example.com"),
  ]);
});

it("gives a user's plan 15 minutes, and neither approves nor replaces it", async () => {
  const fleet = await setUp();
  const id = await planOperation(fleet, "a", manual, wei);
  await fleet.clock.pass(14 * minuteMs);
  expect(fleet.orders).toEqual([]);
  await fleet.clock.pass(10 * minuteMs);
  expect(fleet.orders).toMatchObject([{ request: { isUnattended: true } }]);
  expect(fleet.service.plans("en")).toMatchObject([{ id, state: "waiting" }]);
});

it("pauses while a CSR plan is rejected", async () => {
  const fleet = await setUp();
  const id = await planOperation(fleet, "a", manual, wei);
  await fleet.service.reject(id, "investigating", wei);
  await fleet.clock.pass(30 * minuteMs);
  expect(fleet.orders).toEqual([]);
  await fleet.service.reopen(id, wei);
  await fleet.clock.pass(13 * minuteMs);
  expect(fleet.orders).not.toEqual([]);
});

it("waits an hour after a failure", async () => {
  const { clock, orders } = await setUp({ runError: "step-failed" });
  await clock.pass(hourMs);
  expect(orders).toHaveLength(1);
  await clock.pass(25 * minuteMs);
  expect(orders).toHaveLength(2);
});

it("does not forget a failed renewal after many approvals", async () => {
  const { clock, orders, service, cluster } = await setUp({ days: 20, runError: "step-failed" });
  await service.approve(service.plans("en")[0]!.id, startNow, wei);
  await clock.pass(6_000);
  cluster("a").runError = null;
  await clock.pass(4 * hourMs);
  expect(orders.length).toBeGreaterThan(maxRuns);
  expect(countFailures(service.store.get("a")!)).toBe(1);
});
