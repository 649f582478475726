// Closes an unfinished run without changing any file in use. Used if another program has changed the run's files or one of its
// nodes no longer exists.
import type { NodeName } from "../../core/model/address.ts";
import { isAppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import { stageSteps } from "../../core/plan/common/steps.ts";
import { isOpen } from "../journal/derive-run.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { withLock } from "../lock/with-lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { reportChangedStrategies } from "../steps/processes/changed-strategy.ts";
import { openRun } from "./open-run.ts";
import { createContext, type RunOptions, createEventReporter } from "./run-context.ts";
import { callHooks, cleanUpStopped } from "./step-hooks.ts";

/**
 * Marks an unfinished run as closed without resuming it or rolling it back. Removes its staged files and keeps its backups.
 * The step kinds clean up first. Returns the `nodes` whose staged files were removed.
 * @throws AppError `locked`, `run-not-open`, `run-unknown`, `journal-damaged`
 */
export function closeRun(
  ports: EnginePorts,
  run: RunId,
  { nodes, ...options }: RunOptions & { readonly nodes: readonly NodeName[] },
): Promise<readonly NodeName[]> {
  const tell = createEventReporter(ports, options);
  return withLock(
    ports,
    { what: "runs close", breakLock: options.breakLock ?? false, emit: tell },
    async (lock) => {
      const opened = await openRun(ports, lock, { run, accepts: isOpen, emit: tell });
      const staged = stageSteps(opened.plan).map(({ object }) => parseAddress(object));
      const swept: NodeName[] = [];
      for (const node of nodes) {
        try {
          await ports.store.sweep(
            staged.filter((address) => address.node === node),
            lock.token,
          );
          swept.push(node);
        } catch (error) {
          if (!isAppError(error)) throw error;
        }
      }
      const context = createContext(ports, options, { ...opened, lock });
      await cleanUpStopped(context);
      await reportChangedStrategies(context);
      await callHooks(context, "discardWork");
      await opened.journal.append({ type: "run-ended", outcome: "closed" });
      await updateCopies(context);
      return swept;
    },
  );
}
