// Rolls back `bounce` steps.
import { AppError, type ErrorParams } from "../../core/model/errors.ts";
import type { BounceStep } from "../../core/model/live-step.ts";
import { isExpired } from "../../core/model/validity.ts";
import { wordsOf } from "../../core/model/error-reason.ts";
import { installSteps, issueSteps, swapSteps } from "../../core/plan/steps.ts";
import { noSuccessor } from "../derive-run.ts";
import type { Live } from "../ports/live.ts";
import type { ProcessInstance } from "../ports/node-processes.ts";
import { isOfProcess, supervisorOf } from "../process-errors.ts";
import { guardQuorum } from "../quorum-guard.ts";
import { checkSignal, liveOf, nodeOf, type RunContext, viewOf } from "../run-context.ts";
import { touchedNodes } from "../touched-nodes.ts";
import { backOffHelp } from "./back-off.ts";
import { changeLife, isPodGone, letGo, tellProcess } from "./change-life.ts";
import { servedShortfall, type Shortfall, untilSatisfied } from "./demands.ts";
import type { PreparedUndo } from "./step-handler.ts";

/**
 * Prepares to restart processes again once the old files are restored. Their health is not checked: the old certificates may have
 * expired, and the operator was warned. A run that wrote nothing restarts nothing. A process that does not come back does not
 * stop the others; all failures are reported at the end.
 */
export async function prepareRebounce(
  context: RunContext,
  steps: readonly BounceStep[],
): Promise<PreparedUndo> {
  const view = viewOf(context);
  const wrote = swapSteps(context.plan).some(({ id }) => view.steps.get(id)?.intent === true);
  const touched = await touchedNodes(context, view);
  // Restoring the files clears this from the view.
  const reloaded = new Set(steps.filter(({ id }) => view.steps.get(id)?.effect === "reloaded"));
  const begun = steps.filter((step) => {
    const record = view.steps.get(step.id);
    if (record?.undone === true) return false;
    return (
      touched.has(nodeOf(context, step.id)) ||
      (wrote && (reloaded.has(step) || (record?.instances ?? null) !== null))
    );
  });
  return {
    restored: [],
    leftAlone: [],
    run: async () => {},
    afterwards: async () => {
      // Restart the kubelet last: it may fail to start with expired certificates, and no static pod starts without it.
      const failures: RestartFailure[] = [];
      const rank = ({ consumer }: BounceStep): number => (consumer === "kubelet" ? 1 : 0);
      context.memory.beforeKubelet.clear();
      for (const step of begun.toReversed().toSorted((one, other) => rank(one) - rank(other))) {
        checkSignal(context);
        if (reloaded.has(step) && (await reloadsPreviousFiles(context, step))) continue;
        failures.push(...(await tryRebounce(context, step)));
      }
      if (failures.length > 0) throw new AppError("rebounce-failed", { failures });
    },
    discard: async () => {},
  };
}

/**
 * Waits for a process that loaded its new files without a restart to load the restored ones too. Returns false if it needs a
 * restart. An API server before 1.23 takes up to a minute.
 */
async function reloadsPreviousFiles(context: RunContext, step: BounceStep): Promise<boolean> {
  // A process that still serves a valid certificate is not made to load an expired one.
  if (context.ports.live === undefined || isHopeless(context, step) || restoresExpired(context, step))
    return true;
  const live = liveOf(context, step);
  const findRenewed = async (): Promise<Shortfall | null> => {
    for (const demand of step.demands.filter(({ slot }) => slot !== null))
      if ((await servedShortfall(context, live, demand)) === null)
        return { what: "served", where: demand.id, reason: "" };
    return null;
  };
  if ((await findRenewed()) === null) return true;
  tellProcess(context, step, "reloading");
  const renewed = await untilSatisfied(live, step.reloadSeconds * 1000, findRenewed, context.signal);
  checkSignal(context);
  return renewed === null;
}

function restoresExpired({ plan, ports }: RunContext, { demands }: BounceStep): boolean {
  return [...issueSteps(plan), ...installSteps(plan)].some(
    ({ slot, old }) =>
      demands.some((demand) => demand.slot === slot) && (old === null || isExpired(old, ports.clock.now())),
  );
}

type RestartFailure = ErrorParams["rebounce-failed"]["failures"][number];

/**
 * Restarts a process and returns its failure, if any. A failure is not returned if the process cannot work with its old files or
 * already failed in an earlier attempt. It then no longer keeps the rollback open, and the final health check reports it as down.
 */
async function tryRebounce(context: RunContext, step: BounceStep): Promise<readonly RestartFailure[]> {
  const { undoIntent = false, failed = null } = viewOf(context).steps.get(step.id) ?? {};
  const isLastTry = isHopeless(context, step) || (undoIntent && failed !== null);
  try {
    await rebounce(context, step);
    return [];
  } catch (error) {
    if (!isOfProcess(error)) throw error;
    const { id, consumer } = step;
    await context.journal.append({ type: "failed", step: id, code: error.code, detail: error.message });
    context.tell({
      type: "step-failed",
      step: id,
      code: error.code,
      ...(isLastTry && { staysDown: consumer }),
    });
    if (!isLastTry)
      return [{ consumer, reason: wordsOf(error), ...(await supervisorOf(liveOf(context, step), step)) }];
    await context.journal.append({ type: "undone", step: id, sha256: noSuccessor });
    return [];
  }
}

/** Returns true if the process cannot work with the restored files. */
function isHopeless(context: RunContext, { id, consumer }: BounceStep): boolean {
  const node = nodeOf(context, id);
  const dead = context.memory.outlook?.dead ?? [];
  return dead.some((each) => each.node === node && each.consumer === consumer);
}

async function rebounce(context: RunContext, step: BounceStep): Promise<void> {
  const { journal, ports, lock } = context;
  // Without a running node (`--root` without `--probe`), only files are restored.
  if (ports.live === undefined) return;
  const live = liveOf(context, step);
  const node = nodeOf(context, step.id);
  await live.processes.restore();
  await journal.append({ type: "undo-intent", step: step.id });
  await ports.failpoints.hit("rollback.before-rebounce");
  if (await isPodGone(live, step)) {
    await journal.append({ type: "undone", step: step.id, sha256: noSuccessor });
    return;
  }
  const { instances } = await live.processes.look(step.consumer);
  const { original = null } = viewOf(context).steps.get(step.id) ?? {};
  const survivor = instances.find(({ id, state }) => state === "running" && original?.includes(id) === true);
  if (survivor && step.when === "always" && original !== null) {
    // The restart was recorded but never happened, so the running instance has only loaded the old files.
    await journal.append({ type: "undone", step: step.id, sha256: survivor.id });
    return;
  }
  const isUp = instances.some(({ state }) => state === "running");
  if (step.consumer === "etcd" && isUp) await guardQuorum(context, step, node);
  await lock.fence(node);
  tellProcess(context, step, isUp ? "stopping" : "down");
  const successor = await nextLife(context, live, { step, instances });
  await ports.failpoints.hit("rollback.after-rebounce");
  await journal.append({ type: "undone", step: step.id, sha256: successor?.id ?? noSuccessor });
  if (successor) tellProcess(context, step, "returned");
}

/** Restarts the process. Returns undefined only if it cannot work with its files and does not come back promptly. */
function nextLife(
  context: RunContext,
  live: Live,
  { step, instances }: { readonly step: BounceStep; readonly instances: readonly ProcessInstance[] },
): Promise<ProcessInstance | undefined> {
  const life = {
    step,
    before: instances.map((instance) => instance.id),
    instances,
  };
  return isHopeless(context, step)
    ? letGo(context, live, life)
    : changeLife(context, live, { ...life, help: backOffHelp(context, live, step) });
}
