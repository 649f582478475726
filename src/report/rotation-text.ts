// Renders the preview, the progress, the status and the result of a key rotation.
import {
  type RotationEvent,
  type RotationRecord,
  type RotationStage,
  type RotationStatus,
  rotationStages,
} from "../core/model/key-rotation.ts";
import { nextRotationCommand, rotateKeysCommand } from "./advice/rotation.ts";
import { prepareForDisplay } from "./display-data.ts";
import { safeText } from "./escape.ts";
import type { Language } from "./language.ts";
import { rotationEn } from "./messages/en/rotation.ts";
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
  const { chain, tokens, leakedKey } = rotationMessages(lang).revocation;
  return [chain, ...(keys.some(({ name }) => name === "sa") ? [] : [tokens]), leakedKey];
}

export function previewLines(preview: Preview, lang: Language): readonly string[] {
  const { record, stages, restarted, notSelected, isOutage } = preview;
  const words = rotationMessages(lang);
  const removesTrust = stages.includes("distrust");
  const warnings = [
    ...(isOutage ? [words.outage] : []),
    ...record.keys.flatMap(({ name, isLost }) => (isLost === true ? [words.lostKey(name)] : [])),
    ...(removesTrust ? [words.distrustWarning] : []),
    ...revocationWarnings(record, lang),
  ];
  return [
    words.title(listKeys(record)),
    ...section(words.stagesHeading, tableLines(stages.map((stage) => [stage, words.stages[stage]]))),
    ...(stages.includes("close") ? [] : [words.pausesAfter]),
    ...section(words.restarted, restarted.map(safeText)),
    ...section(words.notSelected, notSelected.map(safeText)),
    ...section(words.warnings, warnings),
  ];
}

/** Returns the progress line for an event, or null if the run has already printed its own. */
export function eventLine(event: RotationEvent, lang: Language): string | null {
  const { events, stages } = rotationMessages(lang);
  switch (event.type) {
    case "stage-started": {
      const position = `${rotationStages.indexOf(event.stage) + 1}/${rotationStages.length}`;
      return `[rotate] ${events.started(position, event.stage, stages[event.stage])}`;
    }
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
      return `[check] ${events.gate(count("accepted"), count("refused"), count("not-tested"))}`;
    }
  }
}

export function statusLines(status: RotationStatus, lang: Language): readonly string[] {
  const { record, next, isPaused } = status;
  const words = rotationMessages(lang);
  const dependants = status.dependants.map(({ name, key, why }) => [
    safeText(name),
    key,
    words.dependence[why],
  ]);
  const blindSpots = prepareForDisplay(status.blindSpots, lang).map((spot) =>
    spot.code === "not-read" ? words.notRead(spot.what, spot.reason) : words.blindSpots[spot.code],
  );
  const isSigning = next !== "trust" && next !== "signer";
  return [
    words.open(safeText(record.id), listKeys(record), record.startedAt, isPaused),
    status.isRollingBack ? words.rollingBack : words.nextStage(next, words.stages[next]),
    ...(dependants.length === 0
      ? ["", words.noDependants]
      : section(words.dependants, tableLines(dependants))),
    ...section(words.blindSpotsHeading, blindSpots),
    ...section(words.warnings, revocationWarnings(record, lang)),
    ...(isSigning ? joinLines(record, lang) : []),
    "",
  ];
}

/** Returns the next step of an open rotation. The last line ends with the command. */
export function nextLines(status: RotationStatus, tool: Tool, lang: Language): readonly string[] {
  const { next } = rotationMessages(lang);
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
  if (!status.isPaused) return [next.resume(command)];
  const hasCa = status.record.keys.some(({ name }) => name === "ca");
  return [...(hasCa ? [next.distribute] : []), next.finish(command)];
}

export function closingLines(record: RotationRecord, lang: Language): readonly string[] {
  const words = rotationMessages(lang);
  const hasOldTokens = record.revokesNow === true && !record.keys.some(({ name }) => name === "sa");
  return [
    words.finished(listKeys(record)),
    words.backups,
    ...(hasOldTokens ? [words.revocation.tokens] : []),
    ...joinLines(record, lang),
    "",
  ];
}
