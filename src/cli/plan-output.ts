// What a plan prints, and how it is shown, confirmed and applied in one go.
import { encodePlan } from "../core/model/encode-records.ts";
import { applyPlan } from "../app/run/apply.ts";
import type { Session } from "../app/session/session.ts";
import { AppError } from "../core/model/errors.ts";
import type { Notice } from "../core/model/notice.ts";
import type { Plan } from "../core/model/plan.ts";
import { hasWork } from "../core/plan/copies/stage-plan.ts";
import { leftOutOf } from "../core/plan/left-out.ts";
import { hasChanges } from "../core/plan/steps.ts";
import { type CliMessages, cliMessages } from "../report/cli-messages.ts";
import { renderJson, renderYaml } from "../report/data-text.ts";
import { isOneOfSeveral } from "../report/plan-head.ts";
import { renderRunbook } from "../report/plan-runbook.ts";
import { type PlanTextOptions, renderPlan } from "../report/plan-text.ts";
import { shellQuote } from "../report/shell.ts";
import { commandLine } from "./command-line.ts";
import { confirm, confirmClock, confirmReconstructed } from "./confirm.ts";
import { exitCodes } from "./exit-codes.ts";
import { ownWords } from "./habits.ts";
import type { Io } from "./io.ts";
import { writeLeftOut } from "./left-out.ts";
import { type NodeOptions, type RenewOptions, nodeArguments } from "./options.ts";
import { keptAt, type RunCommandOptions, reportRun, watched } from "./run-output.ts";
import { withoutRun } from "../report/advice/stages.ts";
import { reportStages } from "./stage-output.ts";
import { writeOut } from "./write-out.ts";
import type { KeysAhead } from "../app/plan/keys-ahead.ts";
import { programName } from "../report/program-name.ts";
import type { NextStep } from "../core/model/next-step.ts";

export interface PlanOptions extends RenewOptions {
  readonly out?: string;
  readonly runbook?: boolean;
  readonly script?: boolean;
  readonly detailedExitcode?: boolean;
  readonly signed?: string;
  readonly output: string;
}

/** How a plan is shown. */
type ShownOptions = NodeOptions & Pick<PlanOptions, "out" | "runbook" | "detailedExitcode" | "output">;

interface Told<T> {
  readonly options: T;
  readonly io: Io;
  readonly session: Session;
  /** The next step for the facts of the plan. */
  readonly step?: NextStep;
}

/** The answer of `plan`, and its exit code. */
export function tellPlan(plan: Plan, told: Told<ShownOptions>): number {
  const { options, io } = told;
  refuseText(plan, options.output);
  io.out(planAs(plan, told));
  if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
  if (options.out !== undefined) savePlan(plan, options.out, { options, io });
  return planExitCode(plan, options);
}

/** The plan of a script or a runbook has its work in the API only as a preview. */
export function planExitCode(
  plan: Plan,
  { detailedExitcode }: Pick<PlanOptions, "detailedExitcode">,
): number {
  const isDue = hasChanges(plan) || plan.preview?.some(hasWork) === true;
  return detailedExitcode === true && isDue ? exitCodes.attention : exitCodes.ok;
}

function planAs(plan: Plan, told: Told<ShownOptions>): string {
  const { options, io, session } = told;
  if (options.runbook === true)
    return renderRunbook(plan, {
      lang: io.lang,
      stateDirectory: session.stateDirectory,
      again: nodeArguments(options),
    });
  if (options.output === "json") return renderJson(encodePlan(plan));
  if (options.output === "yaml") return renderYaml(encodePlan(plan));
  return planText(
    plan,
    told,
    options.out === undefined ? { next: doneBy(io.words), ...(told.step && { step: told.step }) } : {},
  );
}

/** The same words, for the command that does it. */
function doneBy(words: readonly string[]): string {
  const isOfPlan = /^--(?:dry-run|runbook|detailed-exitcode)(?:=|$)/;
  const kept = ownWords(words)
    .filter((word) => !isOfPlan.test(word))
    .map((word) => (word === "plan" ? "renew" : word));
  return `${programName()} ${kept.map(shellQuote).join(" ")}`;
}

function planText(
  plan: Plan,
  { options, io, session }: Told<NodeOptions>,
  how: Pick<PlanTextOptions, "next" | "step" | "isAsked">,
): string {
  return renderPlan(plan, {
    ...how,
    ...(io.width === null ? {} : { width: io.width }),
    lang: io.lang,
    color: io.hasColor,
    ...keptAt(session),
    again: nodeArguments(options),
  });
}

/** For people the error says it all; data is printed whole before it. */
function refuseText(plan: Plan, output: string): void {
  if (output !== "table" || plan.refusals.length === 0) return;
  throw new AppError("refused", { refusals: plan.refusals });
}

function savePlan(
  plan: Plan,
  path: string,
  { options, io }: { readonly options: NodeOptions; readonly io: Io },
): void {
  const words = cliMessages(io.lang);
  writeOut(path, `${JSON.stringify(encodePlan(plan), null, 2)}\n`);
  io.err(`${words.planSaved(path, plan.digest)}\n`);
  io.err(
    `${words.applySaved(commandLine(["apply", path, "--approved", plan.digest], nodeArguments(options)))}\n`,
  );
}

type Applied = Told<RunCommandOptions & NodeOptions & { readonly output: string }> & {
  readonly command: string;
};

/** Shows the plan, asks, does it and tells what came of it; the exit code. Nothing is asked when nothing is due. */
export async function showAndApply(plan: Plan, applied: Applied, maker?: KeysAhead): Promise<number> {
  const { options, io, session, command } = applied;
  const words = cliMessages(io.lang);
  const isYes = options.yes === true;
  if (options.output !== "json")
    io.out(planText(plan, applied, { isAsked: !isYes && io.isInteractive && hasChanges(plan) }));
  writeLeftOut(plan, { options, io });
  if (!hasChanges(plan)) {
    const nothing = { type: "nothing-to-do", digest: plan.digest };
    io.out(options.output === "json" ? `${JSON.stringify(nothing)}\n` : `${nothingWords(plan, words)}\n`);
    return reportStages((plan.preview ?? []).map(withoutRun), { options, io, isListed: true });
  }
  // As data the plan is not shown; a saved one can be read where it lies.
  const look = options.output === "json" && command === "renew" ? { look: "plan" } : {};
  const asked = { isYes, command, io, ...look, isOneOfSeveral: isOneOfSeveral(plan) };
  await confirmClock(plan, asked);
  await confirmReconstructed(plan, asked);
  await confirm(words.ask.apply, asked);
  const result = await watched({ options, io, session }, (how) =>
    applyPlan(session, plan, { ...how, maker }),
  );
  return reportRun(result, { plan, options: atRoot(options, session), io });
}

/** What to type afterwards names the same tree from any folder. */
export function atRoot<T extends NodeOptions>(options: T, { cluster, places }: Session): T {
  const [place] = places;
  return cluster === null && place ? { ...options, root: place.root } : options;
}

function nothingWords(plan: Plan, words: CliMessages): string {
  const tells = (code: Notice["code"]): boolean => plan.notices.some((notice) => notice.code === code);
  if (tells("answer-awaited") || tells("answer-none")) return words.signedMissing;
  if (tells("answer-unmatched")) return words.signedNothing;
  const missed = leftOutOf(plan).length;
  const hasEnded = plan.notices.some((notice) => notice.code === "authority-due" && notice.hasEnded);
  if (missed === 0 && hasEnded) return words.nothingUnderAuthority;
  return missed > 0 ? words.nothingPossible(missed) : words.nothingToDo;
}
