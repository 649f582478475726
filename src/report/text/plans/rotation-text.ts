// Renders the preview, the progress, the status and the result of a key rotation.
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import { distinct } from "../../../core/model/distinct.ts";
import {
  type Dependant,
  type RotationEvent,
  type RotationRecord,
  type RotationStage,
  type RotationStatus,
  rotationStages,
  type WorkloadSelection,
} from "../../../core/model/plan/key-rotation.ts";
import type { RotationPreview } from "../../../core/plan/rotation/preview.ts";
import { selectBlocking } from "../../../core/plan/rotation/sequence.ts";
import {
  listRestartEffects,
  nextRotationCommand,
  restartOption,
  rotateKeysCommand,
  listNextBlockers,
} from "../../catalog/rotation/advice.ts";
import { rotationEn } from "../../catalog/rotation/en.ts";
import { rotationZh } from "../../catalog/rotation/zh.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { safeText } from "../../escape.ts";
import { findJoinHash } from "../../json/rotation-json.ts";
import type { Language } from "../../language.ts";
import { messageForCode } from "../../message-for-code.ts";
import { messagesFor } from "../../messages.ts";
import type { Tool } from "../../tool-command.ts";
import { formatTable } from "../table.ts";
import { rotationNoticeLines } from "./rotation-notices.ts";

export function rotationMessages(lang: Language): typeof rotationEn {
  return lang === "zh" ? rotationZh : rotationEn;
}

function listKeys({ keys }: RotationRecord): string {
  return keys.map(({ name }) => name).join(", ");
}

/** Returns a heading and its indented items, or nothing if there are no items. */
function section(heading: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : ["", heading, ...items.map((item) => `  ${item}`)];
}

function tableLines(rows: readonly (readonly string[])[]): readonly string[] {
  return rows.length === 0 ? [] : formatTable(rows).trimEnd().split("\n");
}

function joinLines(record: RotationRecord, lang: Language): readonly string[] {
  const hash = findJoinHash(record);
  return section(
    rotationMessages(lang).joinHash,
    hash === null ? [] : [`--discovery-token-ca-cert-hash ${hash}`],
  );
}

function revocationWarnings({ revokesNow, keys }: RotationRecord, lang: Language): readonly string[] {
  if (revokesNow !== true) return [];
  const { tokens, leakedKey } = rotationMessages(lang).revocation;
  return [...(keys.some(({ name }) => name === "sa") ? [] : [tokens]), leakedKey];
}

/** Returns the position of a stage in a whole rotation, such as `2/6`. */
function formatPosition(stage: RotationStage): string {
  return `${rotationStages.indexOf(stage) + 1}/${rotationStages.length}`;
}

export function previewLines(preview: RotationPreview, lang: Language): readonly string[] {
  const { record, stages, skippedKeyFiles = [], isOutage } = preview;
  const words = rotationMessages(lang);
  const removesTrust = stages.includes("distrust");
  const warnings = [
    ...(isOutage ? [words.outage] : []),
    ...(isOutage && record.keys.some(({ name }) => name === "ca") ? [words.outagePods] : []),
    ...(removesTrust && record.revokesNow === true ? [words.revocation.notYet] : []),
    ...record.keys.flatMap(({ name, isLost }) => (isLost === true ? [words.lostKey(name)] : [])),
    ...skippedKeyFiles.map((file) => words.skippedKey(safeText(file))),
    ...(removesTrust ? [words.distrustWarning] : []),
    ...rotationNoticeLines(preview.notices, lang, { finishes: stages.includes("close") }),
    ...revocationWarnings(record, lang),
    ...(preview.availability ?? []).map((notice) =>
      messageForCode(prepareForDisplay(notice, lang), messagesFor(lang).plan.notices),
    ),
  ];
  return [
    words.title(listKeys(record)),
    ...section(
      words.stagesHeading,
      tableLines(stages.map((stage) => [formatPosition(stage), stage, words.stages[stage]])),
    ),
    ...(stages.includes("close") ? [] : [words.pausesAfter]),
    ...(isOutage || stages.every((stage) => stage === "close") ? [] : [words.componentRestarts]),
    ...workloadLines(preview, lang),
    ...objectLines(preview, lang),
    ...section(words.warnings, warnings),
  ];
}

/** Lists the workloads that need a restart, each with what it loads. */
function workloadLines(preview: RotationPreview, lang: Language): readonly string[] {
  const { record, stages, restarted, notSelected, dependants = [], ignored = [] } = preview;
  const words = rotationMessages(lang);
  const byName = new Map<string, Dependant[]>();
  for (const one of dependants) byName.set(one.name, [...(byName.get(one.name) ?? []), one]);
  const find = (name: string): readonly Dependant[] => byName.get(name) ?? [];
  const describe = ({ why, key }: Dependant): string =>
    key === "sa"
      ? words.loads.token
      : words.loads[why === "holds-old-certificate" ? "certificate" : "ca"](key);
  const rows = (names: readonly string[], format = (name: string) => name): readonly string[] =>
    tableLines(names.map((name) => [safeText(format(name)), words.loads.list(find(name).map(describe))]));
  const effects = (names: readonly string[]): readonly string[] =>
    listRestartEffects(names.flatMap(find)).map((effect) => words.restartEffects[effect]);
  const left = notSelected.filter((name) => !ignored.includes(name));
  const isBlocking = (name: string): boolean =>
    stages.some((stage) => selectBlocking(record, stage, find(name)).length > 0);
  const needsName = (name: string): boolean =>
    find(name).some(({ mustBeNamed }) => mustBeNamed !== undefined);
  const blocking = left.filter(isBlocking);
  const restartsTwice =
    stages.includes("distrust") && restarted.flatMap(find).some(({ key }) => key !== "sa");
  return [
    ...section(words.restarted, rows(restarted)),
    ...(restartsTwice ? [words.restartedTwice] : []),
    ...effects(restarted),
    ...section(words.withDowntime, preview.withDowntime.map(safeText)),
    ...section(words.notSelected, rows(blocking.filter((name) => !needsName(name)))),
    ...section(words.notNamed, rows(blocking.filter(needsName), restartOption)),
    ...effects(blocking),
    ...section(words.restartedLater, rows(left.filter((name) => !isBlocking(name)))),
  ];
}

/** Lists the Secrets that change, and what stops the rotation or stops working. */
function objectLines(
  { record, stages, dependants = [], ignored = [] }: RotationPreview,
  lang: Language,
): readonly string[] {
  const words = rotationMessages(lang);
  const names = (all: readonly Dependant[]): readonly string[] =>
    distinct(all.map(({ name }) => safeText(name)));
  const blocking = stages.flatMap((stage) => selectBlocking(record, stage, dependants));
  const kept = dependants.filter(({ name }) => !ignored.includes(name));
  const tokens = dependants.filter(
    ({ kind, name, isUsedOutside }) => kind === "token-secret" && (!isUsedOutside || ignored.includes(name)),
  );
  const removesTrust = stages.includes("distrust");
  return [
    ...section(
      words.reissued,
      tableLines(
        kept.flatMap(({ name, key, leaves = [] }) =>
          leaves.map(({ subject }) => [safeText(name), key, safeText(subject)]),
        ),
      ),
    ),
    ...section(words.manualCopies, names(kept.filter(({ kind, leaves }) => kind === "copy" && !leaves))),
    ...section(words.replacedTokens, removesTrust ? names(tokens) : []),
    ...section(
      words.outsideTokens[removesTrust ? "now" : "later"],
      names(kept.filter(({ isUsedOutside }) => isUsedOutside)),
    ),
    ...section(
      words.givenUp,
      names(blocking.filter(({ kind, name }) => kind !== "verifier" && ignored.includes(name))),
    ),
  ];
}

/** Returns the progress line that announces a stage. */
export function stageLine(stage: RotationStage, lang: Language): string {
  const { events, stages } = rotationMessages(lang);
  return `[rotate] ${events.started(formatPosition(stage), stage, stages[stage])}`;
}

/** Returns the progress line for an event, or null if the run has already printed its own. */
export function eventLine(event: RotationEvent, lang: Language): string | null {
  const { events } = rotationMessages(lang);
  switch (event.type) {
    case "stage-started":
      return stageLine(event.stage, lang);
    case "stage-ended":
      return null;
    case "stage-rolled-back":
      return `[rotate] ${events.rolledBack(event.stage, event.run)}`;
    case "object-updated":
      return `[api] ${events.updated(safeText(event.name))}`;
    case "workload-restarted":
      return `[api] ${events.restarted(safeText(event.name))}`;
    case "gate-passed": {
      const count = (result: string): number => event.probes.filter(({ found }) => found === result).length;
      if (event.probes.length === 0) return null;
      const untested = prepareForDisplay(event.probes, lang).filter(({ found }) => found === "not-tested");
      const reasons = distinct(untested.flatMap(({ reason }) => reason ?? []));
      return `[check] ${events.gate(count("accepted"), count("refused"), untested.length, reasons)}`;
    }
  }
}

export function statusLines(status: RotationStatus, lang: Language): readonly string[] {
  const { record, next, isPaused } = status;
  const words = rotationMessages(lang);
  const dependants = status.dependants.map((one) => [
    safeText(one.name),
    one.key,
    words.describeDependence(prepareForDisplay(one, lang)),
  ]);
  const blindSpots = prepareForDisplay(status.blindSpots, lang).map((spot) =>
    spot.code === "not-read" ? words.notRead(spot.what, spot.reason) : words.blindSpots[spot.code],
  );
  const isSigning = next !== "trust" && next !== "signer";
  // A node that was not read may still accept the old CA.
  const isRevoked =
    record.revokesNow === true && isPaused && !status.dependants.some(({ kind }) => kind === "node");
  return [
    words.open(safeText(record.id), listKeys(record), record.startedAt, isPaused),
    status.isRollingBack ? words.rollingBack : words.nextStage(next, words.stages[next]),
    ...(dependants.length === 0
      ? ["", words.noDependants]
      : section(words.dependants, tableLines(dependants))),
    ...section(words.blindSpotsHeading, blindSpots),
    ...section(words.warnings, [
      ...rotationNoticeLines(status.notices, lang),
      ...revocationWarnings(record, lang),
    ]),
    ...(isSigning ? joinLines(record, lang) : []),
    "",
    ...(isRevoked ? [words.revocation.done] : []),
  ];
}

/** Returns the next step of an open rotation. The last line ends with the command. */
export function nextLines(status: RotationStatus, tool: Tool, lang: Language): readonly string[] {
  const { next, restartEffects, restartedTwice } = rotationMessages(lang);
  const command = safeText(nextRotationCommand(status, tool));
  if (status.isRollingBack)
    return [
      next.forward(
        safeText(
          rotateKeysCommand(
            status.record.keys.map(({ name }) => name),
            tool,
          ),
        ),
      ),
      next.rollBack(command),
    ];
  const blockers = listNextBlockers(status);
  const effects = listRestartEffects(blockers).map((effect) => restartEffects[effect]);
  const isUrgent = status.dependants.some(({ isDisconnected }) => isDisconnected);
  if (!status.isPaused) return [...effects, (isUrgent ? next.restartNow : next.resume)(command)];
  const restartsTwice =
    status.next === "distrust" &&
    blockers.some(({ kind, why }) => kind === "workload" && why === "trusts-only-old-ca");
  const hasCa = status.record.keys.some(({ name }) => name === "ca");
  return [
    ...(hasCa ? [next.distribute] : []),
    ...(status.finishNeedsOutage ? [next.outage] : []),
    ...(restartsTwice ? [restartedTwice] : []),
    ...effects,
    (isUrgent ? next.restartNow : next.finish)(command),
  ];
}

/** Returns the reminder that backups contain the old private keys, unless all of those keys were lost. */
export function backupLines(record: RotationRecord | undefined, lang: Language): readonly string[] {
  return record?.keys.every(({ isLost }) => isLost) === true ? [] : [rotationMessages(lang).backups];
}

export function closingLines(record: RotationRecord, lang: Language): readonly string[] {
  const words = rotationMessages(lang);
  const hasOldTokens = record.revokesNow === true && !record.keys.some(({ name }) => name === "sa");
  return [
    words.finished(listKeys(record)),
    ...backupLines(record, lang),
    ...(hasOldTokens ? [words.revocation.tokens] : []),
    ...joinLines(record, lang),
    "",
    ...(record.keys.some(({ name }) => name === "ca") ? [words.next.distribute] : []),
    ...(record.keys.some(({ name }) => name === "sa") ? [words.next.copyTokens] : []),
  ];
}

/** Announces the restarts of the selected workloads during a rollback. */
export function rollbackRestartLines(
  { restartsWorkloads, namedWorkloads }: WorkloadSelection,
  lang: Language,
): readonly string[] {
  const { all, named } = rotationMessages(lang).rollbackRestarts;
  const names = safeText(namedWorkloads.map(formatObjectName).join(", "));
  return [...(restartsWorkloads ? [all] : []), ...(names === "" ? [] : [named(names)])];
}
