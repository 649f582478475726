// Restarts of a Deployment with a claim, against a real kube-apiserver and controller manager. The test plays the kubelet.
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { closeOpenRun } from "../../src/app/operations/run/runs.ts";
import { mainState } from "../../src/app/target/target.ts";
import { type Json, objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { listPods, podPath } from "../../src/drivers/kubernetes/resources/pods.ts";
import { unfinishedRun } from "../../src/engine/journal/runs.ts";
import { finished, spawnCli, startCli } from "../support/cli.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { nodeSession } from "../support/sessions.ts";

const dir = join(mkdtempSync(join(tmpdir(), "dv-")), "l");
const onNode = ["--root", join(dir, "m1"), "--probe"];
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const patience = { timeout: 120_000, interval: 300 };
const strategy = { type: "RollingUpdate", rollingUpdate: { maxSurge: 2, maxUnavailable: "10%" } };
const kubelet = {
  isRunning: true,
  endsPods: true,
  mostPods: new Map<string, number>(),
  loop: Promise.resolve(),
};
let kube: KubeClient;

const lab = (...words: readonly string[]) =>
  spawnCli(["lab", ...words, "--dir", dir], { KUBEBUILDER_ASSETS: programPath("kubernetes") });
const podsOf = (app: string) => listPods(kube, "default", { labelSelector: `app=${app}` });
const restart = (app: string) => ["renew", "--restart", `deployment/default/${app}`, ...onNode];

async function syncPods(): Promise<void> {
  const now = new Date().toISOString();
  const ready = { type: "Ready", status: "True" };
  await kube.patch("/api/v1/nodes/storage/status", {
    status: { conditions: [{ ...ready, lastHeartbeatTime: now }] },
  });
  const pods = await listPods(kube, "default");
  for (const pod of pods) {
    const { name } = pod.workload;
    const count = pods.filter(({ workload }) => workload.name === name).length;
    kubelet.mostPods.set(name, Math.max(count, kubelet.mostPods.get(name) ?? 0));
    if (pod.deletedAt !== null && kubelet.endsPods) await kube.remove(podPath(pod), { graceSeconds: 0 });
    if (pod.deletedAt !== null || pod.isReady) continue;
    const containerStatuses = [{ name: "main", ready: true, state: { running: { startedAt: now } } }];
    await kube.patch(`${podPath(pod)}/status`, {
      status: { phase: "Running", conditions: [ready], containerStatuses },
    });
  }
}

/** Creates a Deployment, and returns the UID of its pod. Terminating pods then stay until `endsPods` is set. */
async function deploy(app: string, own: Json = strategy): Promise<string | undefined> {
  const spec = {
    nodeName: "storage",
    terminationGracePeriodSeconds: 600,
    containers: [{ name: "main", image: "ledger", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: app } }],
  };
  await kube.create(deployments, {
    metadata: { name: app },
    spec: {
      strategy: own,
      selector: { matchLabels: { app } },
      template: { metadata: { labels: { app } }, spec },
    },
  });
  await expect.poll(() => podsOf(app), patience).toMatchObject([{ isReady: true }]);
  kubelet.endsPods = false;
  return (await podsOf(app))[0]?.uid;
}

async function awaitTerminating(app: string): Promise<void> {
  await expect
    .poll(async () => (await podsOf(app)).some(({ deletedAt }) => deletedAt !== null), patience)
    .toBe(true);
}

/** Gives a command that does not wait for the old pod the time to show it. */
async function endOldPodLater(): Promise<void> {
  await sleep(4000);
  kubelet.endsPods = true;
}

async function expectReplacedAlone(app: string, old: string | undefined): Promise<void> {
  const { metadata, spec } = objectOrEmpty(await kube.get(`${deployments}/${app}`));
  expect(objectOrEmpty(spec)["strategy"]).toEqual(strategy);
  expect(objectOrEmpty(metadata)["annotations"]).not.toHaveProperty("perennial/rolling-update");
  await expect
    .poll(async () => (await podsOf(app)).map(({ uid, isReady }) => isReady && uid !== old), patience)
    .toEqual([true]);
  expect(kubelet.mostPods.get(app)).toBe(1);
}

async function succeed(...words: readonly string[]): Promise<void> {
  const { code, out, err } = await spawnCli([...words, ...onNode]);
  expect(code, out + err).toBe(0);
}

/** `runs close` has no `--probe`, without which the command contacts nothing below `--root`. */
async function close(): Promise<void> {
  const root = join(dir, "m1");
  const target = nodeSession(root, { live: { runtime: null } });
  await closeOpenRun(target, (await unfinishedRun(mainState(target)))?.run ?? "", {});
}

describe("a Deployment with a claim", { ...needs("lab", "kubernetes"), timeout: 600_000 }, () => {
  beforeAll(async () => {
    const { code, err } = await lab("up", "--pace", "0.1", "--key-algorithm", "ECDSA-P256");
    expect(code, err).toBe(0);
    kube = await openKubeClient({
      environment: {},
      kubeconfig: join(dir, "m1/etc/kubernetes/admin.conf"),
      context: null,
    });
    // The lab's controller-manager has no service accounts for its controllers.
    await kube.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
      metadata: { name: "controllers" },
      roleRef: { kind: "ClusterRole", name: "cluster-admin" },
      subjects: [{ kind: "User", name: "system:kube-controller-manager" }],
    });
    await kube.create("/api/v1/nodes", { metadata: { name: "storage" } });
    kubelet.loop = (async () => {
      for (; kubelet.isRunning; await sleep(300)) await syncPods().catch(() => "the next sync tries again");
    })();
  }, 600_000);

  afterEach(() => void (kubelet.endsPods = true));

  afterAll(async () => {
    kubelet.isRunning = false;
    await kubelet.loop;
    await lab("down");
    kube.close();
  });

  it("gets two pods from an ordinary rollout, even with maxSurge 0", async () => {
    await deploy("plain", { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } });
    await kube.patch(`${deployments}/plain`, {
      spec: { template: { metadata: { annotations: { a: "b" } } } },
    });
    await expect.poll(() => kubelet.mostPods.get("plain"), patience).toBe(2);
  });

  it("is announced as unavailable, and gets its new pod after the old one has ended", async () => {
    const old = await deploy("ledger");
    const preview = await spawnCli([...restart("ledger"), "--dry-run"]);
    expect(preview.out.replaceAll(/\s+/g, " "), preview.err).toMatch(
      /default\/ledger: .*data volume.*can be unavailable/,
    );

    const run = spawnCli([...restart("ledger"), "--yes"]);
    await awaitTerminating("ledger");
    await endOldPodLater();

    expect(await run).toMatchObject({ code: 0 });
    await expectReplacedAlone("ledger", old);
  });

  it.each([
    ["resume", () => succeed("resume")],
    ["rollback", () => succeed("rollback", "last", "--yes")],
    ["close", close],
  ])("keeps one pod and its strategy after SIGKILL and %s", async (app, command) => {
    const old = await deploy(app);
    const child = startCli([...restart(app), "--yes"]);
    const killed = finished(child);
    await awaitTerminating(app).finally(() => child.kill("SIGKILL"));
    await killed;

    await Promise.all([command(), endOldPodLater()]);

    await expectReplacedAlone(app, old);
  });
});
