// Stores a hosted mesh as JSON and loads it into a real API server. Used to write the fixture and to test it.
import { setTimeout as sleep } from "node:timers/promises";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";

export const meshOptions = ["--profile", "hosted-mesh", "--set", "mesh=demo"];

const core = "/api/v1/namespaces/istio-system";
const pods = `${core}/pods`;
const deployments = "/apis/apps/v1/namespaces/istio-system/deployments";
const collections = { secrets: `${core}/secrets`, configmaps: `${core}/configmaps`, deployments };

/** Objects by collection, without the fields that the API server sets. */
export type MeshObjects = Readonly<Record<keyof typeof collections, readonly Json[]>>;

export function nameOf(object: Json): string {
  return stringOrEmpty(objectOrEmpty(object["metadata"])["name"]);
}

export async function dumpMesh(client: KubeClient): Promise<MeshObjects> {
  const list = async (path: string): Promise<readonly Json[]> =>
    (await client.list(path)).items.map(({ metadata, type, data, spec }) => {
      const { name, labels, annotations } = objectOrEmpty(metadata);
      return { metadata: { name, labels, annotations }, type, data, spec };
    });
  return {
    secrets: await list(collections.secrets),
    configmaps: await list(collections.configmaps),
    deployments: await list(deployments),
  };
}

/** Replaces everything in the mesh's namespace. */
export async function loadMesh(client: KubeClient, objects: MeshObjects): Promise<void> {
  if ((await client.get(core)) === null)
    await client.create("/api/v1/namespaces", { metadata: { name: "istio-system" } });
  for (const path of [...Object.values(collections), pods]) await client.remove(path);
  for (const kind of ["secrets", "configmaps", "deployments"] as const)
    for (const object of objects[kind]) await client.create(collections[kind], object);
  await rollOut(client);
}

/** Runs `action` while new generations of the Deployments get a ready pod. There is no controller or kubelet. */
export async function withRollouts<T>(client: KubeClient, action: () => Promise<T>): Promise<T> {
  const finished = new AbortController();
  const controller = (async () => {
    for (; !finished.signal.aborted; await sleep(100)) await rollOut(client);
  })();
  const [result] = await Promise.all([action().finally(() => finished.abort()), controller]);
  return result;
}

async function rollOut(client: KubeClient): Promise<void> {
  for (const deployment of (await client.list(deployments)).items) {
    const name = nameOf(deployment);
    const generation = Number(objectOrEmpty(deployment["metadata"])["generation"]);
    if (objectOrEmpty(deployment["status"])["observedGeneration"] === generation) continue;
    const { replicas, template } = objectOrEmpty(deployment["spec"]);
    for (const pod of (await client.list(pods, { labelSelector: `app=${name}` })).items)
      await client.remove(`${pods}/${nameOf(pod)}`);
    if (replicas === 1) await startPod(client, `${name}-${generation}`, objectOrEmpty(template));
    const counts = {
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
    };
    await client.patch(`${deployments}/${name}/status`, {
      status: { observedGeneration: generation, ...counts },
    });
  }
}

async function startPod(client: KubeClient, name: string, { metadata, spec }: Json): Promise<void> {
  await client.create(pods, { metadata: { ...objectOrEmpty(metadata), name }, spec });
  const state = { running: { startedAt: new Date().toISOString() } };
  const container = { name: "main", image: "main", imageID: "", ready: true, restartCount: 0, state };
  await client.patch(`${pods}/${name}/status`, {
    status: {
      phase: "Running",
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [container],
    },
  });
}
