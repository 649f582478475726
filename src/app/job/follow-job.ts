// Follows a Job until it ends, streaming the logs of its pods and returning the result of the last one.
import { AppError, isAppError } from "../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { readContainerStatuses } from "../../drivers/kubernetes/pods.ts";
import type { Timer } from "../../engine/ports/live.ts";
import { metadataName } from "./job.ts";

export interface FollowOptions {
  readonly timer: Timer;
  readonly signal: AbortSignal;
  /** Receives the pods' log output, in whole lines except at the very end. */
  readonly onText: (text: string) => void;
  readonly pollMs?: number;
}

export interface JobEnd {
  readonly isComplete: boolean;
  /** The exit code of the last container that terminated, or null if none did. */
  readonly exitCode: number | null;
  /** Why the Job failed, such as `BackoffLimitExceeded` or `DeadlineExceeded`. Empty if it completed. */
  readonly reason: string;
}

/** The time within which a pod has to be created and scheduled. */
const podStartTimeoutMs = 60_000;

/**
 * Polls a Job until it ends, and passes its pods' logs to `onText`. Aborting `signal` does not stop the Job.
 * @throws AppError `job-not-started` if a pod cannot start, `api-refused`, `endpoint-unreachable`; the signal's reason
 */
export async function followJob(client: KubeClient, job: Json, options: FollowOptions): Promise<JobEnd> {
  const { timer, signal, onText, pollMs = 500 } = options;
  const namespace = stringOrEmpty(objectOrEmpty(job["metadata"])["namespace"]);
  const name = metadataName(job);
  const printedLengths = new Map<string, number>();
  const startedMs = timer.elapsedMs();
  for (;;) {
    signal.throwIfAborted();
    const found = await client.get(`/apis/batch/v1/namespaces/${namespace}/jobs/${name}`, { signal });
    const end = found === null ? null : jobOutcome(found);
    const pods = await podsOfJob(client, { namespace, name, signal });
    for (const pod of pods) await emitNewLog(client, pod, { printedLengths, isLast: end !== null, onText });
    if (end !== null) return { ...end, exitCode: exitCodeOf(pods) };
    const isLate = timer.elapsedMs() - startedMs > podStartTimeoutMs;
    const obstacle = found === null ? gone : obstacleOf(pods, isLate);
    if (obstacle !== null) throw new AppError("job-not-started", { namespace, job: name, ...obstacle });
    await timer.sleep(pollMs, signal);
  }
}

function jobOutcome({ status }: Json): Omit<JobEnd, "exitCode"> | null {
  const conditions = arrayOrEmpty(objectOrEmpty(status)["conditions"]).map(objectOrEmpty);
  const last = conditions.find(
    (one) => one["status"] === "True" && (one["type"] === "Complete" || one["type"] === "Failed"),
  );
  if (last === undefined) return null;
  const isComplete = last["type"] === "Complete";
  return { isComplete, reason: isComplete ? "" : stringOrEmpty(last["reason"]) };
}

interface PodsOfJob {
  readonly namespace: string;
  readonly name: string;
  readonly signal: AbortSignal;
}

/** Lists the pods of a Job, oldest first. */
async function podsOfJob(
  client: KubeClient,
  { namespace, name, signal }: PodsOfJob,
): Promise<readonly Json[]> {
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const { items } = await client.list(path, { labelSelector: `job-name=${name}`, signal });
  const createdAt = ({ metadata }: Json): string =>
    stringOrEmpty(objectOrEmpty(metadata)["creationTimestamp"]);
  return items.toSorted((a, b) => (createdAt(a) < createdAt(b) ? -1 : 1));
}

interface LogCursor {
  /** The number of characters already printed from each pod's log. */
  readonly printedLengths: Map<string, number>;
  readonly isLast: boolean;
  readonly onText: (text: string) => void;
}

async function emitNewLog(
  client: KubeClient,
  pod: Json,
  { printedLengths: told, isLast, onText }: LogCursor,
): Promise<void> {
  const hasBegun = readContainerStatuses(pod["status"]).some(
    ({ state }) => !("waiting" in objectOrEmpty(state)),
  );
  if (!hasBegun) return;
  const name = metadataName(pod);
  const namespace = stringOrEmpty(objectOrEmpty(pod["metadata"])["namespace"]);
  const log = await readLogOrEmpty(() => client.text(`/api/v1/namespaces/${namespace}/pods/${name}/log`));
  const from = told.get(name) ?? 0;
  const to = isLast ? log.length : log.lastIndexOf("\n") + 1;
  if (to <= from) return;
  onText(log.slice(from, to));
  told.set(name, to);
}

/** Returns an empty string if a log is unavailable, because the pod has just started or was deleted. */
async function readLogOrEmpty(readLog: () => Promise<string>): Promise<string> {
  try {
    return await readLog();
  } catch (error) {
    if (isAppError(error, "api-refused") && [400, 404].includes(error.params.status)) return "";
    throw error;
  }
}

function exitCodeOf(pods: readonly Json[]): number | null {
  const codes = pods
    .flatMap((pod) => readContainerStatuses(pod["status"]))
    .map(({ state }) => objectOrEmpty(objectOrEmpty(state)["terminated"])["exitCode"])
    .filter((code) => typeof code === "number");
  return codes.at(-1) ?? null;
}

interface Obstacle {
  /** The pod's name. Empty if no pod has been created. */
  readonly pod: string;
  readonly node: string;
  readonly image: string;
  readonly reason: string;
  readonly detail: string;
}

const nothing: Obstacle = { pod: "", node: "", image: "", reason: "", detail: "" };
const gone: Obstacle = { ...nothing, reason: "NotFound" };

/** Waiting reasons that do not resolve without intervention (pkg/kubelet/images/types.go, pkg/kubelet/kuberuntime). */
const fatalWaitingReasons = new Set([
  "ErrImagePull",
  "ImagePullBackOff",
  "ErrImageNeverPull",
  "InvalidImageName",
  "CreateContainerConfigError",
  "CreateContainerError",
]);

function obstacleOf(pods: readonly Json[], isLate: boolean): Obstacle | null {
  const last = pods.at(-1);
  if (last === undefined) return isLate ? { ...nothing, reason: "NoPod" } : null;
  const node = stringOrEmpty(objectOrEmpty(last["spec"])["nodeName"]);
  const at = { ...nothing, pod: metadataName(last), node };
  for (const { state, image } of readContainerStatuses(last["status"])) {
    const waiting = objectOrEmpty(objectOrEmpty(state)["waiting"]);
    const reason = stringOrEmpty(waiting["reason"]);
    if (fatalWaitingReasons.has(reason))
      return { ...at, image: stringOrEmpty(image), reason, detail: stringOrEmpty(waiting["message"]) };
  }
  if (node !== "" || !isLate) return null;
  const conditions = arrayOrEmpty(objectOrEmpty(last["status"])["conditions"]).map(objectOrEmpty);
  const unplaced = conditions.find((one) => one["type"] === "PodScheduled" && one["status"] === "False");
  return { ...at, reason: "Unschedulable", detail: stringOrEmpty(unplaced?.["message"]) };
}
