// Waits for the kubelet to apply a static pod manifest that a run or its rollback has replaced.
//
// Until the kubelet has read the new manifest, it would replace a stopped container with one from the old manifest. A static pod's
// UID is a hash of its manifest, so a container with another pod UID shows that the kubelet has read it.
import { isAppError } from "../../../core/model/errors.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { listRestartSteps, swapSteps } from "../../../core/plan/common/steps.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { poll } from "../../ports/poll.ts";
import { currentRunView, livePortsForStep, nodeOf, type RunContext } from "../../run/run-context.ts";
import { awaitSuccessor } from "./replace-process.ts";

/** The kubelet usually notices a change at once, and otherwise reads its manifests every 20 s. */
const noticeMs = 30_000;
const pollMs = 100;

/** Returns true if the run has started to replace the manifest of the step's pod. */
export function isManifestChanged(context: RunContext, { changedManifest }: RestartStep): boolean {
  if (changedManifest === undefined) return false;
  const swap = swapSteps(context.plan).find(({ object }) => object === changedManifest);
  return swap !== undefined && currentRunView(context).steps.get(swap.id)?.intent === true;
}

/** Records the containers of the static pods whose manifests are among `objects`. Call this just before replacing them. */
export async function recordPodsBeforeChange(context: RunContext, objects: readonly string[]): Promise<void> {
  if (context.ports.live === undefined) return;
  for (const step of listRestartSteps(context.plan)) {
    if (step.changedManifest === undefined || !objects.includes(step.changedManifest)) continue;
    context.memory.beforeManifest.delete(step.id);
    try {
      const { instances } = await livePortsForStep(context, step).processes.observe(step.consumer);
      context.memory.beforeManifest.set(step.id, instances);
    } catch (error) {
      // Without a record, `awaitChangedManifest` forces the kubelet to read the manifest.
      if (!isAppError(error, "process-unknowable")) throw error;
    }
  }
}

/**
 * Returns once the kubelet uses the current manifest of the step's pod. If that cannot be observed, as after a crash, makes the
 * kubelet recreate the pod.
 */
export async function awaitChangedManifest(
  context: RunContext,
  live: LiveNodePorts,
  step: RestartStep,
): Promise<void> {
  const { consumer, timeoutSeconds } = step;
  if (!isManifestChanged(context, step) || !live.processes.restartsAutomatically(consumer)) return;
  if ((await awaitOtherPod(context, live, step)) || (await awaitStartByNewKubelet(context, live, step)))
    return;
  const before = (await live.processes.observe(consumer)).instances.map(({ id }) => id);
  await context.lock.fence(nodeOf(context, step.id));
  await live.processes.revive(consumer, { timeoutSeconds });
  await awaitSuccessor(context, live, { step, before });
}

/** Waits for a new container in a pod other than the recorded one. Returns false on timeout, or if no pod was recorded. */
async function awaitOtherPod(
  context: RunContext,
  live: LiveNodePorts,
  { id, consumer }: RestartStep,
): Promise<boolean> {
  const before = context.memory.beforeManifest.get(id) ?? [];
  const oldUid = (before.find(({ state }) => state === "running") ?? before[0])?.podUid;
  if (oldUid === undefined) return false;
  // Exited containers from an earlier version of the manifest may still be listed.
  const isNew = (instance: ProcessInstance): boolean =>
    instance.podUid !== oldUid &&
    instance.startedAt !== null &&
    before.every((old) => old.id !== instance.id);
  return (
    (await awaitInstance(context, live, { consumer, matches: isNew, timeoutMs: noticeMs })) !== undefined
  );
}

/** A kubelet that the run has restarted knows only the current manifest. Returns true once it has started the pod. */
async function awaitStartByNewKubelet(
  context: RunContext,
  live: LiveNodePorts,
  { id, consumer, isRestartedByKubelet }: RestartStep,
): Promise<boolean> {
  const before = context.memory.beforeKubelet.get(id);
  if (before === undefined || !isRestartedByKubelet) return false;
  const running = await awaitInstance(context, live, {
    consumer,
    matches: ({ state }) => state === "running",
    timeoutMs: before.kubeletUpMs + noticeMs - live.timer.elapsedMs(),
  });
  return running !== undefined && !before.instances.includes(running.id);
}

interface InstanceWait {
  readonly consumer: string;
  readonly matches: (instance: ProcessInstance) => boolean;
  readonly timeoutMs: number;
}

/** Waits for a matching instance of a process. Returns undefined on timeout. */
async function awaitInstance(
  { signal }: RunContext,
  { processes, timer }: LiveNodePorts,
  { consumer, matches, timeoutMs }: InstanceWait,
): Promise<ProcessInstance | undefined> {
  const { last } = await poll(async () => (await processes.observe(consumer)).instances.find(matches), {
    timer,
    signal,
    timeoutMs,
    intervalMs: pollMs,
    until: Boolean,
  });
  return last;
}

/** Returns the running container of the current manifest, if that needs no further restart. Call {@link awaitChangedManifest} first. */
export function findStartedByKubelet(
  { isRestartedByKubelet }: RestartStep,
  [newest]: readonly ProcessInstance[],
): ProcessInstance | undefined {
  return isRestartedByKubelet && newest?.state === "running" ? newest : undefined;
}
