// Checks and plans for the layouts of Karmada's three installers, against a cluster in memory. test/e2e/karmada.test.ts runs the plans.
import { describe, expect, it } from "vitest";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace } from "../../src/app/target/target.ts";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { allSteps, listRestartSteps, swapSteps } from "../../src/core/plan/common/steps.ts";
import { planCsrs } from "../../src/core/plan/external-ca/requests.ts";
import { keyRefusals } from "../../src/core/plan/renew/refusals.ts";
import { expiringIn } from "../support/hosted-objects.ts";
import { type Installer, makeKarmada } from "../support/karmada.ts";
import { memoryCluster } from "../support/memory-cluster.ts";
import { renewRequest } from "../support/renew-request.ts";
import { planFor, readPlanFacts } from "../support/snapshots.ts";

const images = {
  etcd: "etcd:3.5.16",
  apiServer: "api:v1.31.3",
  controllerManager: "kcm:v1.31.3",
  kubectl: "k:1",
  idle: "i:1",
};
const secrets = "/api/v1/namespaces/karmada-system/secrets";

async function install(installer: Installer) {
  const karmada = await makeKarmada(installer);
  const cluster = memoryCluster();
  for (const object of [...karmada.secrets(expiringIn(-1)), ...karmada.workloads(images)]) {
    const root = object.kind === "Secret" || object.kind === "Service" ? "/api/v1" : "/apis/apps/v1";
    const { name } = object.metadata;
    const path = `${root}/namespaces/karmada-system/${object.kind.toLowerCase()}s/${name}`;
    cluster.objects.set(path, { ...object, metadata: { name, resourceVersion: "0" } });
  }
  const { instance } = karmada;
  const open = () => {
    const live = { runtime: null, commands: {} };
    const place = openApiPlace({ client: cluster.client, namespace: "karmada-system", name: instance, live });
    const choice = { id: "karmada", params: { instance } };
    return openPlace(place, {
      environment: {},
      allowLinksTo: [],
      choice,
      stateDirectory: null,
      isMachineClock: false,
    });
  };
  return {
    karmada,
    cluster,
    plan: () => planFor(open(), { request: renewRequest, at: Date.now() }),
    readFacts: () => readPlanFacts(open()),
  };
}

describe.each(["karmadactl", "helm", "operator"] as const)(
  "the plan for Karmada installed by %s",
  (installer) => {
    it("renews every copy, keeps the token-signing key, and verifies every workload and the API", async () => {
      const { karmada, plan: makePlan } = await install(installer);
      const plan = await makePlan();
      expect(plan.refusals).toEqual([]);
      const written = swapSteps(plan).map(({ object }) => object.replace(/.*\/secrets\//, ""));
      const leaves = karmada.secrets(expiringIn(-1)).flatMap(({ metadata, data }) =>
        Object.keys(objectOrEmpty(data))
          .filter(
            (key) => !/ca\.|\.key$/.test(key) && !(installer === "helm" && key.startsWith("front-proxy")),
          )
          .map((key) => `${metadata.name}/${key}`),
      );
      expect(written.filter((name) => !name.endsWith(".key")).toSorted()).toEqual(leaves.toSorted());
      expect(written).not.toContain(`${karmada.instance}-cert/karmada.key`);
      const steps = listRestartSteps(plan);
      expect(steps.map(({ consumer }) => consumer).slice(0, 3)).toEqual([
        "etcd",
        "kube-apiserver",
        "aggregated-apiserver",
      ]);
      expect(steps.map(({ health }) => health.form)).toEqual(Array.from({ length: 6 }, () => "supervisor"));
      const webhook = plan.restarts?.find(({ consumer }) => consumer.endsWith("webhook"));
      expect(webhook?.reasons).toContainEqual({ code: "mounts-secret" });
      const proof = allSteps(plan).find((step) => step.kind === "prove-live");
      expect(proof?.api).toMatchObject({ endpoint: { port: 5443 } });
      const served = proof?.demands.flatMap(({ slot, endpoint }) => (slot === null ? [] : [endpoint.port]));
      expect(served).toEqual(installer === "karmadactl" ? [5443] : [2379, 5443]);
    });
  },
);

describe("Karmada's token-signing key", () => {
  it("is kept even if no workload is found that names it", async () => {
    const { cluster, plan } = await install("operator");
    for (const path of cluster.objects.keys())
      if (path.includes("/deployments/")) cluster.objects.delete(path);
    const steps = allSteps(await plan()).filter((step) => step.kind === "issue");
    expect(steps.find(({ name }) => name === "karmada")?.key.mode).toBe("keep");
  });

  it("is not replaced to recreate its missing certificate", async () => {
    const { cluster, plan, readFacts } = await install("karmadactl");
    await cluster.client.patch(`${secrets}/karmada-cert`, { data: { "karmada.crt": null } });
    expect(swapSteps(await plan()).filter(({ object }) => object.endsWith("/karmada.key"))).toEqual([]);
    const slot = (await readFacts()).slots.get("karmada/karmada")!;
    expect(keyRefusals(slot, renewRequest)).toMatchObject([{ code: "key-not-usable" }]);
  });

  it("is not replaced through a CSR for an external CA", async () => {
    const { cluster, readFacts } = await install("karmadactl");
    await cluster.client.patch(`${secrets}/karmada-cert`, { data: { "ca.key": null } });
    const facts = await readFacts();
    expect(planCsrs(facts, renewRequest, []).refusals).toMatchObject([
      { code: "key-not-usable", slots: ["karmada/karmada"] },
    ]);
    expect(planCsrs(facts, { ...renewRequest, keepKey: true }, []).refusals).toEqual([]);
  });
});
