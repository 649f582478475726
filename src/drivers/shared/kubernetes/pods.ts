// Lists the pods of a workload and reads their status.
import { arrayOf, type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import type { Asking, KubeClient } from "./client.ts";
import { type ObjectPath, resourceOf } from "./paths.ts";

/** Returns the pods that match a workload's selector, newest first; empty if the workload does not exist. */
export async function podsOf(
  client: KubeClient,
  workload: ObjectPath,
  options: Asking = {},
): Promise<readonly Json[]> {
  const found = await client.get(resourceOf(workload), options);
  const labelSelector = selectorOf(objectOf(objectOf(found?.["spec"])["selector"]));
  if (labelSelector === "") return [];
  const path = `/api/v1/namespaces/${workload.namespace}/pods`;
  const { items } = await client.list(path, { ...options, labelSelector });
  return items.toSorted((a, b) => createdAt(b) - createdAt(a));
}

function createdAt({ metadata }: Json): number {
  return Date.parse(textOf(objectOf(metadata)["creationTimestamp"]));
}

/** Formats a label selector as a query string (apimachinery pkg/labels/selector.go). */
export function selectorOf({ matchLabels, matchExpressions }: Json): string {
  return [
    ...Object.entries(objectOf(matchLabels)).map(([name, value]) => `${name}=${textOf(value)}`),
    ...arrayOf(matchExpressions)
      .map(objectOf)
      .map(({ key, operator, values }) => {
        const list = `(${arrayOf(values).map(textOf).join(",")})`;
        if (operator === "Exists") return textOf(key);
        if (operator === "DoesNotExist") return `!${textOf(key)}`;
        return `${textOf(key)} ${operator === "NotIn" ? "notin" : "in"} ${list}`;
      }),
  ].join(",");
}

/** Returns true if all of a pod's containers are running and it is not being deleted. */
export function isRunning(pod: Json): boolean {
  const containers = containersOf(pod["status"]);
  return (
    !isTerminating(pod) &&
    containers.length > 0 &&
    containers.every((each) => "running" in objectOf(each["state"]))
  );
}

export function containersOf(status: unknown): readonly Json[] {
  return arrayOf(objectOf(status)["containerStatuses"]).map(objectOf);
}

export function isTerminating({ metadata }: Json): boolean {
  return textOf(objectOf(metadata)["deletionTimestamp"]) !== "";
}

/** Returns false for a pod that is being deleted, has completed or was evicted. */
export function isActive(pod: Json): boolean {
  const { phase } = objectOf(pod["status"]);
  return !isTerminating(pod) && phase !== "Failed" && phase !== "Succeeded";
}

export function isReady(pod: Json): boolean {
  return findCondition(pod, "Ready")["status"] === "True";
}

/** Returns a pod's condition of the given type; an empty object if it has none. */
export function findCondition({ status }: Json, wanted: string): Json {
  const conditions = arrayOf(objectOf(status)["conditions"]).map(objectOf);
  return conditions.find(({ type }) => type === wanted) ?? {};
}

export function podUid({ metadata }: Json): string {
  return textOf(objectOf(metadata)["uid"]);
}

export function podName({ metadata }: Json): string {
  return textOf(objectOf(metadata)["name"]);
}

/** Returns the API path of a workload's pod. */
export function podPath({ namespace }: ObjectPath, pod: Json): string {
  return `/api/v1/namespaces/${namespace}/pods/${podName(pod)}`;
}
