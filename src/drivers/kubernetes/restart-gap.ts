// Predicts whether the restart of a backend's workload leaves it without a Ready pod for a while.
import { arrayOrEmpty, type Json, objectOrEmpty } from "../../core/model/untrusted-json.ts";
import type { ObjectPath } from "./paths.ts";
import { readTemplateSpec } from "./pods.ts";

type Kind = ObjectPath["kind"];

/** Checks that a workload's settings let old and new pods run at the same time. */
export function allowsHandover(kind: Kind, object: Json): boolean {
  return kind === "deployments" && !isRecreated(object) && !forbidsSurge(object) && !hasClaim(object);
}

/** Checks whether a restart has a gap, from the workload alone. A handover counts unless old pods may be in the way of new ones. */
export function hasRestartGap(kind: Kind, object: Json): boolean {
  if (allowsHandover(kind, object) && !canBlockOwnPods(object)) return false;
  const { readyReplicas, numberReady } = objectOrEmpty(object["status"]);
  return stopsAllPods(kind, object, Number(readyReplicas ?? numberReady ?? countWanted(object)));
}

/** Checks whether a restart without a handover can stop all `ready` pods before a replacement is Ready. */
export function stopsAllPods(kind: Kind, object: Json, ready: number): boolean {
  return ready > 0 && countStopped(kind, object) >= ready;
}

function countStopped(kind: Kind, object: Json): number {
  const { paused, updateStrategy } = objectOrEmpty(object["spec"]);
  if (kind !== "deployments") {
    const { maxUnavailable = 1 } = objectOrEmpty(objectOrEmpty(updateStrategy)["rollingUpdate"]);
    // Their controllers round a percentage up. Even with a surge, a disruption budget makes Perennial evict one pod at a time.
    const share = (Number.parseInt(String(maxUnavailable), 10) * countWanted(object)) / 100;
    return Math.max(1, typeof maxUnavailable === "string" ? Math.ceil(share) : Number(maxUnavailable));
  }
  if (isRecreated(object)) return Number.POSITIVE_INFINITY;
  const { maxUnavailable = "25%" } = objectOrEmpty(readStrategy(object)["rollingUpdate"]);
  const needsRoom = paused === true || forbidsSurge(object) || canBlockOwnPods(object);
  return Math.max(needsRoom ? 1 : 0, countUnavailable(maxUnavailable, countWanted(object)));
}

function countWanted({ spec, status }: Json): number {
  return Number(objectOrEmpty(spec)["replicas"] ?? objectOrEmpty(status)["desiredNumberScheduled"] ?? 1);
}

function readStrategy({ spec }: Json): Json {
  return objectOrEmpty(objectOrEmpty(spec)["strategy"]);
}

function isRecreated(deployment: Json): boolean {
  return readStrategy(deployment)["type"] === "Recreate";
}

function forbidsSurge(deployment: Json): boolean {
  const { maxSurge } = objectOrEmpty(readStrategy(deployment)["rollingUpdate"]);
  return maxSurge === 0 || maxSurge === "0%";
}

/** A volume may be attachable to only one node. */
function hasClaim(deployment: Json): boolean {
  return arrayOrEmpty(readTemplateSpec(deployment)["volumes"]).some(
    (volume) => "persistentVolumeClaim" in objectOrEmpty(volume),
  );
}

/** Checks whether an old pod can keep its replacement from being scheduled. */
export function canBlockOwnPods(deployment: Json): boolean {
  if (objectOrEmpty(objectOrEmpty(deployment["spec"])["strategy"])["type"] === "Recreate") return false;
  const { affinity, containers, hostNetwork } = readTemplateSpec(deployment);
  const rules = objectOrEmpty(objectOrEmpty(affinity)["podAntiAffinity"])[
    "requiredDuringSchedulingIgnoredDuringExecution"
  ];
  const ports = arrayOrEmpty(containers).flatMap((container) =>
    arrayOrEmpty(objectOrEmpty(container)["ports"]),
  );
  return (
    arrayOrEmpty(rules).length > 0 ||
    ports.some((port) => hostNetwork === true || "hostPort" in objectOrEmpty(port))
  );
}

/**
 * Converts `maxUnavailable` to a count. Percentages round down (kubernetes/kubernetes pkg/controller/deployment/util,
 * ResolveFenceposts).
 */
export function countUnavailable(value: unknown, replicas: number): number {
  return typeof value === "string"
    ? Math.floor((Number.parseInt(value, 10) * replicas) / 100)
    : Number(value);
}
