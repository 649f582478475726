// Follows a Job to its end: what its pods say, one after the other, and how the last one ended.
import { AppError, isAppError } from "../../core/model/errors.ts";
import { arrayOf, type Json, objectOf, textOf } from "../../core/model/foreign-json.ts";
import type { KubeClient } from "../../drivers/shared/kubernetes/client.ts";
import { containersOf } from "../../drivers/shared/kubernetes/pods.ts";
import type { Timer } from "../../engine/ports/live.ts";
import { nameIn } from "./job.ts";

export interface FollowOptions {
  readonly timer: Timer;
  readonly signal: AbortSignal;
  /** Text of the pods' logs, whole lines but for the last one. */
  readonly onText: (text: string) => void;
  readonly pollMs?: number;
}

export interface JobEnd {
  readonly isComplete: boolean;
  /** Of the last container; null when none has ended by itself. */
  readonly exitCode: number | null;
  /** `BackoffLimitExceeded`, `DeadlineExceeded`; empty for a Job that is complete. */
  readonly reason: string;
}

/** ms in which a pod has to be there and on a node. */
const patienceMs = 60_000;

/** @throws AppError `job-not-started` when a pod cannot begin; `api-refused`, `endpoint-unreachable`; the signal's reason: the Job goes on without us */
export async function followJob(client: KubeClient, job: Json, options: FollowOptions): Promise<JobEnd> {
  const { timer, signal, onText, pollMs = 500 } = options;
  const namespace = textOf(objectOf(job["metadata"])["namespace"]);
  const name = nameIn(job);
  const told = new Map<string, number>();
  const begun = timer.elapsedMs();
  for (;;) {
    signal.throwIfAborted();
    const found = await client.get(`/apis/batch/v1/namespaces/${namespace}/jobs/${name}`, { signal });
    const end = found === null ? null : endOf(found);
    const pods = await podsOfJob(client, { namespace, name, signal });
    for (const pod of pods) await tellLog(client, pod, { told, isLast: end !== null, onText });
    if (end !== null) return { ...end, exitCode: exitCodeOf(pods) };
    const isLate = timer.elapsedMs() - begun > patienceMs;
    const obstacle = found === null ? gone : obstacleOf(pods, isLate);
    if (obstacle !== null) throw new AppError("job-not-started", { namespace, job: name, ...obstacle });
    await timer.sleep(pollMs, signal);
  }
}

function endOf({ status }: Json): Omit<JobEnd, "exitCode"> | null {
  const conditions = arrayOf(objectOf(status)["conditions"]).map(objectOf);
  const last = conditions.find(
    (one) => one["status"] === "True" && (one["type"] === "Complete" || one["type"] === "Failed"),
  );
  if (last === undefined) return null;
  const isComplete = last["type"] === "Complete";
  return { isComplete, reason: isComplete ? "" : textOf(last["reason"]) };
}

interface PodsOfJob {
  readonly namespace: string;
  readonly name: string;
  readonly signal: AbortSignal;
}

/** The oldest first. */
async function podsOfJob(
  client: KubeClient,
  { namespace, name, signal }: PodsOfJob,
): Promise<readonly Json[]> {
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const { items } = await client.list(path, { labelSelector: `job-name=${name}`, signal });
  const createdAt = ({ metadata }: Json): string => textOf(objectOf(metadata)["creationTimestamp"]);
  return items.toSorted((a, b) => (createdAt(a) < createdAt(b) ? -1 : 1));
}

interface Telling {
  /** Characters of each pod's log that have been told. */
  readonly told: Map<string, number>;
  readonly isLast: boolean;
  readonly onText: (text: string) => void;
}

async function tellLog(client: KubeClient, pod: Json, { told, isLast, onText }: Telling): Promise<void> {
  const hasBegun = containersOf(pod["status"]).some(({ state }) => !("waiting" in objectOf(state)));
  if (!hasBegun) return;
  const name = nameIn(pod);
  const namespace = textOf(objectOf(pod["metadata"])["namespace"]);
  const log = await orNothing(() => client.text(`/api/v1/namespaces/${namespace}/pods/${name}/log`));
  const from = told.get(name) ?? 0;
  const to = isLast ? log.length : log.lastIndexOf("\n") + 1;
  if (to <= from) return;
  onText(log.slice(from, to));
  told.set(name, to);
}

/** A pod that has just begun has no log yet, one that was deleted has none left. */
async function orNothing(ask: () => Promise<string>): Promise<string> {
  try {
    return await ask();
  } catch (error) {
    if (isAppError(error, "api-refused") && [400, 404].includes(error.params.status)) return "";
    throw error;
  }
}

function exitCodeOf(pods: readonly Json[]): number | null {
  const codes = pods
    .flatMap((pod) => containersOf(pod["status"]))
    .map(({ state }) => objectOf(objectOf(state)["terminated"])["exitCode"])
    .filter((code) => typeof code === "number");
  return codes.at(-1) ?? null;
}

interface Obstacle {
  /** Empty before there is one. */
  readonly pod: string;
  readonly node: string;
  readonly image: string;
  readonly reason: string;
  readonly detail: string;
}

const nothing: Obstacle = { pod: "", node: "", image: "", reason: "", detail: "" };
const gone: Obstacle = { ...nothing, reason: "NotFound" };

/** What a kubelet waits for that does not come by itself (pkg/kubelet/images/types.go, pkg/kubelet/kuberuntime). */
const hopeless = new Set([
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
  const node = textOf(objectOf(last["spec"])["nodeName"]);
  const at = { ...nothing, pod: nameIn(last), node };
  for (const { state, image } of containersOf(last["status"])) {
    const waiting = objectOf(objectOf(state)["waiting"]);
    const reason = textOf(waiting["reason"]);
    if (hopeless.has(reason))
      return { ...at, image: textOf(image), reason, detail: textOf(waiting["message"]) };
  }
  if (node !== "" || !isLate) return null;
  const conditions = arrayOf(objectOf(last["status"])["conditions"]).map(objectOf);
  const unplaced = conditions.find((one) => one["type"] === "PodScheduled" && one["status"] === "False");
  return { ...at, reason: "Unschedulable", detail: textOf(unplaced?.["message"]) };
}
