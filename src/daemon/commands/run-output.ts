// Reads the JSON lines that a run writes to its output file.
import { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync, statSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { decodeReasons } from "../../core/model/decode-reason.ts";
import type { AppError } from "../../core/model/errors.ts";
import { decodeError } from "../../core/model/plan/decode-refusal.ts";
import type { Dependant, RotationStage } from "../../core/model/plan/key-rotation.ts";
import type { StageOutcome } from "../../core/model/plan/stage.ts";
import type { StoredError } from "../../core/model/run/encode-records.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import { prepareForDisplay } from "../../report/display-data.ts";
import { renderEndedError, renderError } from "../../report/text/error-text.ts";
import { rotationMessages, stageLine } from "../../report/text/plans/rotation-text.ts";
import { decodeRunLine } from "../model/decode-records.ts";
import { localize } from "../model/localized-text.ts";
import type { ShownDependant } from "../model/proposal.ts";
import type { RunLine, RunResultLine } from "../model/run.ts";

type OutputLine = { readonly at?: number } & (
  | RunEvent
  | (RunResultLine & {
      readonly type: "result";
      readonly run: string;
      readonly error: StoredError | null;
      readonly isIntermediate?: true;
    })
  | { readonly type: "rotation-stage-started"; readonly stage: RotationStage }
  | { readonly type: "rotation-result"; readonly outcome: string; readonly dependants?: readonly Dependant[] }
  | { readonly type: "stages"; readonly stages: readonly StageOutcome[] }
  | ({ readonly type: "error" } & StoredError)
);

export interface FollowOptions {
  readonly listener: (line: RunLine) => void;
  readonly isRunning: () => boolean;
  /** The cluster file, for the commands in error messages. */
  readonly path: string;
}

const pollMs = 300;

/** The lines that the dashboard shows. Other lines are for users who read the output directly. */
const eventTypes: Readonly<Record<RunEvent["type"], true>> = {
  "stage-entered": true,
  "object-updated": true,
  "object-restored": true,
  reconfigured: true,
  workload: true,
  repair: true,
  "run-started": true,
  "run-resumed": true,
  "phase-started": true,
  "step-done": true,
  issued: true,
  proved: true,
  "snapshot-taken": true,
  archived: true,
  process: true,
  "node-started": true,
  "node-done": true,
  "gate-passed": true,
  "nodes-ready": true,
  "pods-awaited": true,
  "availability-warning": true,
  endpoint: true,
  "worker-failed": true,
  "leader-moved": true,
  "run-adopted": true,
  "copies-missed": true,
  "live-proved": true,
  leading: true,
  swept: true,
  "step-failed": true,
  "rollback-started": true,
  undone: true,
  "untouched-ended": true,
  "lock-not-released": true,
  "run-ended": true,
};

/** Passes on the lines of an output file as they are written, until the process exits or the returned function is called. */
export function followOutput(file: string, { listener, isRunning, path }: FollowOptions): () => void {
  const descriptor = openSync(file, "r");
  const decoder = new StringDecoder("utf8");
  const buffer = Buffer.alloc(64 * 1024);
  let [rest, isOpen] = ["", true];
  const close = (): void => {
    clearTimeout(timer);
    if (isOpen) closeSync(descriptor);
    isOpen = false;
  };
  const poll = (): void => {
    // Check before reading, so that the last lines of the process are read too.
    const hasExited = !isRunning();
    for (let count = readSync(descriptor, buffer); count > 0; count = readSync(descriptor, buffer)) {
      const texts = (rest + decoder.write(buffer.subarray(0, count))).split("\n");
      rest = texts.pop() ?? "";
      for (const line of texts.flatMap((text) => parseRunOutput(text, ["-f", path]))) listener(line);
    }
    if (!hasExited) {
      timer = setTimeout(poll, pollMs);
      return;
    }
    const at = Math.round(fstatSync(descriptor).mtimeMs);
    close();
    listener({ at, gone: true });
  };
  let timer = setTimeout(poll, 0);
  return close;
}

/** Returns all lines of a run whose process has exited. */
export function readFinishedOutput(file: string, path: string): readonly RunLine[] {
  if (!existsSync(file)) return [{ at: 0, gone: true }];
  const lines = readFileSync(file, "utf8")
    .split("\n")
    .flatMap((text) => parseRunOutput(text, ["-f", path]));
  return [...lines, { at: lines.at(-1)?.at ?? Math.round(statSync(file).mtimeMs), gone: true }];
}

/** Parses one line of output. `path` is the cluster file. */
export function parseRunOutput(text: string, targetArgs: readonly string[]): readonly RunLine[] {
  const line = tryParseLine(text);
  if (line === null) return [];
  const at = line.at ?? Date.now();
  if (line.type === "error") return [toErrorLine(decodeError(line), { at, targetArgs })];
  if (line.type === "stages") return [decodeRunLine({ at, stages: line.stages })];
  if (line.type === "rotation-stage-started")
    return [{ at, note: localize((lang) => stageLine(line.stage, lang)) }];
  if (line.type === "rotation-result") {
    const pause = line.dependants && { dependants: describeDependants(decodeReasons(line.dependants)) };
    return [{ at, result: { outcome: "succeeded", rolledBack: line.outcome === "rolled-back", ...pause } }];
  }
  if (line.type !== "result")
    return Object.hasOwn(eventTypes, line.type) ? [decodeRunLine({ at, event: line })] : [];
  if (line.isIntermediate) return [];
  const { run, outcome, rolledBack, error } = line;
  const errors =
    error === null
      ? []
      : [toErrorLine(decodeError(error), { at, targetArgs, hasEnded: outcome !== "interrupted" })];
  return [...errors, { at, result: { run, outcome, rolledBack } }];
}

export function describeDependants(dependants: readonly Dependant[]): readonly ShownDependant[] {
  return dependants.map((one) => ({
    name: one.name,
    text: localize(
      (lang) => `${one.key}: ${rotationMessages(lang).describeDependence(prepareForDisplay(one, lang))}`,
    ),
  }));
}

/** If the run `hasEnded`, the advice omits `resume`, and commands for the run `last`, which may be another run by then. */
export function toErrorLine(
  error: AppError,
  {
    at,
    targetArgs,
    hasEnded = false,
  }: { readonly at: number; readonly targetArgs: readonly string[]; readonly hasEnded?: boolean },
): RunLine {
  const { en, zh } = localize((lang) => (hasEnded ? renderEndedError : renderError)(error, lang, targetArgs));
  const [message, next] = [
    { en: en.error, zh: zh.error },
    { en: en.hint, zh: zh.hint },
  ];
  return { at, error: { code: error.code, message, next, actions: en.actions } };
}

/** Returns null for plain text, and for a line that a full disk truncated. */
function tryParseLine(text: string): OutputLine | null {
  if (!text.startsWith("{")) return null;
  try {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- This program wrote the line.
    return JSON.parse(text) as OutputLine;
  } catch {
    return null;
  }
}
