// Simulates the controllers and the kubelet that take part in a key rotation, for an API server that runs alone.
import { createHmac, type KeyObject, sign } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { isAppError } from "../../src/core/model/errors.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";

export interface ControllerSettings {
  rootCa: string;
  /** null while no controller-manager leads. */
  tokenKey: KeyObject | null;
}

export const bootstrapToken = { id: "abcdef", secret: "0123456789abcdef" };
export const toBase64 = (text: string | Uint8Array): string => Buffer.from(text).toString("base64");
const toBase64Url = (text: string): string => Buffer.from(text).toString("base64url");

export function signToken(key: KeyObject): string {
  const signed = `${toBase64Url('{"alg":"RS256"}')}.${toBase64Url("{}")}`;
  return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
}

export function signDiscovery(kubeconfig: string): string {
  const header = toBase64Url('{"alg":"HS256"}');
  return `${header}..${createHmac("sha256", bootstrapToken.secret)
    .update(`${header}.${toBase64Url(kubeconfig)}`)
    .digest("base64url")}`;
}

/** Starts the control loop, and returns a function that stops it. */
export function startControllers(kube: KubeClient, settings: ControllerSettings): () => Promise<void> {
  const stop = new AbortController();
  const loop = (async () => {
    while (!stop.signal.aborted) {
      try {
        await publish(kube, settings);
        await rollOut(kube);
      } catch (error) {
        if (!isAppError(error, "api-refused") || error.params.status !== 409) throw error;
      }
      await sleep(100);
    }
  })();
  return () => {
    stop.abort();
    return loop;
  };
}

async function publish(kube: KubeClient, { rootCa, tokenKey }: ControllerSettings): Promise<void> {
  if (tokenKey === null) return;
  const update = async (
    resource: string,
    fieldSelector: string,
    change: (data: Json) => Json,
  ): Promise<void> => {
    for (const item of (await kube.list(`/api/v1/${resource}`, { fieldSelector })).items) {
      const { namespace, name, resourceVersion } = objectOrEmpty(item["metadata"]);
      const current = objectOrEmpty(item["data"]);
      const data = change(current);
      if (Object.entries(data).every(([key, value]) => current[key] === value)) continue;
      await kube.patch(
        `/api/v1/namespaces/${stringOrEmpty(namespace)}/${resource}/${stringOrEmpty(name)}?fieldManager=kube-controller-manager`,
        {
          metadata: { resourceVersion },
          data,
        },
      );
    }
  };
  await update("configmaps", "metadata.name=kube-root-ca.crt", () => ({ "ca.crt": rootCa }));
  await update("secrets", "type=kubernetes.io/service-account-token", ({ token }) => ({
    "ca.crt": toBase64(rootCa),
    token: token ?? toBase64(signToken(tokenKey)),
  }));
  await update("configmaps", "metadata.name=cluster-info", ({ kubeconfig }) => ({
    [`jws-kubeconfig-${bootstrapToken.id}`]: signDiscovery(stringOrEmpty(kubeconfig)),
  }));
}

/** Gives each Deployment that is not paused one running pod of its current generation. */
async function rollOut(kube: KubeClient): Promise<void> {
  for (const item of (await kube.list("/apis/apps/v1/deployments")).items) {
    const { namespace, name, generation, uid } = objectOrEmpty(item["metadata"]);
    if (objectOrEmpty(item["status"])["observedGeneration"] === generation) continue;
    if (objectOrEmpty(item["spec"])["paused"] === true) continue;
    const [scope, app, hash] = [
      `namespaces/${stringOrEmpty(namespace)}`,
      stringOrEmpty(name),
      `g${Number(generation)}`,
    ];
    const pods = `/api/v1/${scope}/pods`;
    for (const { metadata } of (await kube.list(pods, { labelSelector: `app=${app}` })).items)
      await kube.remove(`${pods}/${stringOrEmpty(objectOrEmpty(metadata)["name"])}`, { graceSeconds: 0 });
    const owner = {
      apiVersion: "apps/v1",
      kind: "ReplicaSet",
      name: `${app}-${hash}`,
      uid,
      controller: true,
    };
    const pod = await kube.create(pods, {
      metadata: { name: owner.name, labels: { app, "pod-template-hash": hash }, ownerReferences: [owner] },
      spec: objectOrEmpty(objectOrEmpty(item["spec"])["template"])["spec"],
    });
    const state = { running: { startedAt: objectOrEmpty(pod["metadata"])["creationTimestamp"] } };
    await kube.patch(`${pods}/${owner.name}/status`, {
      status: {
        phase: "Running",
        conditions: [{ type: "Ready", status: "True" }],
        containerStatuses: [{ name: "main", image: "app", ready: true, state }],
      },
    });
    await kube.patch(`/apis/apps/v1/${scope}/deployments/${app}/status`, {
      status: {
        observedGeneration: generation,
        replicas: 1,
        updatedReplicas: 1,
        readyReplicas: 1,
        availableReplicas: 1,
      },
    });
  }
}
