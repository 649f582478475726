// Step kind `snapshot`: etcd's data saved into the run's folder before anything is written, and read back.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { SnapshotStep } from "../../core/model/live-step.ts";
import type { MemberReading } from "../../core/model/quorum.ts";
import type { Snapshot } from "../../core/model/run.ts";
import { wordsOf } from "../../core/model/error-reason.ts";
import { isExpired } from "../../core/model/validity.ts";
import { isAuthorityStep, issueSteps } from "../../core/plan/steps.ts";
import { isEtcdDenial } from "../etcd-denial.ts";
import { withEtcd } from "../etcd-target.ts";
import { runFolder } from "../journal.ts";
import { type Live, type Saved } from "../ports/live.ts";
import { membersOf, readMembers } from "../members.ts";
import { checkSignal, liveOf, liveOn, eventNode, nodeOf, type RunContext } from "../run-context.ts";
import { nothingToUndo, type StepHandler } from "./step-handler.ts";

const copyAttempts = 5;
const copyPauseMs = 300;

export const snapshot: StepHandler<SnapshotStep> = {
  changesLive: false,
  apply: saveAll,
  // Behind `all-staged` it was taken, or the run would not have come so far.
  recover: async () => {},
  prepareUndo: nothingToUndo,
};

async function saveAll(context: RunContext, steps: readonly SnapshotStep[]): Promise<void> {
  const { ports, journal, tell } = context;
  for (const step of steps) {
    checkSignal(context);
    await ports.failpoints.hit("run.before-snapshot");
    const saved = await save(context, await sourceOf(context, step));
    await journal.append({ type: "snapshot", step: step.id, snapshot: saved });
    tell({ type: "snapshot-taken", snapshot: saved, ...eventNode(context, step.id) });
    tell({ type: "step-done", phase: "snapshot", step, changed: true });
    await ports.failpoints.hit("run.after-snapshot");
  }
}

interface Source {
  readonly live: Live;
  readonly step: SnapshotStep;
  /** Whether the member of a cluster has just been asked and has said nothing. */
  readonly isSilent: boolean;
}

/**
 * Any member's data is the cluster's: when the one of the plan does not answer and another does, that one is asked. It may be the very node
 * that is to be mended, with others that are well and have nothing to do.
 */
async function sourceOf(context: RunContext, step: SnapshotStep): Promise<Source> {
  const readings = await readMembers(context);
  const own = readings.find(({ node }) => node === nodeOf(context, step.id))?.answer;
  const isWell = (answer: MemberReading["answer"]): boolean =>
    !("unreachable" in answer) && answer.readFailure === null;
  const well = readings.find(({ answer }) => isWell(answer));
  const other = membersOf(context).find(({ node }) => node === well?.node);
  if (other === undefined || (own !== undefined && isWell(own)))
    return { live: liveOf(context, step), step, isSilent: own !== undefined && "unreachable" in own };
  return {
    live: liveOn(context, other.node),
    step: { ...step, access: other.access, dataDirectory: null },
    isSilent: false,
  };
}

/** A member that answers gives a snapshot; the files of one that is stopped are copied; anything in between stops the run. */
async function save(context: RunContext, { live, step, isSilent }: Source): Promise<Snapshot> {
  const { ports, run, signal } = context;
  const at = (name: string): string => `${ports.state.path}/${runFolder(run)}/${name}`;
  // Without a quorum a member that was started neither serves nor applies anything: its files can be copied.
  const isIdle = context.plan.nodes?.order === "outage" && isSilent;
  if (isIdle && step.dataDirectory !== null)
    return described("cold-copy", "etcd-data", await copyFiles(context, live, step.dataDirectory));
  try {
    // The folder is there: plan.json lies in it.
    const saved = await withEtcd(context, step.access, (target) =>
      live.etcd.snapshot(target, at("etcd-snapshot.db"), signal),
    );
    return described("snapshot", "etcd-snapshot.db", saved);
  } catch (error) {
    if (!isAppError(error)) throw error;
    if (isEtcdDenial(error)) {
      const reason = "etcd has authentication enabled and allows snapshots only to the root role";
      throw new AppError("snapshot-failed", { step: step.id, reason }, { cause: error });
    }
    const { instances } = await live.processes.look("etcd", signal ? { signal } : {});
    const isRunning = instances.some(({ state }) => state === "running");
    if ((isRunning && !hasExpiredCa(context, step)) || step.dataDirectory === null)
      throw new AppError(
        "snapshot-failed",
        { step: step.id, reason: wordsOf(error), ...(isAlone(context, isRunning) ? { isAlone: true } : {}) },
        { cause: error },
      );
  }
  return described("cold-copy", "etcd-data", await copyFiles(context, live, step.dataDirectory));
}

/** Such a member accepts no new client until it is restarted with the renewed CA, so only its files can be saved. */
function hasExpiredCa({ plan, ports }: RunContext, { access }: SnapshotStep): boolean {
  return issueSteps(plan).some(
    (step) =>
      isAuthorityStep(step) &&
      step.authorityCertificate === access.authorityCertificate &&
      step.old !== null &&
      isExpired(step.old, ports.clock.now()),
  );
}

/** A member that runs and does not answer may wait for others, which a plan of one node does not know. */
function isAlone({ plan }: RunContext, isRunning: boolean): boolean {
  return isRunning && plan.nodes === undefined;
}

/** A member that looks for a leader writes a line now and then: a copy that differs is taken again. */
async function copyFiles(context: RunContext, live: Live, dataDirectory: string): Promise<Saved> {
  const { ports, run, signal } = context;
  const folder = `${ports.state.path}/${runFolder(run)}/etcd-data`;
  for (let attempt = 1; ; attempt++) {
    try {
      return await live.etcd.coldCopy(dataDirectory, folder, signal);
    } catch (error) {
      if (!isAppError(error, "snapshot-failed") || attempt === copyAttempts) throw error;
      await live.timer.sleep(copyPauseMs, signal);
    }
  }
}

function described(form: Snapshot["form"], file: string, saved: Saved): Snapshot {
  return { form, file, ...saved };
}
