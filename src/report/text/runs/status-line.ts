// Formats the status line that is redrawn on a terminal: the phase, step, elapsed seconds and awaited process. It does no I/O.
import { displayWidth } from "../../../core/model/display-width.ts";
import type { PhaseId } from "../../../core/model/plan/plan.ts";
import type { RunEvent } from "../../../core/model/run/event.ts";
import { safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { phaseName } from "./phase-name.ts";

export interface StatusLineState {
  readonly phase: PhaseId | "reading" | null;
  readonly steps: number;
  readonly done: number;
  readonly consumer: string | null;
}

export const noPhase: StatusLineState = { phase: null, steps: 0, done: 0, consumer: null };

/** The initial state of the status line, which is shown while nodes are being read. */
export const reading: StatusLineState = { ...noPhase, phase: "reading" };

export function reduceStatusLine(state: StatusLineState, event: RunEvent): StatusLineState {
  switch (event.type) {
    case "stage-entered":
      return noPhase;
    case "object-updated":
      return { ...state, done: state.done + 1 };
    case "workload":
      if (event.state === "restarting") return { ...state, consumer: event.workload.name };
      return { ...state, done: state.done + 1, consumer: null };
    case "phase-started":
      return { phase: event.phase, steps: event.steps, done: 0, consumer: null };
    case "step-done":
      return { ...state, done: state.done + 1, consumer: null };
    case "process":
      return {
        ...state,
        consumer:
          event.state === "well" || event.state === "reloaded"
            ? null
            : [event.node ?? [], event.consumer].flat().join(" "),
      };
    case "step-failed":
    case "rollback-started":
    case "run-ended":
      return noPhase;
    case "run-started":
    case "run-resumed":
    case "issued":
    case "proved":
    case "snapshot-taken":
    case "archived":
    case "live-proved":
    case "leading":
    case "node-started":
    case "node-done":
    case "gate-passed":
    case "nodes-ready":
    case "pods-awaited":
    case "availability-warning":
    case "endpoint":
    case "worker-failed":
    case "leader-moved":
    case "copies-missed":
    case "run-adopted":
    case "object-restored":
    case "repair":
    case "reconfigured":
    case "swept":
    case "undone":
    case "untouched-ended":
    case "lock-not-released":
      return state;
  }
}

export const statusLineMessages = {
  en: {
    step: (now: number, all: number) => `step ${now} of ${all}`,
    seconds: (count: number) => `${count} s`,
    waiting: (consumer: string) => `waiting for ${consumer}`,
    reading: (seconds: string) => `reading the current state, ${seconds}`,
    comma: ", ",
  },
  zh: {
    step: (now: number, all: number) => `第 ${now}/${all} 步`,
    seconds: (count: number) => `${count} 秒`,
    waiting: (consumer: string) => `等待 ${consumer}`,
    reading: (seconds: string) => `正在读取当前状态，${seconds}`,
    comma: "，",
  },
} as const;

/** Returns the status line, or an empty string between phases. It is narrower than `width`, so that no terminal wraps it. */
export function formatStatusLine(
  { phase, steps, done, consumer }: StatusLineState,
  { lang, width, elapsedMs }: { readonly lang: Language; readonly width: number; readonly elapsedMs: number },
): string {
  if (phase === null) return "";
  const { step, seconds, waiting, comma, reading: read } = statusLineMessages[lang];
  const passed = seconds(Math.floor(elapsedMs / 1000));
  const waitingFor = consumer === null ? [] : [waiting(safeText(consumer))];
  if (phase === "reading") return cut([read(passed), ...waitingFor].join(comma), width - 1);
  const parts = [step(Math.min(done + 1, steps), steps), passed, ...waitingFor];
  return cut(`[${phaseName(phase)}] ${parts.join(comma)}`, width - 1);
}

function cut(text: string, width: number): string {
  let fitting = "";
  for (const char of text) {
    if (displayWidth(fitting + char) > width) return fitting;
    fitting += char;
  }
  return fitting;
}
