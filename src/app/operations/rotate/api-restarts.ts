// Restarts the workloads that hold an outdated CA or token.
import { formatWorkload, groupByRestartOrder } from "../../../core/model/ca-copies.ts";
import { AppError } from "../../../core/model/errors.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { isAtRest } from "../../../core/policy/key-rotation/api-timeline.ts";
import {
  type CredentialPod,
  type DueRestart,
  isOnIgnoredNode,
  listPodDependants,
  type PodSurvey,
  selectRestarts,
  volumeDelayMs,
} from "../../../core/policy/key-rotation/api-workloads.ts";
import { replacePods } from "../../../drivers/kubernetes/restart/replace-pods.ts";
import { writeTimelineText } from "../../../drivers/kubernetes/rotation-objects.ts";
import { inParallel } from "../../in-parallel.ts";
import { type ApiContext, retryUntilDone } from "./api-context.ts";
import { readPodSurvey } from "./api-published.ts";

const concurrentRestarts = 8;

/** Restarts each selected workload at most once, and removes the timeline when nothing needs it any more. */
export async function restartStaleWorkloads(context: ApiContext): Promise<void> {
  const restarted = new Set<string>();
  for (;;) {
    const survey = await surveyPods(context);
    const due = selectRestarts(survey, context.policy).filter(
      ({ workload }) => !restarted.has(formatWorkload(workload)),
    );
    if (due.length === 0) return removeFinishedTimeline(context, survey);
    for (const batch of groupByRestartOrder(due)) {
      // Collect the errors, so that no restart is still running when this function rejects.
      const errors: unknown[] = [];
      await inParallel(batch, concurrentRestarts, async (one) => {
        if (errors.length === 0)
          await restart(context, one, survey).catch((error: unknown) => errors.push(error));
      });
      if (errors.length > 0) throw errors[0];
    }
    for (const { workload } of due) restarted.add(formatWorkload(workload));
  }
}

export async function surveyPods(context: ApiContext): Promise<PodSurvey> {
  let survey: PodSurvey = { pods: [], signers: new Map(), timeline: null, now: 0 };
  await retryUntilDone(context, "pods", async (call) => {
    survey = await readPodSurvey(context, call);
    return null;
  });
  return survey;
}

async function restart(
  context: ApiContext,
  { workload, pods }: DueRestart,
  survey: PodSurvey,
): Promise<void> {
  const { timer, signal, policy } = context;
  const name = formatWorkload(workload);
  // A bare pod keeps its volumes, so the kubelet must refresh them first.
  if (workload.kind === "pod")
    await timer.sleep(Math.max(0, findLastChange(survey) + volumeDelayMs - survey.now), signal);
  const isBlocked =
    workload.kind === "daemonset" &&
    survey.pods.some((pod) => formatWorkload(pod.workload) === name && isOnIgnoredNode(pod, policy));
  if (isBlocked) for (const pod of pods) await replaceDaemonPod(context, pod);
  else
    await retryUntilDone(context, name, async ({ client }) => {
      const request = { workload, pods: pods.map(({ uid }) => uid), markedAt: survey.now };
      const reason = await replacePods({ client, timer, signal }, request);
      if (reason !== null) throw new AppError("rotation-refused", { why: "api", what: name, reason });
      return null;
    });
  context.onEvent({ type: "workload-restarted", name });
}

function findLastChange({ timeline }: PodSurvey): number {
  const times = [timeline?.ca?.since, timeline?.tokens?.since, ...Object.values(timeline?.resigned ?? {})];
  return times.reduce<number>((last, since) => Math.max(last, since ?? 0), 0);
}

/** Deletes a pod of a DaemonSet and waits for its replacement. A rollout would wait forever for the pod of an offline node. */
function replaceDaemonPod(context: ApiContext, old: CredentialPod): Promise<void> {
  const what = formatWorkload(old.workload);
  return retryUntilDone(context, what, async (call) => {
    const { pods } = await readPodSurvey(context, call);
    const own = pods.filter(({ workload, node }) => node === old.node && formatWorkload(workload) === what);
    if (own.some(({ uid }) => uid === old.uid))
      await call.client.remove(`/api/v1/namespaces/${old.workload.namespace}/pods/${old.name}`, call.options);
    return own.some(({ uid, isReady }) => uid !== old.uid && isReady)
      ? null
      : { what, reason: makeReason("{} of {} pods are Ready", 0, 1) };
  });
}

/** With `--revoke-now`, the timeline is kept after `distrust` to identify the pods that still need the cross-signed certificate. */
async function removeFinishedTimeline(context: ApiContext, survey: PodSurvey): Promise<void> {
  const { policy } = context;
  if (survey.timeline === null || !isAtRest(policy.states)) return;
  const isRevoking = policy.revokesNow && policy.states.some(({ trustsNew }) => trustsNew);
  if (isRevoking && listPodDependants(survey, policy).some(({ name }) => !policy.ignored.includes(name)))
    return;
  await retryUntilDone(context, "namespace/kube-system", async (call) => {
    await writeTimelineText(call, null);
    return null;
  });
}
