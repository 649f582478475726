// Renders the preview, the progress, the status and the result of a key rotation.
import { distinct } from "../core/model/distinct.ts";
import {
  type Dependant,
  type RotationEvent,
  type RotationRecord,
  type RotationStage,
  type RotationStatus,
  rotationStages,
} from "../core/model/key-rotation.ts";
import {
  listRestartEffects,
  nextRotationCommand,
  restartOption,
  rotateKeysCommand,
} from "./advice/rotation.ts";
import { prepareForDisplay } from "./display-data.ts";
import { safeText } from "./escape.ts";
import type { Language } from "./language.ts";
import { rotationEn } from "./messages/en/rotation.ts";
import { rotationNoticeLines } from "./messages/rotation-notices.ts";
import { rotationZh } from "./messages/zh/rotation.ts";
import { findJoinHash } from "./rotation-json.ts";
import { formatTable } from "./table.ts";
import type { Tool } from "./tool-command.ts";

export function rotationMessages(lang: Language): typeof rotationEn {
  return lang === "zh" ? rotationZh : rotationEn;
}

interface Preview {
  readonly record: RotationRecord;
  readonly stages: readonly RotationStage[];
  readonly restarted: readonly string[];
  readonly notSelected: readonly string[];
  readonly dependants?: readonly Dependant[];
  readonly skippedKeyFiles?: readonly string[];
  readonly notices?: RotationStatus["notices"];
  readonly isOutage: boolean;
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

export function previewLines(preview: Preview, lang: Language): readonly string[] {
  const { record, stages, restarted, notSelected, dependants = [], skippedKeyFiles = [], isOutage } = preview;
  const words = rotationMessages(lang);
  const removesTrust = stages.includes("distrust");
  const unnamed = dependants.filter(
    ({ name, mustBeNamed }) => mustBeNamed !== undefined && notSelected.includes(name),
  );
  const names = distinct(unnamed.map(({ name }) => name));
  const warnings = [
    ...(isOutage ? [words.outage] : []),
    ...(isOutage && record.keys.some(({ name }) => name === "ca") ? [words.outagePods] : []),
    ...(removesTrust && record.revokesNow === true ? [words.revocation.notYet] : []),
    ...record.keys.flatMap(({ name, isLost }) => (isLost === true ? [words.lostKey(name)] : [])),
    ...skippedKeyFiles.map((file) => words.skippedKey(safeText(file))),
    ...(removesTrust ? [words.distrustWarning] : []),
    ...rotationNoticeLines(preview.notices, lang, { finishes: stages.includes("close") }),
    ...revocationWarnings(record, lang),
  ];
  return [
    words.title(listKeys(record)),
    ...section(
      words.stagesHeading,
      tableLines(stages.map((stage) => [formatPosition(stage), stage, words.stages[stage]])),
    ),
    ...(stages.includes("close") ? [] : [words.pausesAfter]),
    ...section(words.restarted, restarted.map(safeText)),
    ...section(words.notSelected, notSelected.filter((name) => !names.includes(name)).map(safeText)),
    ...section(
      words.notNamed,
      names.map((name) => safeText(restartOption(name))),
    ),
    ...listRestartEffects(unnamed).map((effect) => words.restartEffects[effect]),
    ...section(words.warnings, warnings),
  ];
}

/** Returns the progress line for an event, or null if the run has already printed its own. */
export function eventLine(event: RotationEvent, lang: Language): string | null {
  const { events, stages } = rotationMessages(lang);
  switch (event.type) {
    case "stage-started":
      return `[rotate] ${events.started(formatPosition(event.stage), event.stage, stages[event.stage])}`;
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
  const dependants = status.dependants.map(({ name, key, why, isDisconnected }) => [
    safeText(name),
    key,
    words.dependence[isDisconnected ? "disconnected" : why],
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
    ...(isRevoked ? [words.revocation.done] : []),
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
  ];
}

/** Returns the next step of an open rotation. The last line ends with the command. */
export function nextLines(status: RotationStatus, tool: Tool, lang: Language): readonly string[] {
  const { next, restartEffects } = rotationMessages(lang);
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
  const effects = listRestartEffects(status.dependants).map((effect) => restartEffects[effect]);
  const isUrgent = status.dependants.some(({ isDisconnected }) => isDisconnected);
  if (!status.isPaused) return [...effects, (isUrgent ? next.restartNow : next.resume)(command)];
  const hasCa = status.record.keys.some(({ name }) => name === "ca");
  return [
    ...(hasCa ? [next.distribute] : []),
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
  ];
}
