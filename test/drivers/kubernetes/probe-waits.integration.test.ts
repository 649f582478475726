// The probes that wait for kubelets and leaders, against a real API server.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { parseKubeconfig } from "../../../src/core/formats/kubeconfig.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readLeaderLeases } from "../../../src/drivers/kubernetes/probes/leader-leases.ts";
import { readNodeReports } from "../../../src/drivers/kubernetes/probes/node-reports.ts";
import { leasesPath } from "../../../src/drivers/kubernetes/resources/leases.ts";
import type { Wait } from "../../../src/engine/ports/live.ts";
import { type RealApiServer, startApiServer } from "../../support/api-server.ts";
import { needs } from "../../support/prerequisites.ts";

const nodeLeases = leasesPath("kube-node-lease");
const leaderLeases = leasesPath("kube-system");
const wrongClock = "2001-01-01T00:00:00.000000Z";

/** Makes a change after the first read, and waits far longer than a test may take for a result that contains `text`. */
function waitForText(text: string, change: () => Promise<unknown>): Wait<unknown> {
  let changed: Promise<unknown> | undefined;
  const until = (result: unknown): boolean => {
    changed ??= change();
    return JSON.stringify(result).includes(text);
  };
  return { until, timeoutMs: 3_600_000 };
}

describe("a probe that waits", needs("api-server"), () => {
  let server: RealApiServer;
  let kube: KubeClient;
  const login = () => {
    const kubeconfig = readFileSync(server.kubeconfig);
    const user = parseKubeconfig(kubeconfig).users[0]?.name ?? "";
    return {
      kubeconfig,
      user,
      endpoint: { scheme: "https", serverName: null, host: "127.0.0.1", port: server.port },
    } as const;
  };

  beforeAll(async () => {
    server = await startApiServer();
    kube = await openKubeClient({ environment: {}, context: null, kubeconfig: server.kubeconfig });
    const spec = { holderIdentity: "m1_a", renewTime: wrongClock };
    await vi.waitUntil(() => kube.get("/api/v1/namespaces/kube-node-lease"), 30_000);
    for (const [name, manager] of [
      ["w1", "kubelet"],
      ["w2", "backup-tool"],
    ]) {
      await kube.create("/api/v1/nodes", { metadata: { name } });
      await kube.create(`${nodeLeases}?fieldManager=${manager}`, { metadata: { name }, spec });
    }
    await kube.create(leaderLeases, { metadata: { name: "kube-scheduler" }, spec });
  });

  afterAll(async () => {
    kube.close();
    await server.stop();
  });

  it("dates only a kubelet's own heartbeat, and ignores the node's clock", async () => {
    const result = await readNodeReports({ ...login(), name: null });
    const [own, restored] = "nodes" in result ? result.nodes : [];
    expect(own?.heartbeatAgeMs).toBeLessThan(60_000);
    expect(restored).not.toHaveProperty("heartbeatAgeMs");
  });

  it.each([
    [null, "2002"],
    ["w1", "2003"],
  ])("returns when a lease is renewed, for the node %s", async (name, year) => {
    const renewTime = wrongClock.replace("2001", year);
    const wait = waitForText(renewTime, () => kube.patch(`${nodeLeases}/w1`, { spec: { renewTime } }));
    expect(await readNodeReports({ ...login(), name, wait })).toHaveProperty(
      "nodes.0.heartbeat",
      `${renewTime} `,
    );
  });

  it("returns when a node becomes Ready", async () => {
    const status = { conditions: [{ type: "Ready", status: "True", reason: "KubeletReady" }] };
    const wait = waitForText("KubeletReady", () => kube.patch("/api/v1/nodes/w2/status", { status }));
    expect(await readNodeReports({ ...login(), name: null, wait })).toHaveProperty("nodes.1.isReady", true);
  });

  it("returns when a leader is elected", async () => {
    const wait = waitForText("m2_b", () =>
      kube.patch(`${leaderLeases}/kube-scheduler`, { spec: { holderIdentity: "m2_b" } }),
    );
    expect(await readLeaderLeases({ ...login(), consumers: ["kube-scheduler"], wait })).toMatchObject({
      leases: [{ holder: "m2_b" }],
    });
  });

  it("returns the current state at its timeout", async () => {
    const wait = { until: () => false, timeoutMs: 200 };
    expect(await readNodeReports({ ...login(), name: "w1", wait })).toMatchObject({
      nodes: [{ name: "w1" }],
    });
  });

  it("ends when it is interrupted", async () => {
    const stop = new AbortController();
    const wait = waitForText("never", async () => setTimeout(() => stop.abort(), 200));
    expect(await readNodeReports({ ...login(), name: "w1", wait }, stop.signal)).toMatchObject({
      nodes: [{ name: "w1" }],
    });
  });
});
