// Reads which Secrets and ConfigMaps pods load, and since when they hold the cluster CA.
import type { PodInputs, PublishedCa, Workload } from "../../../core/model/ca-copies.ts";
import { arrayOf, type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import type { Asking, KubeClient } from "./client.ts";
import { isActive } from "./pods.ts";

const rootCa = "kube-root-ca.crt";

/** Makes the API server leave out the contents of the objects in a list. */
const metadataOnly = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

export async function listPodInputs(
  client: KubeClient,
  asking: Asking,
): Promise<{ readonly pods: readonly PodInputs[]; readonly published: readonly PublishedCa[] }> {
  const [configMaps, secrets] = await Promise.all([
    client.list("/api/v1/configmaps", { ...asking, fieldSelector: `metadata.name=${rootCa}` }),
    client.list("/api/v1/secrets", {
      ...asking,
      fieldSelector: "type=kubernetes.io/service-account-token",
      accept: metadataOnly,
    }),
  ]);
  const tokens = new Set(
    secrets.items
      .map(({ metadata }) => objectOf(metadata))
      .map((one) => `${textOf(one["namespace"])}/${textOf(one["name"])}`),
  );
  const pods: PodInputs[] = [];
  for await (const page of client.pages("/api/v1/pods", asking))
    pods.push(
      ...page.filter((pod) => isActive(pod) && !isStatic(pod)).map((pod) => parsePodInputs(pod, tokens)),
    );
  return { pods, published: configMaps.items.map(parsePublished) };
}

function isStatic({ metadata }: Json): boolean {
  return "kubernetes.io/config.mirror" in objectOf(objectOf(metadata)["annotations"]);
}

function parsePublished(configMap: Json): PublishedCa {
  const metadata = objectOf(configMap["metadata"]);
  const writes = arrayOf(metadata["managedFields"])
    .map(objectOf)
    .filter(({ fieldsV1 }) => "f:ca.crt" in objectOf(objectOf(fieldsV1)["f:data"]))
    .flatMap(({ time }) => parseTime(time) ?? []);
  return {
    namespace: textOf(metadata["namespace"]),
    pem: textOf(objectOf(configMap["data"])["ca.crt"]),
    createdAt: parseTime(metadata["creationTimestamp"]) ?? 0,
    writtenAt: writes.length === 0 ? null : Math.max(...writes),
  };
}

/** `tokens` has `NAMESPACE/NAME` of the token Secrets, which hold the CA too. */
function parsePodInputs(pod: Json, tokens: ReadonlySet<string>): PodInputs {
  const [metadata, spec, status] = [
    objectOf(pod["metadata"]),
    objectOf(pod["spec"]),
    objectOf(pod["status"]),
  ];
  const holdsCa = (volume: Json): boolean =>
    sourcesIn(volume).some((source) => objectOf(source["configMap"])["name"] === rootCa) ||
    secretsIn(volume).some((name) => tokens.has(`${textOf(metadata["namespace"])}/${name}`));
  const volumes = new Set(
    volumesIn(pod)
      .filter(holdsCa)
      .map(({ name }) => name),
  );
  const containers = new Set(
    containersIn(spec)
      .filter(({ volumeMounts }) =>
        arrayOf(volumeMounts).some((mount) => volumes.has(objectOf(mount)["name"])),
      )
      .map(({ name }) => name),
  );
  const starts = [...arrayOf(status["initContainerStatuses"]), ...arrayOf(status["containerStatuses"])]
    .map(objectOf)
    .filter(({ name }) => containers.has(name))
    .flatMap(({ state }) => parseTime(objectOf(objectOf(state)["running"])["startedAt"]) ?? []);
  return {
    workload: findWorkload(pod),
    uid: textOf(metadata["uid"]),
    createdAt: parseTime(metadata["creationTimestamp"]) ?? 0,
    objects: objectsIn(pod),
    mountsCa: containers.size > 0,
    caLoadedAt: starts.length === 0 ? null : Math.min(...starts),
  };
}

function containersIn(spec: Json): readonly Json[] {
  return [...arrayOf(spec["initContainers"]), ...arrayOf(spec["containers"])].map(objectOf);
}

function objectsIn(pod: Json): readonly string[] {
  const references = [
    ...volumesIn(pod).flatMap(sourcesIn),
    ...containersIn(objectOf(pod["spec"])).flatMap(({ env, envFrom }) => [
      ...arrayOf(envFrom).map(objectOf),
      ...arrayOf(env).map((one) => objectOf(objectOf(one)["valueFrom"])),
    ]),
  ];
  const namespace = textOf(objectOf(pod["metadata"])["namespace"]);
  const named = (resource: string, key: string): readonly string[] =>
    references
      .map((one) => objectOf(one[key] ?? one[`${key}Ref`] ?? one[`${key}KeyRef`]))
      .flatMap((one) => textOf(one["secretName"] ?? one["name"]) || [])
      .map((name) => `${resource}/${namespace}/${name}`);
  return [...new Set([...named("secrets", "secret"), ...named("configmaps", "configMap")])];
}

export function findWorkload(pod: Json): Workload {
  const metadata = objectOf(pod["metadata"]);
  const common = {
    namespace: textOf(metadata["namespace"]),
    hasEmptyDir: volumesIn(pod).some((volume) => "emptyDir" in volume),
  };
  const owner = arrayOf(metadata["ownerReferences"])
    .map(objectOf)
    .find(({ controller }) => controller === true);
  // Other API groups have kinds of the same names, which kubectl rollout does not restart.
  const kind = textOf(owner?.["apiVersion"]).startsWith("apps/") ? owner?.["kind"] : null;
  const name = textOf(owner?.["name"]);
  if (kind === "DaemonSet") return { ...common, kind: "daemonset", name };
  if (kind === "StatefulSet") return { ...common, kind: "statefulset", name };
  // A Deployment names its ReplicaSets NAME-HASH.
  const suffix = `-${textOf(objectOf(metadata["labels"])["pod-template-hash"])}`;
  if (kind === "ReplicaSet" && name.endsWith(suffix))
    return { ...common, kind: "deployment", name: name.slice(0, -suffix.length) };
  return { ...common, kind: "pod", name: textOf(metadata["name"]) };
}

function volumesIn(pod: Json): readonly Json[] {
  return arrayOf(objectOf(pod["spec"])["volumes"]).map(objectOf);
}

/** Returns the volume itself and the sources that it projects. */
function sourcesIn(volume: Json): readonly Json[] {
  return [volume, ...arrayOf(objectOf(volume["projected"])["sources"]).map(objectOf)];
}

function secretsIn(volume: Json): readonly string[] {
  return sourcesIn(volume)
    .map((source) => objectOf(source["secret"]))
    .map((secret) => textOf(secret["secretName"] ?? secret["name"]))
    .filter((name) => name !== "");
}

function parseTime(value: unknown): number | null {
  const time = Date.parse(textOf(value));
  return Number.isNaN(time) ? null : time;
}
