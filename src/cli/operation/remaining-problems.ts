// Ends a successful run with the problems that remain on the nodes, and the command for them.
import { checkAfterRun } from "../../app/queries/check/check-after-run.ts";
import type { Target } from "../../app/target/target.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { hasChanges } from "../../core/plan/common/steps.ts";
import { remainingProblemLines } from "../../report/text/checks/remaining-text.ts";
import { exitCodes } from "../exit-codes.ts";
import { type NodeOptions, nodeArguments } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";
import { advisesApproval } from "./left-out.ts";

interface RemainingContext {
  readonly target: Target;
  readonly options: NodeOptions & { readonly output: string };
  readonly io: Io;
}

/** Checks the files again after a successful run, and prints what `check` would advise next. Returns whether it has printed anything. */
export async function reportRemainingProblems(
  plan: Plan,
  exitCode: number,
  { target, options, io }: RemainingContext,
): Promise<boolean> {
  const hasSucceeded = hasChanges(plan) && (exitCode === exitCodes.ok || exitCode === exitCodes.attention);
  if (!hasSucceeded || options.output === "json" || io.signal.aborted) return false;
  // That advice is more specific than the one for the findings.
  if (advisesApproval(plan, exitCode, options)) return false;
  const result = await checkAfterRun(target, plan, io.now());
  const lines =
    result === null
      ? []
      : remainingProblemLines(result, nodeArguments(options), io.lang, io.width ?? undefined);
  if (lines.length > 0) io.out(`\n${lines.join("\n")}\n`);
  return lines.length > 0;
}
