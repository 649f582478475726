// The planning of every operation in `src/app/operations`, each on a cluster on which it has something to do.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { issueKubeconfig } from "../../src/app/operations/access/issue.ts";
import { refreshKubeconfigs } from "../../src/app/operations/access/refresh.ts";
import { planAddressChangeFor, planKubeletServingFor } from "../../src/app/operations/reconfigure/plan.ts";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { requestCertificates } from "../../src/app/operations/renew/signing-requests.ts";
import { planRepairFor } from "../../src/app/operations/repair/plan-repair-for.ts";
import { previewRotation } from "../../src/app/operations/rotate/rotate.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace, type Target } from "../../src/app/target/target.ts";
import type { RepairTarget } from "../../src/core/model/cluster/in-cluster.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { Plan, RenewRequest } from "../../src/core/model/plan/plan.ts";
import type { AddressRequest } from "../../src/core/plan/reconfigure/resolve-change.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { makeAuthorities } from "../../src/lab/control-plane.ts";
import { makeLeaf } from "../../src/lab/lab-issuer.ts";
import { day, issuedAt } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiringIn, kubeconfig, pemFiles, secret } from "../support/hosted-objects.ts";
import { makeKarmada } from "../support/karmada.ts";
import { makeCsr, makeNode } from "../support/kubelet-csrs.ts";
import { expired, valid } from "../support/machine-time.ts";
import { memoryCluster } from "../support/memory-cluster.ts";
import { renewRequest } from "../support/renew-request.ts";
import { base64, createWebhook, podSpec, signingRequests } from "../support/repair-objects.ts";
import { https, servingPair } from "../support/tls-server.ts";
import { type ClusterState, makeCluster, members, targetOptions } from "./cluster.ts";
import { serveObjects } from "./fake-api.ts";
import { Reads } from "./reads.ts";
import { listRisks } from "./risks.ts";

/** Plans once, and returns the risks of the result. Throws to refuse. */
export type Planner = () => Promise<readonly string[]>;

export const reads = new Reads();
const authorities = await makeAuthorities({ keySpec: "ECDSA-P256", issuedAt: issuedAt - 900 * day });
const client = await makeLeaf(authorities.ca, "ECDSA-P256", {
  ...expired,
  commonName: "alice",
  usages: ["clientAuth"],
  sans: [],
});
const objects = await createObjects();
const { signal } = new AbortController();

export const openNodes = (state: ClusterState): Promise<Target> =>
  makeCluster({ reads, authorities, objects }, state);

function toPod(app: string, spec: unknown, kind = "ReplicaSet") {
  const owner = {
    apiVersion: "apps/v1",
    kind,
    name: kind === "ReplicaSet" ? `${app}-1` : app,
    uid: "1",
    controller: true,
  };
  return {
    metadata: { name: `${app}-0`, labels: { app, "pod-template-hash": "1" }, ownerReferences: [owner] },
    spec,
    status: {
      phase: "Running",
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [{ name: "server", state: { running: {} } }],
    },
  };
}

async function createObjects() {
  const cluster = memoryCluster();
  const kube = cluster.client;
  for (const { node: name, address } of members)
    await kube.create("/api/v1/nodes", {
      metadata: { name },
      status: { addresses: makeNode(name, address).addresses },
    });
  await kube.create("/api/v1/namespaces/default/endpoints", {
    metadata: { name: "kubernetes" },
    subsets: [{ addresses: members.map(({ address: ip }) => ({ ip })) }],
  });
  await kube.create("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases", {
    metadata: { name: "apiserver-m1", labels: { "kubernetes.io/hostname": "m1" } },
  });
  await createWebhook(kube, "hook");
  await kube.create("/api/v1/namespaces/hook/pods", toPod("hook", podSpec("hook")));
  await kube.create("/api/v1/namespaces/shop/secrets", secret("client", pemFiles({ tls: client })));
  const csr = makeCsr("m1", ["192.0.2.11"]);
  await kube.create(signingRequests, {
    metadata: { name: csr.name, creationTimestamp: new Date().toISOString() },
    spec: { ...csr, request: base64(csr.request) },
  });
  return cluster.objects;
}

async function serveWithKubeconfig(served: typeof objects): Promise<string> {
  const { port } = await https(await servingPair(authorities.ca, valid), serveObjects(served, reads));
  const path = join(freshFolder(), "config");
  writeFileSync(path, kubeconfig(`https://127.0.0.1:${port}`, authorities.ca, client), { mode: 0o600 });
  return path;
}

function accept(plan: Plan): readonly string[] {
  if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
  return listRisks(plan);
}

const ask = (request: Partial<RenewRequest> = {}) => ({
  request: { ...renewRequest, ...request },
  at: Date.now(),
});

export const renew =
  (request: Partial<RenewRequest> = {}, acceptOutage = false) =>
  async (target: Target) =>
    accept((await planRenewal(target, { ...ask(request), acceptOutage })).plan);

const changeAddress = (request: AddressRequest) => async (target: Target) =>
  accept(await planAddressChangeFor(target, ask(), request));

const repair = (one: RepairTarget) => async (target: Target) =>
  accept(
    await planRepairFor(target, { ...ask(), targets: [one], suspendsWebhooks: true, typed: "", signal }),
  );

function onNodes(
  plan: (target: Target) => ReturnType<Planner>,
  state: ClusterState = {},
): () => Promise<Planner> {
  return async () => {
    const target = await openNodes(state);
    return () => plan(target);
  };
}

async function hosted(): Promise<Planner> {
  const karmada = await makeKarmada("helm");
  const images = {
    etcd: "etcd:3.5.16",
    apiServer: "api:v1.31.3",
    controllerManager: "kcm:v1.31.3",
    kubectl: "k:1",
    idle: "i:1",
  };
  const namespace = "karmada-system";
  const cluster = memoryCluster();
  for (const object of [...karmada.secrets(expiringIn(5)), ...karmada.workloads(images)]) {
    const { kind, metadata } = object;
    const isWorkload = kind !== "Secret" && kind !== "Service";
    await cluster.client.create(
      `${isWorkload ? "/apis/apps" : "/api"}/v1/namespaces/${namespace}/${kind.toLowerCase()}s`,
      object,
    );
    if (isWorkload)
      await cluster.client.create(
        `/api/v1/namespaces/${namespace}/pods`,
        toPod(
          metadata.name,
          { containers: [{ name: "server" }] },
          kind === "Deployment" ? "ReplicaSet" : kind,
        ),
      );
  }
  const path = await serveWithKubeconfig(cluster.objects);
  const kube = await openKubeClient({ kubeconfig: path, context: null, environment: {} });
  const place = openApiPlace({ client: kube, namespace, name: karmada.instance, live: { runtime: null } });
  const choice = { id: "karmada", params: { instance: karmada.instance } };
  return () => renew()(openPlace(place, { ...targetOptions, choice, stateDirectory: null }));
}

async function refresh(): Promise<Planner> {
  const [target, path] = [await openNodes({}), await serveWithKubeconfig(objects)];
  return async () => {
    const changes: string[] = [];
    await refreshKubeconfigs(target, {
      kubeconfig: path,
      context: null,
      validityMs: day,
      allowsReserved: false,
      at: Date.now(),
      signal,
      onReplaced() {},
      async approve(contexts) {
        changes.push(
          ...contexts.flatMap(({ change, bundle }) => [
            ...(change.action === "keep" ? [] : [change.action]),
            ...(bundle ? ["trust"] : []),
          ]),
        );
        return false;
      },
    });
    return changes;
  };
}

export const operations: Readonly<Record<string, () => Promise<Planner>>> = {
  "renew admin.conf": onNodes(renew({ names: ["admin.conf"] })),
  "renew --all": onNodes(renew({ all: true })),
  "renew on one node": onNodes(
    ({ places, stateDirectory }) =>
      renew()({ ...targetOptions, kind: "node", stateDirectory, places: places.slice(0, 1) }),
    { ageDays: 350 },
  ),
  "renew with a stopped member": onNodes(renew(), { ageDays: 350, stopped: ["m3"] }),
  "renew --ca": onNodes(renew({ authorities: ["ca", "etcd-ca"] })),
  "renew secret/shop/client": onNodes(renew({ names: ["secret/shop/client"] })),
  "renew of a hosted control plane": hosted,
  "repair of a webhook": onNodes(repair({ kind: "webhook", name: "hook" })),
  "approval of kubelet CSRs": onNodes(repair({ kind: "kubelet-csrs" })),
  rotate: onNodes(async (target) => {
    const { plan } = await previewRotation(target, {
      request: { keys: ["ca", "etcd-ca"], revokesNow: false, acceptsLostKey: false },
      finishes: false,
      restartsWorkloads: false,
      namedWorkloads: [],
      ignored: [],
      acceptOutage: false,
      noSnapshot: false,
    });
    return accept(plan!);
  }),
  "change-address": onNodes(
    changeAddress({ moves: [{ from: "192.0.2.11", to: "192.0.2.111" }], endpoint: null }),
  ),
  "change-address --endpoint": onNodes(
    changeAddress({ moves: [], endpoint: { from: null, to: "new.example.internal:6443" } }),
  ),
  "csr migrate-kubelets": onNodes(async (target) => accept(await planKubeletServingFor(target, ask(), true))),
  "CSRs for an external CA": onNodes(
    async (target) => {
      const { request, at } = ask({ names: ["front-proxy-client"] });
      const { requests } = await requestCertificates(target, request, {
        directory: freshFolder(),
        at,
        breakLock: false,
      });
      return requests.map(({ slot }) => slot);
    },
    { without: ["front-proxy-ca.key"] },
  ),
  "kubeconfig refresh": refresh,
  "kubeconfig issue": onNodes(async (target) => {
    const servers: string[] = [];
    await issueKubeconfig(target, {
      user: "alice",
      groups: [],
      hasLiteralNames: false,
      allowsReserved: false,
      validitySeconds: 3600,
      isValidityExplicit: false,
      server: undefined,
      now: Date.now,
      signal,
      approve: async ({ server }) => void servers.push(server),
    });
    return servers;
  }),
};

export const changeToClosedEndpoint = changeAddress({
  moves: [],
  endpoint: { from: null, to: "new.example.internal:8443" },
});
