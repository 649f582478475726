// Step kind `reload-backend`: makes the pods of a backend serve the certificate that its Secret has now. A rollback runs the same
// code after it has restored the Secret.
import { certificatesIn } from "../../../core/checks/observe.ts";
import { isSameObject } from "../../../core/model/cluster/api-object.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { ReloadBackendStep } from "../../../core/model/plan/repair.ts";
import { makeReason, type Reason } from "../../../core/model/reason.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { readSecretKey } from "../../../core/plan/repair/object-values.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { noSuccessor } from "../../journal/derive-run.ts";
import type { BackendRestart, ProbedPod } from "../../ports/cluster-api.ts";
import { poll } from "../../ports/poll.ts";
import type { RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { isBegun } from "../api/object-backups.ts";
import { restartPods } from "../api/restart-workload.ts";
import { nothingToUndo, type PreparedUndo } from "../step-handler.ts";
import { requireWritten } from "./edit-values.ts";
import { findRecord, report, stepFailed, readObject, listSecretWrites } from "./repair-context.ts";
import { awaitCallers, defineRepairStep, eachPending } from "./repair-step.ts";

export const reloadBackendHandler = defineRepairStep<ReloadBackendStep>({
  changesLive: true,
  apply: eachPending(reloadBackend),
  prepareUndo,
  cleanUpAfterCrash: reinstatePods,
  // If the pods' old certificate was only in their memory, the old `caBundle` might reject what they load instead.
  vetoesRollback: (context) =>
    listReloads(context).some(
      (step) => isBegun(context, step) && listSecretWrites(context.plan, step).length === 0,
    ),
});

/** controller-runtime polls its certificate files every 10 s, and the kubelet needs a moment to update the volume. */
const reloadSeconds = 12;

async function reloadBackend(context: RunContext, step: ReloadBackendStep): Promise<void> {
  const leaf = await readLeaf(context, step);
  await requireWritten(context, "add-ca", "write-secret");
  const ready = (await currentApi(context).probePods(step.address)).filter(({ isReady }) => isReady);
  await context.journal.append({
    type: "bounce-begun",
    step: step.id,
    instances: ready.map(({ name }) => name),
  });
  context.memory.liveTouched = true;
  const failure = await reload(context, step, leaf);
  if (failure !== null) throw stepFailed(step, failure);
  await context.journal.append({ type: "effect", step: step.id, sha256: hashLeaf(leaf) });
}

function listReloads({ plan }: RunContext): readonly ReloadBackendStep[] {
  return listRepairSteps(plan).filter((step) => step.kind === "reload-backend");
}

export function listReloadsToUndo(context: RunContext): readonly ReloadBackendStep[] {
  return listReloads(context).filter((step) => {
    // Pods can load a written Secret on their own, before the reload step begins.
    const writes = listSecretWrites(context.plan, step);
    const mayHaveLoaded = [step, ...writes].some((one) => findRecord(context, one)?.intent === true);
    return mayHaveLoaded && findRecord(context, step)?.undone !== true;
  });
}

/** Reloads the pods right after their Secret is restored, so that every `caBundle` trusts what they serve at each moment. */
async function prepareUndo(context: RunContext): Promise<PreparedUndo> {
  const inOrder = listReloadsToUndo(context).map((step) => ({
    at: (listSecretWrites(context.plan, step)[0] ?? step).id,
    run: () => reloadRestored(context, step),
  }));
  return { ...(await nothingToUndo()), inOrder };
}

/** Gives retiring pods back to their ReplicaSet. A failing webhook may reject that, so it precedes the end of a suspension. */
async function reinstatePods(context: RunContext): Promise<void> {
  for (const step of listReloads(context).filter((one) => findRecord(context, one) !== undefined)) {
    const { callers } = listRoutes(context, step);
    await context.lock.fence(undefined, { allowUnreachable: true });
    for (const workload of step.workloads) {
      const reason = await currentApi(context).reinstate({ workload, callers });
      if (reason !== null) context.emit({ type: "workload", workload, state: "not-ready", reason });
    }
  }
}

/**
 * Makes the pods serve the restored certificate. If they fail to, the rollback continues only if that is no worse than before the
 * run: the certificate has expired, or no pod was Ready. Otherwise removing the new CA would cause an outage.
 */
async function reloadRestored(context: RunContext, step: ReloadBackendStep): Promise<void> {
  const { journal, ports } = context;
  await awaitCallers(context, step);
  const leaf = await readLeaf(context, step);
  await journal.append({ type: "undo-intent", step: step.id });
  const failure = await reload(context, step, leaf);
  if (failure !== null) {
    const wasDown = findRecord(context, step)?.original?.length === 0;
    if (!wasDown && leaf !== undefined && !isExpired(leaf, ports.clock.now()))
      throw stepFailed(step, failure);
    const staysDown = step.workloads.map(formatWorkload).join(", ");
    context.emit({ type: "step-failed", step: step.id, code: "step-failed", staysDown });
  }
  await journal.append({
    type: "undone",
    step: step.id,
    sha256: failure === null ? hashLeaf(leaf) : noSuccessor,
  });
}

async function readLeaf(
  context: RunContext,
  { certificate }: ReloadBackendStep,
): Promise<Certificate | undefined> {
  return certificatesIn(readSecretKey(await readObject(context, certificate.secret), certificate.key))[0];
}

function hashLeaf(leaf: Certificate | undefined): string {
  return sha256Hex(leaf?.der ?? new Uint8Array());
}

/** Returns null if no pod serves another certificate, and otherwise the reason. */
async function reload(
  context: RunContext,
  step: ReloadBackendStep,
  leaf: Certificate | undefined,
): Promise<Reason | null> {
  const api = currentApi(context);
  const { address } = step;
  const isCurrent = ({ served }: ProbedPod): boolean =>
    served.state === "served" &&
    leaf !== undefined &&
    equalBytes(served.chain[0]?.der ?? new Uint8Array(), leaf.der);
  const servesOther = (pod: ProbedPod): boolean => pod.served.state === "served" && !isCurrent(pod);
  const awaitCurrent = async (): Promise<readonly ProbedPod[]> => {
    const { last } = await poll(() => api.probePods(address), {
      waitingFor: { kind: "keys-loaded", subject: step.id },
      timer: api.timer,
      signal: context.signal,
      timeoutMs: reloadSeconds * 1000,
      intervalMs: 1000,
      until: (pods) => !pods.some(servesOther),
    });
    return last;
  };

  // A retiring pod still serves requests, and is reinstated if the handover fails.
  const mounting = await api.listBackendPods(address);
  await context.lock.fence();
  await api.refreshVolumes(mounting);
  if ((await api.probePods(address)).some(servesOther))
    report(context, { what: "awaiting-reload", address, seconds: reloadSeconds });
  // A pod that cannot be probed is restarted too, because nothing shows that it has loaded the Secret.
  const outdated = (await awaitCurrent()).filter((pod) => !isCurrent(pod));
  const restarted = new Set<string>();
  for (const workload of step.workloads) {
    const name = formatWorkload(workload);
    const onStart = (): void => {
      restarted.add(name);
      report(context, { what: "restarting", workload });
    };
    const reason = await restartPods(context, {
      workload,
      pods: outdated.map(({ id }) => id),
      expiredPods: outdated
        .filter((pod) => servesExpired(pod, context.ports.clock.now()))
        .map(({ id }) => id),
      markedAt: context.ports.clock.now(),
      backend: {
        ...listRoutes(context, step),
        keepsReadyPod: step.keepsReadyPod === true,
        onStart,
        signal: context.signal,
      },
    });
    if (reason !== null) return makeReason("restart-failed", { name, cause: reason });
    await context.ports.failpoints.hit("repair.after-restart");
    if (restarted.has(name)) report(context, { what: "restarted", workload });
  }
  const stale = (await awaitCurrent()).find(servesOther);
  if (stale !== undefined) return makeReason("pod-serves-other-certificate", { pod: stale.name });
  if (restarted.size === 0) report(context, { what: "reloaded", address });
  return null;
}

function servesExpired({ served }: ProbedPod, now: number): boolean {
  return served.state === "served" && served.chain[0] !== undefined && isExpired(served.chain[0], now);
}

/** Returns the Services and callers of all backends that share the step's Secret, because the same pods may serve them. */
function listRoutes(
  { plan }: RunContext,
  { address, certificate }: ReloadBackendStep,
): Pick<BackendRestart, "services" | "callers"> {
  const backends = (plan.repair?.backends ?? []).filter(
    ({ secret }) => secret !== null && isSameObject(secret, certificate.secret),
  );
  const services = backends.flatMap((backend) =>
    backend.address.kind === "service" ? [backend.address.name] : [],
  );
  return {
    services: [...new Set([address.name, ...services])],
    callers: backends.flatMap(({ callers }) => callers.map(({ caller }) => caller)),
  };
}
