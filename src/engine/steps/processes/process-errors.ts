// Classifies and describes errors that affect a single process, so that the other processes can still be handled.
import type { Container, SupervisorRef } from "../../../core/model/cluster/live.ts";
import { type AppError, type ErrorCode, type ErrorParams, isAppError } from "../../../core/model/errors.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import { nodeOf, type RunContext } from "../../run/run-context.ts";

const codes: ReadonlySet<ErrorCode> = new Set([
  "bounce-failed",
  "process-unknowable",
  "process-not-found",
  "process-ambiguous",
  "process-not-stopped",
  "process-not-revived",
  "command-failed",
]);

export function isProcessError(error: unknown): error is AppError {
  return isAppError(error) && codes.has(error.code);
}

/**
 * Returns the workload, systemd unit or container that runs the process of a restart step. Error messages use it to suggest a
 * command for reading the process's log.
 */
export async function findSupervisor(
  live: LiveNodePorts,
  { consumer, unit, workload }: Pick<RestartStep, "consumer" | "unit" | "workload">,
): Promise<SupervisorRef> {
  if (workload !== undefined) return { workload };
  if (unit !== undefined) return { unit };
  const container = await findConsumerContainer(live, consumer);
  return container ? { container } : {};
}

/** Returns the duplicate manifests that the plan found on the node of a static pod. The kubelet may have started the pod from one. */
export function findManifestCopies(
  context: RunContext,
  { id, consumer, unit, workload }: Pick<RestartStep, "id" | "consumer" | "unit" | "workload">,
): Pick<ErrorParams["bounce-failed"], "manifestCopies"> {
  if (consumer === "kubelet" || unit !== undefined || workload !== undefined) return {};
  const manifestCopies = context.plan.notices.flatMap((notice) =>
    notice.code === "manifests-copied" && notice.node === nodeOf(context, id) ? notice.paths : [],
  );
  return manifestCopies.length === 0 ? {} : { manifestCopies };
}

/**
 * Returns the container that runs the named component, if any. Ignores container runtime errors, so that they do not hide the
 * failure being reported.
 */
export async function findConsumerContainer(
  live: LiveNodePorts,
  consumer: string,
): Promise<Container | undefined> {
  try {
    return (await live.processes.observe(consumer)).container;
  } catch (error) {
    if (isAppError(error)) return undefined;
    throw error;
  }
}
