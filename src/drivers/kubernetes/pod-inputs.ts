// Determines which Secrets and ConfigMaps each pod loads, and when the pod loaded the cluster's CA certificate.
import {
  formatWorkload,
  type PodInputs,
  type PublishedCa,
  type Workload,
} from "../../core/model/ca-copies.ts";
import { isAppError } from "../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeRequestOptions, KubeClient } from "./client/client.ts";
import { isActive, isOnDelete } from "./pods.ts";

export const rootCa = "kube-root-ca.crt";

/** Makes the API server leave out the contents of the objects in a list. */
export const metadataOnly =
  "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

export async function listPodInputs(
  client: KubeClient,
  requestOptions: KubeRequestOptions,
): Promise<{ readonly pods: readonly PodInputs[]; readonly published: readonly PublishedCa[] }> {
  const [configMaps, secrets] = await Promise.all([
    client.list("/api/v1/configmaps", { ...requestOptions, fieldSelector: `metadata.name=${rootCa}` }),
    client.list("/api/v1/secrets", {
      ...requestOptions,
      fieldSelector: "type=kubernetes.io/service-account-token",
      accept: metadataOnly,
    }),
  ]);
  const tokens = new Set(
    secrets.items
      .map(({ metadata }) => objectOrEmpty(metadata))
      .map((one) => `${stringOrEmpty(one["namespace"])}/${stringOrEmpty(one["name"])}`),
  );
  const pods: PodInputs[] = [];
  for await (const page of client.pages("/api/v1/pods", requestOptions))
    pods.push(
      ...page.filter((pod) => isActive(pod) && !isStatic(pod)).map((pod) => parsePodInputs(pod, tokens)),
    );
  return {
    pods: await withUpdateStrategies(client, pods, requestOptions),
    published: configMaps.items.map(parsePublished),
  };
}

/** Sets `isOnDelete`, which only the workload's own object shows. A user who may not list these objects still gets the pods. */
async function withUpdateStrategies(
  client: KubeClient,
  pods: readonly PodInputs[],
  requestOptions: KubeRequestOptions,
): Promise<readonly PodInputs[]> {
  const listOnDelete = async (kind: "daemonset" | "statefulset"): Promise<readonly string[]> => {
    if (!pods.some(({ workload }) => workload.kind === kind)) return [];
    try {
      const { items } = await client.list(`/apis/apps/v1/${kind}s`, requestOptions);
      return items
        .filter(isOnDelete)
        .map(({ metadata }) => objectOrEmpty(metadata))
        .map(({ namespace, name }) =>
          formatWorkload({ kind, namespace: stringOrEmpty(namespace), name: stringOrEmpty(name) }),
        );
    } catch (error) {
      if (isAppError(error, "api-refused") && error.params.status === 403) return [];
      throw error;
    }
  };
  const names = new Set((await Promise.all([listOnDelete("daemonset"), listOnDelete("statefulset")])).flat());
  return pods.map((pod) =>
    names.has(formatWorkload(pod.workload))
      ? { ...pod, workload: { ...pod.workload, isOnDelete: true } }
      : pod,
  );
}

export function isStatic({ metadata }: Json): boolean {
  return "kubernetes.io/config.mirror" in objectOrEmpty(objectOrEmpty(metadata)["annotations"]);
}

function parsePublished(configMap: Json): PublishedCa {
  const metadata = objectOrEmpty(configMap["metadata"]);
  const writes = arrayOrEmpty(metadata["managedFields"])
    .map(objectOrEmpty)
    .filter(({ fieldsV1 }) => "f:ca.crt" in objectOrEmpty(objectOrEmpty(fieldsV1)["f:data"]))
    .flatMap(({ time }) => parseTime(time) ?? []);
  return {
    namespace: stringOrEmpty(metadata["namespace"]),
    pem: stringOrEmpty(objectOrEmpty(configMap["data"])["ca.crt"]),
    createdAt: parseTime(metadata["creationTimestamp"]) ?? 0,
    writtenAt: writes.length === 0 ? null : Math.max(...writes),
  };
}

/**
 * Describes what a pod loads. `tokens` lists the service account token Secrets (`NAMESPACE/NAME`), which also contain the CA
 * certificate.
 */
export function parsePodInputs(pod: Json, tokens: ReadonlySet<string>): PodInputs {
  const [metadata, spec, status] = [
    objectOrEmpty(pod["metadata"]),
    objectOrEmpty(pod["spec"]),
    objectOrEmpty(pod["status"]),
  ];
  const holdsCa = (volume: Json): boolean =>
    sourcesIn(volume).some((source) => objectOrEmpty(source["configMap"])["name"] === rootCa) ||
    secretsIn(volume).some((name) => tokens.has(`${stringOrEmpty(metadata["namespace"])}/${name}`));
  const volumes = new Set(
    volumesIn(pod)
      .filter(holdsCa)
      .map(({ name }) => name),
  );
  const containers = new Set(
    containersIn(spec)
      .filter(({ volumeMounts }) =>
        arrayOrEmpty(volumeMounts).some((mount) => volumes.has(objectOrEmpty(mount)["name"])),
      )
      .map(({ name }) => name),
  );
  const starts = [
    ...arrayOrEmpty(status["initContainerStatuses"]),
    ...arrayOrEmpty(status["containerStatuses"]),
  ]
    .map(objectOrEmpty)
    .filter(({ name }) => containers.has(name))
    .flatMap(({ state }) => parseTime(objectOrEmpty(objectOrEmpty(state)["running"])["startedAt"]) ?? []);
  return {
    workload: findWorkload(pod),
    uid: stringOrEmpty(metadata["uid"]),
    createdAt: parseTime(metadata["creationTimestamp"]) ?? 0,
    objects: objectsIn(pod),
    mountsCa: containers.size > 0,
    caLoadedAt: starts.length === 0 ? null : Math.min(...starts),
  };
}

export function containersIn(spec: Json): readonly Json[] {
  return [...arrayOrEmpty(spec["initContainers"]), ...arrayOrEmpty(spec["containers"])].map(objectOrEmpty);
}

/** Returns the Secrets and ConfigMaps in the volumes and environment of a pod, formatted by `formatObjectName`. */
export function objectsIn(pod: Json, { isRequiredOnly = false } = {}): readonly string[] {
  const references = [
    ...volumesIn(pod).flatMap(sourcesIn),
    ...containersIn(objectOrEmpty(pod["spec"])).flatMap(({ env, envFrom }) => [
      ...arrayOrEmpty(envFrom).map(objectOrEmpty),
      ...arrayOrEmpty(env).map((one) => objectOrEmpty(objectOrEmpty(one)["valueFrom"])),
    ]),
  ];
  const namespace = stringOrEmpty(objectOrEmpty(pod["metadata"])["namespace"]);
  const named = (resource: string, key: string): readonly string[] =>
    references
      .map((one) => objectOrEmpty(one[key] ?? one[`${key}Ref`] ?? one[`${key}KeyRef`]))
      .filter(({ optional }) => !isRequiredOnly || optional !== true)
      .flatMap((one) => stringOrEmpty(one["secretName"] ?? one["name"]) || [])
      .map((name) => `${resource}/${namespace}/${name}`);
  return [...new Set([...named("secrets", "secret"), ...named("configmaps", "configMap")])];
}

export function findWorkload(pod: Json): Workload {
  const metadata = objectOrEmpty(pod["metadata"]);
  const common = {
    namespace: stringOrEmpty(metadata["namespace"]),
    hasEmptyDir: volumesIn(pod).some((volume) => "emptyDir" in volume),
    ...(objectOrEmpty(pod["spec"])["hostNetwork"] === true && { usesHostNetwork: true as const }),
  };
  const owner = arrayOrEmpty(metadata["ownerReferences"])
    .map(objectOrEmpty)
    .find(({ controller }) => controller === true);
  // Other API groups have kinds of the same names, which kubectl rollout does not restart.
  const kind = stringOrEmpty(owner?.["apiVersion"]).startsWith("apps/") ? owner?.["kind"] : null;
  const name = stringOrEmpty(owner?.["name"]);
  if (kind === "DaemonSet") return { ...common, kind: "daemonset", name };
  if (kind === "StatefulSet") return { ...common, kind: "statefulset", name };
  // A Deployment names its ReplicaSets NAME-HASH.
  const suffix = `-${stringOrEmpty(objectOrEmpty(metadata["labels"])["pod-template-hash"])}`;
  if (kind === "ReplicaSet" && name.endsWith(suffix))
    return { ...common, kind: "deployment", name: name.slice(0, -suffix.length) };
  return { ...common, kind: "pod", name: stringOrEmpty(metadata["name"]) };
}

export function volumesIn(pod: Json): readonly Json[] {
  return arrayOrEmpty(objectOrEmpty(pod["spec"])["volumes"]).map(objectOrEmpty);
}

/** Returns the volume itself and the sources that it projects. */
export function sourcesIn(volume: Json): readonly Json[] {
  return [volume, ...arrayOrEmpty(objectOrEmpty(volume["projected"])["sources"]).map(objectOrEmpty)];
}

function secretsIn(volume: Json): readonly string[] {
  return sourcesIn(volume)
    .map((source) => objectOrEmpty(source["secret"]))
    .map((secret) => stringOrEmpty(secret["secretName"] ?? secret["name"]))
    .filter((name) => name !== "");
}

export function parseTime(value: unknown): number | null {
  const time = Date.parse(stringOrEmpty(value));
  return Number.isNaN(time) ? null : time;
}
