// Redraws a status line at the bottom of the terminal during a read or a run. Other output is written above it.
import type { RunEvent } from "../../core/model/run/event.ts";
import { describeActivities } from "../../report/text/runs/activity-text.ts";
import {
  type StatusLineState,
  reduceStatusLine,
  formatStatusLine,
  reading,
} from "../../report/text/runs/status-line.ts";
import { eraseLine, type Io } from "./io.ts";
import { listAwaited } from "./pending-activities.ts";

export interface StatusLine {
  emit(event: RunEvent): void;
  /** Shows the process that is being waited for while nodes are read. */
  waitFor(process: string): void;
  /** Calls `write` to print permanent output above the status line. */
  print(write: () => void): void;
  close(): void;
}

const everyMs = 1000;

/** The functions that erase the open status lines. */
const erasers = new Set<() => void>();
let pauses = 0;

/** Erases the status line and stops drawing it, so that another program can prompt. Returns a function that ends the pause. */
export function pauseStatusLine(): () => void {
  pauses += 1;
  for (const erase of erasers) erase();
  return () => void (pauses -= 1);
}

export function isStatusLinePaused(): boolean {
  return pauses > 0;
}

/** Starts the status line. Returns null if it cannot be redrawn: in a pipe, with `NO_COLOR`, or with `TERM=dumb`. */
export function openStatusLine(
  io: Pick<Io, "lang" | "width" | "hasColor" | "now" | "out">,
): StatusLine | null {
  const { lang, width, hasColor } = io;
  const now = (): number => io.now();
  const out = (text: string): void => io.out(text);
  if (width === null || !hasColor) return null;
  const startedAt = now();
  let state: StatusLineState = reading;
  let shown = "";
  const draw = (): void => {
    const consumer = state.consumer ?? (describeActivities(listAwaited(), lang) || null);
    const line = formatStatusLine(
      { ...state, consumer },
      { lang, width, elapsedMs: Math.max(0, now() - startedAt) },
    );
    if (line === shown || pauses > 0) return;
    out(`${eraseLine}${line}`);
    shown = line;
  };
  const wipe = (): void => {
    if (shown !== "") out(eraseLine);
    shown = "";
  };
  erasers.add(wipe);
  const timer = setInterval(draw, everyMs);
  timer.unref();
  return {
    emit(event) {
      state = reduceStatusLine(state, event);
      draw();
    },
    waitFor(process) {
      state = { ...state, consumer: process };
      draw();
    },
    print(write) {
      wipe();
      write();
      if (state !== reading) draw();
    },
    close() {
      clearInterval(timer);
      erasers.delete(wipe);
      wipe();
    },
  };
}

/** Runs `read`, and shows a status line if it takes longer than a second. */
export async function whileReading<T>(
  io: Io,
  read: (onWait: (process: string) => void) => Promise<T>,
): Promise<T> {
  const line = openStatusLine(io);
  try {
    return await read((process) => line?.waitFor(process));
  } finally {
    line?.close();
  }
}
