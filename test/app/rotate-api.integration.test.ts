// The API part of a key rotation, against a real kube-apiserver with simulated controllers. The tests follow one rotation in order.
import { createPrivateKey, createPublicKey, X509Certificate } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type ApiSurvey, surveyApi } from "../../src/app/operations/rotate/api.ts";
import { statePorts } from "../../src/app/target/engine-ports.ts";
import type { KeyPolicy } from "../../src/core/checks/key-rotation/pod-credentials.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { KeyState } from "../../src/core/model/plan/key-rotation.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openClusterApi } from "../../src/drivers/kubernetes/cluster-api.ts";
import { openKeyObjects } from "../../src/drivers/kubernetes/key-objects.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import type { RotatedKeys } from "../../src/engine/ports/key-objects.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { controlPlane } from "../support/control-plane.ts";
import { type KeyRun, runKeyStages } from "../support/key-runs.ts";
import { keyPolicy } from "../support/key-surveys.ts";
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
import { nodeSession } from "../support/sessions.ts";

const [oldCa, newCa] = await Promise.all([
  makeAuthority("old", "RSA-2048", years),
  makeAuthority("new", "RSA-2048", years),
]);
const reader = await makeLeaf(oldCa, "ECDSA-P256", {
  ...valid,
  commonName: "reader",
  usages: ["clientAuth"],
});
const toPem = (pair: LabPair): string => Buffer.from(certificatePem(pair)).toString();
const toPublicPem = ({ key }: LabPair): string =>
  createPublicKey(key.keyObject).export({ type: "spki", format: "pem" });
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
const readTimeline = async (): Promise<string> => (await openKeyObjects(kube, {}).readTimeline()).value ?? "";
const readToken = async (path: string): Promise<unknown> => (await readData(path))["token"];
const [oldToken, newToken] = [oldCa, newCa].map(({ key }) => toBase64(signToken(key.keyObject)));
const root = await controlPlane();
const generated = "kube-system/secrets/default-token-abcde";
/** Every object that a run has changed. Each change was audited. */
const changed = new Set<string>();

function policyAt(stage: Stage, more: Partial<KeyPolicy> = {}): KeyPolicy {
  return keyPolicy({ states: keys.map((key) => ({ key, ...stages[stage] })), ...more });
}

/** Runs the API stages and returns the restarted workloads. Throws their failure, which must have ended the run. */
async function align(
  stage: Stage,
  policy: Partial<KeyPolicy> = {},
  more: Partial<KeyRun> = {},
): Promise<string[]> {
  const rotated: RotatedKeys = {
    policy: policyAt(stage, policy),
    usesApi: true,
    privateKey: (_, which) => (which === "old" ? oldCa : newCa).key,
    testListeners: async () => {},
  };
  const run = await runKeyStages({ root, connect, keys: rotated, timeoutSeconds: 20, ...more });
  expect(run.result.outcome, String(run.result.error?.cause)).toBe("succeeded");
  for (const name of run.changed) changed.add(name);
  if (run.result.error) throw run.result.error;
  return run.changed
    .filter((name) => name.startsWith("deployments/"))
    .map((name) => name.replace("s/", "/"))
    .toSorted();
}

function survey(stage: Stage, open = connect): Promise<ApiSurvey> {
  const options = { ...statePorts(nodeSession(root), []), timer: systemTimer, kubectl: [] };
  return surveyApi(async () => openClusterApi(await open(), options), policyAt(stage), Date.now());
}

async function listDependants(stage: Stage): Promise<string[]> {
  return (await survey(stage)).dependants.map(({ name, why }) => `${name} ${why}`).toSorted();
}

/** Checks that the Secret of the workload `reader` has a matching pair that this CA signed, with its original expiry date. */
async function expectReaderSignedBy(caPem: string): Promise<void> {
  const data = await readData("shop/secrets/pair");
  const decode = (key: string): Buffer => Buffer.from(stringOrEmpty(data[key]), "base64");
  const leaf = new X509Certificate(decode("crt"));
  expect(leaf.verify(new X509Certificate(caPem).publicKey)).toBe(true);
  expect(leaf.checkPrivateKey(createPrivateKey(decode("key")))).toBe(true);
  expect(leaf.validTo).toBe(new X509Certificate(toPem(reader)).validTo);
}

function deploy(namespace: string, app: string, volume: Json | null): Promise<Json> {
  const container = {
    name: "main",
    image: "app",
    volumeMounts: volume ? [{ name: "api", mountPath: "/api" }] : [],
  };
  const spec = {
    serviceAccountName: "default",
    nodeName: "w1",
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
  const annotations = { "kubernetes.io/service-account.name": "default" };
  for (const namespace of ["kube-system", "shop"]) {
    await create(`${namespace}/configmaps`, "kube-root-ca.crt", {});
    await create(
      `${namespace}/secrets`,
      "token",
      { type: "kubernetes.io/service-account-token" },
      { annotations },
    );
  }
  await create(
    "kube-system/secrets?fieldManager=kube-controller-manager",
    "default-token-abcde",
    { type: "kubernetes.io/service-account-token" },
    { annotations },
  );
  await create("shop/secrets", "pair", {
    data: { ca: toBase64(oldPem), crt: toBase64(toPem(reader)), key: toBase64(keyPem(reader)) },
  });
  await deploy("shop", "reader", { secret: { secretName: "pair" } });
  const stringData = { "token-id": bootstrapToken.id, "token-secret": bootstrapToken.secret };
  await create("kube-system/secrets", "bootstrap", { type: "bootstrap.kubernetes.io/token", stringData });
  await create("kube-public/configmaps", "cluster-info", {
    data: { kubeconfig: `certificate-authority-data: ${toBase64(oldPem)}\n` },
  });
  await create("shop/configmaps", "bundle", { data: { ca: `# cluster\n${oldPem}` } });
  await create("shop/secrets?fieldManager=shop-operator", "managed", { data: { ca: toBase64(oldPem) } });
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

describe("the API during a rotation of ca and sa", needs("api-server"), () => {
  const copies = [
    "secret/shop/issuer trusts-only-old-ca",
    "secret/shop/leaf signed-by-old-key",
    "secret/shop/managed trusts-only-old-ca",
  ];
  const byDefault = ["deployment/kube-system/dns", "deployment/shop/reader"];
  const others = ["deployment/shop/client", "deployment/shop/legacy"];
  const all = [...byDefault, ...others].toSorted();
  const outside = "secret/kube-system/token signed-by-old-key";
  const finishing = { finishes: true, restartsWorkloads: true };

  beforeAll(async () => {
    server = await startApiServer();
    kube = await connect();
    await populate();
    stopControllers = startControllers(kube, settings);
    await vi.waitFor(async () => {
      const { items } = await kube.list("/api/v1/pods", { fieldSelector: "status.phase=Running" });
      expect(items).toHaveLength(5);
    }, 20_000);
  });

  afterAll(async () => {
    await stopControllers();
    kube.close();
    await server.stop();
  });

  it("previews the restarts, and changes nothing before the rotation", async () => {
    expect(await survey("before")).toMatchObject({
      restarted: byDefault,
      notSelected: others,
    });
    expect(await align("before")).toEqual([]);
    expect(await readTimeline()).toBe("");
  });

  it("previews the downtime of a paused Deployment with one replica", async () => {
    const path = "/apis/apps/v1/namespaces/shop/deployments/reader";
    await kube.patch(path, { spec: { paused: true } });
    const { withDowntime } = await survey("before");
    await kube.patch(path, { spec: { paused: false } });
    expect(withDowntime).toEqual(["deployment/shop/reader"]);
  });

  it("reports an unreachable API as a blind spot", async () => {
    const refuse = (): Promise<never> => Promise.reject(new AppError("kubeconfig-missing", { tried: [] }));
    const { blindSpots } = await survey("before", refuse);
    expect(blindSpots.map(({ code }) => code)).toEqual([
      "outside-kubeconfigs",
      "outside-tokens",
      "other-copies",
      "process-memory",
      "not-read",
    ]);
  });

  it("names the object that is not published in time, and ends the run", async () => {
    await expect(align("trust", {}, { timeoutSeconds: 2 })).rejects.toMatchObject({
      code: "rotation-refused",
      params: { why: "api", what: "configmap/kube-system/kube-root-ca.crt" },
    });
  });

  it("publishes both CAs after a failed connection, and defers the restarts until the tokens change", async () => {
    settings.rootCa = oldPem + newPem;
    const flaky = vi
      .fn(connect)
      .mockRejectedValueOnce(
        new AppError("step-failed", { step: "connect", reason: makeReason("not-found") }),
      );
    expect(await align("trust", {}, { connect: flaky })).toEqual([]);
    const info = await readData("kube-public/configmaps/cluster-info");
    expect(info["kubeconfig"]).toBe(`certificate-authority-data: ${toBase64(oldPem + newPem)}\n`);
    expect(info[`jws-kubeconfig-${bootstrapToken.id}`]).toBe(
      signDiscovery(stringOrEmpty(info["kubeconfig"])),
    );
    expect(await readData("shop/configmaps/bundle")).toEqual({ ca: `# cluster\n${oldPem}${newPem}` });
    expect((await readData("shop/secrets/issuer"))["crt"]).toBe(toBase64(oldPem));
  });

  it("reissues only an approved certificate, restarts its pod and kube-system once, and invalidates no token before the pause", async () => {
    settings.rootCa = newPem + oldPem;
    expect(await align("signer")).toEqual(byDefault.slice(0, 1));
    await expectReaderSignedBy(oldPem);
    const shown = (await survey("signer")).dependants.flatMap(({ leaves = [] }) => leaves);
    expect(shown).toMatchObject([{ subject: "CN=reader" }]);
    expect(await align("signer", { approvedLeaves: shown.map(({ sha256 }) => sha256) })).toEqual(
      byDefault.slice(1),
    );
    expect(await align("signer")).toEqual([]);
    await expectReaderSignedBy(newPem);
    expect([...changed].filter((name) => name.includes("token"))).toEqual([]);
    expect(await listDependants("signer")).toEqual([
      ...others.flatMap((name) => [`${name} holds-old-token`, `${name} trusts-only-old-ca`]),
      "secret/kube-system/default-token-abcde signed-by-old-key",
      outside,
      ...copies,
      "secret/shop/token signed-by-old-key",
    ]);
  });

  it("clears only one token while the old key still signs", async () => {
    await expect(align("signer", finishing, { timeoutSeconds: 2 })).rejects.toMatchObject({
      params: { what: "secret/kube-system/default-token-abcde" },
    });
    expect(changed).not.toContain("secrets/shop/token");
  });

  it("restarts the other clients on request, and keeps a token that may be used outside the cluster", async () => {
    settings.tokenKey = newCa.key.keyObject;
    expect(await align("signer", finishing)).toEqual(others);
    expect(await readToken(generated)).toBe(newToken);
    expect(await readToken("kube-system/secrets/token")).toBe(oldToken);
    expect(await listDependants("signer")).toEqual([outside, ...copies]);
  });

  it("removes the old CA everywhere, restarts again and leaves no timeline", async () => {
    const own = stringOrEmpty((await readData(authentication))["client-ca-file"]);
    await kube.patch(`/api/v1/namespaces/${authentication}`, {
      data: { "client-ca-file": own + oldPem + newPem },
    });
    settings.rootCa = newPem;
    expect(await align("distrust", { ...finishing, ignored: ["secret/kube-system/token"] })).toEqual(all);
    expect(await readToken("kube-system/secrets/token")).toBe(newToken);
    expect((await readData(authentication))["client-ca-file"]).toBe(own + newPem);
    expect(await readData("shop/configmaps/bundle")).toEqual({ ca: `# cluster\n${newPem}` });
    expect(await readTimeline()).toBe("");
    expect(await align("distrust", { restartsWorkloads: true })).toEqual([]);
    expect(await listDependants("distrust")).toEqual(copies);
  });

  it("signs tokens and certificates with the old keys again in a rollback", async () => {
    const ignored = ["configmap/kube-system/extension-apiserver-authentication"];
    Object.assign(settings, { rootCa: oldPem + newPem, tokenKey: oldCa.key.keyObject });
    await align("trust", { ignored, restartsWorkloads: true });
    await expectReaderSignedBy(oldPem);
    expect((await readData("shop/secrets/token"))["token"]).toBe(oldToken);
  });

  it("has journalled every kind of write under the lock", () => {
    expect([...changed].toSorted()).toEqual([
      "configmaps/kube-public/cluster-info",
      "configmaps/kube-system/extension-apiserver-authentication",
      "configmaps/shop/bundle",
      ...all.map((name) => name.replace("/", "s/")),
      "namespaces/kube-system",
      "secrets/kube-system/default-token-abcde",
      "secrets/kube-system/token",
      "secrets/shop/pair",
      "secrets/shop/token",
    ]);
  });
});
