// Reads the sample cluster from a real kube-apiserver, as an administrator and with each role in deploy/rbac.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import type { InClusterFacts } from "../../../src/core/checks/in-cluster/facts.ts";
import { formatObjectName } from "../../../src/core/model/cluster/api-object.ts";
import {
  backendServerName,
  type InClusterScope,
  wholeCluster,
} from "../../../src/core/model/cluster/in-cluster.ts";
import type { Json } from "../../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readWithKubeconfig } from "../../../src/drivers/kubernetes/in-cluster/read-connection.ts";
import { readCsrFacts } from "../../../src/drivers/kubernetes/in-cluster/read-csrs.ts";
import { certificatePem, keyPem } from "../../../src/lab/lab-issuer.ts";
import { type RealApiServer, startApiServer } from "../../support/api-server.ts";
import { errorOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { base64 } from "../../support/kubeconfig-text.ts";
import { now } from "../../support/machine-time.ts";
import { needs } from "../../support/prerequisites.ts";
import { closeServers } from "../../support/tls-server.ts";
import { ca, createSampleCluster, hook, renewalTime, waitUntil } from "./sample-cluster.ts";

const made = {} as { server: RealApiServer; kube: KubeClient; directory: string; facts: InClusterFacts };
const rbac = "/apis/rbac.authorization.k8s.io/v1";
const source = (kubeconfig: string) => ({ environment: {}, context: null, kubeconfig });

function read(
  kubeconfig: string,
  scope: Partial<InClusterScope> = {},
  probes = true,
): Promise<InClusterFacts> {
  return readWithKubeconfig(source(kubeconfig), { at: now, scope: { ...wholeCluster, ...scope }, probes });
}

/** Writes the administrator's kubeconfig with other fields for its user. */
function writeKubeconfig(name: string, fields: Json): string {
  const config = JSON.parse(readFileSync(made.server.kubeconfig, "utf8")) as { users: [{ user: Json }] };
  Object.assign(config.users[0].user, fields);
  writeFileSync(join(made.directory, name), JSON.stringify(config));
  return join(made.directory, name);
}

/** Binds shipped roles to a new user, in a namespace or in the cluster, and returns the user's kubeconfig. */
async function grant(user: string, roles: Readonly<Record<string, string | null>>): Promise<string> {
  const kubeconfig = writeKubeconfig(user, { as: user });
  const client = await openKubeClient(source(kubeconfig));
  for (const [role, namespace] of Object.entries(roles)) {
    await made.kube.create(
      namespace === null ? `${rbac}/clusterrolebindings` : `${rbac}/namespaces/${namespace}/rolebindings`,
      {
        metadata: { name: `${user}-${role}` },
        roleRef: { kind: "ClusterRole", name: `perennial-${role}` },
        subjects: [{ kind: "User", name: user }],
      },
    );
    const resource = role === "port-forward" ? "pods/portforward" : "configmaps";
    await waitUntil(() => client.isAllowed({ verb: "get", group: "", resource, namespace: namespace ?? "" }));
  }
  client.close();
  return kubeconfig;
}

const stored = ({ stored: all }: InClusterFacts) =>
  Object.fromEntries(all.map(({ metadata, isInScope }) => [formatObjectName(metadata.ref), isInScope]));
const callersInScope = ({ callers }: InClusterFacts) =>
  callers
    .filter(({ isInScope }) => isInScope)
    .map(({ ref }) => `${ref.object.name} ${ref.webhook ?? ""}`.trim());
const podStates = ({ backends }: InClusterFacts) =>
  backends.flatMap(({ pods }) => pods.map(({ served }) => served.state));
const unchecked = (facts: InClusterFacts) => facts.unchecked.map(({ what }) => what);

describe("the facts of a real API server", needs("api-server"), () => {
  beforeAll(async () => {
    made.directory = freshFolder();
    const policy = {
      apiVersion: "audit.k8s.io/v1",
      kind: "Policy",
      rules: [{ level: "Metadata", users: ["admin"] }],
    };
    writeFileSync(join(made.directory, "policy"), JSON.stringify(policy));
    made.server = await startApiServer([
      `--audit-policy-file=${join(made.directory, "policy")}`,
      `--audit-log-path=${join(made.directory, "audit")}`,
    ]);
    made.kube = await openKubeClient(source(made.server.kubeconfig));
    for (const role of ["reader", "reader-without-secrets", "port-forward"]) {
      const manifest = readFileSync(join(import.meta.dirname, `../../../deploy/rbac/${role}.yaml`), "utf8");
      await made.kube.create(`${rbac}/clusterroles`, parse(manifest) as Json);
    }
    await createSampleCluster(made.kube);
    // The API server ignores the certificate when it determines this condition.
    for (const name of ["working", "expired"])
      await waitUntil(async () =>
        JSON.stringify(
          await made.kube.get(`/apis/apiregistration.k8s.io/v1/apiservices/v1.${name}.test`),
        ).includes('"status":"True"'),
      );
    // Older versions register the route some time later.
    await waitUntil(async () => (await made.kube.get("/apis/working.test/v1")) !== null);
    made.facts = await read(made.server.kubeconfig);
  }, 180_000);

  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
    await closeServers();
  });

  it("include the certificates of the connection and the cluster CA", () => {
    const { connection, clusterCa } = made.facts;
    expect(connection).toMatchObject({
      path: made.server.kubeconfig,
      context: "admin",
      serverName: "127.0.0.1",
      failure: null,
      served: { state: "served", chain: [{ issuerDer: connection?.authorities[0]?.subjectDer }] },
      clientChain: [{ issuerDer: connection?.authorities[0]?.subjectDer }],
    });
    expect(clusterCa.map(({ der }) => base64(der))).toEqual([base64(ca.certificateDer)]);
    expect(made.facts.unchecked).toEqual([]);
  });

  it("include stored certificates, except those of Helm and of Kubernetes itself", () => {
    expect(stored(made.facts)).toEqual({
      "secrets/policy/hook-tls": true,
      "secrets/shop/child-kubeconfig": true,
      "secrets/shop/web-tls": true,
      "configmaps/shop/trust": true,
    });
    expect(made.facts.stored[0]?.fields[1]?.publicKeys.map(base64)).toEqual([base64(hook.key.spkiDer)]);
    expect(made.facts.renewalTimes).toEqual(new Map([["secrets/shop/web-tls", Date.parse(renewalTime)]]));
  });

  it("include no private key", () => {
    const text = inspect(made.facts, { depth: null, maxStringLength: null, maxArrayLength: null });
    expect(text).toContain("hook-tls");
    for (const part of [
      Buffer.from(keyPem(hook)).toString().split("\n")[1]!,
      base64(keyPem(hook)).slice(0, 100),
    ])
      expect(text).not.toContain(part);
  });

  it("include the users of Secrets and ConfigMaps", () => {
    expect(Object.fromEntries(made.facts.users)).toEqual({
      "configmaps/shop/trust": ["pod/shop/projected"],
      "secrets/policy/hook-tls": ["deployment/policy/hook", "gateway/shop/a"],
      "secrets/shop/web-tls": [
        "cronjob/shop/nightly",
        "daemonset/shop/env-from",
        "ingress/shop/web",
        "pod/shop/projected",
        "statefulset/shop/env",
      ],
    });
  });

  it("include the settings of a webhook", () => {
    expect(made.facts.callers[2]).toMatchObject({
      ref: { kind: "mutating", object: { name: "inject" }, webhook: "hook.example.com" },
      address: { kind: "service", namespace: "policy", name: "hook", port: 443 },
      bundle: {
        pointer: "/webhooks/1/clientConfig/caBundle",
        certificates: [{ der: Uint8Array.from(ca.certificateDer) }],
      },
      admission: {
        index: 1,
        failurePolicy: "Fail",
        rules: [{ operations: ["CREATE"], apiGroups: ["none.test"], resources: ["things"], scope: "*" }],
        namespaceSelector: { matchExpressions: [{ key: "tier", operator: "NotIn", values: ["system"] }] },
      },
    });
    expect(made.facts.namespaceLabels.get("policy")).toMatchObject({ tier: "policy" });
  });

  it("include the results of real calls to conversion webhooks and aggregated APIs", () => {
    const calls = made.facts.callers
      .filter(({ admission }) => admission === null)
      .map(({ ref, call }) => [ref.object.name, call.state === "failed" ? String(call.message) : call.state]);
    const hasExpired: unknown = expect.stringContaining("certificate has expired");
    expect(Object.fromEntries(calls)).toEqual({
      "empty.example.com": "not-sent",
      "expired.example.com": hasExpired,
      "working.example.com": "succeeded",
      "v1.expired.test": hasExpired,
      "v1.working.test": "succeeded",
    });
  });

  it("include each backend once, with the certificate that its pods serve for the name of the Service", () => {
    const { backends } = made.facts;
    expect(backends.map(({ address, state }) => `${backendServerName(address)} ${state}`)).toEqual([
      "hook.policy.svc found",
      "gone.shop.svc missing",
      ...Array.from({ length: 3 }, () => "127.0.0.1 external"),
      "expired.metrics.svc external",
      "working.metrics.svc external",
    ]);
    const workload = { kind: "deployment", namespace: "policy", name: "hook" };
    expect(backends[0]).toMatchObject({
      pods: [
        { name: "hook-1-closed", served: { state: "failed" } },
        {
          name: "hook-1-pending",
          isReady: false,
          served: { state: "not-checked", reason: "the pod is not running" },
        },
        {
          name: "hook-1-serving",
          isReady: true,
          workload,
          secrets: ["hook-tls"],
          served: { chain: [{ der: Uint8Array.from(hook.certificateDer) }] },
        },
      ],
      workloads: [{ workload, podLabels: { app: "hook" }, secrets: ["hook-tls"] }],
    });
  });

  it("include pending kubelet CSRs and the addresses to compare them with", async () => {
    expect(made.facts.csrs).toMatchObject({
      pending: [{ name: "pending", username: "admin", usages: ["server auth"] }],
      nodes: [{ name: "n1", addresses: [{ type: "InternalIP", address: "127.0.0.1" }] }],
      endpointHosts: ["127.0.0.1", "api.example.test", "fd00::1"],
    });
    expect(made.facts.csrs.services).toContainEqual({
      namespace: "policy",
      name: "hook",
      clusterIps: ["127.96.0.50"],
      externalHosts: [],
    });
    expect(made.facts.csrs.apiServerHostnames).toContain("cp1");
    expect(await readCsrFacts(made.kube)).toEqual(made.facts.csrs);
    const stranger = await openKubeClient(source(made.server.strangerKubeconfig));
    expect(await errorOf(readCsrFacts(stranger))).toMatchObject({
      code: "api-refused",
      params: { status: 403 },
    });
    stranger.close();
  });

  it("are narrowed by namespace", async () => {
    const facts = await read(made.server.kubeconfig, { namespaces: ["policy", "typo"] }, false);
    expect(stored(facts)).toEqual({ "secrets/policy/hook-tls": true });
    expect(callersInScope(facts)).toEqual(["policy hook.example.com", "inject hook.example.com"]);
    expect(facts.callers).toHaveLength(made.facts.callers.length);
    expect(facts.users.get("secrets/policy/hook-tls")).toContain("gateway/shop/a");
    expect(podStates(facts)).toEqual(["not-checked", "not-checked", "not-checked"]);
    expect(facts.unchecked).toMatchObject([{ what: "namespaces/typo", isMissing: true }]);
  });

  it("are narrowed by label, and keep the Secrets of the selected backends", async () => {
    const facts = await read(made.server.kubeconfig, { selector: "team in (a)" });
    expect(stored(facts)).toEqual({ "secrets/shop/web-tls": true, "secrets/policy/hook-tls": false });
    expect(callersInScope(facts)).toEqual(["policy hook.example.com"]);
    expect(facts.backends).toHaveLength(1);
  });

  it("are not read with an invalid selector", async () => {
    expect(await errorOf(read(made.server.kubeconfig, { selector: "team in a" }))).toMatchObject({
      code: "value-invalid",
      params: { what: "--selector", value: "team in a" },
    });
  });

  it("are only those of the connection if the credentials are rejected", async () => {
    const user = {
      "client-certificate-data": base64(certificatePem(hook)),
      "client-key-data": base64(keyPem(hook)),
    };
    const facts = await read(writeKubeconfig("foreign", user));
    expect(facts).toMatchObject({ callers: [], unchecked: [], connection: { served: { state: "served" } } });
    expect(String(facts.connection?.failure)).toContain("Unauthorized");
  });

  it("are complete with the read-only role and port-forwarding, and every request is a read", async () => {
    const kubeconfig = await grant("full", { reader: null, "port-forward": "policy" });
    const log = join(made.directory, "audit");
    const before = readFileSync(log, "utf8").length;
    const facts = await read(kubeconfig);
    const { stored: all, backends, users, csrs, renewalTimes, clusterCa } = made.facts;
    expect(facts).toMatchObject({
      stored: all,
      backends,
      users,
      csrs,
      renewalTimes,
      clusterCa,
      unchecked: [],
    });
    expect(
      facts.callers.filter(({ ref }) => ref.kind === "conversion").map(({ call }) => call.state),
    ).toEqual(["not-sent", "not-sent", "not-sent"]);
    const events = readFileSync(log, "utf8")
      .slice(before)
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Json)
      .filter(({ stage }) => stage === "RequestReceived");
    expect(new Set(events.map(({ verb }) => verb))).toEqual(new Set(["get", "list"]));
    expect(events.filter(({ requestURI }) => String(requestURI).includes("/portforward"))).toHaveLength(2);
  });

  it("lack only the served certificates without port-forwarding", async () => {
    const facts = await read(await grant("no-forward", { reader: null }));
    expect(unchecked(facts)).toEqual(["pods/portforward/policy"]);
    expect(podStates(facts)).toEqual(["not-checked", "not-checked", "not-checked"]);
    expect(stored(facts)).toEqual(stored(made.facts));
  });

  it("lack only the Secrets with the role without Secrets", async () => {
    const facts = await read(
      await grant("no-secrets", { "reader-without-secrets": null, "port-forward": null }),
    );
    expect(facts.unchecked).toEqual([
      { what: "secrets", isForbidden: true, reason: expect.anything() as unknown },
    ]);
    expect(stored(facts)).toEqual({ "configmaps/shop/trust": true });
    expect(facts).toMatchObject({ backends: made.facts.backends, users: made.facts.users });
  });

  it("include the Secrets of a backend if only its namespace is readable", async () => {
    const facts = await read(
      await grant("one-backend", { "reader-without-secrets": null, reader: "policy" }),
      {},
      false,
    );
    expect(stored(facts)).toEqual({ "secrets/policy/hook-tls": true, "configmaps/shop/trust": true });
  });

  it("cover one namespace for a user who has rights only there", async () => {
    const facts = await read(await grant("tenant", { reader: "shop" }), { namespaces: ["shop"] });
    expect(Object.keys(stored(facts))).toEqual([
      "secrets/shop/child-kubeconfig",
      "secrets/shop/web-tls",
      "configmaps/shop/trust",
    ]);
    expect(facts.users.get("secrets/shop/web-tls")).toEqual(made.facts.users.get("secrets/shop/web-tls"));
    expect(facts.clusterCa).toHaveLength(1);
    expect(unchecked(facts).map((what) => what.split(".")[0])).toEqual([
      "apiservices",
      "certificatesigningrequests",
      "customresourcedefinitions",
      "mutatingwebhookconfigurations",
      "validatingwebhookconfigurations",
    ]);
  });
});
