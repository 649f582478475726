// Lists the pods of a workload and reads their status.
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeRequestOptions, KubeClient } from "./client/client.ts";
import { type ObjectPath, objectApiPath } from "./paths.ts";

/** Returns the pods that match a workload's selector, newest first; empty if the workload does not exist. */
export async function listWorkloadPods(
  client: KubeClient,
  workload: ObjectPath,
  options: KubeRequestOptions = {},
): Promise<readonly Json[]> {
  const found = await client.get(objectApiPath(workload), options);
  const labelSelector = formatLabelSelector(objectOrEmpty(objectOrEmpty(found?.["spec"])["selector"]));
  if (labelSelector === "") return [];
  const path = `/api/v1/namespaces/${workload.namespace}/pods`;
  const { items } = await client.list(path, { ...options, labelSelector });
  return items.toSorted((a, b) => createdAt(b) - createdAt(a));
}

function createdAt({ metadata }: Json): number {
  return Date.parse(stringOrEmpty(objectOrEmpty(metadata)["creationTimestamp"]));
}

/** Formats a label selector as a query string (apimachinery pkg/labels/selector.go). */
export function formatLabelSelector({ matchLabels, matchExpressions }: Json): string {
  return [
    ...Object.entries(objectOrEmpty(matchLabels)).map(([name, value]) => `${name}=${stringOrEmpty(value)}`),
    ...arrayOrEmpty(matchExpressions)
      .map(objectOrEmpty)
      .map(({ key, operator, values }) => {
        const list = `(${arrayOrEmpty(values).map(stringOrEmpty).join(",")})`;
        if (operator === "Exists") return stringOrEmpty(key);
        if (operator === "DoesNotExist") return `!${stringOrEmpty(key)}`;
        return `${stringOrEmpty(key)} ${operator === "NotIn" ? "notin" : "in"} ${list}`;
      }),
  ].join(",");
}

/** Returns true if all of a pod's containers are running and it is not being deleted. */
export function isRunning(pod: Json): boolean {
  const containers = readContainerStatuses(pod["status"]);
  return (
    !isTerminating(pod) &&
    containers.length > 0 &&
    containers.every((each) => "running" in objectOrEmpty(each["state"]))
  );
}

export function readContainerStatuses(status: unknown): readonly Json[] {
  return arrayOrEmpty(objectOrEmpty(status)["containerStatuses"]).map(objectOrEmpty);
}

export function isTerminating({ metadata }: Json): boolean {
  return stringOrEmpty(objectOrEmpty(metadata)["deletionTimestamp"]) !== "";
}

/** Returns false for a pod that is being deleted, has completed or was evicted. */
export function isActive(pod: Json): boolean {
  const { phase } = objectOrEmpty(pod["status"]);
  return !isTerminating(pod) && phase !== "Failed" && phase !== "Succeeded";
}

export function isReady(pod: Json): boolean {
  return findCondition(pod, "Ready")["status"] === "True";
}

/** Returns a pod's condition of the given type; an empty object if it has none. */
export function findCondition({ status }: Json, wanted: string): Json {
  const conditions = arrayOrEmpty(objectOrEmpty(status)["conditions"]).map(objectOrEmpty);
  return conditions.find(({ type }) => type === wanted) ?? {};
}

export function podUid({ metadata }: Json): string {
  return stringOrEmpty(objectOrEmpty(metadata)["uid"]);
}

export function podName({ metadata }: Json): string {
  return stringOrEmpty(objectOrEmpty(metadata)["name"]);
}

/** Returns the API path of a workload's pod. */
export function podPath({ namespace }: ObjectPath, pod: Json): string {
  return `/api/v1/namespaces/${namespace}/pods/${podName(pod)}`;
}

export function readTemplateSpec({ spec }: Json): Json {
  return objectOrEmpty(objectOrEmpty(objectOrEmpty(spec)["template"])["spec"]);
}

/** Resolves a Service's `targetPort` for one pod. A name can also refer to a port of a sidecar, which is an init container. */
export function resolveTargetPort({ spec }: Json, targetPort: unknown): number | null {
  if (typeof targetPort === "number") return targetPort;
  const port = ["containers", "initContainers"]
    .flatMap((list) => arrayOrEmpty(objectOrEmpty(spec)[list]))
    .flatMap((container) => arrayOrEmpty(objectOrEmpty(container)["ports"]).map(objectOrEmpty))
    .find(({ name }) => name === targetPort)?.["containerPort"];
  return typeof port === "number" ? port : null;
}

export function isOnDelete({ spec }: Json): boolean {
  return objectOrEmpty(objectOrEmpty(spec)["updateStrategy"])["type"] === "OnDelete";
}
