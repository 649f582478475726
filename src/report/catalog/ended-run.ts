// Adapts the advice for an error to a run that has ended.
import { type Action, type ActionCode, note } from "./action.ts";

/** The actions that resume, close or roll back the failed run itself. Actions for another run, such as `finish-run`, still apply. */
const needOpenRun: ReadonlySet<ActionCode> = new Set<ActionCode>([
  "resume",
  "resume-in-window",
  "resume-with-api",
  "resume-with-probe",
  "resume-with-fewer",
  "resume-accepts-interruption",
  "resume-without-member",
  "resume-without-waiting",
  "retry-restarts",
  "roll-back-for-member",
  "roll-back-if-down",
  "roll-back-without-window",
  "close-run",
  "close-and-check",
  "close-and-keep",
  "close-if-member-expired",
  "close-without-api",
  "keep-current-content",
  "rotation-retry",
]);

/** Removes the actions that only work while the run is unfinished. */
export function forEndedRun(actions: readonly Action[]): readonly Action[] {
  return actions.flatMap((action) => {
    if (action.code === "resume-when-healthy") return note("restore-etcd-health");
    if (action.code === "restart-protected-pod") return note("relax-budget-first");
    return needOpenRun.has(action.code) ? [] : action;
  });
}
