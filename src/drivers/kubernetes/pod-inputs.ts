// Determines which Secrets and ConfigMaps each pod loads, and when the pod loaded the cluster's CA certificate.
import { hasDowntime } from "../../core/checks/restart/restart-gap.ts";
import type { Controller } from "../../core/model/cluster/controller.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";
import { type ControllerKind, controllerKinds, formatWorkload } from "../../core/model/cluster/workload.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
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
  const [all, lists] = await Promise.all([
    listPods(client, null, { ...requestOptions, tokens }),
    Promise.all(
      controllerKinds.map(async (kind) => ({
        kind,
        found: await orError(listControllers(client, kind, requestOptions)),
      })),
    ),
  ]);
  const pods = all.filter((pod) => pod.isActive && !pod.isStatic);
  const controllers = lists.flatMap(({ kind, found }) => {
    if (!isAppError(found)) return found;
    // A user who may not list the workloads still gets the pods.
    if (refusalStatus(found) === 403 || !pods.some(({ workload }) => workload.kind === kind)) return [];
    throw found;
  });
  return { pods: withUpdateStrategies(pods, controllers), published };
}

function listControllers(
  client: KubeClient,
  kind: ControllerKind,
  requestOptions: KubeRequestOptions,
): Promise<readonly Controller[]> {
  return readAll(client, `/apis/apps/v1/${kind}s`, (item) => parseController(kind, item), requestOptions);
}

/** Adds the risks that only the workload's own object shows. */
function withUpdateStrategies(pods: readonly Pod[], listed: readonly Controller[]): readonly Pod[] {
  const controllers = new Map(listed.map((one) => [formatWorkload(one.workload), one]));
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
