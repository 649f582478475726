// Ends a run that was interrupted before it changed anything, so that it does not block the next run.
import { AppError } from "../../core/model/errors.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import { hasTouchedNothing } from "../journal/derive-run.ts";
import { withLock } from "../lock/with-lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { abandon } from "./drive.ts";
import { openRun } from "./open-run.ts";
import { createContext, type RunOptions, createEventReporter } from "./run-context.ts";

/**
 * Ends an interrupted run that has not changed or staged anything, so that it does not block the next run.
 * @throws AppError `locked` if the run is still in progress; `run-unfinished` if it has already made a backup or a change
 */
export async function endUntouched(ports: EnginePorts, run: RunId, options: RunOptions): Promise<void> {
  const { breakLock = false } = options;
  const tell = createEventReporter(ports, options);
  await withLock(ports, { what: "renew", breakLock, emit: tell }, async (lock) => {
    const opened = await openRun(ports, lock, { run, accepts: () => true, emit: tell });
    if (!hasTouchedNothing(opened.view)) throw new AppError("run-unfinished", { run });
    const context = createContext(ports, options, { ...opened, lock });
    const { outcome, error } = await abandon(context, new AppError("interrupted", { signal: "SIGKILL" }));
    if (outcome !== "abandoned" && error) throw error;
    tell({ type: "untouched-ended", run });
  });
}
