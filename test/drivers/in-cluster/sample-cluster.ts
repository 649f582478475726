// Creates webhooks, aggregated APIs, workloads and Secrets in a real API server. The backends are local TLS servers, and a fake
// kubelet forwards ports to them.
import type { RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import { createSecureContext } from "node:tls";
import { vi } from "vitest";
import type { Json } from "../../../src/core/model/untrusted-json.ts";
import { createRequest } from "../../../src/core/pki/csr.ts";
import { encodeName } from "../../../src/core/pki/names.ts";
import { encodePem } from "../../../src/core/pki/pem.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  makeAuthority,
  makeLeaf,
} from "../../../src/lab/lab-issuer.ts";
import { forwardPort } from "../../support/fake-kubelet.ts";
import { freePorts } from "../../support/free-ports.ts";
import { base64, kubeconfigText } from "../../support/kubeconfig-text.ts";
import { expired, valid, years } from "../../support/machine-time.ts";
import { https } from "../../support/tls-server.ts";

export const ca = await makeAuthority("webhook-ca", "ECDSA-P256", years);
const issue = (name: string, validity = valid): Promise<LabPair> =>
  makeLeaf(ca, "ECDSA-P256", {
    ...validity,
    commonName: name,
    usages: ["serverAuth"],
    sans: [
      { kind: "dns", value: name },
      { kind: "ip", value: "127.0.0.1" },
    ],
  });
export const hook = await issue("hook.policy.svc");
export const renewalTime = "2040-01-02T03:04:05Z";
const caPem = Buffer.from(certificatePem(ca)).toString();
const caBundle = base64(certificatePem(ca));
const tls = {
  type: "kubernetes.io/tls",
  data: { "tls.crt": base64(certificatePem(hook)), "tls.key": base64(keyPem(hook)) },
};
const selected = { team: "a" };

type Create = (path: string, name: string, body?: Json, metadata?: Json) => Promise<Json>;

export async function createSampleCluster(kube: KubeClient): Promise<void> {
  const create: Create = (path, name, body = {}, metadata = {}) =>
    kube.create(path, { metadata: { name, ...metadata }, ...body });
  for (const name of ["policy", "shop", "metrics"])
    await create("/api/v1/namespaces", name, {}, { labels: { tier: name } });
  await createStored(create);
  await createUsers(kube, create);
  await createWebhookBackend(kube, create);
  await createCustomResources(kube, create);
  await createCsrs(kube, create);
  await createCallers(create);
}

async function createStored(create: Create): Promise<void> {
  const secrets = "/api/v1/namespaces/shop/secrets";
  await create("/api/v1/namespaces/policy/secrets", "hook-tls", tls);
  await create(secrets, "web-tls", tls, { labels: selected });
  await create(secrets, "password", { stringData: { value: "x" } });
  await create(secrets, "release", { ...tls, type: "helm.sh/release.v1" });
  await create(
    secrets,
    "token",
    { ...tls, type: "kubernetes.io/service-account-token" },
    { annotations: { "kubernetes.io/service-account.name": "a" } },
  );
  await create(secrets, "child-kubeconfig", {
    stringData: { value: kubeconfigText({ authority: ca, pair: hook, port: 1 }) },
  });
  await create("/api/v1/namespaces/shop/configmaps", "trust", { data: { "ca.crt": caPem } });
  for (const namespace of ["default", "shop"])
    await create(`/api/v1/namespaces/${namespace}/configmaps`, "kube-root-ca.crt", {
      data: { "ca.crt": caPem },
    });
}

function podSpec(spec: Json = {}, container: Json = {}): Json {
  return { containers: [{ name: "main", image: "main", ...container }], ...spec };
}

function workload(app: string, spec: Json): Json {
  return { spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } } };
}

async function createUsers(kube: KubeClient, create: Create): Promise<void> {
  const [secret, apps] = [{ name: "web-tls" }, "/apis/apps/v1/namespaces/shop"];
  const projected = {
    sources: [{ secret }, { configMap: { name: "trust" } }, { configMap: { name: "kube-root-ca.crt" } }],
  };
  await create("/api/v1/namespaces/shop/pods", "projected", {
    spec: podSpec({ volumes: [{ name: "a", projected }] }),
  });
  await create(
    `${apps}/daemonsets`,
    "env-from",
    workload("a", podSpec({}, { envFrom: [{ secretRef: secret }] })),
  );
  const env = [{ name: "A", valueFrom: { secretKeyRef: { ...secret, key: "tls.crt" } } }];
  await create(`${apps}/statefulsets`, "env", workload("b", podSpec({}, { env })));
  const template = {
    spec: podSpec({ restartPolicy: "Never", volumes: [{ name: "a", secret: { secretName: "web-tls" } }] }),
  };
  const version = (await kube.get("/apis/batch/v1/cronjobs")) === null ? "v1beta1" : "v1";
  await create(`/apis/batch/${version}/namespaces/shop/cronjobs`, "nightly", {
    spec: { schedule: "0 0 * * *", jobTemplate: { spec: { template } } },
  });
  await create("/apis/networking.k8s.io/v1/namespaces/shop/ingresses", "web", {
    spec: { tls: [{ secretName: "web-tls" }], rules: [{ host: "a.test" }] },
  });
}

async function createWebhookBackend(kube: KubeClient, create: Create): Promise<void> {
  const kubelet = await https(hook, () => {}, { onUpgrade: forwardPort });
  await create("/api/v1/nodes", "n1");
  await kube.patch("/api/v1/nodes/n1/status", {
    status: {
      addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
      daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
    },
  });
  // Serves its certificate only for the Service's name, and requires a client certificate.
  const context = createSecureContext({
    cert: Buffer.from(certificatePem(hook)),
    key: Buffer.from(keyPem(hook)),
  });
  const server = await https(await issue("default"), () => {}, {
    SNICallback: (name, done) => done(null, name === "hook.policy.svc" ? context : undefined),
    requestCert: true,
  });
  const [closedPort = 0] = await freePorts(1);
  const volumes = [{ name: "tls", secret: { secretName: "hook-tls" } }];
  const pods = "/api/v1/namespaces/policy/pods";
  const running = {
    phase: "Running",
    conditions: [{ type: "Ready", status: "True" }],
    containerStatuses: [{ name: "main", state: { running: {} } }],
  };
  for (const [name, containerPort, status] of [
    ["hook-1-closed", closedPort, running],
    ["hook-1-evicted", server.port, { phase: "Failed" }],
    ["hook-1-pending", server.port, {}],
    ["hook-1-serving", server.port, running],
  ] as const) {
    await create(
      pods,
      name,
      { spec: podSpec({ nodeName: "n1", volumes }, { ports: [{ name: "https", containerPort }] }) },
      {
        labels: { app: "hook", "pod-template-hash": "1" },
        ownerReferences: [
          { apiVersion: "apps/v1", kind: "ReplicaSet", name: "hook-1", uid: "1", controller: true },
        ],
      },
    );
    await kube.patch(`${pods}/${name}/status`, { status });
  }
  await create("/apis/apps/v1/namespaces/policy/deployments", "hook", workload("hook", podSpec({ volumes })));
  await create("/apis/apps/v1/namespaces/policy/deployments", "other", workload("other", podSpec()));
  await create("/api/v1/namespaces/policy/services", "hook", {
    spec: {
      clusterIP: "127.96.0.50",
      selector: { app: "hook" },
      ports: [{ port: 443, targetPort: "https" }],
    },
  });
}

/** Answers conversion reviews and discovery requests. */
const respond: RequestListener = (request, response) =>
  void text(request).then((body) => {
    response.setHeader("content-type", "application/json");
    if (body === "") return response.end(JSON.stringify({ kind: "APIResourceList", resources: [] }));
    const {
      apiVersion,
      kind,
      request: review,
    } = JSON.parse(body) as Json & { request: Json & { objects: Json[] } };
    const convertedObjects = review.objects.map((one) => ({
      ...one,
      apiVersion: review["desiredAPIVersion"],
    }));
    const result = { uid: review["uid"], result: { status: "Success" }, convertedObjects };
    return response.end(JSON.stringify({ apiVersion, kind, response: result }));
  });

async function createCustomResources(kube: KubeClient, create: Create): Promise<void> {
  const define = async (name: string, object: Json | null, backend?: LabPair): Promise<void> => {
    const [plural = "", ...rest] = name.split(".");
    const [group, kind] = [rest.join("."), `A${plural}`];
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const versions = (backend ? ["v1", "v2"] : ["v1"]).map((one) => ({
      name: one,
      served: true,
      storage: one === "v1",
      schema,
    }));
    const clientConfig = backend && {
      url: `https://127.0.0.1:${(await https(backend, respond)).port}`,
      caBundle,
    };
    const conversion = clientConfig && {
      strategy: "Webhook",
      webhook: { clientConfig, conversionReviewVersions: ["v1"] },
    };
    await create(
      "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
      name,
      { spec: { group, scope: "Namespaced", names: { plural, kind }, versions, conversion } },
      { annotations: { "api-approved.kubernetes.io": "unapproved" } },
    );
    const path = `/apis/${group}/v1/namespaces/shop/${plural}`;
    await waitUntil(async () => (await kube.get(path)) !== null);
    if (object !== null) await create(path, "a", { apiVersion: `${group}/v1`, kind, ...object });
  };
  const expiredPair = await issue("expired", expired);
  await Promise.all([
    define("certificates.cert-manager.io", { spec: { secretName: "web-tls" }, status: { renewalTime } }),
    define("gateways.gateway.networking.k8s.io", {
      spec: { listeners: [{ tls: { certificateRefs: [{ namespace: "policy", name: "hook-tls" }] } }] },
    }),
    define("working.example.com", {}, hook),
    define("empty.example.com", null, hook),
    define("expired.example.com", {}, expiredPair),
  ]);
}

async function createCsrs(kube: KubeClient, create: Create): Promise<void> {
  const path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
  const der = createRequest({
    subjectDer: encodeName([{ type: "CN", value: "a" }]),
    extensionsDer: [],
    key: hook.key,
  });
  const spec = {
    request: base64(encodePem("CERTIFICATE REQUEST", der)),
    signerName: "kubernetes.io/kubelet-serving",
    usages: ["server auth"],
  };
  await create(path, "pending", { spec });
  await create(path, "foreign", { spec: { ...spec, signerName: "example.com/other" } });
  await create(path, "denied", { spec });
  await kube.patch(`${path}/denied/approval`, {
    status: { conditions: [{ type: "Denied", status: "True" }] },
  });
  await create(
    "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases",
    "apiserver-cp1",
    { spec: { renewTime: "2100-01-01T00:00:00.000000Z", leaseDurationSeconds: 3600 } },
    {
      labels: { "apiserver.kubernetes.io/identity": "kube-apiserver", "kubernetes.io/hostname": "cp1" },
    },
  );
  await create("/api/v1/namespaces/kube-public/configmaps", "cluster-info", {
    data: { kubeconfig: 'clusters:\n- cluster:\n    server: https://api.example.test:6443\n  name: ""\n' },
  });
  await create("/api/v1/namespaces/kube-system/configmaps", "kubeadm-config", {
    data: { ClusterConfiguration: 'kind: ClusterConfiguration\ncontrolPlaneEndpoint: "[fd00::1]:6443"\n' },
  });
}

async function createCallers(create: Create): Promise<void> {
  const webhook = (name: string, namespace: string) => ({
    name: `${name}.example.com`,
    clientConfig: { service: { namespace, name }, caBundle },
    rules: [{ operations: ["CREATE"], apiGroups: ["none.test"], apiVersions: ["*"], resources: ["things"] }],
    namespaceSelector: { matchExpressions: [{ key: "tier", operator: "NotIn", values: ["system"] }] },
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
  });
  const admission = "/apis/admissionregistration.k8s.io/v1";
  await create(
    `${admission}/validatingwebhookconfigurations`,
    "policy",
    { webhooks: [webhook("hook", "policy")] },
    { labels: selected },
  );
  await create(`${admission}/mutatingwebhookconfigurations`, "inject", {
    webhooks: [webhook("gone", "shop"), webhook("hook", "policy")],
  });
  for (const [name, validity] of [
    ["expired", expired],
    ["working", valid],
  ] as const) {
    const { port } = await https(await issue(`${name}.metrics.svc`, validity), respond);
    await create("/api/v1/namespaces/metrics/services", name, {
      spec: { type: "ExternalName", externalName: "localhost" },
    });
    await create("/apis/apiregistration.k8s.io/v1/apiservices", `v1.${name}.test`, {
      spec: {
        group: `${name}.test`,
        version: "v1",
        service: { namespace: "metrics", name, port },
        caBundle,
        groupPriorityMinimum: 1,
        versionPriority: 1,
      },
    });
  }
}

export async function waitUntil(condition: () => Promise<boolean>): Promise<void> {
  await vi.waitUntil(condition, { timeout: 60_000, interval: 100 });
}
