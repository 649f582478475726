// A restarted kubelet starts its static pods itself. Those that it starts after their files were replaced need no second restart.
import { isAppError } from "../../core/model/errors.ts";
import type { RestartStep } from "../../core/model/live-step.ts";
import { allSteps, planOfNode } from "../../core/plan/steps.ts";
import type { LiveNodePorts } from "../ports/live.ts";
import { nodeOf, type RunContext } from "../run-context.ts";

/** Runs the restart of a kubelet, and remembers which instances of the node's static pods existed before it. */
export async function withStaticPodsRecorded<T>(
  context: RunContext,
  { live, kubelet }: { readonly live: LiveNodePorts; readonly kubelet: RestartStep },
  restart: () => Promise<T>,
): Promise<T> {
  const pods = followingRestarts(context, kubelet).filter(({ consumer }) =>
    live.processes.returnsByItself(consumer),
  );
  const seen = await Promise.all(pods.map((step) => instanceIds(live, step)));
  const result = await restart();
  const kubeletUpMs = live.timer.elapsedMs();
  pods.forEach(({ id }, index) => {
    const instances = seen[index];
    if (instances) context.memory.beforeKubelet.set(id, { instances, kubeletUpMs });
  });
  return result;
}

/** Returns the node's restarts after that of its kubelet, up to the next file that is replaced there. */
function followingRestarts(context: RunContext, kubelet: RestartStep): readonly RestartStep[] {
  const steps = allSteps(planOfNode(context.plan, nodeOf(context, kubelet.id)));
  const later = steps.slice(steps.findIndex(({ id }) => id === kubelet.id) + 1);
  const swap = later.findIndex(({ kind }) => kind === "swap");
  return (swap < 0 ? later : later.slice(0, swap)).filter((step) => step.kind === "bounce");
}

/** Returns null if the runtime does not respond; the pod is then restarted in its turn. */
async function instanceIds(
  { processes }: LiveNodePorts,
  { consumer }: RestartStep,
): Promise<readonly string[] | null> {
  try {
    return (await processes.look(consumer)).instances.map(({ id }) => id);
  } catch (error) {
    if (isAppError(error, "process-unknowable")) return null;
    throw error;
  }
}
