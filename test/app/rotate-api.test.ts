// The API part of a key rotation, against a real kube-apiserver with simulated controllers. The tests follow one rotation in order.
import { createPublicKey } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { alignObjectsAndPods, surveyObjectsAndPods } from "../../src/app/operations/rotate/api-align.ts";
import type { ApiContext } from "../../src/app/operations/rotate/api-context.ts";
import { systemTimer } from "../../src/app/session/live.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { KeyState } from "../../src/core/model/key-rotation.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { WorkloadPolicy } from "../../src/core/policy/key-rotation/api-workloads.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readTimelineText } from "../../src/drivers/kubernetes/rotation-objects.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { valid, years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import {
  bootstrapToken,
  type ControllerSettings,
  signDiscovery,
  signToken,
  startControllers,
  toBase64,
} from "../support/rotation-controllers.ts";

const [oldCa, newCa] = await Promise.all([
  makeAuthority("old", "RSA-2048", years),
  makeAuthority("new", "RSA-2048", years),
]);
const toPem = (pair: LabPair): string => Buffer.from(certificatePem(pair)).toString();
const toPublicPem = ({ key }: LabPair): string =>
  String(createPublicKey(key.keyObject).export({ type: "spki", format: "pem" }));
const [oldPem, newPem] = [toPem(oldCa), toPem(newCa)];
const keys = [
  { name: "ca", oldPem, newPem },
  { name: "sa", oldPem: toPublicPem(oldCa), newPem: toPublicPem(newCa) },
] as const;
const stages = {
  before: { signs: "old", trustsOld: true, trustsNew: false },
  trust: { signs: "old", trustsOld: true, trustsNew: true },
  signer: { signs: "new", trustsOld: true, trustsNew: true },
  distrust: { signs: "new", trustsOld: false, trustsNew: true },
} as const satisfies Record<string, Omit<KeyState, "key">>;
type Stage = keyof typeof stages;
const authentication = "kube-system/configmaps/extension-apiserver-authentication";

let server: RealApiServer;
let kube: KubeClient;
let stopControllers: () => Promise<void>;
const settings: ControllerSettings = { rootCa: oldPem, tokenKey: oldCa.key.keyObject };
const connect = (): Promise<KubeClient> =>
  openKubeClient({ environment: {}, kubeconfig: server.kubeconfig, context: null });
const create = (path: string, name: string, body: Json, metadata: Json = {}): Promise<Json> =>
  kube.create(`/api/v1/namespaces/${path}`, { metadata: { name, ...metadata }, ...body });
const readData = async (path: string): Promise<Json> =>
  objectOrEmpty((await kube.get(`/api/v1/namespaces/${path}`))?.["data"]);
const readTimeline = (): Promise<string> => readTimelineText({ client: kube, options: {} });

function createContext(
  stage: Stage,
  policy: Partial<WorkloadPolicy> = {},
  more: Partial<ApiContext> = {},
): ApiContext {
  const states = keys.map((key) => ({ key, ...stages[stage] }));
  return {
    id: "r1",
    connect,
    timer: systemTimer,
    timeoutMs: 20_000,
    signal: undefined,
    onEvent: () => {},
    policy: {
      states,
      revokesNow: false,
      restartsWorkloads: false,
      namedWorkloads: [],
      ignored: [],
      ...policy,
    },
    ...more,
  };
}

/** Aligns the API and returns the restarted workloads. */
async function align(
  stage: Stage,
  policy: Partial<WorkloadPolicy> = {},
  more: Partial<ApiContext> = {},
): Promise<string[]> {
  const restarted: string[] = [];
  const onEvent: ApiContext["onEvent"] = (event) => {
    if (event.type === "workload-restarted") restarted.push(event.name);
  };
  await alignObjectsAndPods(createContext(stage, policy, { onEvent, ...more }));
  return restarted.toSorted();
}

async function listDependants(stage: Stage): Promise<string[]> {
  const { dependants } = await surveyObjectsAndPods(createContext(stage));
  return dependants.map(({ name, why }) => `${name} ${why}`).toSorted();
}

function deploy(namespace: string, app: string, volume: Json | null): Promise<Json> {
  const container = {
    name: "main",
    image: "app",
    volumeMounts: volume ? [{ name: "api", mountPath: "/api" }] : [],
  };
  const spec = {
    serviceAccountName: "default",
    containers: [container],
    volumes: volume ? [{ name: "api", ...volume }] : [],
  };
  return kube.create(`/apis/apps/v1/namespaces/${namespace}/deployments`, {
    metadata: { name: app },
    spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } },
  });
}

async function populate(): Promise<void> {
  await kube.create("/api/v1/namespaces", { metadata: { name: "shop" } });
  for (const namespace of ["kube-system", "shop"]) {
    await create(`${namespace}/configmaps`, "kube-root-ca.crt", {});
    const annotations = { "kubernetes.io/service-account.name": "default" };
    await create(
      `${namespace}/secrets`,
      "token",
      { type: "kubernetes.io/service-account-token" },
      { annotations },
    );
  }
  const stringData = { "token-id": bootstrapToken.id, "token-secret": bootstrapToken.secret };
  await create("kube-system/secrets", "bootstrap", { type: "bootstrap.kubernetes.io/token", stringData });
  await create("kube-public/configmaps", "cluster-info", {
    data: { kubeconfig: `certificate-authority-data: ${toBase64(oldPem)}\n` },
  });
  await create("shop/configmaps", "bundle", { data: { ca: `# cluster\n${oldPem}` } });
  await create("shop/secrets", "issuer", { data: { crt: toBase64(oldPem), key: toBase64(keyPem(oldCa)) } });
  const leaf = await makeLeaf(oldCa, "ECDSA-P256", { ...valid, commonName: "web", usages: ["serverAuth"] });
  await create("shop/secrets", "leaf", { data: { crt: toBase64(toPem(leaf)) } });
  const projected = {
    sources: [{ serviceAccountToken: { path: "token" } }, { configMap: { name: "kube-root-ca.crt" } }],
  };
  await deploy("kube-system", "dns", { projected });
  await deploy("shop", "client", { projected });
  await deploy("shop", "legacy", { secret: { secretName: "token" } });
  await deploy("shop", "business", null);
}

describe("the API during a rotation of ca and sa", { ...needs("api-server"), timeout: 60_000 }, () => {
  const copies = ["secret/shop/issuer trusts-only-old-ca", "secret/shop/leaf signed-by-old-key"];
  const all = ["deployment/kube-system/dns", "deployment/shop/client", "deployment/shop/legacy"];

  beforeAll(async () => {
    server = await startApiServer();
    kube = await connect();
    await populate();
    stopControllers = startControllers(kube, settings);
    await vi.waitFor(async () => {
      const { items } = await kube.list("/api/v1/pods", { fieldSelector: "status.phase=Running" });
      expect(items).toHaveLength(4);
    }, 20_000);
  }, 120_000);

  afterAll(async () => {
    await stopControllers();
    kube.close();
    await server.stop();
  });

  it("previews the restarts, and changes nothing before the rotation", async () => {
    expect(await surveyObjectsAndPods(createContext("before"))).toMatchObject({
      restarted: all.slice(0, 1),
      notSelected: all.slice(1),
    });
    expect(await align("before")).toEqual([]);
    expect(await readTimeline()).toBe("");
  });

  it("reports an unreachable API as a blind spot", async () => {
    const refuse = (): Promise<never> => Promise.reject(new AppError("kubeconfig-missing", { tried: [] }));
    const { blindSpots } = await surveyObjectsAndPods(createContext("before", {}, { connect: refuse }));
    expect(blindSpots.map(({ code }) => code)).toEqual([
      "outside-kubeconfigs",
      "outside-tokens",
      "other-copies",
      "process-memory",
      "not-read",
    ]);
  });

  it("names the object that is not published in time", async () => {
    await expect(align("trust", {}, { timeoutMs: 2000 })).rejects.toMatchObject({
      code: "rotation-refused",
      params: { why: "api", what: "configmap/kube-system/kube-root-ca.crt" },
    });
  });

  it("publishes both CAs after a failed connection, and defers the restarts until the tokens change", async () => {
    settings.rootCa = oldPem + newPem;
    const flaky = vi.fn(connect).mockRejectedValueOnce(new AppError("kubeconfig-missing", { tried: [] }));
    expect(await align("trust", {}, { connect: flaky })).toEqual([]);
    const info = await readData("kube-public/configmaps/cluster-info");
    expect(info["kubeconfig"]).toBe(`certificate-authority-data: ${toBase64(oldPem + newPem)}\n`);
    expect(info[`jws-kubeconfig-${bootstrapToken.id}`]).toBe(
      signDiscovery(stringOrEmpty(info["kubeconfig"])),
    );
    expect(await readData("shop/configmaps/bundle")).toEqual({ ca: `# cluster\n${oldPem}${newPem}` });
    expect((await readData("shop/secrets/issuer"))["crt"]).toBe(toBase64(oldPem));
  });

  it("clears only one token while the old key still signs", async () => {
    const uncleared = await kube.get("/api/v1/namespaces/shop/secrets/token");
    await expect(align("signer", { restartsWorkloads: true }, { timeoutMs: 2000 })).rejects.toMatchObject({
      params: { what: "secret/kube-system/token" },
    });
    expect(await kube.get("/api/v1/namespaces/shop/secrets/token")).toEqual(uncleared);
  });

  it("restarts and signs only kube-system by default, once", async () => {
    Object.assign(settings, { rootCa: newPem + oldPem, tokenKey: newCa.key.keyObject });
    expect(await align("signer")).toEqual(all.slice(0, 1));
    expect(await align("signer")).toEqual([]);
    expect((await readData("kube-system/secrets/token"))["token"]).toBe(
      toBase64(signToken(newCa.key.keyObject)),
    );
    expect(await listDependants("signer")).toEqual([
      ...all.slice(1).flatMap((name) => [`${name} holds-old-token`, `${name} trusts-only-old-ca`]),
      ...copies,
      "secret/shop/token signed-by-old-key",
    ]);
  });

  it("restarts the other clients on request, but not a pod without credentials", async () => {
    expect(await align("signer", { restartsWorkloads: true })).toEqual(all.slice(1));
    expect(await listDependants("signer")).toEqual(copies);
  });

  it("removes the old CA everywhere, restarts again and leaves no timeline", async () => {
    const own = stringOrEmpty((await readData(authentication))["client-ca-file"]);
    await kube.patch(`/api/v1/namespaces/${authentication}`, {
      data: { "client-ca-file": own + oldPem + newPem },
    });
    settings.rootCa = newPem;
    expect(await align("distrust", { restartsWorkloads: true })).toEqual(all);
    expect((await readData(authentication))["client-ca-file"]).toBe(own + newPem);
    expect(await readData("shop/configmaps/bundle")).toEqual({ ca: `# cluster\n${newPem}` });
    expect(await readTimeline()).toBe("");
    expect(await align("distrust", { restartsWorkloads: true })).toEqual([]);
    expect(await listDependants("distrust")).toEqual(copies);
  });

  it("signs all tokens with the old key again in a rollback", async () => {
    const ignored = ["configmap/kube-system/extension-apiserver-authentication"];
    Object.assign(settings, { rootCa: oldPem + newPem, tokenKey: oldCa.key.keyObject });
    await align("trust", { ignored });
    expect((await readData("shop/secrets/token"))["token"]).toBe(toBase64(signToken(oldCa.key.keyObject)));
  });
});
