// The scan worker of the daemon. It runs one command line for each message, so that a scan pays neither for the start of a
// process nor for compiling the code again. It exits when the daemon disconnects.
import { setMaxListeners } from "node:events";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { WorkerReply, WorkerRequest } from "../app/worker-protocol.ts";
import { exitCodes } from "./exit-codes.ts";
import type { Io } from "./terminal/io.ts";

type Main = (args: readonly string[], io: Io) => Promise<number>;

/** Serves requests until the daemon disconnects or a signal arrives. A command in progress is interrupted and awaited. */
export async function runWorker(main: Main, terminal: Io): Promise<number> {
  // These options are for the worker only. An ssh ProxyCommand may be a Node.js program too.
  delete process.env["NODE_OPTIONS"];
  const collectGarbage = configureEngine();
  let current: AbortController | null = null;
  let finished = Promise.resolve();
  process.on("message", (request: WorkerRequest) => {
    current = new AbortController();
    finished = runRequest(request, { main, terminal, signal: current.signal }).then(() => collectGarbage());
  });
  await new Promise((resolve) => {
    process.once("disconnect", resolve);
    terminal.signal.addEventListener("abort", resolve);
  });
  (current as AbortController | null)?.abort("SIGTERM");
  await finished;
  if (process.connected) process.disconnect?.();
  return exitCodes.ok;
}

/**
 * Turns off the optimizing compiler, which costs memory and gains nothing in a scan. Returns a function that collects garbage.
 * V8 does not know the size of TLS contexts and sockets, and would keep those of many scans, with their keys.
 */
function configureEngine(): () => void {
  setFlagsFromString("--no-opt");
  setFlagsFromString("--expose-gc");
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- The flag defines this function in new contexts.
  return runInNewContext("gc") as () => void;
}

async function runRequest(
  { args, maxBytes }: WorkerRequest,
  { main, terminal, signal }: { readonly main: Main; readonly terminal: Io; readonly signal: AbortSignal },
): Promise<void> {
  // All concurrent probes listen to this one signal.
  setMaxListeners(0, signal);
  const output = { out: "", err: "" };
  let bytes = 0;
  const collect = (stream: keyof typeof output) => (text: string) => {
    bytes += Buffer.byteLength(text);
    if (bytes <= maxBytes) output[stream] += text;
  };
  const code = await main(args, { ...terminal, args, signal, out: collect("out"), err: collect("err") });
  const reply: WorkerReply = {
    code,
    ...output,
    isTruncated: bytes > maxBytes,
    residentBytes: process.memoryUsage.rss(),
  };
  // The callback ignores the error of a channel that the daemon has closed meanwhile.
  await new Promise((resolve) => process.send?.(reply, undefined, undefined, resolve));
}
