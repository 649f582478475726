// The planning of every operation in `src/app/operations`, each on a cluster on which it has something to do.
import { writeFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { join } from "node:path";
import { issueKubeconfig } from "../../src/app/operations/access/issue.ts";
import { refreshKubeconfigs } from "../../src/app/operations/access/refresh.ts";
import { planJob } from "../../src/app/operations/job/job.ts";
import { planAddressChangeFor, planKubeletServingFor } from "../../src/app/operations/reconfigure/plan.ts";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { requestCertificates } from "../../src/app/operations/renew/signing-requests.ts";
import { planRepairFor } from "../../src/app/operations/repair/plan-repair-for.ts";
import { previewRotation } from "../../src/app/operations/rotate/rotate.ts";
import { type HostedConnection, openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace, type Target } from "../../src/app/target/target.ts";
import type { RepairTarget } from "../../src/core/model/cluster/in-cluster.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { type RotationStage, rotationStages } from "../../src/core/model/plan/key-rotation.ts";
import type { Plan, RenewRequest } from "../../src/core/model/plan/plan.ts";
import { arrayOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { AddressRequest } from "../../src/core/plan/reconfigure/resolve-change.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { makeAuthorities } from "../../src/lab/control-plane.ts";
import { makeLeaf } from "../../src/lab/lab-issuer.ts";
import { caTeamOf, signAll } from "../support/ca-team.ts";
import { hasAllCases } from "../support/cases.ts";
import { day, issuedAt } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiringIn, kubeconfig, pemFiles, secret } from "../support/hosted-objects.ts";
import { makeKarmada } from "../support/karmada.ts";
import { makeCsr } from "../support/kubelet-csrs.ts";
import { expired, valid } from "../support/machine-time.ts";
import { memoryCluster } from "../support/memory-cluster.ts";
import { needs } from "../support/prerequisites.ts";
import { renewRequest } from "../support/renew-request.ts";
import { base64, createWebhook, podSpec, signingRequests } from "../support/repair-objects.ts";
import { https, servingPair } from "../support/tls-server.ts";
import {
  type ClusterState,
  loadBalancer,
  makeCluster,
  members,
  targetOptions,
  toNodeObject,
} from "./cluster.ts";
import { serveObjects, serveSigner } from "./fake-api.ts";
import { Reads } from "./reads.ts";
import { listRisks } from "./risks.ts";
import { runStagesBefore } from "./rotation.ts";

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
  for (const member of members) await kube.create("/api/v1/nodes", toNodeObject(member));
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

async function serveWithKubeconfig(listener: RequestListener): Promise<string> {
  const { port } = await https(await servingPair(authorities.ca, valid), listener);
  const path = join(freshFolder(), "config");
  writeFileSync(path, kubeconfig(`https://127.0.0.1:${port}`, authorities.ca, client), { mode: 0o600 });
  return path;
}

function accept(plan: Plan): readonly string[] {
  if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
  return listRisks(plan);
}

export const ask = (request: Partial<RenewRequest> = {}) => ({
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

export async function openHosted(deniedResource?: string): Promise<HostedConnection> {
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
  const path = await serveWithKubeconfig(serveObjects(cluster.objects, reads));
  const opened = await openKubeClient({ kubeconfig: path, context: null, environment: {} });
  const kube: typeof opened = {
    ...opened,
    isAllowed: async (action) => action.resource !== deniedResource && opened.isAllowed(action),
  };
  const place = openApiPlace({ client: kube, namespace, name: karmada.instance, live: { runtime: null } });
  const choice = { id: "karmada", params: { instance: karmada.instance } };
  const target = openPlace(place, { ...targetOptions, choice, stateDirectory: null });
  return { target, client: kube, chosen: { namespace, name: karmada.instance, params: choice.params } };
}

async function hosted(): Promise<Planner> {
  const { target } = await openHosted();
  return () => renew()(target);
}

/** A Role with fewer permissions is not more careful: its Job fails while nobody watches. */
async function job(): Promise<Planner> {
  const connection = await openHosted();
  return async () => {
    const options = { image: "perennial:1", args: [], serviceAccount: null, schedule: "0 3 * * *" };
    const { rights, cronJob } = await planJob(connection, { ...ask({ all: true }), ...options });
    const rules = rights.flatMap((one) => arrayOrEmpty(one["rules"])).map((rule) => JSON.stringify(rule));
    return [JSON.stringify(cronJob), rules.filter((rule) => !/eviction|budgets/.test(rule)).join()];
  };
}

async function installSigned(): Promise<Planner> {
  const target = await openNodes({});
  const [team] = target.places.map(({ root }) => caTeamOf(root, "front-proxy-ca"));
  const { request, at } = ask({ names: ["front-proxy-client"] });
  await requestCertificates(target, request, { directory: team!.requests, at, breakLock: false });
  signAll(team!);
  return async () => accept((await planRenewal(target, { ...ask(), signed: team!.answers })).plan);
}

/** Plans a stage of a rotation, after the earlier ones have changed the files. */
function rotate(stage: RotationStage, state: ClusterState = {}): () => Promise<Planner> {
  return async () => {
    const keys = ["ca", "etcd-ca"] as const;
    const target = await openNodes({ ...state, prepare: (roots) => runStagesBefore(roots, keys, stage) });
    return async () => {
      const { plan } = await previewRotation(target, {
        request: { keys, revokesNow: false, acceptsLostKey: false },
        finishes: stage !== "trust",
        restartsWorkloads: false,
        namedWorkloads: [],
        ignored: [],
        acceptOutage: false,
        noSnapshot: false,
      });
      return [`stage ${plan?.rotation?.stage}`, ...accept(plan!)];
    };
  };
}

async function issueThroughCsr(): Promise<Planner> {
  const path = await serveWithKubeconfig(serveSigner(authorities.ca, reads));
  const selected = { is: "same", kubeconfig: { kubeconfig: path, context: null } } as const;
  return () => issue({ ...targetOptions, kind: "node", places: [], stateDirectory: freshFolder(), selected });
}

async function issue(target: Target): ReturnType<Planner> {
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
    approve: async ({ server }) => {
      servers.push(server);
      return true;
    },
  });
  return servers;
}

async function refresh(): Promise<Planner> {
  const [target, path] = [await openNodes({}), await serveWithKubeconfig(serveObjects(objects, reads))];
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

const moves = [{ from: "192.0.2.11", to: "192.0.2.111" }];
export const endpoint = { from: null, to: `${loadBalancer}:6443` };

/** Returns the prerequisites of a test that prepares the operation. */
export function needsOf(operation: string): ReturnType<typeof needs> {
  return operation === "csr install" ? needs("openssl") : {};
}

export const operations: Readonly<Record<string, () => Promise<Planner>>> = {
  "renew admin.conf": onNodes(renew({ names: ["admin.conf"] })),
  "renew --all": onNodes(renew({ all: true }), { worker: "listed", clockOffsetMs: 0 }),
  "renew on one node": onNodes(
    ({ places, stateDirectory }) =>
      renew()({ ...targetOptions, kind: "node", stateDirectory, places: places.slice(0, 1) }),
    { ageDays: 350 },
  ),
  "renew with a stopped member": onNodes(renew(), { ageDays: 350, stopped: ["m3"] }),
  "renew --ca": onNodes(renew({ authorities: ["ca", "etcd-ca"] }), { worker: "listed" }),
  "renew secret/shop/client": onNodes(renew({ names: ["secret/shop/client"] })),
  "renew of a hosted control plane": hosted,
  "repair of a webhook": onNodes(repair({ kind: "webhook", name: "hook" })),
  "approval of kubelet CSRs": onNodes(repair({ kind: "kubelet-csrs" })),
  ...Object.fromEntries(
    // Preparing a later stage takes seconds, because it runs all earlier ones.
    (hasAllCases ? rotationStages : rotationStages.slice(0, 1)).map((stage) => [
      `rotate, stage ${stage}`,
      rotate(stage, { worker: "listed" }),
    ]),
  ),
  "change-address": onNodes(changeAddress({ moves, endpoint: null })),
  "change-address --endpoint": onNodes(changeAddress({ moves: [], endpoint }), { worker: "listed" }),
  "csr migrate-kubelets": onNodes(
    async (target) => accept(await planKubeletServingFor(target, ask(), true)),
    { worker: "listed" },
  ),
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
    { without: ["front-proxy-ca.key"], clockOffsetMs: 0 },
  ),
  "kubeconfig refresh": refresh,
  "kubeconfig issue": onNodes(issue, { clockOffsetMs: 0 }),
  "kubeconfig issue through a CSR": issueThroughCsr,
  "csr install": installSigned,
  job,
};

/** Operations that a guard refuses, each with a part of its refusal. */
export const guards: Readonly<Record<string, readonly [() => Promise<Planner>, RegExp]>> = {
  "renew with a wrong clock": [onNodes(renew({ all: true }), { clockOffsetMs: 30 * day }), /clock/],
  "rotate without a worker": [rotate("trust", { worker: "omitted" }), /w1/],
  ...(hasAllCases && { "a later stage without a worker": [rotate("servers", { worker: "omitted" }), /w1/] }),
  "change-address without a worker": [
    onNodes(changeAddress({ moves: [], endpoint }), { worker: "omitted" }),
    /w1/,
  ],
  "change-address of a copy": [
    onNodes(changeAddress({ moves, endpoint }), { isCopy: true, stopped: ["m1", "m2", "m3"] }),
    /original cluster/,
  ],
};

export const changeToClosedEndpoint = changeAddress({
  moves: [],
  endpoint: { from: null, to: "new.example.internal:8443" },
});
