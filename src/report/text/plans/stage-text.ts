// Renders the API stages of a run: their rules and previews in a plan, their events, and the work that remains.
import { splitKeyless } from "../../../core/checks/verify/api-copies.ts";
import { formatObjectName, formatResource } from "../../../core/model/cluster/api-object.ts";
import { findNamingReason, formatWorkload } from "../../../core/model/cluster/workload.ts";
import { dayMs } from "../../../core/model/duration.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import {
  type DueLeaf,
  type ObjectSelector,
  type CopyStage,
  type StageOutcome,
  type StaleCopy,
  type StaleWorkload,
  type Survey,
  isCopyStage,
} from "../../../core/model/plan/stage.ts";
import { type Reason, noReason } from "../../../core/model/reason.ts";
import type { RunEvent } from "../../../core/model/run/event.ts";
import { clusterCaName } from "../../../core/plan/copies/select.ts";
import { adviseStages, withoutRun } from "../../catalog/stages/advice.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { safeData, safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { toolCommand } from "../../tool-command.ts";
import { actionLines } from "../action-text.ts";

export interface StageTextOptions {
  readonly lang: Language;
  /** The current time, in ms since the epoch. */
  readonly at: number;
  /** The options that select the cluster, repeated in every command. */
  readonly targetArgs: readonly string[];
}

/** Objects and workloads that a run changes are always listed in full. */
const maxListed = 20;
const urgentMs = 2 * dayMs;

/**
 * Returns the lines of a plan that describe its updates to Kubernetes API objects and its workload restarts. If the plan does not
 * perform such changes, the lines list the outdated objects and workloads that were found during planning.
 */
export function stagePlanLines(plan: Plan, options: Omit<StageTextOptions, "at">): readonly string[] {
  const textOptions = { ...options, at: Date.parse(plan.createdAt) };
  const { stages, preview = [] } = plan;
  if (stages === undefined) return remainingLines(preview.map(withoutRun), textOptions);
  const { heading, rule } = messagesFor(textOptions.lang).stages;
  return stages.filter(isCopyStage).flatMap((stage) => {
    const survey = preview.find((one) => one.stage === stage.id);
    const lines =
      survey?.isReached === true
        ? [...previewLines(survey, textOptions), rule.again]
        : [
            rule.unreached(wordReason(survey?.unchecked[0]?.reason ?? noReason, textOptions.lang)),
            ...ruleLines(stage, textOptions.lang),
          ];
    return [heading[stage.id], ...lines.map((line) => `  ${line}`)];
  });
}

/**
 * Returns the lines of the default (short) plan output about updates to Kubernetes API objects and workload restarts. Objects and
 * workloads that the run will change are listed in full. If there are none, or they are not known yet, there is one line per
 * stage.
 */
export function shortStagePlanLines(plan: Plan, options: Omit<StageTextOptions, "at">): readonly string[] {
  if (plan.stages === undefined) return stagePlanLines(plan, options);
  const textOptions = { ...options, at: Date.parse(plan.createdAt) };
  const { heading, rule, short } = messagesFor(textOptions.lang).stages;
  return plan.stages.filter(isCopyStage).flatMap((stage) => {
    const survey = plan.preview?.find((one) => one.stage === stage.id);
    if (survey?.isReached !== true) {
      const { others, workloads } = stage.rule;
      const objects = safeText(namedObjects(stage, textOptions.lang));
      return [
        short.unreached(short.api[stage.id], objects, {
          updatesOthers: others === "ask",
          restarts: Boolean(workloads),
        }),
      ];
    }
    const lines = previewLines(survey, textOptions);
    if (lines[0] === rule.nothing) return [short.nothing(short.api[stage.id])];
    return [heading[stage.id], ...lines.map((line) => `  ${line}`)];
  });
}

/**
 * Returns a line that states how many Kubernetes API objects the plan will update and how many workloads it will restart.
 * Returns an empty list if both numbers are zero.
 */
export function stageSummary({ stages, preview = [] }: Plan, lang: Language): readonly string[] {
  const objects = preview.flatMap(({ copies }) => copies).filter(({ verdict }) => verdict === "update");
  const restarts = preview
    .flatMap(({ workloads }) => workloads)
    .filter(({ verdict }) => verdict === "restart");
  if (stages === undefined || objects.length + restarts.length === 0) return [];
  return [messagesFor(lang).stages.summary(objects.length, restarts.length)];
}

/** Lists the objects that a stage's rule names. */
function namedObjects({ rule: { named } }: CopyStage, lang: Language): string {
  const { stages, check } = messagesFor(lang);
  const words = stages.rule;
  const describe = ({ name, fields, ...selector }: ObjectSelector): string => {
    if (name !== null) return formatObjectName({ ...selector, name });
    return selector.resource === "clustercredentials"
      ? words.credential(fields?.["clusterName"] ?? null)
      : formatResource(selector);
  };
  return named.map(describe).join(check.comma);
}

function ruleLines(stage: CopyStage, lang: Language): readonly string[] {
  const { others, workloads, authorities } = stage.rule;
  const { stages, check } = messagesFor(lang);
  const words = stages.rule;
  const followsCa = authorities.some(({ name, isSource }) => name === clusterCaName && isSource);
  const restarts = workloads && [
    words.loaders,
    ...(followsCa ? [words.oldCa[workloads.oldCa]] : []),
    ...(workloads.loopback ? [words.loopback(workloads.loopback.namespace)] : []),
    ...(workloads.named.length > 0
      ? [words.namedWorkloads(workloads.named.map(formatObjectName).join(check.comma))]
      : []),
    words.exceptions,
  ];
  return [
    words.named(namedObjects(stage, lang)),
    ...(others === "list" || others === "ask" ? [words[others]] : []),
    words.keys,
    ...(restarts ?? []),
  ].map((line) => `- ${safeText(line)}`);
}

/**
 * Returns lines that list the outdated objects and workloads found in the Kubernetes API, or that explain why the API could not
 * be searched.
 */
export function surveyLines(survey: Survey, options: StageTextOptions): readonly string[] {
  return survey.isReached ? previewLines(survey, options) : unhandledItemLines([withoutRun(survey)], options);
}

function previewLines(survey: Survey, options: StageTextOptions): readonly string[] {
  const words = messagesFor(options.lang).stages;
  const updates = survey.copies.filter(({ verdict }) => verdict === "update");
  const restarts = survey.workloads.filter(({ verdict }) => verdict === "restart");
  const published = survey.copies.filter(({ verdict }) => verdict === "published");
  const rest = { ...survey, copies: survey.copies.filter((copy) => !published.includes(copy)) };
  const lines = [
    ...section(
      words.copies.update,
      updates.map((copy) => copyLine(copy, options)),
    ),
    ...(updates.some(({ hasKey }) => hasKey) ? [words.keyWarning] : []),
    ...(published.length > 0 ? [words.publishedLater] : []),
    ...section(
      words.workloads.restart,
      restarts.map((one) => workloadLine({ ...one, failsAt: null }, options)),
    ),
    ...unhandledItemLines([withoutRun(rest)], options),
  ];
  return lines.length === 0 ? [words.rule.nothing] : lines;
}

/**
 * Returns lines that list the Kubernetes API objects and workloads that a run did not update or restart, followed by the commands
 * that complete this work.
 */
export function remainingLines(
  outcomes: readonly StageOutcome[],
  options: StageTextOptions,
): readonly string[] {
  const actions = adviseStages(outcomes, toolCommand(options.targetArgs)).filter(
    ({ code }) => code !== "next",
  );
  return [
    ...unhandledItemLines(outcomes, options),
    ...actionLines(actions, options.lang).map((line) => `-> ${line}`),
    ...(actions.at(-1)?.code === "restart-named-pods" ? deadlineLines(outcomes, options) : []),
  ];
}

/** Operators run the last line, so a disruptive restart that can wait is followed by its deadline. */
function deadlineLines(outcomes: readonly StageOutcome[], { lang, at }: StageTextOptions): readonly string[] {
  const deadlines = outcomes
    .flatMap(({ survey }) => survey.workloads)
    .flatMap(({ verdict, failsAt }) => (verdict === "needs-naming" ? (failsAt ?? at) : []));
  const deadline = Math.min(...deadlines);
  return deadline > at + urgentMs ? [messagesFor(lang).stages.restartCanWait(deadline)] : [];
}

/**
 * Returns the `Next` line, with the command that handles the Kubernetes API objects and workloads that a run did not update or
 * restart. Returns an empty list if there is no such command.
 */
export function remainingNextLines(
  outcomes: readonly StageOutcome[],
  { lang, targetArgs }: Omit<StageTextOptions, "at">,
): readonly string[] {
  const actions = adviseStages(outcomes, toolCommand(targetArgs)).filter(({ code }) => code === "next");
  return actionLines(actions, lang).map(messagesFor(lang).nextStep.here);
}

/** Lists the Kubernetes API objects and workloads that a run did not check, update or restart. */
export function unhandledItemLines(
  outcomes: readonly StageOutcome[],
  options: StageTextOptions,
): readonly string[] {
  const { lang } = options;
  const { stages: words, check } = messagesFor(lang);
  const surveys = outcomes.map(({ survey }) => survey);
  const capped = (heading: string, lines: readonly string[]): readonly string[] =>
    section(
      heading,
      lines.length > maxListed ? [...lines.slice(0, maxListed), words.more(lines.length - maxListed)] : lines,
    );
  const withReason = (subject: string, reason: Reason): string =>
    `${safeText(subject)}${check.colon}${wordReason(reason, lang)}`;
  const copies = splitKeyless(surveys.flatMap((survey) => survey.copies));
  const workloads = surveys.flatMap((survey) => survey.workloads);
  return [
    ...capped(
      words.unchecked,
      surveys.flatMap(({ unchecked }) => unchecked).map(({ what, reason }) => withReason(what, reason)),
    ),
    ...(["no-key", "immutable", "published", "not-named"] as const).flatMap((verdict) =>
      capped(
        words.copies[verdict],
        copies.filter((one) => one.verdict === verdict).map((one) => copyLine(one, options)),
      ),
    ),
    ...capped(
      words.dueLeaves,
      surveys.flatMap(({ dueLeaves = [] }) => dueLeaves).map((one) => dueLeafLine(one, options)),
    ),
    ...(["not-published", "not-selected", "needs-naming"] as const).flatMap((verdict) =>
      capped(
        words.workloads[verdict],
        workloads.filter((one) => one.verdict === verdict).map((one) => workloadLine(one, options)),
      ),
    ),
    ...surveys.flatMap(({ omitted }) => (omitted === undefined ? [] : [words.omitted(omitted)])),
    ...section(
      words.failedObjects,
      outcomes
        .flatMap(({ failedObjects }) => failedObjects)
        .map(({ object, reason }) => withReason(formatObjectName(object), reason)),
    ),
    ...section(
      words.failedWorkloads,
      outcomes
        .flatMap(({ failedWorkloads }) => failedWorkloads)
        .map(({ workload, reason }) => withReason(formatWorkload(workload), reason)),
    ),
  ];
}

/**
 * Returns lines that state how many Kubernetes API objects a run updated and how many workloads it restarted.
 * The lines also list the updated objects that are managed by another tool, which may revert the update.
 */
export function stageDoneLines(outcomes: readonly StageOutcome[], lang: Language): readonly string[] {
  const { stages: words, check } = messagesFor(lang);
  const updated = new Set(outcomes.flatMap((one) => one.updated.map(formatObjectName)));
  const restarted = outcomes.flatMap((one) => one.restarted);
  if (updated.size + restarted.length === 0) return [];
  const owned = outcomes
    .flatMap(({ survey }) => survey.copies)
    .flatMap(({ object, owner }) =>
      owner !== null && updated.has(formatObjectName(object))
        ? [safeText(`  - ${formatObjectName(object)}${check.colon}${words.owner(owner)}`)]
        : [],
    );
  return [words.done(updated.size, restarted.length), ...owned];
}

/** Returns the list of outdated certificate copies that is shown before `--copies all` prompts for approval. */
export function approvalLines(
  copies: readonly StaleCopy[],
  options: Omit<StageTextOptions, "targetArgs">,
): readonly string[] {
  const words = messagesFor(options.lang).stages;
  return [
    ...section(
      words.found,
      copies.map((copy) => copyLine(copy, options)),
    ),
    ...(copies.some(({ hasKey }) => hasKey) ? [words.keyWarning] : []),
  ];
}

function section(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [heading, ...lines.map((line) => `  - ${line}`)];
}

function copyLine(copy: StaleCopy, { lang, at }: Omit<StageTextOptions, "targetArgs">): string {
  const { stages: words, check, plan } = messagesFor(lang);
  const { object, sources, hasKey, notAfter, owner, reissued } = safeData(copy);
  const details = [
    ...(sources.length > 0 ? [words.copy(sources.join(check.comma), hasKey && !reissued)] : []),
    words.expiry(notAfter, at),
    ...(reissued ?? []).map((leaf) => words.reissued(leaf, hasKey)),
    ...(owner ? [words.owner(owner)] : []),
  ];
  return `${formatObjectName(object)}${check.colon}${details.join(plan.joiner)}`;
}

function dueLeafLine(leaf: DueLeaf, { lang, at }: StageTextOptions): string {
  const { stages: words, check, plan } = messagesFor(lang);
  const { object, commonName, authority, notAfter, owner } = safeData(leaf);
  const details = [
    words.dueLeaf(commonName, authority),
    words.expiry(notAfter, at),
    ...(owner ? [words.managedBy(owner)] : []),
  ];
  return `${formatObjectName(object)}${check.colon}${details.join(plan.joiner)}`;
}

function workloadLine(stale: StaleWorkload, { lang, at }: StageTextOptions): string {
  const { stages: words, check, plan } = messagesFor(lang);
  const { workload, loads, holdsOldCa, hasOldLoopback, failsAt } = safeData(stale);
  const reasons = [
    ...(loads.length > 0 ? [words.loads(loads.join(check.comma))] : []),
    ...(holdsOldCa ? [words.holdsOldCa] : []),
    ...(hasOldLoopback ? [words.hasOldLoopback] : []),
  ];
  const { owner } = workload;
  const risk = findNamingReason(workload);
  const details = [
    ...(reasons.length > 0 ? reasons : [words.named]),
    ...(failsAt === null ? [] : [words.failsAt(failsAt, at)]),
    ...(risk === null ? [] : [words.risks[risk]]),
    ...(workload.hasDowntime ? [words.hasDowntime] : []),
    ...(owner && risk === null ? [words.replacedBy(`${owner.kind}/${owner.name}`)] : []),
  ];
  return `${formatWorkload(workload)}${check.colon}${details.join(plan.joiner)}`;
}

function wordReason(reason: Reason, lang: Language): string {
  return prepareForDisplay({ reason }, lang).reason;
}

export type StageEvent = Extract<
  RunEvent,
  { readonly type: "stage-entered" | "object-updated" | "object-restored" | "workload" }
>;

export function stageEventLine(event: StageEvent, lang: Language): string {
  const words = messagesFor(lang).stages.events;
  if (event.type === "stage-entered") return words.entered[event.stage];
  if (event.type === "workload") {
    const name = formatWorkload(event.workload);
    return event.state === "not-ready"
      ? words.notReady(name, wordReason(event.reason ?? noReason, lang))
      : words[event.state](name);
  }
  const name = formatObjectName(event.object);
  if (event.type === "object-restored") return words.restored(name);
  return event.reason === null ? words.updated(name) : words.notUpdated(name, wordReason(event.reason, lang));
}
