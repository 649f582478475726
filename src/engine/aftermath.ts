// Checks the health of every process in the plan after a rollback has restored the old files.
import type { HealthCheck } from "../core/model/live.ts";
import type { EtcdAccess } from "../core/model/live-step.ts";
import type { DownProcess, NodeProcess, Outlook } from "../core/model/outlook.ts";
import { allSteps } from "../core/plan/steps.ts";
import { inOrderOfStarts } from "../core/policy/consumers.ts";
import { isAppError } from "../core/model/errors.ts";
import { wordsOf } from "../core/model/error-reason.ts";
import type { ReasonOrText } from "../core/model/reason.ts";
import type { Live } from "./ports/live.ts";
import { liveOn, nodeOf, type RunContext } from "./run-context.ts";
import { healthShortfall, untilSatisfied } from "./steps/demands.ts";

/** An API server that has just started needs time to become healthy. */
const patienceMs = 60_000;

interface Asked extends NodeProcess {
  readonly check: HealthCheck;
  readonly access: EtcdAccess | null;
}

/**
 * Returns the processes that are down after a rollback; null in a files-only run. Waits in parallel for those that should
 * recover, and checks the others once. An abort ends the wait, and processes that are still unhealthy are reported as down.
 */
export async function downAfter(context: RunContext): Promise<readonly DownProcess[] | null> {
  if (!context.ports.live) return null;
  const { outlook } = context.memory;
  const asked = askedOf(context);
  const order = inOrderOfStarts([...new Set(asked.map(({ consumer }) => consumer))]);
  const down = await Promise.all(asked.map((each) => ask(context, each, outlook)));
  return down.flat().toSorted((a, b) => order.indexOf(a.consumer) - order.indexOf(b.consumer));
}

/** Returns each process once. The `prove-live` steps also list those that are not restarted. */
function askedOf(context: RunContext): readonly Asked[] {
  const all = allSteps(context.plan).flatMap((step): readonly Asked[] => {
    if (step.kind === "bounce") {
      const { consumer, health: check, access } = step;
      return [{ node: nodeOf(context, step.id), consumer, check, access }];
    }
    if (step.kind !== "prove-live") return [];
    const node = nodeOf(context, step.id);
    return step.health.map(({ consumer, check }) => ({ node, consumer, check, access: step.access }));
  });
  return [...new Map(all.map((each) => [`${each.node} ${each.consumer}`, each])).values()];
}

async function ask(
  context: RunContext,
  { node, consumer, check, access }: Asked,
  outlook: Outlook | null,
): Promise<readonly DownProcess[]> {
  const isExpected = (outlook?.dead ?? []).some((each) => each.node === node && each.consumer === consumer);
  const reason = await ailmentOf(context, { node, consumer, check, access }, isExpected);
  // A process with an expired certificate may respond to this tool, which pins its key, but fail for every other client.
  return reason === null && !isExpected ? [] : [{ node, consumer, reason: reason ?? "", isExpected }];
}

async function ailmentOf(
  context: RunContext,
  { node, consumer, check, access }: Asked,
  isExpected: boolean,
): Promise<ReasonOrText | null> {
  try {
    const live = liveOn(context, node);
    const { hurriedProbes: probes = live.probes } = live;
    const looking: Live = isExpected ? { ...live, probes } : live;
    const shortfall = await untilSatisfied(
      looking,
      isExpected ? 0 : patienceMs,
      () => healthShortfall(context, looking, { consumer, check, access }),
      context.signal,
    );
    return shortfall?.reason ?? null;
  } catch (error) {
    // Report an unreachable node instead of throwing: the rollback itself has finished.
    if (isAppError(error)) return wordsOf(error);
    throw error;
  }
}
