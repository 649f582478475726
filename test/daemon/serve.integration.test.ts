// `perennial serve` with real scans, plans and runs on directories: what it renews, and what it must leave alone.
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import type { ClusterView, PlanRow, PlanView, RunRow, RunView } from "../../src/daemon/views/documents.ts";
import { makeAuthorities } from "../../src/lab/control-plane.ts";
import { controlPlane, day, today } from "../support/control-plane.ts";
import { connectToDaemon, type DaemonClient, startNow } from "../support/daemon-client.ts";
import { freshFolder } from "../support/fixtures.ts";
import { copyOf, wholeTree } from "../support/operator.ts";
import { startServe } from "../support/serve.ts";

const authorities = await makeAuthorities({ issuedAt: today - 1000 * day, keySpec: "ECDSA-P256" });
const weekday = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"][new Date(today + 3 * day).getUTCDay()];
const laterWindow = `windows: [{days: [${weekday}], from: "02:00", to: "05:00", zone: UTC}]`;

/** Returns a node whose leaf certificates expire in `days`. */
function nodeExpiringIn(days: number): Promise<string> {
  return controlPlane({ authorities, issuedAt: today + (days - 365) * day });
}

async function withExpiredKubeconfig(root: string, path: string): Promise<string> {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  copyFileSync(join(await nodeExpiringIn(-100), "etc/kubernetes/admin.conf"), join(root, path));
  return root;
}

function writeCluster(path: string, { name = "prod", root = "", upkeep = "renew: ask" }): void {
  const lines = ["apiVersion: perennial/v1", "kind: Cluster", `name: ${name}`];
  writeFileSync(path, [...lines, `nodes: [{name: m1, root: ${root}}]`, `upkeep: {${upkeep}}`, ""].join("\n"));
}

async function serve(directory: string, state = freshFolder()) {
  const { address, stop } = await startServe(directory, { state });
  return { api: await connectToDaemon(`http://${address}`), stop };
}

function planOf(api: DaemonClient, cluster: string): Promise<PlanRow> {
  return api.waitForItem<PlanRow>("/api/plans", (plan) => plan.cluster === cluster);
}

function finishedRun(api: DaemonClient): Promise<RunRow> {
  return api.waitForItem<RunRow>("/api/runs", ({ state }) => state !== "running");
}

it.each(["root/.kube/config", "etc/kubernetes/admin.conf"])(
  "does not report a cluster as down for an expired %s",
  async (path) => {
    const directory = freshFolder();
    const root = await withExpiredKubeconfig(await nodeExpiringIn(200), path);
    writeCluster(join(directory, "prod.yaml"), { root });
    const { api } = await serve(directory);
    await planOf(api, "prod");
    const { row } = await api.get<ClusterView>("/api/clusters/prod");
    expect(row.standing).toBe("due");
    expect(row.detail).not.toContain("new pods may fail");
  },
);

it("waits for the window despite an expired copy, and withdraws its approval when the file says ask", async () => {
  const [directory, root] = [freshFolder(), await nodeExpiringIn(10)];
  await withExpiredKubeconfig(root, "root/.kube/config");
  const [file, before] = [join(directory, "prod.yaml"), wholeTree(root)];
  writeCluster(file, { root, upkeep: `renew: alone, ${laterWindow}` });
  const { api } = await serve(directory);
  const { id, state } = await planOf(api, "prod");
  expect(state).toBe("approved");

  writeCluster(file, { root, upkeep: `renew: ask, ${laterWindow}` });
  const plan = await api.waitUntil<PlanView>(`/api/plans/${id}`, (view) => view.state !== "approved");
  expect(plan).toMatchObject({ state: "waiting", answeredBy: null });
  expect(await api.get("/api/runs")).toEqual([]);
  expect(wholeTree(root)).toEqual(before);
});

it("renews outside the window when the control plane's own certificates have expired", async () => {
  const directory = freshFolder();
  const cluster = { root: await nodeExpiringIn(-1), upkeep: `renew: alone, ${laterWindow}` };
  writeCluster(join(directory, "prod.yaml"), cluster);
  const { api } = await serve(directory);
  expect(await finishedRun(api)).toMatchObject({ cluster: "prod", by: "perennial", state: "succeeded" });
});

it("keeps the plans of two clusters with equal files apart, also after a restart", async () => {
  const [directory, state, first] = [freshFolder(), freshFolder(), await nodeExpiringIn(10)];
  const [second, before] = [copyOf(first), wholeTree(first)];
  writeCluster(join(directory, "first.yaml"), { name: "first", root: first });
  writeCluster(join(directory, "second.yaml"), { name: "second", root: second });
  const earlier = await serve(directory, state);
  const [one, other] = [await planOf(earlier.api, "first"), await planOf(earlier.api, "second")];
  expect(one.digest).toBe(other.digest);
  await earlier.stop();

  const { api } = await serve(directory, state);
  const ambiguous = await api.post(`/api/plans/${one.digest.replace("sha256:", "")}/approve`, startNow);
  expect([ambiguous.status, await ambiguous.json()]).toEqual([
    409,
    {
      error: expect.stringContaining("first, second"),
      hint: expect.stringContaining("GET /api/plans"),
      actions: [expect.objectContaining({ code: "use-plan-id" })],
    },
  ]);
  expect((await api.post(`/api/plans/${one.id}/approve`, startNow)).status).toBe(204);
  const run = await finishedRun(api);
  expect(await api.get<RunView>(`/api/runs/${run.id}`)).toMatchObject({
    cluster: "first",
    state: "succeeded",
    plan: one.id,
  });
  expect(wholeTree(first)).not.toEqual(before);
  expect(wholeTree(second)).toEqual(before);
  expect(await api.get(`/api/plans/${other.id}`)).toMatchObject({ cluster: "second", state: "waiting" });
});
