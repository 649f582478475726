// `perennial plan`, `renew` and `apply`.
import { type Renewal, type RenewalTerminal, renewTarget } from "../../../app/operations/renew/renew.ts";
import {
  type PlannedRenewal,
  type RenewalRequest,
  planRenewal,
} from "../../../app/operations/renew/renewal.ts";
import { type PlanReview, renewUnattended } from "../../../app/operations/renew/unattended.ts";
import { refuseWhileOpen, dryRunPlan } from "../../../app/operations/run/apply.ts";
import { readInputFile } from "../../../app/read-input-file.ts";
import type { Target } from "../../../app/target/target.ts";
import { tryParseRepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import { planCapabilities } from "../../../core/model/cluster/profile-ref.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Plan, RenewRequest } from "../../../core/model/plan/plan.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import { parsePlan } from "../../../core/plan/common/parse-plan.ts";
import { hasChanges, installSteps } from "../../../core/plan/common/steps.ts";
import { findSkippedCertificates } from "../../../core/plan/renew/skipped-certificates.ts";
import { isProfilePath } from "../../../core/profile/is-profile-path.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { scriptCommands } from "../../../report/commands/saved-files.ts";
import { safeText } from "../../../report/escape.ts";
import { renderScript } from "../../../report/script/render-script.ts";
import { nextStepLines } from "../../../report/text/checks/next-step-text.ts";
import { otherNodesLine } from "../../../report/text/checks/unchecked-text.ts";
import { toolCommand } from "../../../report/tool-command.ts";
import { exitCodes } from "../../exit-codes.ts";
import { reportLeftOut } from "../../operation/left-out.ts";
import { type PrintNext, withNextStepLast } from "../../operation/next-step-last.ts";
import {
  withAbsoluteRoot,
  planExitCode,
  type PlanOptions,
  showAndApply,
  printPlan,
} from "../../operation/plan-output.ts";
import { reportRemainingProblems } from "../../operation/remaining-problems.ts";
import { refuseOutsideWindow, withJsonErrors, type RunCommandOptions } from "../../operation/run-output.ts";
import { firstSelection } from "../../options/copies-request.ts";
import { parseMinReadyOption, parseBatch } from "../../options/min-ready.ts";
import { isDryRun, nodeArguments, type NodeOptions, type PlanningOptions } from "../../options/options.ts";
import { parseArchiveOptions, buildRenewRequest } from "../../options/requests.ts";
import { withRunTarget, withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";
import { writeOut } from "../../terminal/write-out.ts";
import { externalCaAdvice, runCsrCommand } from "../csr/csr.ts";
import { findRepair, refuseSuspendFlag } from "../repair/find-repair.ts";
import type { RepairOptions } from "../repair/repair-options.ts";
import { resumeFirst } from "../runs/runs.ts";

export async function runPlanCommand(
  names: readonly string[],
  options: PlanOptions & PlanningOptions,
  io: Io,
): Promise<number> {
  if (options.script === true && options.file !== undefined)
    throw new AppError("usage", { reason: foreignText(cliMessages(io.lang).usage.scriptOfCluster) });
  // The plan for a runbook has no API stages, so `apply` would ignore `--copy` and similar options.
  const selection = firstSelection(options);
  if (options.runbook === true && options.script !== true && options.out !== undefined && selection !== null)
    throw new AppError("usage", {
      reason: foreignText(cliMessages(io.lang).usage.excludes("--runbook --out", selection)),
    });
  const marked = toTargetOptions(options, names);
  // A repair is planned for the cluster that the kubeconfig selects, and a renewal for the nodes.
  return withTarget({ ...marked, isQuery: marked.isForRuns !== true }, io, async (target) => {
    const selected = await findRepair(names, { options, io, target });
    if (selected !== null) return (await loadRepair()).printRepairPlan(selected, { options, io, target });
    const request = await parseRenewal(names, { options, io });
    const isShown = options.output === "table" && request.isByHand !== true && options.out === undefined;
    const advice = isShown && options.signed === undefined ? "next-step" : undefined;
    const { plan, step } = await whileReading(io, (onWait) =>
      planRenewal(target, { ...request, onWait, advice }),
    );
    if (options.script === true) return writeScript(plan, target, { options, io });
    return printPlan(plan, { options, io, target, ...(step && { step }) });
  });
}

function toTargetOptions(
  options: NodeOptions & { readonly resume?: boolean },
  names: readonly string[],
): NodeOptions {
  const isForRuns = names.some((name) => tryParseRepairTarget(name) !== null);
  // A resumed run changes the files before the plan reads them.
  return { ...options, isForRuns, reusesFiles: options.resume !== true };
}

const loadRepair = () => import("../repair/repair.ts");

interface CommandCall<T> {
  readonly options: T;
  readonly io: Io;
}

/** Parses the request for a renewal, or with `--signed` for the installation of certificates that an external CA has signed. */
export async function parseRenewal(
  names: readonly string[],
  { options, io }: CommandCall<(PlanOptions | RenewCommandOptions) & PlanningOptions>,
): Promise<RenewalRequest> {
  const archive = await parseArchiveOptions(options);
  const request = { ...buildRenewRequest(names, options), ...(archive ? { archive } : {}) };
  const { signed, batch } = options;
  if (signed !== undefined) refuseChoice(names, request);
  return {
    request,
    at: io.now(),
    ...(signed !== undefined && { signed }),
    isByHand: options.script === true || options.runbook === true,
    acceptOutage: options.acceptOutage === true,
    skipsUnreachable: options.skipUnreachable === true,
    ...parseMinReadyOption(options),
    ...(batch === undefined ? {} : { batch: parseBatch(batch) }),
  };
}

/**
 * Rejects options that select certificates, because `--signed` installs whatever is in its directory. @throws AppError `usage`
 */
function refuseChoice(names: readonly string[], request: RenewRequest): void {
  const {
    all,
    addSans,
    keyAlgorithm,
    validityIsExplicit,
    recreateAuthorities = [],
    authorities = [],
  } = request;
  const isChosen =
    names.length > 0 || all || addSans.length > 0 || [...recreateAuthorities, ...authorities].length > 0;
  if (isChosen || keyAlgorithm !== null || validityIsExplicit)
    throw new AppError("usage", { reason: makeReason("signed-excludes-selection") });
}

/** Prints the plan as a script, or writes it to an executable file. */
function writeScript(
  plan: Plan,
  { stateDirectory }: Target,
  { options, io }: CommandCall<PlanOptions>,
): number {
  const script = renderScript(plan, {
    lang: io.lang,
    targetArgs: nodeArguments(options),
    ...(options.stateDir === undefined ? {} : { stateDirectory }),
  });
  if (options.out === undefined) io.out(script);
  else {
    writeOut(options.out, script, 0o700);
    // With --probe, the root belongs to the running node and is not a copy.
    const isOfCopy = plan.root !== "/" && options.probe !== true;
    io.err(
      `${cliMessages(io.lang).scriptSaved(safeText(options.out), scriptCommands(options.out, isOfCopy))}\n`,
    );
  }
  if (!hasChanges(plan))
    io.err(`${cliMessages(io.lang).scriptEmpty(safeText(toolCommand(nodeArguments(options))("plan")))}\n`);
  return planExitCode(plan, options);
}

export type RenewCommandOptions = PlanOptions &
  RunCommandOptions & {
    readonly csrDir?: string;
    readonly dryRun?: string | true;
    readonly resume?: boolean;
    readonly unattended?: boolean;
  };

export async function runRenew(
  names: readonly string[],
  options: RenewCommandOptions & PlanningOptions,
  io: Io,
): Promise<number> {
  if (isDryRun(options)) return runPlanCommand(names, options, io);
  if (options.unattended === true) return runUnattended(names, { ...options, yes: true }, io);
  const { csrDir } = options;
  const selection = firstSelection(options);
  if (csrDir !== undefined && selection !== null)
    throw new AppError("usage", {
      reason: foreignText(cliMessages(io.lang).usage.excludes("--csr-dir", selection)),
    });
  if (csrDir !== undefined) return runCsrCommand(names, { ...options, out: csrDir }, io);
  const renew = async (target: Target, printNext: PrintNext): Promise<number> => {
    const selected = await findRepair(names, { options, io, target });
    if (selected !== null) return (await loadRepair()).runRepair(selected, { options, io, target });
    const resumed =
      options.resume === true ? await resumeFirst(target, options, io, printNext) : exitCodes.ok;
    if (resumed !== exitCodes.ok) return resumed;
    const renewal = await planAndApply(names, { options, io, target, printNext });
    return reportRenewal(renewal, target, { options, io });
  };
  return withJsonErrors({ options, io }, async () => {
    refuseOutsideWindow(options, io);
    return withNextStepLast(io, (printNext) =>
      withTarget(toTargetOptions(options, names), io, (target) => renew(target, printNext)),
    );
  });
}

interface RenewCall extends CommandCall<RenewCommandOptions & PlanningOptions> {
  readonly target: Target;
  readonly printNext: PrintNext;
}

async function planAndApply(
  names: readonly string[],
  call: RenewCall,
  review?: PlanReview,
): Promise<Renewal<number>> {
  const terminal: RenewalTerminal<number> = {
    whileReading: (read) => whileReading(call.io, read),
    showAndApply: (plan, prepared) => showAndApply(plan, { ...call, command: "renew" }, prepared),
  };
  return renewTarget(call.target, await parseRenewal(names, call), terminal, review);
}

function runUnattended(names: readonly string[], options: RenewCall["options"], io: Io): Promise<number> {
  const messages = cliMessages(io.lang);
  const renew = async (call: RenewCall): Promise<number> => {
    const renewal = await renewUnattended(
      call.target,
      {
        signal: io.signal,
        onWait: ({ host, pid }) => io.err(`[wait] ${messages.awaitingRun(safeText(host), pid)}\n`),
      },
      (review) => planAndApply(names, call, review),
    );
    const code = await reportRenewal(renewal, call.target, call);
    // A warning in the log would go unnoticed.
    const isCaDue = renewal.plan.notices.some((notice) => notice.code === "authority-due");
    return code === exitCodes.ok && isCaDue ? exitCodes.attention : code;
  };
  return withJsonErrors({ options, io }, async () => {
    const flag = findAttendedFlag(options);
    if (flag !== undefined)
      throw new AppError("usage", { reason: foreignText(messages.usage.excludes("--unattended", flag)) });
    refuseOutsideWindow(options, io);
    return withNextStepLast(io, (printNext) =>
      withTarget(options, io, (target) => renew({ options, io, target, printNext })),
    );
  });
}

/** Returns a given flag that needs an operator's decision each time. */
function findAttendedFlag(options: RenewCall["options"]): string | undefined {
  return Object.entries({
    "--accept-outage": options.acceptOutage,
    "--accept-clock": options.acceptClock,
    "--break-lock": options.breakLock,
    "--skip-unreachable": options.skipUnreachable,
    "--resume": options.resume,
    "--csr-dir": options.csrDir !== undefined,
  }).find(([, isGiven]) => isGiven === true)?.[0];
}

/** Prints the advice for the certificates that a renewal has left out, and returns the exit code. */
async function reportRenewal(
  renewal: Renewal<number>,
  target: Target,
  { options, io }: CommandCall<RenewCommandOptions & PlanningOptions>,
): Promise<number> {
  const { plan, outcome: code, unwritable, pendingSlots, isCaShared = false } = renewal;
  const call = { options: withAbsoluteRoot(options, target), io };
  const advice = externalCaAdvice(findSkippedCertificates(plan), pendingSlots, { options, io });
  const exitCode =
    options.signed === undefined
      ? reportLeftOut(plan, code, { ...call, isPlanSaved: false, advice, unwritable, isCaShared })
      : reportUnmatchedCertificates(plan, code, io);
  const hasRemaining =
    renewal.mayLeaveProblems === true && (await reportRemainingProblems(plan, code, { ...call, target }));
  if (options.signed !== undefined) return exitCode;
  if (code === exitCodes.ok && !hasRemaining) printWorkerNextStep(renewal, call);
  const isAllClear = exitCode === exitCodes.ok && !hasChanges(plan) && options.output !== "json";
  if (isAllClear && renewal.mayHaveOtherNodes === true)
    io.out(`${otherNodesLine(toolCommand(nodeArguments(call.options)), "renew", io.lang)}\n`);
  return exitCode;
}

/** If the plan for a single worker skipped certificates, prints the advice to renew them from a control-plane node. */
function printWorkerNextStep(
  { remaining: result }: PlannedRenewal,
  { options, io }: CommandCall<NodeOptions>,
): void {
  if (result?.next?.code !== "use-control-plane") return;
  const prefix = "hint: ";
  const context = { ...result, targetArgs: nodeArguments(options) };
  const width = io.width === null ? undefined : io.width - prefix.length;
  for (const line of nextStepLines(result.next, context, io.lang, width)) io.err(`${prefix}${line}\n`);
}

/** Returns exit code 3 if signed certificates are missing, unreadable or match no CSR. The plan has already listed them. */
function reportUnmatchedCertificates(plan: Plan, code: number, io: Io): number {
  const isUnsettled = plan.notices.some(
    (notice) =>
      notice.code === "answer-awaited" ||
      notice.code === "answer-none" ||
      notice.code === "answer-unreadable" ||
      (notice.code === "answer-unmatched" && notice.because !== "in-place"),
  );
  if (!isUnsettled || code !== exitCodes.ok) return code;
  io.err(`error: ${cliMessages(io.lang).answersLeft}\n`);
  return exitCodes.attention;
}

export interface ApplyOptions extends RunCommandOptions, RepairOptions {
  readonly approved?: string;
  readonly dryRun?: string | true;
  readonly output: string;
}

export function runApply(path: string, options: ApplyOptions, io: Io): Promise<number> {
  return withJsonErrors({ options, io }, () => applySaved(path, options, io));
}

async function applySaved(path: string, givenOptions: ApplyOptions, io: Io): Promise<number> {
  refuseOutsideWindow(givenOptions, io);
  const plan = parsePlan(path, readInputFile(path));
  if (givenOptions.approved !== undefined && givenOptions.approved !== plan.digest)
    throw new AppError("digest-differs", { approved: givenOptions.approved, found: plan.digest });
  const { repair } = plan;
  if (repair !== undefined) return (await loadRepair()).applyRepair({ plan, repair }, givenOptions, io);
  refuseSuspendFlag(givenOptions, "notRepairPlan", io);
  // Without --root or -f, use the plan's root. Suggested commands then include it.
  const root = givenOptions.root === "/" && givenOptions.file === undefined ? plan.root : givenOptions.root;
  const options = { ...givenOptions, root, allowLinksTo: plan.request.allowLinksTo };
  // The plan contains its profile. The profile file is needed only to locate a hosted control plane.
  const { profile, ...withoutProfile } = options;
  const isUnneeded = profile !== undefined && isProfilePath(profile) && !planCapabilities(plan).storesObjects;
  return withRunTarget(isUnneeded ? withoutProfile : options, io, async (target) => {
    if (root !== givenOptions.root) io.err(`hint: ${cliMessages(io.lang).planRoot(safeText(root))}\n`);
    if (isDryRun(options)) {
      await dryRunPlan(target, plan, { acceptClock: options.acceptClock === true });
      return printPlan(plan, { options, io, target });
    }
    if (hasChanges(plan)) await refuseWhileOpen(target, plan);
    return withNextStepLast(io, async (printNext) => {
      const code = await showAndApply(plan, { options, io, target, command: "apply", printNext });
      const exitCode =
        installSteps(plan).length > 0
          ? reportUnmatchedCertificates(plan, code, io)
          : reportLeftOut(plan, code, { options, io, isPlanSaved: true });
      await reportRemainingProblems(plan, code, { options, io, target });
      return exitCode;
    });
  });
}
