// Step kind `prove-live`: verifies the running node. It checks every listener and etcd, and creates and deletes an API object.
import type { ServedFacts } from "../../../core/model/cluster/live.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { VerifyLiveStep } from "../../../core/model/plan/live-step.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { canonicalJson } from "../../../core/plan/common/digest.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import { poll } from "../../ports/poll.ts";
import { mapInParallel } from "../../run/batches.ts";
import {
  checkSignal,
  livePortsForStep,
  eventNode,
  type RunContext,
  currentRunView,
} from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { asAdmin } from "./admin-api.ts";
import { remainingEtcdStartMs } from "./etcd-start.ts";
import { verifyLeaders } from "./leader-election.ts";
import {
  checkProcessHealth,
  type FailedLiveCheck,
  checkServedCertificate,
  healthPolling,
} from "./live-checks.ts";
import { noteHeartbeats } from "./ready.ts";

/** The last process may have only just become healthy, and a new API server needs time before it authorizes administrators. */
const maxWaitMs = 60_000;

export const verifyLiveHandler: StepHandler<VerifyLiveStep> = {
  changesLive: false,
  apply: verifyAll,
  recover: verifyRemaining,
  prepareUndo: nothingToUndo,
};

/** Runs the verifications that are not in the journal yet. Those recorded before a crash still count. */
async function verifyRemaining(context: RunContext, steps: readonly VerifyLiveStep[]): Promise<void> {
  const view = currentRunView(context);
  await verifyAll(
    context,
    steps.filter(({ id }) => (view.steps.get(id)?.proof ?? null) === null),
  );
}

async function verifyAll(context: RunContext, steps: readonly VerifyLiveStep[]): Promise<void> {
  const { ports, journal, emit: tell } = context;
  const last = steps.findLast(({ api }) => api !== null);
  // Every process has been restarted, so the wait for the kubelets can overlap with the verification.
  if (last !== undefined) await noteHeartbeats(context, ({ of }) => of === "cluster");
  for (const _ of steps) await ports.failpoints.hit("run.before-prove-live");
  const verified = await mapInParallel(steps, async (step) => ({
    step,
    served: await verifyNode(context, step),
  }));
  for (const { step, served } of verified) {
    tell({
      type: "live-proved",
      ...eventNode(context, step.id),
      served: step.demands.map(({ id }) => id),
      wrote: step.api !== null,
    });
    // Leadership is cluster-wide, so check it once, at the last node with API access.
    if (step === last) await verifyLeaders(context, step);
    await journal.append({ type: "proof", step: step.id, sha256: hashOf(served) });
    tell({ type: "step-done", phase: "prove-live", step, changed: false });
    await ports.failpoints.hit("run.after-prove-live");
  }
}

/** Waits until the node passes all checks, and returns the certificates that it serves. @throws AppError `live-proof-failed` */
async function verifyNode(context: RunContext, step: VerifyLiveStep): Promise<readonly ServedFacts[]> {
  checkSignal(context);
  const live = livePortsForStep(context, step);
  const { last: failure } = await poll(() => checkNode(context, live, step), {
    ...healthPolling(live, remainingEtcdStartMs(context) + maxWaitMs, context.signal),
    waitingFor: (last) => ({ kind: "healthy", subject: last?.where, ...eventNode(context, step.id) }),
  });
  checkSignal(context);
  if (failure)
    throw new AppError("live-proof-failed", {
      where: failure.where,
      reason: failure.reason,
      ...eventNode(context, step.id),
    });
  return Promise.all(step.demands.map(({ endpoint }) => live.probes.served(endpoint)));
}

function hashOf(value: unknown): string {
  return sha256Hex(new TextEncoder().encode(canonicalJson(value)));
}

async function checkNode(
  context: RunContext,
  live: LiveNodePorts,
  step: VerifyLiveStep,
): Promise<FailedLiveCheck | null> {
  const { access } = step;
  const responses = await Promise.all([
    ...step.demands.map((expectation) => checkServedCertificate(context, live, expectation)),
    ...step.health.map(({ consumer, check }) =>
      checkProcessHealth(context, live, { consumer, check, access }),
    ),
  ]);
  return responses.find((response) => response !== null) ?? (await writeShortfall(context, live, step));
}

async function writeShortfall(
  context: RunContext,
  live: LiveNodePorts,
  { id, api }: VerifyLiveStep,
): Promise<FailedLiveCheck | null> {
  if (api === null) return null;
  // Nodes are verified in parallel, so each needs its own object.
  const name = `perennial-proof-${context.run.toLowerCase()}-${hashOf(id).slice(-6)}`;
  const failure = await asAdmin(context, api, (login) =>
    live.api.writeFailure({ ...login, name }, context.signal),
  );
  if (failure === undefined)
    return {
      state: "unknown",
      what: "health",
      where: api.kubeconfig,
      reason: makeReason("does-not-exist", { name: "the kubeconfig" }),
    };
  return failure === null ? null : { ...failure, what: "health", where: "kube-apiserver" };
}
