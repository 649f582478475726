// Opens an existing run in order to resume it or roll it back.
import { AppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import type { RunView } from "../journal/derive-run.ts";
import { openJournal } from "../journal/journal.ts";
import type { Journal } from "../journal/journal.ts";
import { readRunDetails } from "../journal/runs.ts";
import type { Lock } from "../lock/lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { checkSteps } from "./check-plan.ts";
import type { RunEvent } from "./events.ts";

export interface OpenedRun {
  readonly run: RunId;
  readonly plan: Plan;
  readonly view: RunView;
  readonly journal: Journal;
}

/**
 * Opens a run. If a node has a newer copy of the run's journal, first replaces the local journal with that copy.
 * @throws AppError `run-unknown`, `run-not-open` if `accepts` returns false, `journal-damaged`, `plan-invalid`
 */
export async function openRun(
  ports: EnginePorts,
  lock: Lock,
  {
    run,
    accepts,
    emit: tell,
  }: {
    readonly run: RunId;
    readonly accepts: (view: RunView) => boolean;
    readonly emit: (event: RunEvent) => void;
  },
): Promise<OpenedRun> {
  const adopted = await ports.copies?.adopt(run, { at: ports.clock.now(), token: lock.token });
  if (adopted) {
    const { from, begunBy, hasSnapshot } = adopted;
    tell({ type: "run-adopted", run, from, host: begunBy.host, hasSnapshot });
  }
  const { view, plan } = await readRunDetails(ports.state, run);
  if (!accepts(view)) throw new AppError("run-not-open", { run, state: view.state });
  checkSteps(plan);
  return { run, plan, view, journal: await openJournal(ports, run, lock) };
}
