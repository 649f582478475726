// Connects to remote listeners through the SSH master connection, with one local Unix socket per listener. Reads ssh's log to
// find out whether the remote connection succeeded.
import { connect as connectSocket, type Socket } from "node:net";
import { join } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import type { EndpointFault } from "../../core/model/faults.ts";
import { foreignText } from "../../core/model/reason.ts";
import { formatGrpcEndpoint } from "../network/grpc-connect.ts";
import { batchCalls } from "../system/batch-calls.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { StreamTarget } from "../system/host.ts";
import { awaitWithTimeout } from "./await-with-timeout.ts";
import { firstPrintableLine } from "./pooled-host.ts";
import { runSshCommand, type SshProgram } from "./run-ssh.ts";
import { forwardArguments, type SshConnectionConfig, type Forward } from "./ssh-arguments.ts";
import { requestForwards } from "./ssh-control.ts";
import type { ChannelOutcome } from "./ssh-log.ts";
import type { SshMaster } from "./ssh-master.ts";
import { waitForConnect, plainTarget } from "./streams.ts";

export interface Forwards {
  connect(target: StreamTarget, signal: AbortSignal | undefined): Promise<Socket>;
}

export interface ForwardsOptions {
  readonly ssh: SshProgram;
  readonly place: SshConnectionConfig;
  readonly directory: string;
  readonly master: SshMaster;
}

/**
 * How long to wait for ssh to log a new channel. ssh logs it immediately, so a timeout means that the log format is not
 * recognized.
 */
const channelMs = 3000;

export function openForwards({ ssh, place, directory: folder, master }: ForwardsOptions): Forwards {
  const paths = new Map<string, Promise<string>>();
  let turn: Promise<unknown> = Promise.resolve();
  let count = 0;

  // Request a node's forwards together. A failure does not identify the forward, so each is then retried separately.
  const open = batchCalls(async (forwards: readonly Forward[]) => {
    if (await requestForwards(place.controlPath, forwards))
      return forwards.map(() => ({ code: 0, stdout: "", stderr: "" }));
    const all = await runSshCommand(ssh, forwardArguments(place, forwards));
    if (all.code === 0 || forwards.length === 1) return forwards.map(() => all);
    return Promise.all(forwards.map((one) => runSshCommand(ssh, forwardArguments(place, [one]))));
  });

  function pathTo(target: StreamTarget): Promise<string> {
    const key = formatGrpcEndpoint(plainTarget(target));
    const known = paths.get(key);
    if (known) return known;
    const path = forward(target);
    paths.set(key, path);
    path.catch(() => paths.delete(key));
    return path;
  }

  async function forward(target: StreamTarget): Promise<string> {
    const path = join(folder, `f${++count}`);
    const { code, stderr } = await open({ path, target });
    if (code !== 0) throw fault(target, { isOpen: false, words: stderr });
    return path;
  }

  /**
   * Connects to a forwarded socket. Calls are serialized until the channel is logged, because the log does not name the socket.
   */
  async function begin(path: string, signal: AbortSignal | undefined): Promise<PendingChannel> {
    const attempt = turn.then(async (): Promise<PendingChannel> => {
      const next = master.log.nextChannel();
      const socket = await waitForConnect(connectSocket({ path }), signal);
      // Start the timer only now: a timer for an abandoned connection would keep the process running.
      const begun = await awaitWithTimeout(next, channelMs, null);
      return { socket, verdict: begun?.verdict ?? null };
    });
    turn = attempt.catch(() => undefined);
    return attempt;
  }

  async function connect(target: StreamTarget, signal: AbortSignal | undefined): Promise<Socket> {
    const { socket, verdict } = await begin(await pathTo(target), signal);
    const found = await awaitWithTimeout(
      verdict ?? unloggedOutcome(master),
      getDeadlineMs("sshForward"),
      late,
    );
    if (found.isOpen && !signal?.aborted) return socket;
    socket.destroy();
    signal?.throwIfAborted();
    throw fault(target, found);
  }

  return { connect };
}

interface PendingChannel {
  readonly socket: Socket;
  readonly verdict: Promise<ChannelOutcome> | null;
}

const late: ChannelOutcome = { isOpen: false, words: "timed out" };

function unloggedOutcome(master: SshMaster): Promise<ChannelOutcome> {
  return Promise.resolve(
    master.isAlive() ? { isOpen: true } : { isOpen: false, words: "the connection was lost" },
  );
}

function fault(target: StreamTarget, verdict: ChannelOutcome): AppError<"endpoint-unreachable"> {
  const message = verdict.isOpen ? "" : verdict.words;
  const reason =
    faults.find(([pattern]) => pattern.test(message))?.[1] ??
    (target.kind === "unix" ? "no-socket" : "closed");
  const params = {
    endpoint: formatGrpcEndpoint(plainTarget(target)),
    reason,
    detail: foreignText(firstPrintableLine(message) || "closed"),
  };
  return new AppError("endpoint-unreachable", params);
}

/** Maps the messages of sshd and the remote operating system to failure reasons. */
const faults: readonly (readonly [RegExp, EndpointFault])[] = [
  [/administratively prohibited|refused by peer/i, "not-forwarded"],
  [/refused/i, "refused"],
  [/timed out|timeout/i, "timeout"],
  [/no route|unreachable|host is down/i, "no-route"],
  [/name or service|unknown host|not known|temporary failure in name/i, "no-such-host"],
  [/no such file|open failed: open failed/i, "no-socket"],
];
