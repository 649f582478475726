// Reads the Kubernetes API objects that a key rotation tracks: published CAs, token Secrets, and its timeline.
import { isDiscoverySigned } from "../../core/checks/key-rotation/api-tokens.ts";
import type { DataObjectKind } from "../../core/model/cluster/hosted-path.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { KeyObjects, PublishedObject, TokenSecret } from "../../engine/ports/key-objects.ts";
import type { KubeClient, KubeRequestOptions } from "./client/client.ts";
import { metadataOnly } from "./pod-inputs.ts";
import { parseAnyObject } from "./resources/any-object.ts";
import { type DataObject, parseDataObject } from "./resources/data-objects.ts";
import { parseNamespace } from "./resources/namespaces.ts";
import { nodesPath, parseNode } from "./resources/nodes.ts";
import { rootCa } from "./resources/pods.ts";
import { readAll } from "./resources/read-all.ts";

const systemPath = "/api/v1/namespaces/kube-system";
const timelineAnnotation = "perennial/key-rotation";
const core = { group: "", version: "v1" };

export function openKeyObjects(client: KubeClient, options: KubeRequestOptions): KeyObjects {
  const list = async (path: string, fieldSelector: string): Promise<readonly DataObject[]> =>
    (await readAll(client, path, parseDataObject, { ...options, fieldSelector })).filter(
      ({ metadata }) => metadata.deletionTimestamp === null,
    );
  return {
    listRootCas: async () =>
      (await list("/api/v1/configmaps", `metadata.name=${rootCa}`)).map((one) =>
        toPublished(one, "configmaps"),
      ),
    listTokenSecrets: async () =>
      (await list("/api/v1/secrets", "type=kubernetes.io/service-account-token")).map(toTokenSecret),
    listNodeNames: () =>
      readAll(client, nodesPath, (item) => parseNode(item).name, { ...options, accept: metadataOnly }),
    async isClusterInfoSigned() {
      const { data } = parseDataObject(
        await client.get("/api/v1/namespaces/kube-public/configmaps/cluster-info", options),
      );
      return (await list(`${systemPath}/secrets`, "type=bootstrap.kubernetes.io/token")).every((token) => {
        const jws = data[`jws-kubeconfig-${decode(token, "token-id")}`] ?? "";
        return jws === "" || isDiscoverySigned(data["kubeconfig"] ?? "", jws, decode(token, "token-secret"));
      });
    },
    readServerTime: () => readServerTime(client, options),
    async readTimeline() {
      const { resourceVersion, annotations } = parseNamespace(await client.get(systemPath, options)).metadata;
      return {
        ref: { ...core, resource: "namespaces", namespace: null, name: "kube-system" },
        resourceVersion,
        pointer: `/metadata/annotations/${timelineAnnotation.replace("/", "~1")}`,
        value: annotations[timelineAnnotation] ?? null,
      };
    },
  };
}

function toPublished(
  { metadata: { namespace, name }, data, immutable }: DataObject,
  resource: DataObjectKind,
): PublishedObject {
  return {
    ref: { ...core, resource, namespace, name },
    ca: {
      pointer: "/data/ca.crt",
      encoding: resource === "secrets" ? "base64" : "text",
      value: data["ca.crt"] ?? "",
    },
    isImmutable: immutable,
  };
}

function toTokenSecret(secret: DataObject): TokenSecret {
  const { name, resourceVersion, labels, managedFields } = secret.metadata;
  // Before 1.24, the controller-manager generated a Secret for every service account. Argo CD generates names of the same form.
  const isGenerated =
    /-token-[a-z0-9]{5}$/.test(name) &&
    managedFields.every(({ manager }) => manager === "kube-controller-manager");
  return {
    ...toPublished(secret, "secrets"),
    resourceVersion,
    token: decode(secret, "token"),
    isInUse: !isGenerated || "kubernetes.io/legacy-token-last-used" in labels,
  };
}

function decode({ data }: DataObject, key: string): string {
  return Buffer.from(data[key] ?? "", "base64").toString("utf8");
}

/** The time comes from a dry run, which stores nothing. If an admission policy denies that, it is the time of this machine. */
async function readServerTime(client: KubeClient, options: KubeRequestOptions): Promise<number> {
  const probe = { apiVersion: "v1", kind: "ConfigMap", metadata: { generateName: "perennial-clock-" } };
  const created = await client
    .create(`${systemPath}/configmaps`, probe, { ...options, dryRun: true })
    .catch((error: unknown) => {
      if (!isAppError(error, "api-refused") || ![400, 403, 422].includes(error.params.status)) throw error;
    });
  return parseAnyObject(created).metadata.creationTimestamp ?? Math.floor(Date.now() / 1000) * 1000;
}
