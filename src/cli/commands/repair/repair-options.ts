// Validates the options of a repair inside the cluster, and enforces the approvals that `--yes` does not give.
import type { SortedNames } from "../../../app/operations/repair/repair-targets.ts";
import { isNamedWorkload } from "../../../core/checks/restart/select-restart.ts";
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import {
  formatRepairTarget,
  isCsrTarget,
  type RepairTarget,
  repairTargetFor,
  tryParseRepairTarget,
} from "../../../core/model/cluster/in-cluster.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { Repair } from "../../../core/model/plan/repair.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { safeText } from "../../../report/escape.ts";
import { flags } from "../../../report/flags.ts";
import { messagesFor } from "../../../report/messages.ts";
import { shellQuote } from "../../../report/shell.ts";
import { type NodeOptions, nodeArguments } from "../../options/options.ts";
import type { Io } from "../../terminal/io.ts";

export interface RepairOptions extends NodeOptions {
  /** The long names of the options on the command line. */
  readonly givenFlags?: readonly string[];
  readonly suspendWebhooks?: boolean;
  readonly yes?: boolean;
  readonly approved?: string;
}

/** This lists the accepted options, so that an option that is added to `renew` later is not silently ignored. */
const repairFlags: ReadonlySet<string> = new Set(
  [
    "lang root profile set kubeconfig context state-dir file ask-pass ask-become-pass probe runtime",
    "output verbose out detailed-exitcode dry-run resume yes ticket reason break-lock approved window",
  ].flatMap((names) => names.split(" ").map((name) => `--${name}`)),
);

const backendFlags: ReadonlySet<string> = new Set([flags.validity, flags.suspendWebhooks, flags.restart]);

/** Parses the arguments of `repair`. @throws AppError `usage` if a name is not that of a webhook, CRD or APIService */
export function parseRepairNames(names: readonly string[], { lang }: Io): readonly RepairTarget[] {
  return [...new Set(names)].map((name) => {
    const target = tryParseRepairTarget(name);
    if (target !== null && !isCsrTarget(target)) return target;
    throw new AppError("usage", {
      reason: foreignText(messagesFor(lang).repair.usage.notRepairable(safeText(name))),
    });
  });
}

/** Parses the arguments of `csr approve`. @throws AppError `usage` if a name is not that of a CSR */
export function parseCsrNames(names: readonly string[], { lang }: Io): readonly RepairTarget[] {
  if (names.length === 0) return [{ kind: "kubelet-csrs" }];
  return [...new Set(names)].map((name) => {
    const target = tryParseRepairTarget(name) ?? tryParseRepairTarget(`csr/${name}`);
    if (target !== null && isCsrTarget(target)) return target;
    throw new AppError("usage", {
      reason: foreignText(messagesFor(lang).repair.usage.notCsr(safeText(name))),
    });
  });
}

/** Rejects certificate names next to repair targets, and options that have no effect on them. @throws AppError `usage` */
export function refuseUnusedOptions(
  { targets, certificates }: SortedNames,
  { givenFlags = [] }: RepairOptions,
  { lang }: Io,
): void {
  const { usage, terms } = messagesFor(lang).repair;
  const named = safeText(terms.list(targets.map(formatRepairTarget)));
  const other = certificates[0] ?? givenFlags.find((flag) => flag === "--all");
  if (other !== undefined)
    throw new AppError("usage", { reason: foreignText(usage.mixed(named, safeText(other))) });
  const hasBackend = !targets.every(isCsrTarget);
  // A repair selects nothing by date, so --within only states the threshold that a short --validity must exceed.
  const isForBackend = (flag: string): boolean =>
    backendFlags.has(flag) || (flag === flags.within && givenFlags.includes(flags.validity));
  const unused = givenFlags.find((flag) => !repairFlags.has(flag) && !(hasBackend && isForBackend(flag)));
  if (unused !== undefined)
    throw new AppError("usage", { reason: foreignText(usage.noEffect(unused, named)) });
}

/** Rejects `--restart` for a workload that the repair would not restart. @throws AppError `usage` */
export function refuseUnusedRestart(plan: Plan, targets: readonly RepairTarget[], { lang }: Io): void {
  const workloads = listRepairSteps(plan).flatMap((step) =>
    step.kind === "reload-backend" ? step.workloads : [],
  );
  const unused = plan.request.namedWorkloads?.find(
    (name) => !workloads.some((one) => isNamedWorkload(one, [name])),
  );
  if (unused === undefined) return;
  const { usage, terms } = messagesFor(lang).repair;
  const option = safeText(`${flags.restart} ${formatObjectName(unused)}`);
  throw new AppError("usage", {
    reason: foreignText(usage.noEffect(option, safeText(terms.list(targets.map(formatRepairTarget))))),
  });
}

/** Returns the arguments of this command without `--yes`, quoted for the shell. */
function typedWithoutYes({ args }: Io): string {
  return args
    .filter((word) => word !== flags.yes && word !== "-y")
    .map(shellQuote)
    .join(" ");
}

function needsApproval(targets: readonly RepairTarget[], options: RepairOptions, io: Io): AppError {
  const words = [...targets.map(formatRepairTarget), ...nodeArguments(options)];
  const planArguments = words.map(shellQuote).join(" ");
  return new AppError("approval-needed", {
    isYes: options.yes === true,
    typed: typedWithoutYes(io),
    planArguments,
  });
}

/**
 * Rejects `--yes` for CSR targets even if no CSR is pending, so that a scheduled job fails when it is set up.
 * @throws AppError `approval-needed`
 */
export function refuseYesForCsrs(targets: readonly RepairTarget[], options: RepairOptions, io: Io): void {
  if (options.yes === true && targets.some(isCsrTarget)) throw needsApproval(targets, options, io);
}

/**
 * Decides whether a repair plan can run without a prompt. CSRs are approved only at the prompt, or by the digest of a saved plan.
 * @throws AppError `approval-needed`
 */
export function skipsPrompt(
  plan: Plan,
  { isSaved, targets, ...options }: RepairOptions & Pick<Repair, "targets"> & { readonly isSaved: boolean },
  io: Io,
): boolean {
  const isYes = options.yes === true;
  if (!listRepairSteps(plan).some(({ kind }) => kind === "approve-csr")) return isYes;
  if (!isYes && io.isInteractive) return false;
  if (!isYes && options.approved === plan.digest) return true;
  if (options.approved !== undefined)
    throw new AppError("approval-needed", { isYes, typed: typedWithoutYes(io) });
  throw isSaved
    ? new AppError("approval-needed", { isYes, typed: typedWithoutYes(io), digest: plan.digest })
    : needsApproval(targets, options, io);
}

/** Rejects a saved plan that suspends webhooks, unless this command allows that too. @throws AppError `repair-refused` */
export function refuseSuspension(plan: Plan, { suspendWebhooks }: RepairOptions, io: Io): void {
  if (suspendWebhooks === true) return;
  // The steps decide, because they are what runs.
  const webhooks = listRepairSteps(plan).flatMap((step) => {
    if (step.kind !== "edit-object" || step.purpose !== "suspend") return [];
    const kind = step.object.resource.startsWith("mutating") ? "mutating" : "validating";
    return [{ kind, object: step.object, webhook: null } as const];
  });
  const [first] = webhooks;
  if (first === undefined) return;
  throw new AppError("repair-refused", {
    refusals: [{ code: "blocks-itself", target: repairTargetFor(first), webhooks }],
    typed: io.args.map(shellQuote).join(" "),
  });
}
