// Step kind `restart-proxy`: restarts kube-proxy, which reads its kubeconfig and its node's address only once.
import { findCurrentPods } from "../../../core/checks/restart/owned-pods.ts";
import { readPointer } from "../../../core/codec/json-fields.ts";
import { type NodeName, fileAddress } from "../../../core/model/address.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import { type RestartProxyStep, proxyConfigKeys } from "../../../core/model/plan/reconfiguration.ts";
import { type Reason, makeReason, matchReason } from "../../../core/model/reason.ts";
import { listNodeSteps } from "../../../core/plan/common/steps.ts";
import { type RunContext, currentRunView, checkSignal } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { restartPods } from "../api/restart-workload.ts";
import { type PreparedUndo, nothingToUndo } from "../step-handler.ts";
import { awaitVolumes } from "./await-volumes.ts";
import { defineReconfigurationStep, finishRollback, runConnected } from "./define-step.ts";

const proxyName = "daemonset/kube-system/kube-proxy";

export const restartProxyHandler = defineReconfigurationStep<RestartProxyStep>(
  async (context, step) => {
    const reason = await restartProxy(context, step, findReconfigured(context, step) ?? step.nodes);
    if (reason !== null) throw new AppError("step-failed", { step: step.id, reason });
  },
  { prepareUndo },
);

/** Returns the nodes to restart if the run has changed the ConfigMap, even if that is restored by now. */
function findReconfigured(context: RunContext, { ifEdited }: RestartProxyStep): readonly NodeName[] | null {
  return ifEdited && currentRunView(context).steps.get(ifEdited.step)?.intent ? ifEdited.nodes : null;
}

async function restartProxy(
  context: RunContext,
  step: RestartProxyStep,
  nodes: readonly NodeName[],
): Promise<Reason | null> {
  if (nodes.length === 0) return null;
  return runConnected(context, step, async (connected) => {
    const all = (await currentApi(connected).listPods()).pods.filter(
      ({ workload }) => formatWorkload(workload) === proxyName,
    );
    if (all[0] === undefined) {
      // A cluster that has the ConfigMap uses kube-proxy, so its pods are being replaced.
      if (currentRunView(context).rollback !== null && findReconfigured(context, step) !== null)
        reportSkipped(context, nodes);
      return null;
    }
    if (findReconfigured(context, step) !== null) {
      const stale = await awaitConfig(
        connected,
        all.filter(({ node }) => nodes.includes(node)),
      );
      checkSignal(context);
      if (stale !== null) return stale;
    }
    const reason = await restartPods(connected, {
      workload: all[0].workload,
      pods: findCurrentPods(all[0].workload, all),
      skippedNodes: all.map(({ node }) => node).filter((node) => !nodes.includes(node)),
      markedAt: context.ports.clock.now(),
    });
    if (reason === null) context.emit({ type: "reconfigured", what: "proxy", name: proxyName });
    return reason;
  });
}

/** kube-proxy has no readiness probe, so a pod that starts with the old kubeconfig would count as restarted. */
async function awaitConfig(context: RunContext, pods: readonly Pod[]): Promise<Reason | null> {
  const [api, name] = [currentApi(context), "kube-proxy"];
  const config = await api.readJson({
    group: "",
    version: "v1",
    resource: "configmaps",
    namespace: "kube-system",
    name,
  });
  const files = new Map(
    proxyConfigKeys.flatMap((key) => {
      const text = config && readPointer(config, `/data/${key}`);
      return text === null ? [] : [[key, text] as const];
    }),
  );
  await context.lock.fence();
  return awaitVolumes(
    { api, readText: (node, path) => readText(context, node, path), signal: context.signal },
    pods,
    { name, files },
  );
}

async function readText({ plan, ports }: RunContext, node: NodeName, path: string): Promise<string | null> {
  // A run connects only to the nodes that have steps.
  if (listNodeSteps(plan).every((one) => one.node !== node)) return null;
  const found = await orError(ports.store.read(fileAddress(node, path)));
  return isAppError(found) || found.state === "absent" ? null : new TextDecoder().decode(found.bytes);
}

/** kube-proxy need not become ready in a rollback, because the old endpoint may be gone. A restart that was skipped is reported. */
async function restartInRollback(
  context: RunContext,
  step: RestartProxyStep,
  nodes: readonly NodeName[],
): Promise<void> {
  const reason = await restartProxy(context, step, nodes).catch((error: unknown) => {
    if (isAppError(error)) reportSkipped(context, nodes, toFailureReason(error));
    throw error;
  });
  if (reason === null) return;
  const stale = matchReason(reason, "volume-stale");
  if (stale) context.emit({ type: "reconfigured", what: "stale-proxy", name: stale.node });
  else reportSkipped(context, nodes, reason);
}

function reportSkipped(context: RunContext, nodes: readonly NodeName[], reason?: Reason): void {
  context.emit({
    type: "reconfigured",
    what: "skipped-proxy",
    name: nodes.join(", "),
    ...(reason && { reason }),
  });
}

/** kube-proxy can return to a node's old address only after the operator has restored that address. */
function reportStranded(context: RunContext, step: RestartProxyStep): void {
  const change = context.plan.reconfiguration;
  if (change?.kind !== "address" || step.isForRollback || !currentRunView(context).allStaged) return;
  for (const { node, from, hasLeft } of change.moves)
    if (hasLeft) reportSkipped(context, [node], makeReason("address-gone", { name: from }));
}

async function prepareUndo(context: RunContext, steps: readonly RestartProxyStep[]): Promise<PreparedUndo> {
  const pending = steps.filter(({ id }) => currentRunView(context).steps.get(id)?.undone !== true);
  const inOrder = pending.map((step) => ({
    at: step.id,
    async run() {
      await restartInRollback(context, step, findReconfigured(context, step) ?? []);
      reportStranded(context, step);
      await context.journal.append({ type: "undone", step: step.id, sha256: "restarted" });
    },
  }));
  const afterRestore = finishRollback(context, steps, (_, step) =>
    restartInRollback(context, step, step.nodes),
  );
  return { ...(await nothingToUndo()), inOrder, afterRestore };
}
