// Step kind `restart-proxy`: restarts kube-proxy, which reads its kubeconfig and its node's address only once.
import { AppError } from "../../../core/model/errors.ts";
import type { NodeName } from "../../../core/model/address.ts";
import { type PreparedUndo, nothingToUndo } from "../step-handler.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { RestartProxyStep } from "../../../core/model/plan/reconfiguration.ts";
import { type RunContext, currentRunView } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { defineReconfigurationStep } from "./define-step.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { isBegun } from "../api/object-backups.ts";
import { restartPods } from "../api/restart-workload.ts";
import { withApi } from "./with-api.ts";

const proxyName = "daemonset/kube-system/kube-proxy";

export const restartProxyHandler = defineReconfigurationStep<RestartProxyStep>(
  async (context, step) => {
    const reason = await restartProxy(
      context,
      step,
      isBegun(context, { id: step.after }) ? step.nodes : step.movedNodes,
    );
    if (reason !== null) throw new AppError("step-failed", { step: step.id, reason });
  },
  { prepareUndo },
);

async function restartProxy(
  context: RunContext,
  step: RestartProxyStep,
  nodes: readonly NodeName[],
): Promise<Reason | null> {
  if (nodes.length === 0) return null;
  return withApi(context, step, async (connected) => {
    const all = (await currentApi(connected).listPods()).pods.filter(
      ({ workload }) => formatWorkload(workload) === proxyName,
    );
    if (all[0] === undefined) return null;
    const reason = await restartPods(connected, {
      workload: all[0].workload,
      pods: all.filter(({ node }) => nodes.includes(node)).map(({ uid }) => uid),
      skippedNodes: all.map(({ node }) => node).filter((node) => !nodes.includes(node)),
      markedAt: context.ports.clock.now(),
    });
    if (reason === null) context.emit({ type: "reconfigured", what: "proxy", name: proxyName });
    return reason;
  });
}

/** Restarts kube-proxy after its ConfigMap is restored. It need not become ready, because the old endpoint may be gone. */
async function prepareUndo(context: RunContext, steps: readonly RestartProxyStep[]): Promise<PreparedUndo> {
  const records = currentRunView(context).steps;
  const inOrder = steps
    .filter(({ id, after }) => records.get(after)?.intent === true && records.get(id)?.undone !== true)
    .map((step) => ({
      at: step.id,
      async run() {
        await restartProxy(context, step, step.nodes);
        await context.journal.append({ type: "undone", step: step.id, sha256: "restarted" });
      },
    }));
  return { ...(await nothingToUndo()), inOrder };
}
