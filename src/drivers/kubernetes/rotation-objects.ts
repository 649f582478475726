// Reads and writes the Kubernetes API objects that a key rotation tracks: token Secrets, the pods that load them, and its timeline.
import type { Field } from "../../core/model/api-object.ts";
import { isAppError } from "../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { CredentialPod } from "../../core/policy/key-rotation/api-workloads.ts";
import type { KubeClient, KubeRequestOptions } from "./client/client.ts";
import {
  containersIn,
  isStatic,
  metadataOnly,
  parsePodInputs,
  parseTime,
  rootCa,
  sourcesIn,
  volumesIn,
} from "./pod-inputs.ts";
import { isActive, isReady, isTerminating, podName } from "./pods.ts";

/** A client, and the options of all its requests. */
export interface KubeCall {
  readonly client: KubeClient;
  readonly options: KubeRequestOptions;
}

/** An object in which the controller-manager publishes the cluster CA. */
export interface PublishedObject {
  /** `secret/NAMESPACE/NAME` or `configmap/NAMESPACE/NAME`. */
  readonly name: string;
  readonly ca: Field;
  readonly isImmutable: boolean;
}

/** A service account token Secret. It holds a credential, so it must never be logged. */
export interface TokenSecret extends PublishedObject {
  readonly path: string;
  readonly resourceVersion: string;
  readonly token: string;
}

const timelinePath = "/api/v1/namespaces/kube-system";
const timelineAnnotation = "perennial/key-rotation";
const defaultTokenSeconds = 3600;

function toPublished(item: Json, kind: "secret" | "configmap"): PublishedObject {
  const { namespace, name } = objectOrEmpty(item["metadata"]);
  const value = stringOrEmpty(objectOrEmpty(item["data"])["ca.crt"]);
  return {
    name: `${kind}/${stringOrEmpty(namespace)}/${stringOrEmpty(name)}`,
    ca: { pointer: "/data/ca.crt", encoding: kind === "secret" ? "base64" : "text", value },
    isImmutable: item["immutable"] === true,
  };
}

function decodeData(secret: Json, key: string): string {
  return Buffer.from(stringOrEmpty(objectOrEmpty(secret["data"])[key]), "base64").toString("utf8");
}

export async function listRootCas({ client, options }: KubeCall): Promise<readonly PublishedObject[]> {
  const { items } = await client.list("/api/v1/configmaps", {
    ...options,
    fieldSelector: `metadata.name=${rootCa}`,
  });
  return items.filter((item) => !isTerminating(item)).map((item) => toPublished(item, "configmap"));
}

export async function listTokenSecrets({ client, options }: KubeCall): Promise<readonly TokenSecret[]> {
  const { items } = await client.list("/api/v1/secrets", {
    ...options,
    fieldSelector: "type=kubernetes.io/service-account-token",
  });
  return items
    .filter((item) => !isTerminating(item))
    .map((item) => {
      const { namespace, name, resourceVersion } = objectOrEmpty(item["metadata"]);
      return {
        ...toPublished(item, "secret"),
        path: `/api/v1/namespaces/${stringOrEmpty(namespace)}/secrets/${stringOrEmpty(name)}`,
        resourceVersion: stringOrEmpty(resourceVersion),
        token: decodeData(item, "token"),
      };
    });
}

/** Removes the token from a Secret, so that the controller-manager signs a new one. Returns false if the Secret has changed. */
export async function clearToken(
  { client, options }: KubeCall,
  { path, resourceVersion }: TokenSecret,
): Promise<boolean> {
  try {
    await client.patch(path, { metadata: { resourceVersion }, data: { token: null } }, options);
    return true;
  } catch (error) {
    if (isAppError(error, "api-refused") && [404, 409].includes(error.params.status)) return false;
    throw error;
  }
}

/** Returns the secret part of each bootstrap token, by the token's ID. */
export async function listBootstrapTokens({
  client,
  options,
}: KubeCall): Promise<ReadonlyMap<string, string>> {
  const { items } = await client.list("/api/v1/namespaces/kube-system/secrets", {
    ...options,
    fieldSelector: "type=bootstrap.kubernetes.io/token",
  });
  return new Map(items.map((item) => [decodeData(item, "token-id"), decodeData(item, "token-secret")]));
}

export async function listNodeNames({ client, options }: KubeCall): Promise<string[]> {
  const { items } = await client.list("/api/v1/nodes", { ...options, accept: metadataOnly });
  return items.map(({ metadata }) => stringOrEmpty(objectOrEmpty(metadata)["name"]));
}

/** Lists the pods that mount the cluster CA or a token. Static, terminating and completed pods are excluded. */
export async function listCredentialPods(
  { client, options }: KubeCall,
  secrets: readonly TokenSecret[],
): Promise<readonly CredentialPod[]> {
  const tokens = new Set(secrets.map(({ name }) => name.slice("secret/".length)));
  const pods = new Map<string, CredentialPod>();
  for await (const page of client.pages("/api/v1/pods", options)) {
    for (const item of page.filter((one) => isActive(one) && !isStatic(one))) {
      const pod = parseCredentialPod(item, tokens);
      if (pod.mountsCa || pod.tokenSecrets.length > 0 || pod.projectedSeconds !== null)
        pods.set(pod.uid, pod);
    }
  }
  return [...pods.values()];
}

function parseCredentialPod(pod: Json, tokens: ReadonlySet<string>): CredentialPod {
  const { workload, uid, createdAt, objects, mountsCa, caLoadedAt } = parsePodInputs(pod, tokens);
  const [spec, status] = [objectOrEmpty(pod["spec"]), objectOrEmpty(pod["status"])];
  const mounted = new Set(
    containersIn(spec).flatMap(({ volumeMounts }) =>
      arrayOrEmpty(volumeMounts).map((one) => objectOrEmpty(one)["name"]),
    ),
  );
  const lifetimes = volumesIn(pod)
    .filter(({ name }) => mounted.has(name))
    .flatMap(sourcesIn)
    .filter((source) => "serviceAccountToken" in source)
    .map(({ serviceAccountToken }) =>
      Number(objectOrEmpty(serviceAccountToken)["expirationSeconds"] ?? defaultTokenSeconds),
    );
  const starts = arrayOrEmpty(status["containerStatuses"]).flatMap(
    (one) =>
      parseTime(objectOrEmpty(objectOrEmpty(objectOrEmpty(one)["state"])["running"])["startedAt"]) ?? [],
  );
  return {
    workload,
    name: podName(pod),
    uid,
    node: stringOrEmpty(spec["nodeName"]),
    isReady: isReady(pod),
    createdAt,
    loadedAt: caLoadedAt ?? (starts.length === 0 ? null : Math.min(...starts)),
    mountsCa,
    tokenSecrets: objects
      .map((one) => one.replace(/^secrets\//, ""))
      .filter((one) => tokens.has(one))
      .map((one) => `secret/${one}`),
    projectedSeconds: lifetimes.length === 0 ? null : Math.max(...lifetimes),
  };
}

/**
 * Returns the API server's time in whole seconds, as ms since the epoch. It comes from a dry run, which stores nothing. If an
 * admission policy denies the dry run, returns the time of this machine.
 */
export async function readServerTime({ client, options }: KubeCall): Promise<number> {
  const probe = { apiVersion: "v1", kind: "ConfigMap", metadata: { generateName: "perennial-clock-" } };
  let created: Json = {};
  try {
    created = await client.create(`${timelinePath}/configmaps`, probe, { ...options, dryRun: true });
  } catch (error) {
    if (!isAppError(error, "api-refused") || ![400, 403, 422].includes(error.params.status)) throw error;
  }
  return (
    parseTime(objectOrEmpty(created["metadata"])["creationTimestamp"]) ?? Math.floor(Date.now() / 1000) * 1000
  );
}

/** Returns the stored timeline of a key rotation, or the empty string. */
export async function readTimelineText({ client, options }: KubeCall): Promise<string> {
  const namespace = await client.get(timelinePath, options);
  return stringOrEmpty(
    objectOrEmpty(objectOrEmpty(namespace?.["metadata"])["annotations"])[timelineAnnotation],
  );
}

/** Stores the timeline of a key rotation in an annotation of the namespace kube-system. null removes it. */
export async function writeTimelineText({ client, options }: KubeCall, text: string | null): Promise<void> {
  await client.patch(timelinePath, { metadata: { annotations: { [timelineAnnotation]: text } } }, options);
}
