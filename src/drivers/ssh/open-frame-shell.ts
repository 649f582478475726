// Starts a shell that runs frames: waits for the login, switches to root with sudo if requested, and starts the loop.
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { buildBootstrapCode, buildLoopLine, requiredHostTools, buildSudoLine } from "./frame-loop.ts";
import {
  createFrameShell,
  stderrLimit,
  type FrameShell,
  type LoopReady,
  type ShellStreams,
} from "./frame-shell.ts";
import { createMarkerReader } from "./marker-reader.ts";

/** The reason why a shell could not be started. The caller converts it to an `AppError`. */
export type ShellStartFailure =
  | { readonly kind: "ended"; readonly code: number | null; readonly words: string }
  | { readonly kind: "late"; readonly words: string }
  | { readonly kind: "missing"; readonly tools: readonly string[] }
  | {
      readonly kind: "sudo";
      readonly reason: "needed" | "wrong" | "ended";
      readonly code: number | null;
      readonly words: string;
    };

export class OpeningFailed extends Error {
  readonly fault: ShellStartFailure;

  constructor(fault: ShellStartFailure) {
    super(`no shell: ${fault.kind}`);
    this.fault = fault;
  }
}

export interface ShellStartOptions {
  readonly markerToken: string;
  /** Starts the shell process with `code` as the argument of `-c`. */
  readonly start: (code: string) => ChildProcessWithoutNullStreams;
  readonly timeoutMs: number;
  readonly sudo: null | { readonly password: (() => Promise<string>) | null };
  /** The programs that the host must have. Defaults to {@link requiredHostTools}. */
  readonly tools?: readonly string[];
}

/** Returns a sink that keeps the last `limit` bytes and provides them as text. */
function keepLast(limit: number): { readonly sink: (piece: Buffer) => void; text(): string } {
  let kept = Buffer.alloc(0);
  return {
    sink: (piece) => {
      kept = Buffer.concat([kept, piece.subarray(-limit)]).subarray(-limit);
    },
    text: () => kept.toString("utf8"),
  };
}

/**
 * Opens a shell, switches to root with sudo if requested, and starts the shell loop that reads and runs scripts.
 * @throws OpeningFailed, or any error of the password callback
 */
export async function openFrameShell(options: ShellStartOptions): Promise<FrameShell> {
  const child = options.start(buildBootstrapCode(options.markerToken, "up"));
  const stderrTail = keepLast(stderrLimit);
  const ended = new Promise<number | null>((resolve) => {
    child.on("close", resolve);
    child.on("error", (error) => {
      stderrTail.sink(Buffer.from(error.message));
      resolve(null);
    });
  });
  // A write error is detected when stdout and stderr close.
  child.stdin.on("error", () => undefined);
  const opening = {
    ...options,
    child,
    said: stderrTail,
    ended,
    out: createMarkerReader(child.stdout),
    err: createMarkerReader(child.stderr),
  };
  let isPrompting = false;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      if (!isPrompting)
        reject(new OpeningFailed({ kind: "late", words: stderrTail.text() + opening.err.pendingText() }));
    }, options.timeoutMs);
  });
  // The time that the operator takes to type a password does not count.
  const untimed = (ask: () => Promise<string>) => async (): Promise<string> => {
    isPrompting = true;
    const password = await ask();
    isPrompting = false;
    timer?.refresh();
    return password;
  };
  const sudo = options.sudo?.password ? { password: untimed(options.sudo.password) } : options.sudo;
  try {
    const ready = await Promise.race([begin({ ...opening, sudo }), late]);
    return createFrameShell(opening, ready);
  } catch (error) {
    child.kill("SIGKILL");
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

interface StartingShell extends ShellStartOptions, ShellStreams {
  readonly said: ReturnType<typeof keepLast>;
}

async function begin(opening: StartingShell): Promise<LoopReady> {
  const { markerToken: word, out, err, child, said, ended } = opening;
  void err.until(`${word}-never`, { sink: said.sink });
  if ((await out.until(`${word}-up\n`)) === null) {
    throw new OpeningFailed({ kind: "ended", code: await ended, words: said.text() });
  }
  if (opening.sudo) await becomeRoot(opening, opening.sudo.password);
  const quiet = err.until(`${word}-ready\n`, { sink: said.sink });
  child.stdin.write(buildLoopLine(word, opening.tools ?? requiredHostTools));
  const ready = await out.until(`${word}-ready `, { isLine: true });
  if (ready === null || (await quiet) === null)
    throw new OpeningFailed({ kind: "ended", code: await ended, words: said.text() });
  const [, pid, group, dd, missing = ""] = /^(\d+) (\d+) ([01]):(.*)$/.exec(ready) ?? [];
  const tools = missing.split(" ").filter((name) => name !== "");
  if (tools.length > 0) throw new OpeningFailed({ kind: "missing", tools });
  return { pid: Number(pid), group: Number(group), byLength: dd === "1" };
}

/**
 * Switches to root with sudo and supplies the password once if prompted. The login's output has ended by now, so a prompt can
 * only come from sudo.
 */
async function becomeRoot(
  { markerToken: word, out, err, child, said, ended }: StartingShell,
  password: (() => Promise<string>) | null,
): Promise<void> {
  const sudoOutput = keepLast(stderrLimit);
  const sink = (piece: Buffer): void => {
    sudoOutput.sink(piece);
    said.sink(piece);
  };
  const root = out.until(`${word}-root\n`);
  const prompted = err.until(`${word}-ask`, { sink });
  const fail = async (reason: "needed" | "wrong" | "ended"): Promise<never> => {
    const code = reason === "ended" ? await ended : null;
    throw new OpeningFailed({ kind: "sudo", reason, code, words: sudoOutput.text() });
  };
  child.stdin.write(buildSudoLine(word));
  const first = await Promise.race([named("root", root), named("asked", prompted)]);
  if (first.name === "asked" && first.rest !== null) {
    if (password === null) return fail("needed");
    child.stdin.write(`${await password()}\n`);
    const promptedAgain = err.until(`${word}-ask`, { sink });
    const second = await Promise.race([named("root", root), named("asked", promptedAgain)]);
    if (second.name === "asked" && second.rest !== null) return fail("wrong");
  }
  if ((await root) === null) return fail("ended");
  void err.until(`${word}-never`, { sink: said.sink });
}

async function named<N extends string>(
  name: N,
  rest: Promise<string | null>,
): Promise<{ readonly name: N; readonly rest: string | null }> {
  return { name, rest: await rest };
}
