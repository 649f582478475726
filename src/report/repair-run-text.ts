// Renders the result of a repair inside the cluster, and the preview and the result of its rollback.
import { formatWorkload } from "../core/model/ca-copies.ts";
import { formatBackend } from "../core/model/in-cluster.ts";
import type { Plan } from "../core/model/plan.ts";
import type { BackendRepair, RepairStep } from "../core/model/repair.ts";
import type { RunRecord } from "../core/model/run-record.ts";
import { listRepairSteps } from "../core/plan/repair/to-plan.ts";
import { safeData } from "./escape.ts";
import type { Language } from "./language.ts";
import { messagesFor } from "./messages.ts";
import { describeFaults } from "./repair-plan-text.ts";
import { formatShortObject } from "./repair-progress.ts";
import type { Tool } from "./tool-command.ts";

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

export interface RepairRollbackPreview {
  readonly lines: readonly string[];
  /** True if the rollback restores a certificate that has expired. */
  readonly restoresExpired: boolean;
}

/** Returns the steps that the run has started and not rolled back. */
function listStartedSteps({ plan, summary }: RunRecord): readonly RepairStep[] {
  const started = summary.steps.filter(
    ({ intentAt, effectAt, undoneAt }) => (intentAt ?? effectAt) !== undefined && undoneAt === undefined,
  );
  return listRepairSteps(plan).filter((step) => started.some(({ id }) => id === step.id));
}

/** Adds the fault of a certificate that was valid at the time of the repair, and has expired by `at`. */
function withExpiry(backend: BackendRepair, at: number): BackendRepair {
  const { notAfter, secret } = backend;
  const isReplaced = secret !== null && backend.method !== "restart" && backend.method !== "update-bundle";
  if (!isReplaced || notAfter === null || notAfter >= at) return backend;
  const expired = { code: "expired", notAfter, isCa: false } as const;
  return { ...backend, callers: backend.callers.map((one) => ({ ...one, fault: one.fault ?? expired })) };
}

/** Describes what a rollback of a repair would restore, and which problems would return. */
export function previewRepairRollback(
  record: RunRecord,
  { lang, at }: { readonly lang: Language; readonly at: number },
): RepairRollbackPreview {
  const messages = messagesFor(lang);
  const { rollback: words, terms } = messages.repair;
  const steps = safeData(listStartedSteps(record));
  const edits = steps.filter((step) => step.kind === "edit-object");
  const hasReplaced = edits.some(({ purpose }) => purpose === "add-ca" || purpose === "write-secret");
  const backends = safeData(hasReplaced ? (record.plan.repair?.backends ?? []) : [])
    .filter(({ method }) => method !== "restart")
    .map((backend) => withExpiry(backend, at));
  const listed = (heading: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : [heading, ...[...new Set(items)].map((item) => `  ${item}`)];
  const sentence = (format: (names: string) => string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : [format(terms.list([...new Set(names)]))];
  const isSecretRestored = edits.some(({ purpose }) => purpose === "write-secret");
  const workloads = steps.flatMap((step) => (step.kind === "reload-backend" ? step.workloads : []));
  return {
    lines: [
      ...listed(
        words.restores(record.summary.run),
        edits.map(({ object }) => formatShortObject(object)),
      ),
      ...sentence(words.restarts, isSecretRestored ? workloads.map(formatWorkload) : []),
      ...sentence(
        words.suspends,
        backends.flatMap(({ suspended }) => suspended.map(terms.caller)),
      ),
      ...listed(
        words.fails,
        backends.flatMap((backend) => describeFaults(backend, messages)),
      ),
      ...sentence(
        words.keepsApprovals,
        steps.flatMap((step) => (step.kind === "approve-csr" ? step.name : [])),
      ),
    ],
    restoresExpired: backends.some(({ callers }) => callers.some(({ fault }) => fault?.code === "expired")),
  };
}
