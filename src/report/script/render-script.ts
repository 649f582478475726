// Renders a plan as a POSIX sh script for a host without Node.js, with the same steps, checks and rollback.
import { listContentUsers } from "../../core/codec/content.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Phase, PhaseId, Plan } from "../../core/model/plan/plan.ts";
import { singleQuote } from "../../core/model/single-quote.ts";
import { allSteps, hasLiveSteps } from "../../core/plan/common/steps.ts";
import * as shell from "../../core/shell/shell.gen.ts";
import { safeData, safeText } from "../escape.ts";
import type { Language } from "../language.ts";
import { messagesFor } from "../messages.ts";
import { shortDigest } from "../runbook/runbook-helpers.ts";
import { containerSelector } from "../runbook/runbook-live.ts";
import { shellQuote } from "../shell.ts";
import { stepRenderers, unsupportedSteps } from "../steps.ts";
import { describeManualStages } from "../text/plans/manual-stages.ts";
import { manualLines } from "../text/plans/manual-text.ts";
import { rootArguments } from "../tool-command.ts";
import { connectsToIpv6, liveTables } from "./live-tables.ts";
import { scriptHeader, scriptMessages } from "./messages.ts";
import {
  contentTables,
  guardLines,
  keyTable,
  type ScriptNumbering,
  numberPlanItems,
  objectNumber,
  objectTable,
  resolvedNodePath,
  slotTable,
} from "./tables.ts";

export interface ScriptOptions {
  readonly lang: Language;
  /** The directory for the lock and backups. Defaults to `/var/lib/perennial` below the root. */
  readonly stateDirectory?: string;
  /** The options that select the node, repeated in commands of this tool. */
  readonly targetArgs?: readonly string[];
}

/** The shell functions for plans that do more than write files: restarts, verification of listeners, and the etcd snapshot. */
export const shellLive = [
  [shell.containers, shell.nodeRuntime, shell.scriptProcesses, shell.scriptServed, shell.scriptSnapshot].join(
    "\n\n",
  ),
];

/**
 * Renders the script, with a trailing newline.
 * @throws AppError `refused`, or `script-unsupported` with the steps that only this tool can perform
 */
export function renderScript(plan: Plan, { lang, stateDirectory, targetArgs }: ScriptOptions): string {
  if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
  const numbers = numberPlanItems(plan);
  const steps = unsupportedSteps(plan, numbers);
  if (steps.length > 0) throw new AppError("script-unsupported", { steps });
  const isLive = hasLiveSteps(plan);
  const parts = [
    head(plan, { lang, ...(stateDirectory === undefined ? {} : { stateDirectory }) }),
    values(plan, numbers),
    [shell.common, shell.scriptBase, shell.lock],
    [shell.pem],
    [shell.scriptKubeconfig],
    [shell.scriptIssue],
    [shell.scriptFiles],
    isLive ? shellLive : [shell.scriptOffline],
    tables(plan, numbers),
    isLive ? liveTables(plan, numbers) : [],
    phases(plan, numbers),
    byHand(plan, lang),
    followUp(plan, lang, targetArgs ?? rootArguments(plan.root)),
    [shell.scriptMain],
    ['main "$@"'],
  ];
  return `${parts
    .filter((part) => part.length > 0)
    .map((part) => part.join("\n"))
    .join("\n\n")}\n`;
}

/** Returns the IDs of the steps in a script, in order, for comparison with those of the plan. */
export function scriptStepIds(script: string): string[] {
  return [...script.matchAll(/^ {2}# step (.*)$/gm)].map((match) => match[1] ?? "");
}

function head(plan: Plan, { lang, stateDirectory }: ScriptOptions): readonly string[] {
  const root = plan.root.replace(/\/$/, "");
  const comments = [`perennial ${plan.toolVersion}, ${plan.digest}`, ...scriptHeader(lang, plan.root)];
  const messages = Object.entries(scriptMessages(lang)).map(
    ([name, text]) => `t_${name}=${singleQuote(text)}`,
  );
  return [
    "#!/bin/sh",
    ...comments.map((line) => `# ${safeText(line)}`),
    "",
    "set -u",
    "umask 077",
    "export LC_ALL=C",
    'export PATH="$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"',
    "unset OPENSSL_CONF 2>/dev/null || :",
    // In OpenSSL 3, `openssl x509` always loads the system's CAs, none of which should be trusted here.
    "export SSL_CERT_FILE=/dev/null",
    "",
    `ROOT=${root === "" ? "''" : shellQuote(root)}`,
    `S=${shellQuote(stateDirectory ?? `${root}/var/lib/perennial`)}`,
    `D12=${shortDigest(plan)}`,
    ...messages,
  ];
}

/** Returns the manual steps that remain after the script, as shell comments. */
function byHand({ manual = [] }: Plan, lang: ScriptOptions["lang"]): readonly string[] {
  if (manual.length === 0) return [];
  const { plan: words } = messagesFor(lang);
  const lines = manual.flatMap((step, index) => manualLines(safeData(step), index + 1, words));
  return [safeText(words.beforeList(words.manual.heading)), ...lines].map((line) => `# ${line}`);
}

/** Returns the function that `apply` calls last. Its lines are indented, so that none of them can end the here-document. */
function followUp(plan: Plan, lang: Language, targetArgs: readonly string[]): readonly string[] {
  const section = describeManualStages(plan, lang, targetArgs);
  if (section === null) return ["follow_up() { :; }"];
  const lines = [
    ...section.found,
    ...section.steps.flatMap(({ text, commands }) => [text, ...commands.map((command) => `  ${command}`)]),
  ];
  const indented = lines.map((line) => `  ${safeText(line)}`);
  return ["follow_up() {", "  cat <<'END'", "", section.heading, ...indented, "END", "}"];
}

function values(plan: Plan, numbers: ScriptNumbering): readonly string[] {
  const expiryDates = allSteps(plan).flatMap((step) =>
    step.kind === "issue" && step.old ? [step.old.notAfter] : [],
  );
  const swaps = allSteps(plan).flatMap((step) =>
    step.kind === "swap" ? [objectNumber(numbers, step.object)] : [],
  );
  const restarted = allSteps(plan).flatMap((step) =>
    step.kind === "bounce" ? [containerSelector(step)] : [],
  );
  // This list is empty if the plan has its own restart steps.
  const restarts = plan.notices.flatMap((notice) =>
    notice.code === "restart-needed" ? notice.consumers : [],
  );
  return [
    `OBJECTS='${numbers.objects.map((_, index) => index + 1).join(" ")}'`,
    `SWAPPED='${[...swaps].reverse().join(" ")}'`,
    `BOUNCED=${restarted.length === 0 ? "''" : shellQuote(restarted.reverse().join(" "))}`,
    `DIALS_IPV6=${connectsToIpv6(plan) ? 1 : "''"}`,
    `OLD_END=${Math.floor(Math.min(...expiryDates, 253_402_300_799_000) / 1000)}`,
    `RESTART=${restarts.length === 0 ? "''" : shellQuote(restarts.join(", "))}`,
  ];
}

function tables(plan: Plan, numbers: ScriptNumbering): readonly string[] {
  return [
    ...shellFunction("guards_read", guardLines(plan, "read")),
    ...shellFunction("guards_written", guardLines(plan, "written")),
    ...shellFunction("layouts", layoutLines(plan)),
    ...objectTable(plan, numbers),
    ...slotTable(plan, numbers),
    ...keyTable(numbers),
    ...contentTables(numbers),
  ];
}

function shellFunction(name: string, lines: readonly string[]): readonly string[] {
  return [`${name}() {`, ...(lines.length === 0 ? [":"] : lines).map((line) => `  ${line}`), "}"];
}

/** Returns the checks that awk can parse every kubeconfig that is read or written. They run before any change. */
function layoutLines(plan: Plan): readonly string[] {
  const places = allSteps(plan).flatMap((step): readonly (readonly [string, string])[] => {
    if (step.kind === "stage") return listContentUsers(step.content).map((user) => [step.object, user]);
    if ((step.kind === "issue" || step.kind === "take") && step.template.form === "kubeconfig")
      return [[step.template.file, step.template.user]];
    return step.kind === "prove-live" && step.api ? [[step.api.kubeconfig, step.api.user]] : [];
  });
  const lines = places.map(
    ([file, user]) =>
      `kube_plain "$ROOT"${shellQuote(resolvedNodePath(file, plan))} ${shellQuote(user)} || return 1`,
  );
  return [...new Set(lines)];
}

/** Returns one shell function per phase. Phases that the plan does not have get an empty function. */
function phases(plan: Plan, numbers: ScriptNumbering): readonly string[] {
  const planned = new Set(plan.phases.map(({ id }) => id));
  const missing = (Object.keys(messagesFor("en").phases) as PhaseId[]).filter(
    (id) => id !== "repair" && !planned.has(id),
  );
  const name = (id: PhaseId): string => `phase_${id.replaceAll("-", "_")}`;
  return [
    ...plan.phases.flatMap((phase) => shellFunction(name(phase.id), phaseLines(phase, plan, numbers))),
    ...missing.flatMap((id) => shellFunction(name(id), [])),
  ];
}

function phaseLines(phase: Phase, plan: Plan, numbers: ScriptNumbering): readonly string[] {
  const steps = phase.nodes.flatMap((node) => node.steps);
  return steps.flatMap((step, index) => [
    `# step ${safeText(step.id)}`,
    ...(stepRenderers(step).script(step, { plan, numbers, number: index + 1 }) ?? []).map(
      (command) => `step ${shellQuote(step.id)} ${command} || return 1`,
    ),
  ]);
}
