// Whether somebody leads again as scheduler and as controller-manager: until then nothing is scheduled and nothing that died is replaced.
//
//   first look ─▶ look again: the same lease, renewed since? ─▶ all: on ─▶ a lease and a half is over: `live-proof-failed`
//
// A restarted process leads once its predecessor's lease is released or has expired, which takes 15 s.
import { AppError } from "../../core/model/errors.ts";
import type { BounceStep, ProveLiveStep } from "../../core/model/live-step.ts";
import { type ReasonOrText, makeReason } from "../../core/model/reason.ts";
import { kindOf } from "../../core/policy/consumers.ts";
import { bounceSteps } from "../../core/plan/steps.ts";
import type { LeaderLease } from "../ports/live.ts";
import type { ProcessInstance } from "../ports/node-processes.ts";
import { checkSignal, liveOf, nodeOf, type RunContext } from "../run-context.ts";
import { adminAccessFor, asAdmin } from "./admin-api.ts";

const pollMs = 500;
/** Beside two leases: an API server that has just come takes its time as well. */
const marginMs = 30_000;

/** Only where this run has restarted one of them; nothing where no API server can be asked. @throws AppError `live-proof-failed`, `interrupted` */
export async function proveLeading(context: RunContext, step: ProveLiveStep): Promise<void> {
  const consumers = [
    ...new Set(
      bounceSteps(context.plan).flatMap(({ consumer }) =>
        kindOf(consumer)?.leads === true ? [consumer] : [],
      ),
    ),
  ];
  const { timer, api } = liveOf(context, step);
  if (consumers.length === 0 || step.api === null || api.leases === undefined) return;
  const first = new Map<string, LeaderLease>();
  const begin = timer.elapsedMs();
  for (;;) {
    const answer = await look(context, step, consumers);
    const leases = "failure" in answer ? [] : answer.leases;
    for (const lease of leases) if (!first.has(lease.consumer)) first.set(lease.consumer, lease);
    const late = leases.filter((lease) => !isRenewed(lease, first.get(lease.consumer)));
    if (!("failure" in answer) && late.length === 0) {
      if (leases.length > 0)
        context.tell({ type: "leading", consumers: leases.map(({ consumer }) => consumer) });
      return;
    }
    checkSignal(context);
    const patienceMs = Math.max(0, ...leases.map(({ durationSeconds }) => durationSeconds * 2000)) + marginMs;
    if (timer.elapsedMs() - begin >= patienceMs) throw notLed(answer, late);
    await timer.sleep(pollMs, context.signal);
  }
}

type Answer = { readonly leases: readonly LeaderLease[] } | { readonly failure: ReasonOrText };

async function look(context: RunContext, step: ProveLiveStep, consumers: readonly string[]): Promise<Answer> {
  const { api } = liveOf(context, step);
  if (step.api === null) return { leases: [] };
  const answer = await asAdmin(
    context,
    step.api,
    async (login) => (await api.leases?.({ ...login, consumers }, context.signal)) ?? { leases: [] },
  );
  return answer ?? { failure: makeReason("{} is not there", step.api.kubeconfig) };
}

/**
 * Releases the lease of the process that `successor` has replaced, as that process would have done had its credentials been valid. A failure
 * is not an error: the lease then expires.
 */
export async function releasePredecessorLease(
  context: RunContext,
  step: BounceStep,
  { startedAt }: ProcessInstance,
): Promise<void> {
  const { consumer, workload } = step;
  if (kindOf(consumer)?.leads !== true || workload !== undefined || startedAt === null) return;
  const access = adminAccessFor(context, step);
  if (access === null) return;
  const { api } = liveOf(context, step);
  const predecessor = { consumer, node: nodeOf(context, step.id), goneBy: startedAt };
  await asAdmin(context, access, async (login) =>
    api.releaseLease?.({ ...login, ...predecessor }, context.signal),
  );
}

/** Times of two machines are never compared: a lease that moves is one that somebody holds. */
function isRenewed({ holder, renewed }: LeaderLease, first: LeaderLease | undefined): boolean {
  return holder !== "" && first !== undefined && renewed !== first.renewed;
}

function notLed(answer: Answer, [first]: readonly LeaderLease[]): AppError<"live-proof-failed"> {
  if ("failure" in answer)
    return new AppError("live-proof-failed", { where: "kube-apiserver", reason: answer.failure });
  const { consumer = "", renewed = "", holder = "" } = first ?? {};
  const reason = `nobody leads: its lease was renewed last at ${renewed} by ${holder}`;
  return new AppError("live-proof-failed", { where: consumer, reason });
}
