// The wording that depends on the operation to which a plan belongs. The commands that all operations share take it from here.
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { Reconfiguration } from "../../../core/model/plan/reconfiguration.ts";
import type { Repair } from "../../../core/model/plan/repair.ts";
import type { RollbackImpact, DownProcess } from "../../../core/model/run/rollback-impact.ts";
import type { RunRecord } from "../../../core/model/run/run-record.ts";
import type { RunId } from "../../../core/model/run/run-state.ts";
import { cliMessages } from "../../cli-messages.ts";
import { repairVerb } from "../../commands/repair-targets.ts";
import { flags } from "../../flags.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { type Tool, toolCommand } from "../../tool-command.ts";
import {
  checkAfterRepairLine,
  previewRepairRollback,
  repairResultLines,
  repairRolledBackLines,
} from "../runs/repair-run-text.ts";
import { renderDownProcesses } from "../runs/rollback-preview-text.ts";
import { type PlanTextOptions, renderPlan } from "./plan-text.ts";
import {
  describeReconfigurationResult,
  previewReconfigurationRollback,
  renderReconfigurationPlan,
  repeatCommand,
} from "./reconfiguration-text.ts";
import { renderRepairPlan } from "./repair-plan-text.ts";
import { renderShortPlan } from "./short-plan.ts";

export interface OperationText {
  /** The command that plans and applies the operation. */
  readonly verb: string;
  /** The options without which `apply` refuses the saved plan. */
  readonly applyOptions: readonly string[];
  plan(options: PlanTextOptions & { readonly isVerbose: boolean }): string;
  /** The last lines of a run that failed and has ended. */
  failed(isRolledBack: boolean): readonly string[];
  closed(run: RunId): readonly string[];
  /** These replace the default reports, which describe certificates on nodes. */
  succeeded?(run: RunId): readonly string[];
  rollbackPreview?(record: RunRecord, impact: RollbackImpact): readonly string[];
  rolledBack?(run: RunId, down: readonly DownProcess[]): readonly string[];
}

interface Wording {
  readonly lang: Language;
  readonly tool: Tool;
}

export function operationText(plan: Plan, lang: Language, targetArgs: readonly string[] = []): OperationText {
  const wording = { lang, tool: toolCommand(targetArgs) };
  if (plan.reconfiguration) return reconfigurationText(plan, plan.reconfiguration, wording);
  return plan.repair ? repairText(plan, plan.repair, wording) : renewalText(plan, wording);
}

function renewalText(plan: Plan, { lang, tool }: Wording): OperationText {
  const words = cliMessages(lang);
  return {
    verb: "renew",
    applyOptions: [],
    plan: (options) => (options.isVerbose ? renderPlan : renderShortPlan)(plan, options),
    failed: (isRolledBack) => [isRolledBack ? words.failedRolledBack : words.failedAbandoned],
    closed: (run) => [words.closed(run, tool("renew"))],
  };
}

function repairText(plan: Plan, repair: Repair, wording: Wording): OperationText {
  const words = messagesFor(wording.lang).repair.result;
  const next = checkAfterRepairLine(repair, wording);
  return {
    verb: repairVerb(repair.targets),
    applyOptions: repair.backends.some(({ suspended }) => suspended.length > 0)
      ? [flags.suspendWebhooks]
      : [],
    plan: (options) => renderRepairPlan(plan, repair, options),
    failed: (isRolledBack) => [isRolledBack ? words.failedRolledBack : words.failedAbandoned, next],
    closed: (run) => [words.closed(run), next],
    succeeded: (run) => repairResultLines(plan, { ...wording, run }),
    rollbackPreview: (record, impact) => previewRepairRollback(record, impact, wording.lang),
    rolledBack: (run) => repairRolledBackLines(plan, { ...wording, run }),
  };
}

function reconfigurationText(plan: Plan, change: Reconfiguration, wording: Wording): OperationText {
  const { lang, tool } = wording;
  const words = messagesFor(lang).reconfiguration;
  const verify = tool("verify");
  return {
    ...renewalText(plan, wording),
    verb: change.kind === "address" ? "change-address" : "csr migrate-kubelets",
    plan: (options) => renderReconfigurationPlan(plan, change, options),
    closed: (run) => [words.closed(run, repeatCommand(change, tool))],
    succeeded: (run) => describeReconfigurationResult({ change, notices: plan.notices }, run, tool, lang),
    rollbackPreview: (_, impact) => previewReconfigurationRollback(change, impact, lang),
    rolledBack: (run, down) => [
      words.rolledBack(run),
      ...(down.length === 0
        ? [words.verify(verify)]
        : renderDownProcesses(
            down.map((one) => ({ ...one, isExpected: false })),
            { lang, verify, renew: "" },
          )),
    ],
  };
}
