// Renders the result of a repair inside the cluster, and the preview and the result of its rollback.
import { formatBackend } from "../../../core/model/cluster/in-cluster.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { EditObjectStep, Repair, RepairStep } from "../../../core/model/plan/repair.ts";
import type { RollbackImpact } from "../../../core/model/run/rollback-impact.ts";
import type { RunRecord } from "../../../core/model/run/run-record.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { saveAndDeleteCommand } from "../../commands/kubectl-in-cluster.ts";
import { safeData } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { asRoot } from "../../sudo.ts";
import type { Tool } from "../../tool-command.ts";
import { describeFaults } from "../plans/repair-plan-text.ts";
import { formatShortObject } from "./repair-progress.ts";

interface ResultOptions {
  readonly run: string;
  readonly lang: Language;
  readonly tool: Tool;
}

/** Returns the closing lines of a successful repair. */
export function repairResultLines(plan: Plan, { run, lang, tool }: ResultOptions): readonly string[] {
  const messages = messagesFor(lang);
  const { result, terms } = messages.repair;
  const backends = safeData(plan.repair?.backends ?? []);
  const approved = listRepairSteps(plan).filter(({ kind }) => kind === "approve-csr").length;
  const isBroken = backends.some((backend) => describeFaults(backend, messages).length > 0);
  return [
    ...(backends.length === 0
      ? []
      : [
          result.undo(tool(`rollback ${run}`), isBroken),
          result.repaired(run, terms.list(backends.map(({ address }) => formatBackend(address)))),
        ]),
    ...(approved === 0 ? [] : [result.approved(run, approved)]),
    ...backends.flatMap(({ replacedSecret: old }) =>
      old === undefined
        ? []
        : result.secretLeft(
            `${old.namespace}/${old.name}`,
            asRoot(saveAndDeleteCommand(tool, old.namespace, [`secret/${old.name}`])),
          ),
    ),
    result.verify(tool("verify")),
  ];
}

/** Returns the closing lines of a repair that was rolled back. */
export function repairRolledBackLines(plan: Plan, { run, lang, tool }: ResultOptions): readonly string[] {
  const { result } = messagesFor(lang).repair;
  const isOnlyApprovals = listRepairSteps(plan).every(({ kind }) => kind === "approve-csr");
  return [
    isOnlyApprovals ? result.approvalsKept(run) : result.rolledBack(run),
    result.verify(tool("verify")),
  ];
}

/** Returns the last line for a repair that ended unfinished. Through a node, only `verify` reads the inside of the cluster. */
export function checkAfterRepairLine({ place }: Repair, { lang, tool }: Omit<ResultOptions, "run">): string {
  return messagesFor(lang).repair.result.verify(tool(place.id === "global" ? "check" : "verify"));
}

/** Returns the steps that the run has started and not rolled back. */
function listStartedSteps({ plan, summary }: RunRecord): readonly RepairStep[] {
  const started = summary.steps.filter(
    ({ intentAt, effectAt, undoneAt }) => (intentAt ?? effectAt) !== undefined && undoneAt === undefined,
  );
  return listRepairSteps(plan).filter((step) => started.some(({ id }) => id === step.id));
}

/** Describes what a rollback of a repair would restore, and which problems would return. */
export function previewRepairRollback(
  record: RunRecord,
  { ended }: RollbackImpact,
  lang: Language,
): readonly string[] {
  const messages = messagesFor(lang);
  const { rollback: words, terms } = messages.repair;
  const steps = safeData(listStartedSteps(record));
  const edits = steps.filter((step) => step.kind === "edit-object");
  const hasEdit = (wanted: EditObjectStep["purpose"]): boolean =>
    edits.some(({ purpose }) => purpose === wanted);
  const isReplaced = hasEdit("add-ca") || hasEdit("write-secret");
  const backends = safeData(isReplaced ? (record.plan.repair?.backends ?? []) : []).filter(
    ({ method }) => method !== "restart",
  );
  const workloads = steps.flatMap((step) => (step.kind === "reload-backend" ? step.workloads : []));
  const suspended = backends.flatMap((backend) => backend.suspended);
  const listed = (heading: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : [heading, ...distinct(items).map((item) => `  ${item}`)];
  const sentence = (format: (names: string) => string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : [format(terms.list(distinct(names)))];
  const faults = backends.flatMap((backend) => describeFaults(backend, messages));
  const expired = safeData(ended).map(({ name, notAfter }) =>
    messagesFor(lang).rollback.certificates(name, notAfter),
  );
  return [
    ...listed(
      words.restores(record.summary.run),
      edits.map(({ object }) => formatShortObject(object)),
    ),
    ...sentence(words.restarts, hasEdit("write-secret") ? workloads.map(formatWorkload) : []),
    ...sentence(words.suspends, suspended.map(terms.caller)),
    ...(faults.length > 0 ? listed(words.fails, faults) : listed(words.expired, expired)),
    ...sentence(
      words.keepsApprovals,
      steps.flatMap((step) => (step.kind === "approve-csr" ? step.name : [])),
    ),
  ];
}
