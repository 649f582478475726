// Implements `Host` on a pool of shells. Applies the default limits and turns frame outcomes into errors (`Host` contract, 3 to
// 6).
import type { Duplex } from "node:stream";
import { hostPort } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import { track } from "../system/activities.ts";
import type { Host, ShellOptions, ShellResult, StreamTarget } from "../system/host.ts";
import type { PoolOutcome, ShellPool } from "./shell-pool.ts";

export interface HostTransport {
  connect(target: StreamTarget, signal?: AbortSignal): Promise<Duplex>;
  /** Releases the remaining resources after the shells have been closed. */
  close(): Promise<void>;
  /** Returns why the connection was lost, or an empty string if that is unknown. */
  disconnectReason?(): string;
}

const defaultTimeoutMs = 30_000;
const defaultLimitBytes = 16 * 1024 * 1024;

export function createPooledHost(name: string, pool: ShellPool, rest: HostTransport): Host {
  let closing: Promise<void> | null = null;
  const streams = new Set<Duplex>();

  function refuseClosed(): void {
    if (closing) throw new AppError("host-lost", { host: name, reason: makeReason("host-closed") });
  }

  async function sh(script: string, options: ShellOptions = {}): Promise<ShellResult> {
    refuseClosed();
    const { input = new Uint8Array(), signal } = options;
    const timeoutMs = options.timeoutMs ?? defaultTimeoutMs;
    const limitBytes = options.limitBytes ?? defaultLimitBytes;
    const end = await track(
      { kind: "shell", node: name, subject: options.label },
      // Cancelling a script ends its shell, so such a script does not share one.
      () =>
        options.isQuery === true && signal === undefined
          ? pool.query(script, { input, timeoutMs, limitBytes })
          : pool.run(script, { input, timeoutMs, limitBytes, signal }),
      (outcome) => (outcome.kind === "done" ? `exit ${outcome.result.code}` : outcome.kind),
    );
    if (end.kind === "done") return end.result;
    if (end.kind === "aborted" && end.isTerminated) throw signal?.reason;
    throw failure(end, { timeoutMs, limitBytes });
  }

  function failure(
    end: Exclude<PoolOutcome, { readonly kind: "done" }>,
    { timeoutMs, limitBytes }: { readonly timeoutMs: number; readonly limitBytes: number },
  ): AppError {
    if (end.kind === "lost") {
      const detail = firstPrintableLine(rest.disconnectReason?.() ?? "") || firstPrintableLine(end.words);
      return new AppError("host-lost", {
        host: name,
        reason: detail === "" ? makeReason("shell-exited") : foreignText(detail),
      });
    }
    if (!end.isTerminated) {
      return new AppError("host-lost", {
        host: name,
        reason: makeReason("script-not-terminated"),
      });
    }
    const reason =
      end.kind === "late"
        ? makeReason("command-timed-out", { seconds: timeoutMs / 1000 })
        : makeReason("output-too-large", { bytes: limitBytes });
    return new AppError("command-failed", { command: `sh (${name})`, reason });
  }

  async function connect(target: StreamTarget, signal?: AbortSignal): Promise<Duplex> {
    refuseClosed();
    signal?.throwIfAborted();
    const subject = target.kind === "unix" ? target.path : hostPort(target);
    const stream = await track({ kind: "connect", node: name, subject }, () => rest.connect(target, signal));
    streams.add(stream);
    stream.once("close", () => streams.delete(stream));
    return stream;
  }

  async function closeAll(): Promise<void> {
    for (const stream of streams) stream.destroy();
    await pool.close();
    await rest.close();
  }

  return {
    name,
    sh,
    connect,
    close: () => {
      closing ??= closeAll();
      return closing;
    },
  };
}

/** Returns the first non-empty line, reduced to printable ASCII and at most 300 characters so that it is safe for a terminal. */
export function firstPrintableLine(text: string): string {
  const line = text
    .split(/[\r\n]+/)
    .map((part) => part.replace(/[^\u0020-\u007e]/g, "").trim())
    .find((part) => part !== "");
  return (line ?? "").slice(0, 300);
}
