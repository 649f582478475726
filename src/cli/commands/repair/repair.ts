// `perennial repair` and `csr approve`, and `plan` and `apply` for their objects.
import { planRepairFor } from "../../../app/operations/repair/plan-repair-for.ts";
import type { SortedNames } from "../../../app/operations/repair/repair-targets.ts";
import { dryRunPlan, refuseUnfinishedRun, refuseWhileOpen } from "../../../app/operations/run/apply.ts";
import { applySinglePlan } from "../../../app/operations/single-plan.ts";
import type { Target } from "../../../app/target/target.ts";
import { formatRepairTarget, type RepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { Repair } from "../../../core/model/plan/repair.ts";
import { hasChanges } from "../../../core/plan/common/steps.ts";
import type { RepairPlan } from "../../../core/plan/repair/to-plan.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { repairVerb } from "../../../report/commands/repair-targets.ts";
import { shellQuote } from "../../../report/shell.ts";
import { exitCodes } from "../../exit-codes.ts";
import { confirm } from "../../operation/confirm.ts";
import { type PlanOptions, planText, printPlan, withAbsoluteRoot } from "../../operation/plan-output.ts";
import {
  reportRun,
  type RunCommandOptions,
  runWithProgress,
  refuseOutsideWindow,
  withJsonErrors,
} from "../../operation/run-output.ts";
import { isDryRun } from "../../options/options.ts";
import { buildRenewRequest } from "../../options/requests.ts";
import { withRunTarget, withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";
import { resumeFirst } from "../runs/runs.ts";
import { refuseHostedProfile } from "./find-repair.ts";
import {
  refuseSuspension,
  refuseUnusedOptions,
  refuseUnusedRestart,
  refuseYesForCsrs,
  type RepairOptions,
  skipsPrompt,
  parseCsrNames,
  parseRepairNames,
} from "./repair-options.ts";

interface RepairCall<T> {
  readonly options: RepairOptions & T;
  readonly io: Io;
  readonly target: Target;
}

type RunOptions = RunCommandOptions & { readonly output: string };

export type RepairCommandOptions = RepairOptions &
  PlanOptions &
  RunOptions & { readonly resume?: boolean; readonly dryRun?: string | true };

export function runRepairCommand(
  names: readonly string[],
  options: RepairCommandOptions,
  io: Io,
): Promise<number> {
  return runOnTargets(parseRepairNames(names, io), options, io);
}

export function runApproveCommand(
  names: readonly string[],
  options: RepairCommandOptions,
  io: Io,
): Promise<number> {
  return runOnTargets(parseCsrNames(names, io), options, io);
}

function runOnTargets(
  targets: readonly RepairTarget[],
  options: RepairCommandOptions,
  io: Io,
): Promise<number> {
  const selected = { targets, certificates: [] };
  return withJsonErrors({ options, io }, async () => {
    if (!isDryRun(options)) refuseOutsideWindow(options, io);
    return withTarget({ ...options, isForRuns: true }, io, (target) => {
      refuseHostedProfile(targets, target, io);
      refuseUnusedOptions(selected, options, io);
      return (isDryRun(options) ? printRepairPlan : runRepair)(selected, { options, io, target });
    });
  });
}

export async function makePlan(
  { targets }: SortedNames,
  { options, io, target }: RepairCall<PlanOptions>,
  { isUnattended = false }: { readonly isUnattended?: boolean } = {},
): Promise<RepairPlan> {
  const plan = await whileReading(io, () =>
    planRepairFor(target, {
      targets,
      request: buildRenewRequest([], options),
      isUnattended,
      suspendsWebhooks: options.suspendWebhooks === true,
      typed: io.args.map(shellQuote).join(" "),
      at: io.now(),
      signal: io.signal,
    }),
  );
  refuseUnusedRestart(plan, targets, io);
  return plan;
}

/** Runs `plan`, or a dry run. */
export async function printRepairPlan(selected: SortedNames, call: RepairCall<PlanOptions>): Promise<number> {
  refuseYesForCsrs(selected.targets, call.options, call.io);
  return printPlan(await makePlan(selected, call), call);
}

export async function runRepair(
  selected: SortedNames,
  call: RepairCall<RepairCommandOptions>,
): Promise<number> {
  const { options, io, target } = call;
  refuseYesForCsrs(selected.targets, options, io);
  const resumed = options.resume === true ? await resumeFirst(target, options, io) : exitCodes.ok;
  if (resumed !== exitCodes.ok) return resumed;
  // A half-finished repair would distort the diagnosis, and could lead to a misleading refusal.
  await refuseUnfinishedRun(target);
  return confirmAndApply(await makePlan(selected, call), call, repairVerb(selected.targets));
}

/** Runs `apply` for a repair plan. Without options that select a cluster, it uses the kubeconfig that the plan was made with. */
export function applyRepair(
  { plan, repair }: { readonly plan: Plan; readonly repair: Repair },
  given: RepairOptions & RunOptions & { readonly dryRun?: string | true },
  io: Io,
): Promise<number> {
  refuseUnusedOptions({ targets: repair.targets, certificates: [] }, given, io);
  refuseSuspension(plan, given, io);
  const options = { ...given, ...selectionOfPlan(plan, repair, given) };
  return withRunTarget(options, io, async (target) => {
    if (!isDryRun(options)) return confirmAndApply({ ...plan, repair }, { options, io, target }, "apply");
    await dryRunPlan(target, plan, { signal: io.signal });
    return printPlan(plan, { options, io, target });
  });
}

function selectionOfPlan({ root }: Plan, { place }: Repair, given: RepairOptions): Partial<RepairOptions> {
  if (given.file !== undefined || given.kubeconfig !== undefined || given.context !== undefined) return {};
  if (place.id === "cluster") return given.root === "/" ? { root } : {};
  const { kubeconfig, context } = place;
  return { ...(kubeconfig !== null && { kubeconfig }), ...(context !== null && { context }) };
}

async function confirmAndApply(
  plan: RepairPlan,
  call: RepairCall<RunOptions>,
  command: string,
): Promise<number> {
  const { options, io, target } = call;
  const { repair } = plan;
  const isJson = options.output === "json";
  if (!hasChanges(plan)) {
    const nothing = { type: "nothing-to-do", digest: plan.digest, skippedCsrs: repair.skippedCsrs };
    io.out(isJson ? `${JSON.stringify(nothing)}\n` : planText(plan, call, {}));
    return exitCodeOfSkipped(plan);
  }
  await refuseWhileOpen(target, plan);
  if (!isJson) io.out(`${planText(plan, call, {})}\n`);
  const isYes = skipsPrompt(plan, { ...options, isSaved: command === "apply", targets: repair.targets }, io);
  // Standard output has only JSON, but nobody should confirm a plan without seeing it.
  if (isJson && !isYes && io.isInteractive) io.err(`${planText(plan, call, {})}\n`);
  const look = ["plan", ...repair.targets.map((one) => shellQuote(formatRepairTarget(one)))];
  const preview = isJson && command !== "apply" && { look: look.join(" ") };
  const approve = (): Promise<void> =>
    confirm(cliMessages(io.lang).ask.apply, { isYes, command, io, ...preview });
  const result = await runWithProgress({ ...call, label: "repair" }, (run, pause) =>
    applySinglePlan(target, plan, { run, approve: () => pause(approve) }),
  );
  const code = reportRun(result, { plan, options: withAbsoluteRoot(options, target), io });
  return code === exitCodes.ok ? exitCodeOfSkipped(plan) : code;
}

/** Returns exit code 3 if a node's newest CSR was rejected, because that node still has no serving certificate. */
function exitCodeOfSkipped({ repair }: Plan): number {
  const isRejected = repair?.skippedCsrs.some(({ objection }) => objection.code !== "superseded");
  return isRejected === true ? exitCodes.attention : exitCodes.ok;
}
