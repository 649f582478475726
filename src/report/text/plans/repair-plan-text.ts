// Renders the plan of a repair inside the cluster: the problems, the steps, the CSRs and the warnings.
import { formatBackend, formatRepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import { findNamingReason, formatWorkload } from "../../../core/model/cluster/workload.ts";
import { displayWidth } from "../../../core/model/display-width.ts";
import { distinctBy } from "../../../core/model/distinct.ts";
import { assertNever } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { ApproveCsrStep, BackendRepair, Repair, RepairStep } from "../../../core/model/plan/repair.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { safeData, safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { type Messages, messagesFor } from "../../messages.ts";
import { painter } from "../color.ts";
import { formatShortObject } from "../runs/repair-progress.ts";
import { formatTable } from "../table.ts";
import { wrapText } from "../wrap.ts";

export interface RepairTextOptions {
  readonly lang: Language;
  readonly color: boolean;
  readonly width?: number;
  /** Also lists the fields that each step writes, and the digest. */
  readonly isVerbose?: boolean;
  /** The command that runs the plan. Absent if the plan is saved, or is about to be confirmed. */
  readonly next?: string;
}

interface Context {
  readonly messages: Messages;
  readonly isVerbose: boolean;
  /** Wraps `text` so that its lines are aligned after `prefix`. */
  readonly hang: (prefix: string, text: string) => string;
}

/** Renders a repair plan, with a trailing newline. */
export function renderRepairPlan(plan: Plan, original: Repair, options: RepairTextOptions): string {
  const { lang, color, width = Number.POSITIVE_INFINITY, isVerbose = false, next } = options;
  const messages = messagesFor(lang);
  const { plan: words, terms } = messages.repair;
  const paint = painter(color);
  const hang = (prefix: string, text: string): string => {
    const indent = displayWidth(prefix);
    return prefix + wrapText(text, width - indent).replaceAll("\n", `\n${" ".repeat(indent)}`);
  };
  const context = { messages, isVerbose, hang };
  const repair = safeData(original);
  const steps = safeData(listRepairSteps(plan));
  const cluster = safeText(plan.cluster);
  const target = cluster === repair.server ? cluster : words.cluster(cluster, repair.server);
  const closing = [
    ...(isVerbose ? [words.digest(safeText(plan.digest))] : []),
    ...(next === undefined ? [] : [words.next(next)]),
  ];
  const blocks = [
    [paint("bold", words.title(terms.list(repair.targets.map(formatRepairTarget)), target))],
    ...repair.backends.map((backend) => backendLines(backend, context)),
    stepLines(steps, context),
    approvalLines(steps, context),
    skippedLines(repair, context),
    listWarnings(repair, steps, messages).map((text) => paint("yellow", hang(words.warning, text))),
    steps.length === 0 ? [describeEmptyRepair(repair, messages)] : closing,
  ];
  return `${blocks.flatMap((lines) => (lines.length === 0 ? [] : lines.join("\n"))).join("\n\n")}\n`;
}

/** Returns one sentence for each caller that rejects the backend's certificate. The strings must already be escaped. */
export function describeFaults({ callers }: BackendRepair, { repair, check }: Messages): readonly string[] {
  const { terms } = repair;
  const faults = callers.flatMap(({ caller, fault }) =>
    fault === null ? [] : `${terms.caller(caller)}${check.colon}${terms.fault(fault)}`,
  );
  return [...new Set(faults)];
}

function backendLines(backend: BackendRepair, { messages, hang }: Context): readonly string[] {
  const { plan: words, terms } = messages.repair;
  const { labels } = words;
  const column = Math.max(...Object.values(labels).map(displayWidth)) + 1;
  const rows = (label: string, texts: readonly string[]): readonly string[] =>
    [...new Set(texts)].map((text, index) => {
      const shown = index === 0 ? label : "";
      return hang(`  ${shown}${" ".repeat(column - displayWidth(shown))}`, text);
    });
  const faults = describeFaults(backend, messages);
  const effects = backend.callers.flatMap(({ effect, fault, isLatent }) =>
    fault === null ? [] : terms.effect(effect, isLatent),
  );
  return [
    formatBackend(backend.address),
    ...(faults.length === 0
      ? rows(labels.state, [words.healthy(backend.notAfter)])
      : rows(labels.problem, faults)),
    ...rows(labels.effect, effects),
    ...rows(labels.method, [words.methods[backend.method]]),
  ];
}

function describeStep(
  step: Exclude<RepairStep, ApproveCsrStep>,
  { plan: words, terms }: Messages["repair"],
): string {
  switch (step.kind) {
    case "issue-serving":
      return words.issue(step.dnsNames[0] ?? "", step.validitySeconds);
    case "edit-object":
      return words.edits[step.purpose](formatShortObject(step.object));
    case "reload-backend":
      return words.reload(terms.list(step.workloads.map(formatWorkload)));
    case "verify-backend":
      return words.verify(formatBackend(step.address));
    default:
      return assertNever(step);
  }
}

function stepLines(steps: readonly RepairStep[], { messages, isVerbose, hang }: Context): readonly string[] {
  // Each Service has its own reload step, but pods that several Services select are restarted once.
  const listed = distinctBy(
    steps.filter((step) => step.kind !== "approve-csr"),
    (step) => (step.kind === "reload-backend" ? JSON.stringify([step.certificate, step.workloads]) : step.id),
  );
  const lines = listed.flatMap((step, index) => {
    const prefix = `  ${String(index + 1).padStart(String(listed.length).length)}. `;
    const fields = isVerbose && step.kind === "edit-object" ? step.edits.map(({ pointer }) => pointer) : [];
    return [
      hang(prefix, describeStep(step, messages.repair)),
      ...fields.map((pointer) => `${" ".repeat(prefix.length + 2)}${pointer}`),
    ];
  });
  return lines.length === 0 ? [] : [messages.repair.plan.changes, ...lines];
}

/** Lists every name of every CSR without shortening, because the operator approves exactly these. */
function approvalLines(steps: readonly RepairStep[], { messages }: Context): readonly string[] {
  const { plan: words } = messages.repair;
  const rows = steps
    .filter((step) => step.kind === "approve-csr")
    .map(({ name, node, names }) => [name, node, names.join(", ")]);
  if (rows.length === 0) return [];
  const table = formatTable([words.csrColumns, ...rows], { paint: (line) => `  ${line}` });
  return [words.approve(rows.length), table.trimEnd()];
}

function skippedLines({ skippedCsrs }: Repair, { messages, hang }: Context): readonly string[] {
  const { plan: words, terms } = messages.repair;
  const lines = skippedCsrs.map(({ name, objection }) =>
    hang(`  ${name}${messages.check.colon}`, terms.objection(objection)),
  );
  return lines.length === 0 ? [] : [words.skipped, ...lines];
}

function listWarnings(
  { backends }: Repair,
  steps: readonly RepairStep[],
  messages: Messages,
): readonly string[] {
  const { plan: words, terms } = messages.repair;
  const risks = steps
    .flatMap((step) => (step.kind === "reload-backend" ? step.workloads : []))
    .flatMap((workload) => {
      const risk = findNamingReason(workload);
      return risk === null ? [] : words.risk(formatWorkload(workload), messages.stages.risks[risk]);
    });
  const warnings = [
    ...backends.flatMap((backend) => listTrustWarnings(backend, messages)),
    ...backends.flatMap(({ suspended }) => suspended.map((caller) => words.suspended(terms.caller(caller)))),
    ...backends.flatMap(({ address, isInterrupted }) =>
      isInterrupted ? words.interrupted(formatBackend(address)) : [],
    ),
    ...risks,
    ...backends.flatMap(({ owner, method }) =>
      owner?.role === "installer" && method !== "restart" ? words.installer(owner) : [],
    ),
    ...(steps.some(({ kind }) => kind === "approve-csr") ? [words.review] : []),
  ];
  return [...new Set(warnings)];
}

/** Returns the warnings about what a plan takes from a Secret without proof. */
function listTrustWarnings(
  { address, secret, isSecretInferred, adoptedCa }: BackendRepair,
  { repair: { plan: words } }: Messages,
): readonly string[] {
  const backend = formatBackend(address);
  const inferred =
    isSecretInferred && secret !== null ? [words.inferredSecret(formatShortObject(secret), backend)] : [];
  if (adoptedCa === undefined) return inferred;
  // The format of `openssl x509 -fingerprint`.
  const fingerprint = adoptedCa.sha256.toUpperCase().replaceAll(/..(?!$)/g, "$&:");
  const { subject } = adoptedCa;
  return [
    ...inferred,
    words.adoptedCa({ subject, fingerprint, secret: formatShortObject(adoptedCa.secret), backend }),
  ];
}

/** Returns the sentence for a plan without steps. */
function describeEmptyRepair({ targets, skippedCsrs }: Repair, messages: Messages): string {
  const { plan: words } = messages.repair;
  if (skippedCsrs.length > 0) return words.nothingApproved;
  return targets.every(({ kind }) => kind === "kubelet-csrs") ? words.nothingPending : words.nothingToRepair;
}
