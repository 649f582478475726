// Restarts a workload through its controller, as `kubectl rollout restart` does, and reports the status of a rollout.
import { isAppError } from "../../../core/model/errors.ts";
import {
  arrayOrEmpty,
  type Json,
  tryParseJsonBytes,
  objectOrEmpty,
  stringOrEmpty,
} from "../../../core/model/untrusted-json.ts";
import { type Reason, type ReasonOrText, makeReason } from "../../../core/model/reason.ts";
import type { KubeClient } from "../client/client.ts";
import { type ObjectPath, objectApiPath } from "../paths.ts";
import {
  isOnDelete,
  findCondition,
  isActive,
  isReady,
  isTerminating,
  podPath,
  listWorkloadPods,
} from "../pods.ts";
import { canBlockOwnPods, countUnavailable } from "../restart-gap.ts";
import { readPartition } from "./restart-method.ts";
import { waitUntil, type WorkloadRestart } from "./workload-restart.ts";

const notObserved: Reason = "its controller has not started the rollout";

/**
 * Starts a rolling restart of a workload, as `kubectl rollout restart` does. The caller must check that the new pods become
 * healthy.
 */
export async function rollOut(restart: WorkloadRestart): Promise<void> {
  const { client, state, annotations } = restart;
  const path = objectApiPath(state.path);
  await client.patch(path, { spec: { template: { metadata: { annotations } } } });
  const hasStarted = await waitUntil(restart, async () => {
    const current = await client.get(path);
    if (current === null) throw restart.failure("its workload no longer exists");
    return isObserved(current);
  });
  if (!hasStarted) throw restart.failure(notObserved);
  if (state.path.kind === "deployments" && canBlockOwnPods(state.object)) await makeRoom(restart);
  await shortenTermination(restart);
}

/** Checks whether a Deployment's rollout strategy removes an old pod only after its replacement is Ready. */
export function keepsAllAvailable(deployment: Json): boolean {
  const { replicas = 1, strategy } = objectOrEmpty(deployment["spec"]);
  const { type, rollingUpdate } = objectOrEmpty(strategy);
  const { maxUnavailable = "25%" } = objectOrEmpty(rollingUpdate);
  return (
    type !== "Recreate" &&
    countUnavailable(maxUnavailable, Number(replicas)) === 0 &&
    !canBlockOwnPods(deployment)
  );
}

/** The annotation that holds the Deployment's original `maxUnavailable`, as JSON, while a rollout runs with another value. */
const savedMaxUnavailable = "perennial/max-unavailable";

/**
 * Allows one unavailable pod during the rollout if the scheduler reports that an old pod blocks its replacement. With up to three
 * replicas, the default strategy removes an old pod only after its replacement is Ready. Without a spare node, anti-affinity or a
 * host port would keep that replacement Pending forever.
 */
async function makeRoom(restart: WorkloadRestart): Promise<void> {
  const { client, state } = restart;
  const path = objectApiPath(state.path);
  try {
    await waitUntil(restart, async () => {
      const [deployment, pods] = await Promise.all([client.get(path), listWorkloadPods(client, state.path)]);
      const { replicas = 0, updatedReplicas = 0 } = objectOrEmpty(deployment?.["status"]);
      const { replicas: wanted = 1, strategy } = objectOrEmpty(deployment?.["spec"]);
      if (deployment === null || (replicas === updatedReplicas && updatedReplicas === wanted)) return true;
      const { maxUnavailable = "25%" } = objectOrEmpty(objectOrEmpty(strategy)["rollingUpdate"]);
      if (countUnavailable(maxUnavailable, Number(wanted)) === 0 && pods.some(isBlockedByPod))
        await client.patch(path, strategyPatch(1, JSON.stringify(maxUnavailable)));
      return false;
    });
  } finally {
    await restoreStrategy(client, state.path);
  }
}

/**
 * Checks whether another pod prevents scheduling. For other causes, such as a cordoned node, removing the old pod would only
 * cause an outage.
 */
function isBlockedByPod(pod: Json): boolean {
  return /anti-affinity|free ports/.test(readSchedulingFailure(pod));
}

/** Returns the scheduler's message for an unschedulable pod, or an empty string. */
export function readSchedulingFailure(pod: Json): string {
  const { reason, message } = findCondition(pod, "PodScheduled");
  return isActive(pod) && reason === "Unschedulable" ? stringOrEmpty(message) : "";
}

function strategyPatch(maxUnavailable: unknown, saved: string | null): Json {
  return {
    metadata: { annotations: { [savedMaxUnavailable]: saved } },
    spec: { strategy: { rollingUpdate: { maxUnavailable } } },
  };
}

/**
 * Restores the `maxUnavailable` of a Deployment if Perennial changed it for a rollout. Also works after the Perennial process that
 * changed it was killed. Returns whether the value was restored.
 */
export async function restoreStrategy(client: KubeClient, workload: ObjectPath): Promise<boolean> {
  const path = objectApiPath(workload);
  const { annotations } = objectOrEmpty((await client.get(path))?.["metadata"]);
  const saved = stringOrEmpty(objectOrEmpty(annotations)[savedMaxUnavailable]);
  if (saved === "") return false;
  await client.patch(path, strategyPatch(tryParseJsonBytes(Buffer.from(saved)), null));
  return true;
}

/** The shortened grace period, which is long enough for etcd to flush its data. */
const shortGraceSeconds = 5;
const maxPolls = 8;

/**
 * Shortens the grace period of terminating pods that are not Ready. They have no requests to finish, and a new pod may have to
 * wait for them: an API server without its etcd ignores SIGTERM for 20 s.
 */
async function shortenTermination({ client, timer, pollMs, state }: WorkloadRestart): Promise<void> {
  for (let polls = 0; polls < maxPolls; polls++) {
    const terminating = (await listWorkloadPods(client, state.path)).filter(isTerminating);
    for (const pod of terminating.filter((each) => !isReady(each))) {
      // Without permission to delete pods, the run waits for the full grace period.
      await client
        .remove(podPath(state.path, pod), { graceSeconds: shortGraceSeconds })
        .catch((error: unknown) => {
          if (!isAppError(error, "api-refused")) throw error;
        });
    }
    if (terminating.length > 0) return;
    await timer.sleep(pollMs);
  }
}

function isObserved({ metadata, status }: Json): boolean {
  return (
    Number(objectOrEmpty(status)["observedGeneration"] ?? 0) >=
    Number(objectOrEmpty(metadata)["generation"] ?? 0)
  );
}

/** Returns what a rollout still waits for, or null when it is complete (kubectl pkg/polymorphichelpers/rollout_status.go). */
export function readRolloutStatus({ kind }: ObjectPath, workload: Json): ReasonOrText | null {
  if (!isObserved(workload)) return notObserved;
  const status = objectOrEmpty(workload["status"]);
  const count = (name: string): number => Number(status[name] ?? 0);
  const stuck = arrayOrEmpty(status["conditions"])
    .map(objectOrEmpty)
    .find(({ reason }) => reason === "ProgressDeadlineExceeded");
  if (stuck !== undefined) return stringOrEmpty(stuck["message"]);
  const [wanted, updated, ready] =
    kind === "daemonsets"
      ? [count("desiredNumberScheduled"), count("updatedNumberScheduled"), count("numberAvailable")]
      : [
          Number(objectOrEmpty(workload["spec"])["replicas"] ?? 1),
          count("updatedReplicas"),
          count(kind === "deployments" ? "availableReplicas" : "readyReplicas"),
        ];
  const toUpdate = isOnDelete(workload) ? 0 : wanted - readPartition(workload);
  if (updated < toUpdate) return makeReason("{} of {} pods are updated", updated, toUpdate);
  const old = kind === "deployments" ? count("replicas") - updated : 0;
  if (old > 0) return makeReason("{} old pods are still running", old);
  return ready < wanted ? makeReason("{} of {} pods are Ready", ready, wanted) : null;
}
