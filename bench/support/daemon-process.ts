// Runs `perennial serve` for a benchmark.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { buffer } from "node:stream/consumers";
import { perennial } from "./paths.ts";

export interface DaemonProcess {
  /** The process of the wrapper if there is one, otherwise that of the daemon. */
  readonly pid: number;
  readonly url: string;
}

interface DaemonOptions {
  readonly args: readonly string[];
  /** A command prefix. */
  readonly wrapper?: readonly string[];
}

/** Starts a daemon, runs `action` once it listens, and kills it. */
export async function withDaemon<T>(
  { args, wrapper = [] }: DaemonOptions,
  action: (daemon: DaemonProcess) => Promise<T>,
): Promise<T> {
  const [program, ...rest] = [...wrapper, perennial, "serve", ...args, "--listen", "127.0.0.1:0"];
  const child = spawn(program, rest, { stdio: ["ignore", "pipe", "pipe"] });
  // Keep only the end of the log, to explain a failed start.
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log = `${log}${chunk.toString()}`.slice(-2000)));
  try {
    const output = await new Promise<string>((resolve, reject) => {
      child.stdout.once("data", (chunk: Buffer) => resolve(chunk.toString()));
      child.once("error", reject);
      child.once("close", (code) => reject(new Error(`perennial serve exited with code ${code}: ${log}`)));
    });
    const [url] = /http:\/\/[\d.:]+/.exec(output) ?? [];
    if (url === undefined || child.pid === undefined)
      throw new Error(`perennial serve printed no URL: ${output}`);
    return await action({ pid: child.pid, url });
  } finally {
    if (child.kill("SIGKILL")) await once(child, "close");
  }
}

/** Requests a URL with gzip, as Prometheus and browsers do, and returns the body as it was sent. */
export async function getCompressed(url: string): Promise<Buffer> {
  const request = get(url, { agent: false, headers: { "accept-encoding": "gzip" } });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  const body = await buffer(response);
  if (response.statusCode !== 200 || body.length === 0)
    throw new Error(`GET ${url} returned status ${response.statusCode} and ${body.length} bytes`);
  return body;
}
