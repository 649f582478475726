// Follows a Job until it ends, streaming the logs of its pods and returning the result of the last one.
import type { Pod } from "../../core/model/cluster/pod.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Json } from "../../core/model/untrusted-json.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { parseAnyObject } from "../../drivers/kubernetes/resources/any-object.ts";
import { type Job, readJob } from "../../drivers/kubernetes/resources/jobs.ts";
import { readPodLog, listPods, podPath } from "../../drivers/kubernetes/resources/pods.ts";
import { systemTimer } from "../../drivers/system/system-timer.ts";
import type { Timer } from "../../engine/ports/live.ts";
import { poll } from "../../engine/ports/poll.ts";

export interface FollowOptions {
  readonly timer?: Timer;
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
  const { timer = systemTimer, signal, onText, pollMs = 500 } = options;
  const { namespace, name } = parseAnyObject(job).metadata;
  const printedLengths = new Map<string, number>();
  signal.throwIfAborted();
  const { last } = await poll(
    async ({ waitedMs }) => {
      const found = await readJob(client, { namespace, name }, { signal });
      const end = found === null ? null : jobOutcome(found);
      const listed = await listPods(client, namespace, { labelSelector: `job-name=${name}`, signal });
      const pods = listed.toSorted((a, b) => a.createdAt - b.createdAt);
      for (const pod of pods) await emitNewLog(client, pod, { printedLengths, isLast: end !== null, onText });
      if (end !== null) return { ...end, exitCode: exitCodeOf(pods) };
      const isLate = waitedMs > podStartTimeoutMs;
      const obstacle = found === null ? gone : obstacleOf(pods, isLate);
      if (obstacle !== null) throw new AppError("job-not-started", { namespace, job: name, ...obstacle });
      return null;
    },
    { timer, signal, timeoutMs: Infinity, intervalMs: pollMs, until: (end) => end !== null },
  );
  if (last === null) throw new TypeError("a wait without a timeout has timed out");
  return last;
}

function jobOutcome({ status }: Job): Omit<JobEnd, "exitCode"> | null {
  const last = status.conditions.find(
    (one) => one.status === "True" && ["Complete", "Failed"].includes(one.type),
  );
  if (last === undefined) return null;
  const isComplete = last.type === "Complete";
  return { isComplete, reason: isComplete ? "" : last.reason };
}

interface LogCursor {
  /** The number of characters already printed from each pod's log. */
  readonly printedLengths: Map<string, number>;
  readonly isLast: boolean;
  readonly onText: (text: string) => void;
}

async function emitNewLog(
  client: KubeClient,
  pod: Pod,
  { printedLengths: told, isLast, onText }: LogCursor,
): Promise<void> {
  if (mainContainers(pod).every(({ waitingReason }) => waitingReason !== "")) return;
  const { name } = pod;
  const log = await readPodLog(client, `${podPath(pod)}/log`);
  const from = told.get(name) ?? 0;
  const to = isLast ? log.length : log.lastIndexOf("\n") + 1;
  if (to <= from) return;
  onText(log.slice(from, to));
  told.set(name, to);
}

function mainContainers({ containers }: Pod): Pod["containers"] {
  return containers.filter(({ role }) => role === "main");
}

function exitCodeOf(pods: readonly Pod[]): number | null {
  return pods.flatMap(mainContainers).findLast(({ exitCode }) => exitCode !== null)?.exitCode ?? null;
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

function obstacleOf(pods: readonly Pod[], isLate: boolean): Obstacle | null {
  const last = pods.at(-1);
  if (last === undefined) return isLate ? { ...nothing, reason: "NoPod" } : null;
  const at = { ...nothing, pod: last.name, node: last.node };
  for (const { reportedImage: image, waitingReason: reason, waitingMessage: detail } of mainContainers(last))
    if (fatalWaitingReasons.has(reason)) return { ...at, image, reason, detail };
  return last.node === "" && isLate
    ? { ...at, reason: "Unschedulable", detail: last.schedulingFailure }
    : null;
}
