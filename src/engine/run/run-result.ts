// The result of a run, resume or rollback, from which the command line derives its message and exit code.
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { StageOutcome } from "../../core/model/plan/stage.ts";
import { foreignText } from "../../core/model/reason.ts";
import type { DownProcess } from "../../core/model/run/rollback-impact.ts";
import type { RunId, RunOutcome } from "../../core/model/run/run-state.ts";
import type { IssuedCertificateInfo } from "../../core/model/run/run.ts";
import { removeStepId } from "../../core/plan/common/steps.ts";
import type { RunView } from "../journal/derive-run.ts";
import { stageOutcomes } from "../stages/outcomes.ts";

/**
 * The result of a run. Its `outcome` is one of:
 * - `succeeded`: all changes are applied and verified (exit 0).
 * - `abandoned`: the run stopped before it changed anything in use (exit 1, or 4 if `error` is `plan-stale`).
 * - `rolled-back`: the state before the run is restored (exit 0 if requested, 1 with an `error`).
 * - `interrupted`: the run is open and needs `resume` or `rollback` (exit 6).
 *
 * Failures before a run exists are thrown instead: `locked` (5), `plan-stale`, `run-unfinished`, `rollback-refused`, ... (4).
 */
export interface RunResult {
  readonly run: RunId;
  readonly outcome: Exclude<RunOutcome, "closed"> | "interrupted";
  readonly issued: readonly IssuedCertificateInfo[];
  /** Addresses (`formatAddress`) of the objects that the run or the rollback changed. */
  readonly changed: readonly string[];
  /** The failure; null if the requested operation succeeded. A `succeeded` run has one if a gate behind its files failed. */
  readonly error: AppError | null;
  readonly rolledBack: boolean;
  /** Objects that others changed meanwhile: an automatic rollback leaves them alone. */
  readonly leftAlone: readonly string[];
  /** Processes that a rollback restarted to load the old certificates; null if it only restored files. */
  readonly restarted: readonly string[] | null;
  /** Processes that are down after a rollback; null if they were not checked. */
  readonly down: readonly DownProcess[] | null;
  /** What the later stages have done; empty after a rollback. */
  readonly stages: readonly StageOutcome[];
  /** The error that prevented abandoning or rolling back the run, which is therefore still open. */
  readonly rollbackError?: AppError;
}

export function buildRunResult(
  view: RunView,
  outcome: RunResult["outcome"],
  details: Partial<
    Pick<RunResult, "error" | "changed" | "leftAlone" | "restarted" | "down" | "rollbackError">
  > = {},
): RunResult {
  return {
    run: view.run,
    outcome,
    issued: [...view.issued.values()],
    changed: details.changed ?? changedObjects(view),
    error: details.error ?? null,
    rolledBack: outcome === "rolled-back",
    leftAlone: details.leftAlone ?? [],
    restarted: details.restarted ?? null,
    down: details.down ?? null,
    stages: view.rollback === null ? stageOutcomes(view) : [],
    ...(details.rollbackError ? { rollbackError: details.rollbackError } : {}),
  };
}

/** Converts any thrown value to an AppError. Only the name of an unknown error is shown, since its message may hold secrets. */
export function asAppError(error: unknown): AppError {
  if (error instanceof AppError) return error;
  // An aborted port throws the abort reason, which is the name of the POSIX signal.
  if (typeof error === "string" && /^SIG[A-Z]+$/.test(error))
    return new AppError("interrupted", { signal: error });
  const reason = error instanceof Error ? error.name : typeof error;
  if (reason === "AbortError") return new AppError("interrupted", { signal: "abort" });
  return new AppError("internal", { reason: foreignText(reason) }, { cause: error });
}

/**
 * Returns a copy of `error` with `second` as its cause. Used when a run fails with `error` and its rollback then fails with
 * `second`.
 */
export function withCause(error: AppError, second: unknown): AppError {
  return new AppError(error.code, error.params, { cause: asAppError(second) });
}

function changedObjects(view: RunView): readonly string[] {
  if (!view.allStaged || view.rollback !== null) return [];
  const written = [...view.staged.values()].filter(
    ({ unchanged, sha256 }) => !unchanged && hasEffect(view, sha256),
  );
  const removed = [...view.images.keys()].filter(
    (object) =>
      !view.staged.has(object) && view.steps.get(removeStepId(parseAddress(object)))?.effect === "absent",
  );
  return [...written.map(({ object }) => object), ...removed];
}

function hasEffect(view: RunView, sha256: string): boolean {
  return [...view.steps.values()].some(({ effect }) => effect === sha256);
}
