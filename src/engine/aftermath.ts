// What does not work after a rollback: every process that the plan speaks of, asked once the old files are back.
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

/** An API server that has just been started takes its time. */
const patienceMs = 60_000;

interface Asked extends NodeProcess {
  readonly check: HealthCheck;
  readonly access: EtcdAccess | null;
}

/**
 * Who is expected to be well is waited for, all at once; who cannot be is asked once. null when only files are worked on. A signal ends the
 * waiting, and what is not well by then is told as such.
 */
export async function downAfter(context: RunContext): Promise<readonly DownProcess[] | null> {
  if (!context.ports.live) return null;
  const { outlook } = context.memory;
  const asked = askedOf(context);
  const order = inOrderOfStarts([...new Set(asked.map(({ consumer }) => consumer))]);
  const down = await Promise.all(asked.map((each) => ask(context, each, outlook)));
  return down.flat().toSorted((a, b) => order.indexOf(a.consumer) - order.indexOf(b.consumer));
}

/** Each process once; the proof from what runs names them all. */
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
  // With a certificate that has ended it may answer this tool, which knows its key, and no other client.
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
    // A node that cannot be asked any more is an answer: the rollback itself is through.
    if (isAppError(error)) return wordsOf(error);
    throw error;
  }
}
