// Paces the kubelet restarts of a multi-node run or rollback, so that Services keep an endpoint and disruption budgets hold.
//
// Batches are chosen from fresh data, so a plan does not depend on where pods run. Each batch ends by waiting for its pods, which
// also protects the next phase and the next run. The recovery from an outage is not paced.
import { chooseKubeletBatch, listUnprotected } from "../../../core/checks/restart/kubelet-batches.ts";
import type { NodeName } from "../../../core/model/address.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { memoize } from "../../../core/model/memoize.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { JournalEntry } from "../../../core/model/run/run.ts";
import { listNodeSteps } from "../../../core/plan/common/steps.ts";
import { checkSignal, livePortsForNode, type RunContext } from "../run-context.ts";
import { createAvailabilityReader, listPlanApis } from "./availability-reader.ts";
import { awaitPods, observeKubelets, type PodWatch } from "./await-pods.ts";

/** A node is out of service if one of these has expired, even if the API still reports it as Ready. */
const vitalCertificates = new Set(["kubelet-client", "apiserver", "apiserver-etcd-client"]);

interface Pacing extends PodWatch {
  /** The nodes whose kubelet restart is paced, by the ID of that step. */
  readonly kubelets: ReadonlyMap<string, NodeName>;
}

/**
 * Calls `action` with consecutive subsets of `nodes`, and waits for the pods of the kubelets that each call has restarted.
 * @param mayRestart returns false for a node whose kubelet `action` does not restart
 */
export async function inKubeletBatches(
  context: RunContext,
  nodes: readonly NodeName[],
  action: (batch: readonly NodeName[]) => Promise<void>,
  mayRestart: (node: NodeName) => boolean = () => true,
): Promise<void> {
  const pacing = await preparePacing(context);
  if (pacing === null) return action(nodes);
  const paced = new Set(pacing.kubelets.values());
  let left = nodes;
  while (left.length > 0) {
    const restarting = left.filter((node) => paced.has(node) && mayRestart(node));
    const before = restarting.length === 0 ? null : await pacing.read(restarting, "groups");
    if (before === null) return action(left);
    checkSignal(context);
    const batch = chooseKubeletBatch(left, before);
    const known = { ...before, nodes: before.nodes.filter(({ node }) => batch.includes(node)) };
    for (const warning of known.nodes.flatMap((node) => listUnprotected(node, known.groups)))
      context.emit({ type: "availability-warning", warning });
    const previous = await observeKubelets(context, known);
    await action(batch);
    await awaitPods(context, pacing, known, previous);
    left = left.filter((node) => !batch.includes(node));
  }
}

/** Waits once for the pods of an interrupted attempt. Returns null if no restart is paced. */
export const preparePacing = memoize(startPacing);

async function startPacing(context: RunContext): Promise<Pacing | null> {
  const { plan, ports } = context;
  if ((plan.nodes?.order !== "rolling" && !context.memory.isOutageOver) || ports.live === undefined)
    return null;
  const steps = listNodeSteps(plan);
  const down = new Set(
    steps.flatMap(({ node, step }) => {
      if ((step.kind !== "issue" && step.kind !== "install") || !vitalCertificates.has(step.name)) return [];
      return step.old !== null && isExpired(step.old, ports.clock.now()) ? node : [];
    }),
  );
  const kubelets = new Map(
    steps.flatMap(({ node, step }) =>
      step.kind === "bounce" && step.consumer === "kubelet" && !down.has(node)
        ? [[step.id, node] as const]
        : [],
    ),
  );
  const apis = listPlanApis(plan).filter(({ node }) => !down.has(node));
  if (apis[0] === undefined || kubelets.size === 0) return null;
  const { timer } = livePortsForNode(context, apis[0].node);
  const pacing = { kubelets, timer, read: createAvailabilityReader(context, apis, timer) };
  await awaitInterruptedBatch(context, pacing);
  return pacing;
}

/** Waits for the pods of the last batch in the journal, because an earlier attempt may have stopped before they recovered. */
async function awaitInterruptedBatch(context: RunContext, pacing: Pacing): Promise<void> {
  const entries = context.journal.entries();
  const open = entries.slice(entries.findLastIndex(({ body }) => body.type === "run-ended") + 1);
  const nodes = listRestarted(pacing, open).slice(0, context.plan.nodes?.workers?.batch ?? 1);
  const known = nodes.length === 0 ? null : await pacing.read(nodes, "groups");
  if (known !== null) await awaitPods(context, pacing, known, null);
}

/** Returns the nodes whose kubelet restart begins in `entries`, the latest first. */
function listRestarted({ kubelets }: Pacing, entries: readonly JournalEntry[]): readonly NodeName[] {
  const nodes = entries.flatMap(({ body }) =>
    body.type === "bounce-begun" || body.type === "undo-intent" ? (kubelets.get(body.step) ?? []) : [],
  );
  return distinct(nodes.toReversed());
}
