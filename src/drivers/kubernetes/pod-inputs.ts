// Determines which Secrets and ConfigMaps each pod loads, and when the pod loaded the cluster's CA certificate.
import { hasDowntime } from "../../core/checks/restart/restart-gap.ts";
import type { Controller } from "../../core/model/cluster/controller.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";
import { type ControllerKind, controllerKinds, formatWorkload } from "../../core/model/cluster/workload.ts";
import type { PublishedCa } from "../../core/model/pki/ca-copies.ts";
import { isObject, type Json } from "../../core/model/untrusted-json.ts";
import { type KubeRequestOptions, type KubeClient, refusalStatus } from "./client/client.ts";
import { parseDataObject } from "./resources/data-objects.ts";
import { listPods, rootCa } from "./resources/pods.ts";
import { readAll } from "./resources/read-all.ts";
import { parseTime } from "./resources/schema.ts";
import { parseController } from "./resources/workloads.ts";

/** Makes the API server leave out the contents of the objects in a list. */
export const metadataOnly =
  "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

export const rootCaQuery = { fieldSelector: `metadata.name=${rootCa}` };
export const tokenQuery = { fieldSelector: "type=kubernetes.io/service-account-token", accept: metadataOnly };

export async function listPodInputs(
  client: KubeClient,
  requestOptions: KubeRequestOptions,
): Promise<{ readonly pods: readonly Pod[]; readonly published: readonly PublishedCa[] }> {
  const [published, secrets] = await Promise.all([
    readAll(client, "/api/v1/configmaps", parsePublished, { ...requestOptions, ...rootCaQuery }),
    readAll(client, "/api/v1/secrets", parseDataObject, { ...requestOptions, ...tokenQuery }),
  ]);
  const tokens = new Set(secrets.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  const all = await listPods(client, null, { ...requestOptions, tokens });
  const pods = all.filter((pod) => pod.isActive && !pod.isStatic);
  return {
    pods: await withUpdateStrategies(client, pods, requestOptions),
    published,
  };
}

/** Adds the risks that only the workload's own object shows. A user who may not list these objects still gets the pods. */
async function withUpdateStrategies(
  client: KubeClient,
  pods: readonly Pod[],
  requestOptions: KubeRequestOptions,
): Promise<readonly Pod[]> {
  const list = async (kind: ControllerKind): Promise<readonly Controller[]> => {
    if (!pods.some(({ workload }) => workload.kind === kind)) return [];
    try {
      return await readAll(
        client,
        `/apis/apps/v1/${kind}s`,
        (item) => parseController(kind, item),
        requestOptions,
      );
    } catch (error) {
      if (refusalStatus(error) === 403) return [];
      throw error;
    }
  };
  const controllers = new Map(
    (await Promise.all(controllerKinds.map(list))).flat().map((one) => [formatWorkload(one.workload), one]),
  );
  return pods.map((pod): Pod => {
    const controller = controllers.get(formatWorkload(pod.workload));
    if (controller === undefined) {
      // An unreadable Deployment may have one replica and the default strategy.
      const maySurge = pod.workload.kind === "deployment" && pod.dataVolume !== null;
      return maySurge
        ? { ...pod, workload: { ...pod.workload, stopsFirst: "recreate", hasDowntime: true } }
        : pod;
    }
    const { isOnDelete, stopsFirst } = controller.workload;
    return {
      ...pod,
      workload: {
        ...pod.workload,
        ...(isOnDelete && { isOnDelete }),
        ...(stopsFirst && { stopsFirst }),
        ...(hasDowntime(controller) && { hasDowntime: true }),
      },
    };
  });
}

function parsePublished(configMap: Json): PublishedCa {
  const { metadata, data } = parseDataObject(configMap);
  const writes = metadata.managedFields.flatMap(({ fieldsV1, time }) => {
    const keys = fieldsV1?.["f:data"];
    return isObject(keys) && "f:ca.crt" in keys ? (parseTime(time) ?? []) : [];
  });
  return {
    namespace: metadata.namespace,
    pem: data["ca.crt"] ?? "",
    createdAt: metadata.creationTimestamp ?? 0,
    writtenAt: writes.length === 0 ? null : Math.max(...writes),
  };
}
