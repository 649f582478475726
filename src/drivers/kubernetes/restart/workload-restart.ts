// The context that all methods of restarting a workload share, and their waits.
import { posix } from "node:path";
import type { WorkloadState } from "../../../core/checks/restart/choose-restart.ts";
import { findSchedulingFailure, patienceSeconds } from "../../../core/checks/restart/restart-progress.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { RestartRequest } from "../../../engine/ports/cluster-api.ts";
import type { Failpoints } from "../../../engine/ports/environment.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import { poll, type PollProgress } from "../../../engine/ports/poll.ts";
import type { KubeClient, KubeListOptions } from "../client/client.ts";
import { restartedAtAnnotation } from "../resources/pod-template.ts";
import { controllerPath } from "../resources/workloads.ts";
import { listOwnPods } from "./read-state.ts";

export interface RestartOptions {
  readonly client: KubeClient;
  readonly timer: Timer;
  readonly signal?: AbortSignal | undefined;
  readonly failpoints?: Failpoints;
  readonly pollMs?: number;
  /** The timeout of each wait, in addition to the time that the workload's own settings allow. */
  readonly timeoutMs?: number;
}

export const defaultTimeoutMs = 180_000;

/** A method reports its failure as a `ReasonError`. */
export interface WorkloadRestart extends RestartOptions {
  readonly request: RestartRequest;
  /** The workload as it was when the restart began. */
  readonly state: WorkloadState;
  readonly isBudgeted: boolean;
  readonly pollMs: number;
  /** The whole timeout of each wait. */
  readonly timeoutMs: number;
}

type Wait = WatchRequest & Pick<WorkloadRestart, "pollMs" | "timeoutMs">;

export function restartAnnotations({ markedAt }: RestartRequest): Readonly<Record<string, string>> {
  return { [restartedAtAnnotation]: new Date(markedAt).toISOString() };
}

/** A wait can take minutes, so a few failed polls in a row do not end it. */
const maxFailedPolls = 3;

/** Polls with the restart's settings until `isDone` returns true. Returns false on timeout. @throws the signal's reason */
export async function pollWorkload(
  { timer, pollMs, timeoutMs, signal }: Wait,
  isDone: (progress: PollProgress) => Promise<boolean>,
): Promise<boolean> {
  let failures = 0;
  const read = async (progress: PollProgress): Promise<boolean> => {
    try {
      const result = await isDone(progress);
      failures = 0;
      return result;
    } catch (error) {
      const isTransient =
        isAppError(error, "endpoint-unreachable") ||
        (isAppError(error, "api-refused") && error.params.status >= 500);
      if (!isTransient || ++failures > maxFailedPolls) throw error;
      return false;
    }
  };
  return (await poll(read, { timer, signal, timeoutMs, intervalMs: pollMs, until: Boolean })).last;
}

/** Waits for a condition that depends only on the workload and its pods, and evaluates it after they change. Returns false on timeout. */
export async function watchUntil(restart: Wait, isDone: () => Promise<boolean>): Promise<boolean> {
  let watch: WorkloadWatch | undefined;
  try {
    return await pollWorkload(restart, async ({ attempt }) => {
      if (watch) {
        await watch.changed();
        restart.signal?.throwIfAborted();
      } else if (attempt > 1) watch = watchWorkload(restart);
      return isDone();
    });
  } finally {
    watch?.close();
  }
}

/** Waits until `describe` finds nothing missing. Each new answer is progress, and restarts the timeout. Returns what is missing. */
export async function awaitPods(
  restart: WorkloadRestart,
  describe: (pods: readonly Pod[]) => Promise<Reason | null> | Reason | null,
): Promise<Reason | null> {
  const { client, timer, state, timeoutMs } = restart;
  const seen = new Set<string>();
  let missing: Reason | null = null;
  let progressedAt = timer.elapsedMs();
  await watchUntil({ ...restart, timeoutMs: Number.POSITIVE_INFINITY }, async () => {
    const pods = await listOwnPods(client, state);
    const answer = await describe(pods);
    missing = answer && (findSchedulingFailure(pods) ?? answer);
    if (!seen.has(String(answer))) progressedAt = timer.elapsedMs();
    seen.add(String(answer));
    const allowedMs = Math.max(timeoutMs, patienceSeconds(state.controller, pods) * 1000);
    return answer === null || timer.elapsedMs() - progressedAt >= allowedMs;
  });
  return missing;
}

/** The longest wait for an event, because a watch can stall and some conditions depend on time. */
const resyncMs = 3000;

interface WorkloadWatch {
  /** Resolves once something has changed since the last call. Does not wait if a watch was refused or has ended. */
  changed(): Promise<void>;
  close(): void;
}

interface WatchRequest {
  readonly client: Pick<KubeClient, "watch">;
  readonly timer: Timer;
  readonly state: Pick<WorkloadState, "workload" | "controller">;
  readonly signal?: AbortSignal | undefined;
}

/** Tells a wait when a workload or one of its pods has changed. The events only trigger a read, so a missed one costs only time. */
export function watchWorkload({ client, timer, state, signal }: WatchRequest): WorkloadWatch {
  const closed = new AbortController();
  let next = new AbortController();
  const close = (): void => {
    signal?.removeEventListener("abort", close);
    closed.abort();
    next.abort();
  };
  const follow = async ([path, selector]: Collection): Promise<void> => {
    // Without a version, the watch begins with the existing objects, which covers the changes since the caller's last read.
    for await (const _ of client.watch(path, { ...selector, resourceVersion: "", signal: closed.signal }))
      next.abort();
  };
  signal?.addEventListener("abort", close);
  for (const collection of listCollections(state)) follow(collection).then(close, close);
  return {
    async changed() {
      if (!closed.signal.aborted && !next.signal.aborted) await timer.sleep(resyncMs, next.signal);
      next = new AbortController();
    },
    close,
  };
}

type Collection = readonly [path: string, selector: KubeListOptions];

function listCollections({ workload, controller }: WatchRequest["state"]): readonly Collection[] {
  const pods = `/api/v1/namespaces/${workload.namespace}/pods`;
  const byName = { fieldSelector: `metadata.name=${workload.name}` };
  if (controller === null) return [[pods, workload.owner === undefined ? byName : {}]];
  return [
    [pods, { labelSelector: controller.selector }],
    [posix.dirname(controllerPath(controller.workload)), byName],
  ];
}
