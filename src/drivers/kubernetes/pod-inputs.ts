// Determines which Secrets and ConfigMaps each pod loads, and when the pod loaded the cluster's CA certificate.
import type { PublishedCa } from "../../core/model/ca-copies.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";
import { formatWorkload, type Workload } from "../../core/model/cluster/workload.ts";
import { isAppError } from "../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeRequestOptions, KubeClient } from "./client/client.ts";
import { listPods, parsePod, parsePodWithTokens, rootCa } from "./resources/pods.ts";
import { parseController } from "./resources/workloads.ts";

export { parsePodWithTokens as parsePodInputs, rootCa };

/** Makes the API server leave out the contents of the objects in a list. */
export const metadataOnly =
  "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

export async function listPodInputs(
  client: KubeClient,
  requestOptions: KubeRequestOptions,
): Promise<{ readonly pods: readonly Pod[]; readonly published: readonly PublishedCa[] }> {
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
  const all = await listPods(client, null, { ...requestOptions, tokens });
  const pods = all.filter((pod) => pod.isActive && !pod.isStatic);
  return {
    pods: await withUpdateStrategies(client, pods, requestOptions),
    published: configMaps.items.map(parsePublished),
  };
}

/** Sets `isOnDelete`, which only the workload's own object shows. A user who may not list these objects still gets the pods. */
async function withUpdateStrategies(
  client: KubeClient,
  pods: readonly Pod[],
  requestOptions: KubeRequestOptions,
): Promise<readonly Pod[]> {
  const listOnDelete = async (kind: "daemonset" | "statefulset"): Promise<readonly string[]> => {
    if (!pods.some(({ workload }) => workload.kind === kind)) return [];
    try {
      const { items } = await client.list(`/apis/apps/v1/${kind}s`, requestOptions);
      return items
        .map((item) => parseController(kind, item).workload)
        .filter(({ isOnDelete }) => isOnDelete)
        .map(formatWorkload);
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
  return parsePod(pod).workload;
}

export function volumesIn(pod: Json): readonly Json[] {
  return arrayOrEmpty(objectOrEmpty(pod["spec"])["volumes"]).map(objectOrEmpty);
}

/** Returns the volume itself and the sources that it projects. */
export function sourcesIn(volume: Json): readonly Json[] {
  return [volume, ...arrayOrEmpty(objectOrEmpty(volume["projected"])["sources"]).map(objectOrEmpty)];
}

export function parseTime(value: unknown): number | null {
  const time = Date.parse(stringOrEmpty(value));
  return Number.isNaN(time) ? null : time;
}
