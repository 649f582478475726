// The daemon with a cluster file that names a profile file in the same directory.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { Overview, PlanView, RunView } from "../../src/daemon/views/documents.ts";
import { connectToDaemon, startNow } from "../support/daemon-client.ts";
import { startServe } from "../support/serve.ts";
import { startToyNode } from "../support/toy-node.ts";

it("scans, plans and renews with the file, and rolls back without it", async () => {
  const toy = await startToyNode();
  const old = toy.stored();
  const nodes = `nodes: [{ name: m1, root: ${toy.root} }]`;
  const cluster = `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nprofile: ./toy.yaml\n${nodes}\n`;
  writeFileSync(join(toy.folder, "prod.yaml"), cluster);
  const api = await connectToDaemon(`http://${(await startServe(toy.folder)).address}`);

  const plan = await api.waitForItem<PlanView>("/api/plans", ({ state }) => state === "waiting");
  expect((await api.get<Overview>("/api/overview")).clusters).toMatchObject([{ id: "prod", kind: "toy" }]);
  expect((await api.post(`/api/plans/${plan.id}/approve`, startNow)).ok).toBe(true);
  const run = await api.waitForItem<RunView>("/api/runs", ({ state }) => state === "succeeded");
  expect(toy.stored()).not.toBe(old);

  rmSync(toy.profile);
  expect((await api.post(`/api/runs/${run.id}/undo`)).ok).toBe(true);
  await api.waitForItem<RunView>("/api/runs", ({ state }) => state === "rolled-back");
  expect(toy.stored()).toBe(old);
});
