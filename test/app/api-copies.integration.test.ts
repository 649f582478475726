// Runs whose second stage updates certificate copies in a real API server: selection, writes and failure handling.
import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { resume, rollback, rollbackOutlook, readRunSummary } from "../../src/app/operations/run/runs.ts";
import { copyFindings } from "../../src/core/checks/verify/api-copies.ts";
import { formatObjectName, tryParseObjectName } from "../../src/core/model/cluster/api-object.ts";
import type { Survey } from "../../src/core/model/plan/stage.ts";
import { encodePlan } from "../../src/core/model/run/encode-records.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { certificatePem, keyPem, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { isIncomplete, withoutRun } from "../../src/report/catalog/stages/advice.ts";
import { renderPlan } from "../../src/report/text/plans/plan-text.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, day, issuedAt, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { planWithApi, stagedSession, storedPair } from "../support/staged-node.ts";
import { typeAdvice } from "../support/type-advice.ts";

const made = {} as { server: RealApiServer; kube: KubeClient };
const secrets = "/api/v1/namespaces/default/secrets";
const client = "etcd/healthcheck-client";
const created: string[] = [];
const base64 = (value: Uint8Array | string): string => Buffer.from(value).toString("base64");
const named = (...names: readonly string[]) => ({
  namedCopies: names.map((name) => tryParseObjectName(name)!),
});

async function create(collection: string, name: string, content: Json): Promise<void> {
  await made.kube.create(collection, {
    ...content,
    metadata: { name, ...objectOrEmpty(content["metadata"]) },
  });
  created.push(`${collection}/${name}`);
}

async function dataOf(name: string): Promise<Json> {
  return objectOrEmpty((await made.kube.get(`${secrets}/${name}`))?.["data"]);
}

function verdicts(survey: Survey | undefined): Readonly<Record<string, string>> {
  return Object.fromEntries((survey?.copies ?? []).map(({ object, verdict }) => [object.name, verdict]));
}

/** A node, and two Secrets with copies of its etcd client certificate. */
async function setUp(): Promise<{ readonly root: string; readonly old: Json }> {
  const root = await controlPlane();
  const old = { ...storedPair(root, client), password: base64("untouched") };
  for (const name of ["first", "second"]) await create(secrets, name, { data: old });
  return { root, old };
}

function filesIn(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

/** Runs until the failpoint, calls `meanwhile` there, and continues. */
async function runWithPause(
  root: string,
  plan: Parameters<typeof applyPlan>[1],
  point: string,
  meanwhile: () => unknown,
) {
  const hold = join(freshFolder(), "hold");
  const running = applyPlan(stagedSession(root, `${point}:hold=${hold}`), plan, {});
  await expect.poll(() => existsSync(hold)).toBe(true);
  await meanwhile();
  rmSync(hold);
  return running;
}

describe("a run with a stage in the API", needs("api-server"), () => {
  beforeAll(async () => {
    made.server = await startApiServer();
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig: made.server.kubeconfig });
  });
  afterEach(async () => {
    for (const path of created.splice(0).toReversed()) await made.kube.remove(path);
  });
  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
  });

  it("updates the named copies, lists the others, and restores the original state on rollback", async () => {
    const { root, old } = await setUp();
    const planned = await planWithApi(root, made.server.kubeconfig, {
      all: true,
      ...named("secret/default/first"),
    });
    const plan = parsePlan("plan.json", Buffer.from(JSON.stringify(encodePlan(planned))));
    expect(verdicts(plan.preview?.[0])).toEqual({ first: "update", second: "not-named" });

    const { run, outcome, stages } = await applyPlan(stagedSession(root), plan, {});

    expect(outcome).toBe("succeeded");
    expect(await dataOf("first")).toEqual({ ...old, ...storedPair(root, client) });
    expect(await dataOf("first")).not.toEqual(old);
    expect(await dataOf("second")).toEqual(old);
    expect(verdicts(stages[0]?.survey)).toEqual({ first: "update", second: "not-named" });
    expect((await readRunSummary(stagedSession(root), run)).objects.at(-1)?.object).toBe(
      "api:global:/secrets/default/first",
    );
    const keys = [old, await dataOf("first")].map((data) => stringOrEmpty(data["tls.key"]).slice(60, 160));
    const leaks = filesIn(join(root, "var/lib/perennial")).filter((file) =>
      keys.some((key) => readFileSync(file, "utf8").includes(key)),
    );
    expect(leaks).toEqual([expect.stringMatching(/before\/.*\/secrets\/default\/first\/patch.json$/)]);

    expect(await rollback(stagedSession(root), run, { acceptExpired: false })).toMatchObject({
      outcome: "rolled-back",
    });
    expect(await dataOf("first")).toEqual(old);
    expect({ ...old, ...storedPair(root, client) }).toEqual(old);
  });

  it("updates last year's copy when nothing on the node is due, and warns before restoring it", async () => {
    const root = await controlPlane();
    const lastYear = await makeLeaf(authorityIn(root, "etcd/ca"), "ECDSA-P256", {
      commonName: "kube-etcd-healthcheck-client",
      organizations: ["system:masters"],
      usages: ["clientAuth"],
      notBefore: issuedAt - 366 * day,
      notAfter: issuedAt - day,
    });
    const metadata = { annotations: { "meta.helm.sh/release-name": "monitoring" } };
    await create(secrets, "old", {
      metadata,
      data: { "tls.crt": base64(certificatePem(lastYear)), "tls.key": base64(keyPem(lastYear)) },
    });

    const listed = await planWithApi(root, made.server.kubeconfig);
    expect(listed.stages).toBeUndefined();
    expect(listed.preview?.[0]?.copies).toMatchObject([
      { verdict: "not-named", owner: { tool: "helm", name: "monitoring" } },
    ]);
    const text = renderPlan(listed, { lang: "en", color: false, targetArgs: [], next: "perennial renew" });
    expect(text.trimEnd().split("\n").at(-1)).toBe("Next: perennial renew --copies all");

    const { run } = await applyPlan(
      stagedSession(root),
      await planWithApi(root, made.server.kubeconfig, { copies: "all" }),
      {},
    );

    expect((await dataOf("old"))["tls.crt"]).toBe(storedPair(root, client)["tls.crt"]);
    expect((await planWithApi(root, made.server.kubeconfig, { copies: "all" })).preview?.[0]?.copies).toEqual(
      [],
    );
    expect(await rollbackOutlook(stagedSession(root), run)).toMatchObject({
      ended: [{ name: "secrets/default/old" }],
      workloads: [],
    });
  });

  it("propagates a renewed CA to cluster-info, a webhook, a custom resource and a kubeconfig", async () => {
    const root = await controlPlane();
    const ca = (): string => readFileSync(pki(root, "ca.crt"), "base64");
    const admin = (): string => readFileSync(join(root, "etc/kubernetes/admin.conf"), "base64");
    const info = (): string =>
      `clusters:\n- cluster:\n    certificate-authority-data: ${ca()}\n    server: https://lb\n`;
    const hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    const webhook = { name: "a.example.com", sideEffects: "None", admissionReviewVersions: ["v1"] };
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const gateways = "/apis/example.com/v1alpha1/gateways";
    await create("/api/v1/namespaces/kube-public/configmaps", "cluster-info", {
      data: { kubeconfig: info() },
    });
    await create(hooks, "hook", {
      webhooks: [{ ...webhook, clientConfig: { url: "https://127.0.0.1:1", caBundle: ca() } }],
    });
    await create(secrets, "admin", { data: { value: admin() } });
    await create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "gateways.example.com", {
      spec: {
        group: "example.com",
        scope: "Cluster",
        names: { plural: "gateways", kind: "Gateway" },
        versions: [{ name: "v1alpha1", served: true, storage: true, schema }],
      },
    });
    await expect
      .poll(
        async () =>
          (await made.kube.get(gateways)) !== null && (await made.kube.get("/apis/example.com")) !== null,
      )
      .toBe(true);
    await create(gateways, "edge", {
      apiVersion: "example.com/v1alpha1",
      kind: "Gateway",
      spec: { trust: [{ "a/b~": ca() }] },
    });
    const read = async (): Promise<unknown> => ({
      info: (await made.kube.get("/api/v1/namespaces/kube-public/configmaps/cluster-info"))?.["data"],
      hook: (await made.kube.get(`${hooks}/hook`))?.["webhooks"],
      gateway: (await made.kube.get(`${gateways}/edge`))?.["spec"],
      admin: await dataOf("admin"),
    });
    const [before, oldCa] = [await read(), ca()];
    const request = {
      all: true,
      authorities: ["ca"],
      copies: "all",
      ...named("gateways.example.com/edge"),
    } as const;

    const { run } = await applyPlan(
      stagedSession(root),
      await planWithApi(root, made.server.kubeconfig, request),
      {},
    );

    expect(ca()).not.toBe(oldCa);
    expect(await read()).toMatchObject({
      info: { kubeconfig: info() },
      hook: [{ clientConfig: { caBundle: ca() } }],
      gateway: { trust: [{ "a/b~": ca() }] },
      admin: { value: admin() },
    });
    await rollback(stagedSession(root), run, { acceptExpired: false });
    expect(await read()).toEqual(before);
  });

  it("searches custom resources, and reports one whose conversion webhook is down as not checked", async () => {
    const root = await controlPlane();
    const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const version = (name: string, storage: boolean) => ({ name, served: true, storage, schema });
    const old = storedPair(root, client);
    for (const [plural, kind] of [
      ["backups", "Backup"],
      ["brokens", "Broken"],
    ] as const) {
      await create(definitions, `${plural}.example.org`, {
        spec: {
          group: "example.org",
          scope: "Cluster",
          names: { plural, kind },
          versions: [version("v1", true)],
        },
      });
      const collection = `/apis/example.org/v1/${plural}`;
      await expect.poll(() => made.kube.get(collection)).not.toBeNull();
      await made.kube.create(collection, {
        apiVersion: "example.org/v1",
        kind,
        metadata: { name: plural },
        spec: old,
      });
    }
    const webhook = { conversionReviewVersions: ["v1"], clientConfig: { url: "https://127.0.0.1:1" } };
    await made.kube.patch(`${definitions}/brokens.example.org`, {
      spec: {
        versions: [version("v1", false), version("v2", true)],
        conversion: { strategy: "Webhook", webhook },
      },
    });
    await expect.poll(() => made.kube.get("/apis/example.org/v2")).not.toBeNull();

    const listed = await planWithApi(root, made.server.kubeconfig, { all: true });
    expect(verdicts(listed.preview?.[0])).toEqual({ backups: "not-named" });
    const plan = await planWithApi(root, made.server.kubeconfig, { all: true, copies: "all" });
    const { stages } = await applyPlan(stagedSession(root), plan, {});

    expect((await made.kube.get("/apis/example.org/v1/backups/backups"))?.["spec"]).toEqual(
      storedPair(root, client),
    );
    expect(stages[0]?.survey.unchecked).toMatchObject([{ what: "brokens.example.org" }]);
    expect(stages.some(isIncomplete)).toBe(false);
    // The definition cannot be deleted while its objects cannot be listed.
    await made.kube.patch(`${definitions}/brokens.example.org`, {
      spec: { conversion: { strategy: "None", webhook: null } },
    });
  });

  it("reports an expired certificate that is no copy, with its owner's procedure", async () => {
    const root = await controlPlane();
    const web = await makeLeaf(authorityIn(root, "ca"), "ECDSA-P256", {
      commonName: "web",
      usages: ["serverAuth"],
      notBefore: issuedAt - 366 * day,
      notAfter: issuedAt - day,
    });
    const data = { "tls.crt": base64(certificatePem(web)), "tls.key": base64(keyPem(web)) };
    const issuedBy = (name: string) => ({ annotations: { "cert-manager.io/certificate-name": name } });
    await create(secrets, "web", { data, metadata: issuedBy("site") });
    await create(secrets, "other", { data, metadata: issuedBy("--all") });

    const plan = await planWithApi(root, made.server.kubeconfig, named("secret/default/web"));

    const text = renderPlan(plan, { lang: "en", color: false });
    expect(text).toContain(
      `secrets/default/web: ${en.stages.dueLeaf("web", "ca")}; ${en.stages.expiry(issuedAt - day, Infinity)}`,
    );
    expect(text.match(/cmctl.*/g)).toEqual(["cmctl renew -n default site"]);
    expect(text).toContain(en.actions["reissue-api-leaf"]);
    expect(text).not.toContain(en.plan.nothing);
    expect(plan.preview?.map(withoutRun).some(isIncomplete)).toBe(true);
    const context = { node: "m1", path: "", ca: { name: "ca", path: "" }, at: Date.now() };
    expect(copyFindings(plan.preview ?? [], context)).toMatchObject([
      { code: "api-leaf-expiring", severity: "critical", params: { certManagerName: "site" } },
      { code: "api-leaf-expiring", params: { object: "secrets/default/other", certManagerName: null } },
    ]);
    const unnamed = await planWithApi(root, made.server.kubeconfig);
    expect(unnamed.preview?.map(withoutRun).some(isIncomplete)).toBe(false);
  });

  it("writes no key to an object that appears after --copies all was approved", async () => {
    const { root, old } = await setUp();
    const plan = await planWithApi(root, made.server.kubeconfig, { all: true, copies: "all" });
    await create(secrets, "late", { data: old });
    await made.kube.remove(`${secrets}/second`);
    await create(secrets, "second", { data: old });

    const { stages } = await applyPlan(stagedSession(root), plan, { approveCopies: async () => true });

    expect(verdicts(stages[0]?.survey)).toEqual({ first: "update", second: "not-named", late: "not-named" });
    expect([await dataOf("second"), await dataOf("late")]).toEqual([old, old]);
  });

  it.each([true, false])(
    "prints the selection rule while the API is down, and prompts when it is back (answer: %s)",
    async (answer) => {
      const { root, old } = await setUp();
      const kubeconfig = join(freshFolder(), "kubeconfig");
      const plan = await planWithApi(root, kubeconfig, { all: true, copies: "all" });
      expect(plan).toMatchObject({ preview: [{ isReached: false }], stages: [{ rule: { others: "ask" } }] });
      for (const lang of ["en", "zh"] as const)
        expect(renderPlan(plan, { lang, color: false })).toContain("configmaps/kube-public/cluster-info");
      copyFileSync(made.server.kubeconfig, kubeconfig);
      const requests: string[] = [];

      await applyPlan(stagedSession(root), plan, {
        approveCopies: async (copies) =>
          requests.push(...copies.map(({ object }) => formatObjectName(object))) > 0 && answer,
      });

      expect(requests).toEqual(["secrets/default/first", "secrets/default/second"]);
      expect(await dataOf("first")).toEqual(answer ? { ...old, ...storedPair(root, client) } : old);
    },
  );

  it.each([
    ["error stage-api-lost: perennial resume", "succeeded"],
    ["error stage-api-lost: perennial runs close", "closed"],
  ] as const)("keeps the node renewed if the API does not come back: %s", async (advice, state) => {
    const { root, old } = await setUp();
    const [kubeconfig = "", file = ""] = ["kubeconfig", "plan.json"].map((name) => join(freshFolder(), name));
    writeFileSync(
      file,
      JSON.stringify(
        encodePlan(await planWithApi(root, kubeconfig, { all: true, ...named("secret/default/first") })),
      ),
    );

    await typeAdvice(advice, () => runCli(["apply", file, "--root", root, "--probe", "--yes"]), {
      first: () => copyFileSync(made.server.kubeconfig, kubeconfig),
    });

    const renewed = { ...old, ...storedPair(root, client) };
    expect(renewed).not.toEqual(old);
    expect(await readRunSummary(stagedSession(root), "last")).toMatchObject({ state });
    expect(await dataOf("first")).toEqual(state === "closed" ? old : renewed);
  });

  it("remembers --yes for the --copies all prompt when the run is resumed", async () => {
    const { root, old } = await setUp();
    const kubeconfig = join(freshFolder(), "kubeconfig");
    const plan = await planWithApi(root, kubeconfig, { all: true, copies: "all" });
    expect((await applyPlan(stagedSession(root), plan, { isYes: true })).outcome).toBe("interrupted");
    copyFileSync(made.server.kubeconfig, kubeconfig);
    await resume(stagedSession(root), null, {});
    expect(await dataOf("second")).toEqual({ ...old, ...storedPair(root, client) });
  });

  it("finishes the rest if the API rejects one write", async () => {
    const { root, old } = await setUp();
    const plan = await planWithApi(root, made.server.kubeconfig, { all: true, copies: "all" });

    const { outcome, stages } = await runWithPause(root, plan, "stage.after-started", () =>
      made.kube.patch(`${secrets}/first`, { immutable: true }),
    );

    expect(outcome).toBe("succeeded");
    expect(stages).toMatchObject([
      { updated: [{ name: "second" }], failedObjects: [{ object: { name: "first" } }] },
    ]);
    expect(String(stages[0]?.failedObjects[0]?.reason)).toContain("immutable");
    expect(await dataOf("first")).toEqual(old);
  });

  it("reports a missing permission as not checked, and renews the node", async () => {
    const { root, old } = await setUp();
    const { outcome, stages } = await applyPlan(
      stagedSession(root),
      await planWithApi(root, made.server.strangerKubeconfig, { all: true }),
      {},
    );
    expect(outcome).toBe("succeeded");
    expect(stages[0]?.survey.unchecked.map(({ what }) => what)).toEqual(
      expect.arrayContaining(["secrets", "pods"]),
    );
    expect(storedPair(root, client)["tls.crt"]).not.toBe(old["tls.crt"]);
  });

  it("keeps another writer's change to another field, and leaves a changed certificate alone", async () => {
    const { root, old } = await setUp();
    const plan = await planWithApi(root, made.server.kubeconfig, { all: true, copies: "all" });
    const theirs = { "tls.crt": base64("theirs") };

    const { run, outcome, stages } = await runWithPause(root, plan, "object.before-write", async () => {
      await made.kube.patch(`${secrets}/first`, { data: { password: base64("new") } });
      await made.kube.patch(`${secrets}/second`, { data: theirs });
    });

    expect(outcome).toBe("succeeded");
    expect(await dataOf("first")).toEqual({ ...storedPair(root, client), password: base64("new") });
    expect(await dataOf("second")).toEqual({ ...old, ...theirs });
    expect(stages).toMatchObject([
      { updated: [{ name: "first" }], failedObjects: [{ object: { name: "second" } }] },
    ]);
    expect(stages.some(isIncomplete)).toBe(true);
    await rollback(stagedSession(root), run, { acceptExpired: false });
    expect([await dataOf("first"), await dataOf("second")]).toEqual([
      { ...old, password: base64("new") },
      { ...old, ...theirs },
    ]);
  });

  it("refuses a rollback before its first write if another writer has changed an updated object", async () => {
    const { root } = await setUp();
    const { run } = await applyPlan(
      stagedSession(root),
      await planWithApi(root, made.server.kubeconfig, { all: true, copies: "all" }),
      {},
    );
    await made.kube.patch(`${secrets}/first`, { data: { "tls.crt": base64("theirs") } });
    const [renewed, second] = [storedPair(root, client), await dataOf("second")];

    await expect(rollback(stagedSession(root), run, { acceptExpired: false })).rejects.toMatchObject({
      code: "rollback-refused",
      params: { changed: ["api:global:/secrets/default/first"] },
    });

    expect([storedPair(root, client), await dataOf("second")]).toEqual([renewed, second]);
  });

  const points = [
    "stage.after-ended:1",
    "stage.after-started",
    "object.before-write:2",
    "object.after-write:1",
    "stage.after-ended:2",
  ];

  it.each(
    points.flatMap((point) => [
      [point, "resume"],
      [point, "rollback"],
    ]),
  )("survives a failure at %s, followed by %s", async (point, next) => {
    const { root, old } = await setUp();
    const plan = await planWithApi(root, made.server.kubeconfig, { all: true, copies: "all" });
    const { run, outcome } = await applyPlan(stagedSession(root, `${point}:throw`), plan, {});
    const renewed = { ...old, ...storedPair(root, client) };
    expect(outcome).toBe("interrupted");
    expect(renewed).not.toEqual(old);

    if (next === "resume")
      expect((await resume(stagedSession(root), null, {}))?.result).toMatchObject({
        run,
        outcome: "succeeded",
      });
    else await rollback(stagedSession(root), run, { acceptExpired: false });

    const expected = next === "resume" ? renewed : old;
    expect([await dataOf("first"), await dataOf("second"), { ...old, ...storedPair(root, client) }]).toEqual([
      expected,
      expected,
      expected,
    ]);
  });

  it("rolls the node back while the API is unreachable, and restores the objects on resume", async () => {
    const { root, old } = await setUp();
    const kubeconfig = join(freshFolder(), "kubeconfig");
    const reachable = readFileSync(made.server.kubeconfig, "utf8");
    writeFileSync(kubeconfig, reachable);
    const { run } = await applyPlan(
      stagedSession(root),
      await planWithApi(root, kubeconfig, { all: true, copies: "all" }),
      {},
    );
    writeFileSync(kubeconfig, reachable.replace(`:${made.server.port}`, ":1"));

    const first = await rollback(stagedSession(root), run, { acceptExpired: false });

    expect(first).toMatchObject({
      outcome: "interrupted",
      error: { code: "stage-api-lost", params: { isRollback: true } },
    });
    expect({ ...old, ...storedPair(root, client) }).toEqual(old);
    writeFileSync(kubeconfig, reachable);
    expect((await resume(stagedSession(root), null, {}))?.result.outcome).toBe("rolled-back");
    expect([await dataOf("first"), await dataOf("second")]).toEqual([old, old]);
  });
});
