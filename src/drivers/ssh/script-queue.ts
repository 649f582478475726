// Batches the tasks for a host from one turn of the event loop into one script, and runs one script at a time. A script consists
// of a prelude of functions and one subshell per task. parse-responses.ts describes its output.
import type { Host } from "../system/host.ts";
import { assign, quote } from "../system/quote.ts";
import { parseScriptResponses, type ScriptResponse } from "./parse-responses.ts";

export interface Task {
  /** See `ShellOptions.label`. */
  readonly label?: string;
  /** See `ShellOptions.isQuery`. */
  readonly isQuery?: boolean;
  /** Assignments and one call of a function in the prelude. */
  readonly text: string;
  /** The task's standard input. Default: empty. */
  readonly input?: Uint8Array | undefined;
  /** Maximum size of the response. Default 64 KiB. */
  readonly answerBytes?: number;
  /**
   * Prelude functions to call once before all tasks, with their arguments. The arguments of all tasks are merged, and variables
   * that the functions set are visible to every task.
   */
  readonly ahead?: Readonly<Record<string, readonly string[]>>;
  /**
   * Merges consecutive tasks with the same `alike.text` into one call. Its arguments are the first task's number and each task's
   * `word`. A task that gets no response is retried with its own `text`.
   */
  readonly alike?: { readonly text: string; readonly word: string };
}

export interface ScriptQueue {
  /** Runs a task and returns its response. Tasks run in the order of submission. Rejects with the host's errors. */
  run(task: Task): Promise<ScriptResponse>;
  /**
   * Runs tasks in one script until one fails (see `well` in host-base.sh). Skipped tasks have no response. If it rejects with the
   * host's error, it is unknown which tasks ran. Throws a TypeError for a task with input, which could be left unread.
   */
  runChain(tasks: readonly Task[]): Promise<readonly ScriptResponse[]>;
}

interface QueuedChain {
  /** A single task or a chain. A chain is never split across scripts. */
  readonly tasks: readonly Task[];
  readonly resolve: (responses: readonly ScriptResponse[]) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * How many remote calls a caller should submit in parallel. Calls made in one turn of the event loop are batched into scripts of
 * up to {@link maxTasks} tasks.
 */
export const callsAtOnce = 256;

/** Limits the size of a script, and the work affected by one lost connection. */
const maxTasks = 80;
/** The limit for a script that only reads. The first reads of a kubeadm node fit in one. */
const maxQueries = 160;
const maxInputBytes = 8 * 1024 * 1024;
const defaultResponseBytes = 64 * 1024;

/** Generous, because an old `sync` flushes the whole machine, and a swapping machine needs seconds to start a program. */
const timeoutMs = 120_000;
const taskMs = 5000;

export function openScriptQueue(host: Host, prelude: string): ScriptQueue {
  const waiting: QueuedChain[] = [];
  let isRunning = false;

  async function drain(): Promise<void> {
    while (waiting.length > 0) {
      const batch = waiting.splice(0, batchLength(waiting));
      await runBatch(host, prelude, batch);
      // Let the callers submit all tasks that follow from the responses.
      if (waiting.length > 0) await new Promise((resolve) => setImmediate(resolve));
    }
    isRunning = false;
  }

  const enqueueChain = (tasks: readonly Task[]): Promise<readonly ScriptResponse[]> =>
    new Promise((resolve, reject) => {
      waiting.push({ tasks, resolve, reject });
      if (isRunning) return;
      isRunning = true;
      setImmediate(() => void drain());
    });

  return {
    run: async (task) => (await enqueueChain([task]))[0] ?? ["silent"],
    runChain: async (tasks) => {
      if (tasks.some(({ input }) => input !== undefined))
        throw new TypeError("a task of a chain has no input");
      return tasks.length === 0 ? [] : enqueueChain(tasks);
    },
  };
}

function batchLength(waiting: readonly QueuedChain[]): number {
  let inputBytes = 0;
  let count = 0;
  let limit = maxQueries;
  const end = waiting.findIndex(({ tasks }, index) => {
    inputBytes += tasks.reduce((sum, { input }) => sum + (input?.length ?? 0), 0);
    count += tasks.length;
    if (!tasks.every(({ isQuery }) => isQuery)) limit = maxTasks;
    return index > 0 && (count > limit || inputBytes > maxInputBytes);
  });
  return end === -1 ? waiting.length : end;
}

async function runBatch(host: Host, prelude: string, batch: readonly QueuedChain[]): Promise<void> {
  try {
    const tasks = batch.flatMap((one) => one.tasks);
    const inputs = tasks.map((task) => task.input ?? new Uint8Array());
    const limitBytes = tasks.reduce((sum, task) => sum + (task.answerBytes ?? defaultResponseBytes), 0);
    const input = Buffer.concat(inputs);
    const text = aheadOf(tasks) + scriptOf(batch.map((one) => one.tasks));
    const scriptTimeoutMs = timeoutMs + tasks.length * taskMs;
    const label = `${tasks[0]?.label ?? "sh"}${tasks.length > 1 ? ` +${tasks.length - 1}` : ""}`;
    const isQuery = tasks.every((task) => task.isQuery);
    const result = await host.sh(prelude + text, {
      label,
      isQuery,
      input,
      limitBytes,
      timeoutMs: scriptTimeoutMs,
    });
    const responses = parseScriptResponses(result.stdout);
    const retries: QueuedChain[] = [];
    let first = 0;
    for (const one of batch) {
      const own = collectResponses(responses, first, one.tasks.length);
      const [{ alike = null, ...alone } = { text: "" }] = one.tasks;
      if (own.length === 0 && alike) retries.push({ ...one, tasks: [alone] });
      else one.resolve(own);
      first += one.tasks.length;
    }
    if (retries.length > 0) await runBatch(host, prelude, retries);
  } catch (error) {
    for (const { reject } of batch) reject(error);
  }
}

/** Returns the responses of a chain, up to the first missing one. */
function collectResponses(
  responses: ReadonlyMap<number, ScriptResponse>,
  first: number,
  count: number,
): readonly ScriptResponse[] {
  const own = Array.from({ length: count }, (_, index) => responses.get(first + index));
  const end = own.indexOf(undefined);
  return own.slice(0, end === -1 ? count : end).flatMap((response) => (response ? [response] : []));
}

function aheadOf(tasks: readonly Task[]): string {
  const calls = new Map<string, Set<string>>();
  for (const [name, args] of tasks.flatMap(({ ahead = {} }) => Object.entries(ahead)))
    calls.set(name, new Set([...(calls.get(name) ?? []), ...args]));
  return [...calls].map(([name, args]) => `${[name, ...[...args].map(quote)].join(" ")}\n`).join("");
}

/** Builds the script. Only the last task with input may read to the end: read-ahead would consume the next task's input. */
function scriptOf(chains: readonly (readonly Task[])[]): string {
  const tasks = chains.flat();
  const lastReader = tasks.findLastIndex((task) => task.input !== undefined);
  let number = 0;
  const lines = runsOf(chains).flatMap(({ alike, run }) => {
    const [chain = []] = run;
    if (alike !== null && run.length > 1) {
      const args = run.flatMap(([task]) => quote(task?.alike?.word ?? ""));
      number += run.length;
      return `( ${alike} ${number - run.length} ${args.join(" ")}\n) </dev/null\n`;
    }
    const texts = chain.map((task) => {
      const index = number++;
      return taskText(task, index, index === lastReader ? "last" : "another");
    });
    return chain.length < 2 ? texts.map(({ begin, body }) => begin + body) : chainText(texts);
  });
  return lines.join("");
}

interface Run {
  readonly alike: string | null;
  /** One chain, or several tasks that are merged into one call. */
  readonly run: (readonly Task[])[];
}

function runsOf(chains: readonly (readonly Task[])[]): readonly Run[] {
  const runs: Run[] = [];
  for (const chain of chains) {
    const alike = chain.length === 1 ? (chain[0]?.alike?.text ?? null) : null;
    const last = runs.at(-1);
    if (last && alike !== null && last.alike === alike) last.run.push(chain);
    else runs.push({ alike, run: [chain] });
  }
  return runs;
}

interface TaskText {
  readonly begin: string;
  readonly body: string;
}

function taskText({ text, input }: Task, index: number, reader: "last" | "another"): TaskText {
  const begin = `printf '=%s\\0' ${index}\n`;
  if (input === undefined) return { begin, body: `( ${text}\n) </dev/null\n` };
  return { begin, body: `( ${assign({ owed: input.length, reader })}\n${text}\n)\n` };
}

/** Runs each task only if the previous one exited with {@link succeeded}, which a killed or incomplete shell does not. */
function chainText(texts: readonly TaskText[]): readonly string[] {
  const lines = texts.map(
    ({ begin, body }) => `if [ "$chain" = ${succeeded} ]; then\n${begin}${body}chain=$?\nfi\n`,
  );
  return [`chain=${succeeded}\n`, ...lines];
}

/** The exit code of a successful task. It must match `well` in host-base.sh. */
const succeeded = 42;
