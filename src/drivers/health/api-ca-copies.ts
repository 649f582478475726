// Reads where the API holds the cluster CA, and which running pods mount it.
import type { CaClient, CaCopies, PublishedCa, Workload } from "../../core/model/ca-copies.ts";
import { arrayOf, type Json, objectOf, textOf } from "../../core/model/foreign-json.ts";
import { ReasonError } from "../../core/model/reason.ts";
import { listObjects } from "./api-objects.ts";
import { type AskApi, complaint } from "./api-server.ts";

const rootCa = "kube-root-ca.crt";
const clusterInfoPath = "/api/v1/namespaces/kube-public/configmaps/cluster-info";
const responseLimit = 2 ** 20;

/** Makes the API server leave out the contents of the objects in a list. */
export const metadataOnly =
  "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/** `askMetadata` sends {@link metadataOnly}, so that no token leaves the API server. @throws Error if the API rejects a request */
export async function readCaCopies(
  { ask, askMetadata }: { readonly ask: AskApi; readonly askMetadata: AskApi },
  pods: readonly Json[],
): Promise<CaCopies> {
  const mountsSecret = pods.some((pod) => volumesIn(pod).some((volume) => secretsIn(volume).length > 0));
  const [clusterInfo, configMaps, secrets] = await Promise.all([
    readClusterInfo(ask),
    listObjects(ask, "/api/v1/configmaps", `metadata.name=${rootCa}`),
    mountsSecret
      ? listObjects(askMetadata, "/api/v1/secrets", "type=kubernetes.io/service-account-token")
      : [],
  ]);
  const tokens = new Set(
    secrets
      .map((one) => objectOf(one["metadata"]))
      .map((one) => `${textOf(one["namespace"])}/${textOf(one["name"])}`),
  );
  return {
    clusterInfo,
    published: configMaps.map(parsePublished),
    clients: pods.flatMap((pod) => parseClient(pod, tokens) ?? []),
  };
}

async function readClusterInfo(ask: AskApi): Promise<string | null> {
  const response = await ask("GET", clusterInfoPath, undefined, responseLimit);
  if (response.status === 404) return null;
  if (response.status !== 200) throw new ReasonError(complaint(`GET ${clusterInfoPath}`, response));
  const kubeconfig = textOf(objectOf(objectOf(JSON.parse(response.body))["data"])["kubeconfig"]);
  const data = /certificate-authority-data"?:\s*"?([A-Za-z\d+/=]+)/.exec(kubeconfig)?.[1];
  return data === undefined ? null : Buffer.from(data, "base64").toString("utf8");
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

/** Returns null unless a running container mounts `kube-root-ca.crt` or a token Secret, which holds the CA too. */
function parseClient(pod: Json, tokens: ReadonlySet<string>): CaClient | null {
  const [metadata, spec, status] = [
    objectOf(pod["metadata"]),
    objectOf(pod["spec"]),
    objectOf(pod["status"]),
  ];
  if (metadata["deletionTimestamp"] !== undefined) return null;
  const holdsCa = (volume: Json): boolean =>
    sourcesIn(volume).some((source) => objectOf(source["configMap"])["name"] === rootCa) ||
    secretsIn(volume).some((name) => tokens.has(`${textOf(metadata["namespace"])}/${name}`));
  const volumes = new Set(
    volumesIn(pod)
      .filter(holdsCa)
      .map(({ name }) => name),
  );
  const containers = new Set(
    [...arrayOf(spec["initContainers"]), ...arrayOf(spec["containers"])]
      .map(objectOf)
      .filter(({ volumeMounts }) =>
        arrayOf(volumeMounts).some((mount) => volumes.has(objectOf(mount)["name"])),
      )
      .map(({ name }) => name),
  );
  const starts = [...arrayOf(status["initContainerStatuses"]), ...arrayOf(status["containerStatuses"])]
    .map(objectOf)
    .filter(({ name }) => containers.has(name))
    .flatMap(({ state }) => parseTime(objectOf(objectOf(state)["running"])["startedAt"]) ?? []);
  return starts.length === 0 ? null : { workload: findWorkload(pod), startedAt: Math.min(...starts) };
}

function findWorkload(pod: Json): Workload {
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
