// Lets a confirmed command outlive its terminal, and saves its output for `runs follow`. When an SSH connection is closed, the
// command gets SIGHUP, possibly several times, and the terminal then fails with EIO. This is the same under sudo with `use_pty`.
import { closeSync } from "node:fs";
import type { CommandLogEntry, CommandLogWriter, OutputStream } from "../../core/model/run/command-log.ts";
import { eraseLine, type Session } from "./io.ts";
import { mayBeTerminal, openOutput } from "./output.ts";

export interface TerminalSession extends Session {
  write(stream: OutputStream, text: string): void;
  /** See `Io.unwritten`. */
  unwritten(): string | null;
  isHungUp(): boolean;
  /** Runs `read`, which shows `question` and must return when its signal is aborted. Returns "" if the operator cannot see it. */
  ask(question: string, read: (signal: AbortSignal) => Promise<string>): Promise<string>;
  end(exitCode: number): void;
}

/** How long a question waits once a run has started. The run holds the locks, and a dead connection may go unnoticed for hours. */
const answerMs = 10 * 60_000;

export function openSession(): TerminalSession {
  const log = createDeferredLog();
  const state = { isConfirmed: false, hasRun: false, isHungUp: false, isUnseen: false };
  let question: AbortController | null = null;
  let lastOutputAt = performance.now();
  const output = openOutput(markUnseen);
  // The signal can arrive after the terminal has been closed.
  const isHungUp = (): boolean => state.isHungUp || isLostTerminal(0);
  process.once("exit", closeLostTerminal);

  function markUnseen(): void {
    state.isUnseen = true;
    if (state.isConfirmed) log.start();
  }

  function surviveHangup(): void {
    if (state.isConfirmed) return;
    state.isConfirmed = true;
    output.stopBlocking();
    process.on("SIGHUP", () => {
      state.isHungUp = true;
      markUnseen();
      question?.abort();
    });
  }

  return {
    surviveHangup,
    saveOutput: log.setOpener,
    recordRun(run) {
      surviveHangup();
      state.hasRun = true;
      log.write({ type: "run", run });
      log.start();
    },
    write(stream, text) {
      const isRedraw = text.startsWith(eraseLine);
      // Without the status line, the notices about long waits take its place, and `runs follow` shows those.
      if (isRedraw && state.isHungUp) return;
      if (state.isConfirmed && !isRedraw) log.write({ type: "text", stream, text });
      output.write(stream, text);
      if (text !== "") lastOutputAt = performance.now();
    },
    lastOutputAt: () => lastOutputAt,
    isPrompting: () => question !== null,
    unwritten: () => output.failure(),
    isHungUp,
    async ask(text, read) {
      if (state.hasRun) log.write({ type: "text", stream: "err", text: `${text}\n` });
      if (isHungUp() || output.isBlocked()) return "";
      question = new AbortController();
      const timer = state.hasRun ? setTimeout(() => question?.abort(), answerMs) : undefined;
      try {
        return await read(question.signal);
      } finally {
        clearTimeout(timer);
        question = null;
        lastOutputAt = performance.now();
      }
    },
    end(exitCode) {
      log.write({ type: "end", at: Date.now(), exitCode, isUnseen: state.isUnseen || output.isBlocked() });
    },
  };
}

interface DeferredLog {
  readonly setOpener: Session["saveOutput"];
  readonly start: () => void;
  readonly write: CommandLogWriter;
}

/** Keeps the entries in memory until `start`, so that a command that is refused in front of the operator leaves no file. */
function createDeferredLog(): DeferredLog {
  const pending: CommandLogEntry[] = [];
  let open: (() => CommandLogWriter) | undefined;
  let writer: CommandLogWriter | undefined;
  let isStarted = false;
  const flush = (): void => {
    if (!isStarted || open === undefined) return;
    writer ??= open();
    for (const entry of pending.splice(0)) writer(entry);
  };
  return {
    setOpener(opener) {
      open = opener;
      flush();
    },
    start() {
      isStarted = true;
      flush();
    },
    write(entry) {
      pending.push(entry);
      flush();
    },
  };
}

/** Node.js restores the settings of its terminals at exit, and aborts if that fails. It skips closed descriptors. */
function closeLostTerminal(): void {
  for (const descriptor of [0, 1, 2]) if (isLostTerminal(descriptor)) closeSync(descriptor);
}

function isLostTerminal(descriptor: number): boolean {
  return mayBeTerminal(descriptor) && !process.getBuiltinModule("node:tty").isatty(descriptor);
}
