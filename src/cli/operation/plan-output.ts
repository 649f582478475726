// Prints and saves plans, and runs the sequence of showing, confirming and applying one.
import type { ApplyOptions } from "../../app/operations/run/apply.ts";
import { applySinglePlan } from "../../app/operations/single-plan.ts";
import type { Target } from "../../app/target/target.ts";
import type { NextStep } from "../../core/model/checks/next-step.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Notice } from "../../core/model/plan/notice.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { encodePlan } from "../../core/model/run/encode-records.ts";
import { hasChanges } from "../../core/plan/common/steps.ts";
import { hasWork, hasDueCertificates } from "../../core/plan/copies/stage-plan.ts";
import { findSkippedCertificates } from "../../core/plan/renew/skipped-certificates.ts";
import { withoutRun } from "../../report/catalog/stages/advice.ts";
import { type CliMessages, cliMessages } from "../../report/cli-messages.ts";
import { flags } from "../../report/flags.ts";
import { renderJson, renderYaml } from "../../report/json/data-text.ts";
import { programName } from "../../report/program-name.ts";
import { renderRunbook } from "../../report/runbook/plan-runbook.ts";
import { shellQuote } from "../../report/shell.ts";
import { operationText } from "../../report/text/plans/operation-text.ts";
import { coversOneOfSeveralMembers } from "../../report/text/plans/plan-summary.ts";
import type { PlanTextOptions } from "../../report/text/plans/plan-text.ts";
import { exitCodes } from "../exit-codes.ts";
import { commandLine } from "../options/command-line.ts";
import { translateKubeadmArgs } from "../options/kubeadm-syntax.ts";
import { type NodeOptions, type RenewOptions, nodeArguments } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";
import { writeOut } from "../terminal/write-out.ts";
import { withChosenOptions } from "./chosen-options.ts";
import { confirm, confirmClock, confirmReconstructed } from "./confirm.ts";
import { writeLeftOut } from "./left-out.ts";
import type { PrintNext } from "./next-step-last.ts";
import { runDirectories, type RunCommandOptions, reportRun, runWithProgress } from "./run-output.ts";
import { reportStages } from "./stage-output.ts";

export interface PlanOptions extends RenewOptions {
  readonly out?: string;
  readonly runbook?: boolean;
  readonly script?: boolean;
  readonly verbose?: boolean;
  readonly detailedExitcode?: boolean;
  readonly signed?: string;
  readonly output: string;
}

/** The options that control how a plan is printed. */
type ShownOptions = NodeOptions &
  Pick<PlanOptions, "out" | "runbook" | "detailedExitcode" | "output" | "verbose">;

interface PlanOutputContext<T> {
  readonly options: T;
  readonly io: Io;
  readonly target: Target;
  /** The recommended next step, derived from the same data as the plan. */
  readonly step?: NextStep;
}

/** Prints a plan, saves it if `--out` is given, and returns the exit code. @throws AppError `refused` if the plan has refusals */
export function printPlan(plan: Plan, context: PlanOutputContext<ShownOptions>): number {
  const { options, io } = context;
  refuseText(plan, options.output);
  io.out(planAs(plan, context));
  if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
  if (options.out !== undefined) savePlan(plan, options.out, { options, io });
  return planExitCode(plan, options);
}

/**
 * Returns the exit code of the `plan` command. With `--detailed-exitcode`, the code reports whether there are changes. Updates to
 * Kubernetes API objects and workload restarts count as changes even if the plan only previews them.
 */
export function planExitCode(
  plan: Plan,
  { detailedExitcode }: Pick<PlanOptions, "detailedExitcode">,
): number {
  const isDue = hasChanges(plan) || plan.preview?.some(hasWork) === true;
  return detailedExitcode === true && isDue ? exitCodes.attention : exitCodes.ok;
}

function planAs(plan: Plan, context: PlanOutputContext<ShownOptions>): string {
  const { options, io, target } = context;
  if (options.runbook === true)
    return renderRunbook(plan, {
      lang: io.lang,
      stateDirectory: target.stateDirectory,
      targetArgs: nodeArguments(options),
    });
  if (options.output === "json") return renderJson(encodePlan(plan));
  if (options.output === "yaml") return renderYaml(encodePlan(plan));
  return planText(
    plan,
    context,
    options.out === undefined
      ? {
          next: toRunCommand(io.args, operationText(plan, io.lang).verb),
          ...(context.step && { step: withChosenOptions(context.step, options) }),
        }
      : {},
  );
}

/** Converts the arguments of a `plan` or dry run into the command that performs it. */
function toRunCommand(args: readonly string[], verb: string): string {
  const isOfPlan = /^--(?:dry-run|runbook|detailed-exitcode)(?:=|$)/;
  const kept = translateKubeadmArgs(args)
    .filter((word) => !isOfPlan.test(word))
    .flatMap((word) => (word === "plan" ? verb.split(" ") : word));
  return `${programName()} ${kept.map(shellQuote).join(" ")}`;
}

export function planText(
  plan: Plan,
  { options, io, target }: PlanOutputContext<NodeOptions & Pick<PlanOptions, "verbose">>,
  textOptions: Pick<PlanTextOptions, "next" | "step" | "isAsked">,
): string {
  const isVerbose = options.verbose === true;
  const layout = {
    ...textOptions,
    ...(io.width === null ? {} : { width: io.width }),
    lang: io.lang,
    color: io.hasColor,
  };
  return operationText(plan, io.lang).plan({
    ...layout,
    isVerbose,
    ...runDirectories(target),
    targetArgs: nodeArguments(options),
  });
}

/** Throws a plan's refusals before any text output. JSON and YAML output is printed in full before the error. */
function refuseText(plan: Plan, output: string): void {
  if (output !== "table" || plan.refusals.length === 0) return;
  throw new AppError("refused", { refusals: plan.refusals });
}

function savePlan(
  plan: Plan,
  path: string,
  { options, io }: { readonly options: NodeOptions; readonly io: Io },
): void {
  const messages = cliMessages(io.lang);
  writeOut(path, `${JSON.stringify(encodePlan(plan), null, 2)}\n`);
  io.err(`${messages.planSaved(path, plan.digest)}\n`);
  const args = ["apply", path, flags.approved, plan.digest, ...operationText(plan, io.lang).applyOptions];
  io.err(`${messages.applySaved(commandLine(args, nodeArguments(options)))}\n`);
}

type ApplyContext = PlanOutputContext<RunCommandOptions & NodeOptions & { readonly output: string }> & {
  readonly command: string;
  readonly printNext: PrintNext;
};

/** Prints the plan, prompts for confirmation if it has changes, applies it and reports the result. Returns the exit code. */
export async function showAndApply(
  plan: Plan,
  applied: ApplyContext,
  prepared: Pick<ApplyOptions, "keyGenerator" | "recent"> = {},
): Promise<number> {
  const { options, io, target, command, printNext } = applied;
  const messages = cliMessages(io.lang);
  const isYes = options.yes === true;
  if (options.output !== "json")
    io.out(planText(plan, applied, { isAsked: !isYes && io.isInteractive && hasChanges(plan) }));
  writeLeftOut(plan, { options, io });
  if (!hasChanges(plan)) {
    const nothing = { type: "nothing-to-do", digest: plan.digest };
    io.out(options.output === "json" ? `${JSON.stringify(nothing)}\n` : `${nothingWords(plan, messages)}\n`);
    return reportStages((plan.preview ?? []).map(withoutRun), { options, io, isListed: true, printNext });
  }
  // With -o json the plan is not printed, so suggest `plan` as the preview command. A saved plan can be read from its file.
  const previewOption = options.output === "json" && command === "renew" ? { look: "plan" } : {};
  const confirmOptions = {
    isYes,
    command,
    io,
    ...previewOption,
    isOneOfSeveral: coversOneOfSeveralMembers(plan),
  };
  const approve = async (): Promise<void> => {
    await confirmClock(plan, confirmOptions);
    await confirmReconstructed(plan, confirmOptions);
    await confirm(messages.ask.apply, confirmOptions);
  };
  const result = await runWithProgress(
    { options, io, target, label: operationText(plan, io.lang).verb },
    (own, pause) =>
      applySinglePlan(target, plan, {
        run: { ...own, ...prepared },
        approve: () => pause(approve),
      }),
  );
  return reportRun(result, { plan, options: withAbsoluteRoot(options, target), io, printNext, target });
}

/** Returns the options with an absolute `root`, so that suggested commands work from any directory. */
export function withAbsoluteRoot<T extends NodeOptions>(options: T, { kind, places }: Target): T {
  const [place] = places;
  return kind !== "cluster" && place ? { ...options, root: place.root } : options;
}

function nothingWords(plan: Plan, messages: CliMessages): string {
  const hasNotice = (code: Notice["code"]): boolean => plan.notices.some((notice) => notice.code === code);
  if (hasNotice("answer-awaited") || hasNotice("answer-none")) return messages.signedMissing;
  if (hasNotice("answer-unmatched")) return messages.signedNothing;
  const missed = findSkippedCertificates(plan).length;
  const hasEnded = plan.notices.some((notice) => notice.code === "authority-due" && notice.hasEnded);
  if (missed === 0 && hasEnded) return messages.nothingUnderAuthority;
  if (missed === 0 && plan.preview?.some(hasDueCertificates) === true) return messages.nothingButApi;
  return missed > 0 ? messages.nothingPossible(missed) : messages.nothingToDo;
}
