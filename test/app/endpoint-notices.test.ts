// Before the confirmation, a plan says what its restarts mean for the clients of the API and of Services.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { previewRotation } from "../../src/app/operations/rotate/rotate.ts";
import {
  listInterruptionsOfRuns,
  listRollbackInterruptions,
} from "../../src/app/operations/run/rollback-interruptions.ts";
import type { Place } from "../../src/app/target/place.ts";
import type { Target } from "../../src/app/target/target.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { RunView } from "../../src/engine/journal/derive-run.ts";
import type { ApiServer } from "../../src/engine/ports/live.ts";
import { previewLines } from "../../src/report/text/plans/rotation-text.ts";
import { renderShortPlan } from "../../src/report/text/plans/short-plan.ts";
import { renderApiInterruptions } from "../../src/report/text/runs/rollback-preview-text.ts";
import { ask, openNodes } from "../observations/operations.ts";
import { closeServers } from "../support/tls-server.ts";

const kubeVip = `apiVersion: v1
kind: Pod
metadata: {name: kube-vip, namespace: kube-system}
spec:
  containers:
  - name: kube-vip
    image: ghcr.io/kube-vip/kube-vip:v0.8.9
    args: [manager]
    env:
    - {name: vip_nodename, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    - {name: vip_arp, value: "True"}
    - {name: cp_enable, value: "true"}
    - {name: address, value: 192.0.2.10}
`;

function openBehind(host: string, manifest?: string): Promise<Target> {
  return openNodes({
    async prepare(roots) {
      for (const directory of roots.map((root) => join(root, "etc/kubernetes"))) {
        for (const file of ["admin.conf", "kubelet.conf"].map((name) => join(directory, name)))
          writeFileSync(
            file,
            readFileSync(file, "utf8").replace(/server: .*/, `server: https://${host}:6443`),
          );
        if (manifest !== undefined) writeFileSync(join(directory, "manifests/kube-vip.yaml"), manifest);
      }
    },
  });
}

function withAvailability(target: Target, availability: ApiServer["availability"]): Target {
  const places = target.places.map((place): Place => ({
    ...place,
    async live(...args) {
      const ports = await place.live(...args);
      return ports && { ...ports, api: { ...ports.api, availability } };
    },
  }));
  return { ...target, places };
}

async function showCaRenewal(target: Target, isByHand = false): Promise<string> {
  const { plan } = await planRenewal(target, { ...ask({ authorities: ["ca", "etcd-ca"] }), isByHand });
  return renderShortPlan(plan, { lang: "en", color: false, isAsked: true });
}

async function showRotation(target: Target): Promise<string> {
  const preview = await previewRotation(target, {
    request: { keys: ["ca"], revokesNow: false, acceptsLostKey: false },
    finishes: false,
    restartsWorkloads: false,
    namedWorkloads: [],
    ignored: [],
    acceptOutage: false,
    noSnapshot: false,
  });
  return previewLines(preview, "en").join("\n");
}

afterAll(closeServers);

it("announces the interruption of an endpoint that is a node's address", async () => {
  const target = await openBehind("192.0.2.12");
  const note = "192.0.2.12:6443 is unavailable while kube-apiserver restarts on m2:";
  const plan = await showCaRenewal(target);
  expect(plan).toContain(note);
  expect(plan).toMatch(/^API: .* on m2;/m);
  expect(await showRotation(target)).toContain(note);
});

it("announces the interruption of a rollback from the present endpoints, or from the plan of an open run", async () => {
  const [fixed, virtual] = [await openBehind("192.0.2.12"), await openBehind("192.0.2.10", kubeVip)];
  const planFor = async (target: Target) =>
    (await planRenewal(target, ask({ authorities: ["etcd-ca"] }))).plan;
  const [ofFixed, ofVirtual] = [await planFor(fixed), await planFor(virtual)];
  const warn = async (target: Target, plan: Plan, state: RunView["state"] = "succeeded") =>
    renderApiInterruptions(
      await listRollbackInterruptions(target, { plan, view: { state } as RunView }),
      "en",
    );

  expect(await warn(virtual, ofVirtual)).toBe("");
  expect(await warn(fixed, ofVirtual)).toContain("192.0.2.12:6443 is unavailable");
  expect(await warn(virtual, ofFixed)).toContain("changed after the run");
  expect(await warn(virtual, ofFixed, "running-or-crashed")).toContain("192.0.2.12:6443 is unavailable");
});

it("announces each interruption once if several runs are rolled back, although the last restarts no API server", async () => {
  const fixed = await openBehind("192.0.2.12");
  const runs = [];
  for (const request of [
    { names: ["scheduler.conf"] },
    { authorities: ["etcd-ca"] },
    { authorities: ["ca"] },
  ])
    runs.push({
      plan: (await planRenewal(fixed, ask(request))).plan,
      view: { state: "succeeded" } as RunView,
    });

  expect(await listInterruptionsOfRuns(await openBehind("192.0.2.10", kubeVip), runs)).toMatchObject([
    { code: "api-interrupted", because: "changed-since-run" },
  ]);
});

it("says that the effect of a rollback is unknown if a node cannot be read", async () => {
  const target = await openBehind("192.0.2.10", kubeVip);
  const { plan } = await planRenewal(target, ask({ authorities: ["etcd-ca"] }));
  const openStore = (): never => {
    throw new AppError("step-failed", { step: "read", reason: foreignText("EIO") });
  };
  const places = target.places.with(1, { ...target.places[1]!, openStore });
  const run = { plan, view: { state: "succeeded" } as RunView };

  expect(renderApiInterruptions(await listRollbackInterruptions({ ...target, places }, run), "en")).toMatch(
    /failed to check how clients reach the API.*EIO/,
  );
});

it("announces no interruption if the API servers keep running", async () => {
  const { plan } = await planRenewal(await openBehind("192.0.2.12"), ask({ names: ["scheduler.conf"] }));
  expect(plan.phases).not.toEqual([]);
  expect(plan.notices.map(({ code }) => code)).not.toContain("api-interrupted");
  expect(plan.nodes?.routing).toBeUndefined();
});

it("promises to move the address of kube-vip, except in a runbook", async () => {
  const target = await openBehind("192.0.2.10", kubeVip);
  const plan = await showCaRenewal(target);
  expect(plan).toContain("192.0.2.10:6443 is a virtual IP of kube-vip");
  expect(plan).not.toMatch(/^API:/m);
  expect(await showCaRenewal(target, true)).toMatch(/^API: .* on m1, m2, m3;/m);
});

it("announces the move of the address if only kube-vip restarts", async () => {
  const withKubeconfig = `${kubeVip}    volumeMounts: [{name: config, mountPath: /etc/kubernetes/admin.conf}]
  volumes: [{name: config, hostPath: {path: /etc/kubernetes/admin.conf}}]
`;
  const { plan } = await planRenewal(
    await openBehind("192.0.2.10", withKubeconfig),
    ask({ names: ["admin.conf"] }),
  );
  expect(plan.notices).toContainEqual({
    code: "api-endpoint",
    endpoint: "192.0.2.10:6443",
    kind: "kube-vip",
  });
});

it("includes the load balancer's pauses in the duration", async () => {
  const target = await openBehind("192.0.2.10");
  const readMinutes = async (pauseSeconds: number): Promise<number> => {
    const paused = { ...target, cluster: { ...target.cluster, loadBalancer: { pauseSeconds } } } as Target;
    return Number(/allow (\d+) min/.exec(await showCaRenewal(paused))?.[1]);
  };
  expect((await readMinutes(300)) - (await readMinutes(0))).toBe(15);
});

it("names the Services and budgets that a kubelet restart puts at risk, or why they are unknown", async () => {
  const target = await openBehind("192.0.2.10");
  const pods = [{ name: "shop/db-0", isReady: true, changedAt: 0, probeSeconds: 10 }];
  const group = { ready: new Set(["shop/db-0"]), unready: new Set<string>(), spare: 0 };
  const atRisk = withAvailability(target, async () => ({
    nodes: [{ node: "m1", isReady: true, kubeletVersion: "1.31.0", pods }],
    groups: [
      { ...group, kind: "service", name: "shop/db" },
      { ...group, kind: "poddisruptionbudget", name: "shop/quorum" },
    ],
  }));
  for (const text of [await showCaRenewal(atRisk), await showRotation(atRisk)])
    expect(text).toMatch(/Services .*: shop\/db\n.*disruption budgets .*: shop\/quorum/);
  const denied = withAvailability(target, async () => ({ failure: foreignText("403") }));
  expect(await showCaRenewal(denied)).toMatch(/failed to check .* disruption budget \(403\)/);
});
