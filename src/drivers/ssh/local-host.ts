// Implements `Host` for the local machine, with the same shell loop and frames as over SSH. No shell outlives `close`.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { connect } from "node:net";
import { unreachable } from "../network/grpc-connect.ts";
import type { Host } from "../system/host.ts";
import { sendSignal } from "../system/processes.ts";
import type { FrameShell } from "./frame-shell.ts";
import { openFrameShell, OpeningFailed } from "./open-frame-shell.ts";
import { createPooledHost } from "./pooled-host.ts";
import { createShellPool } from "./shell-pool.ts";
import { toShellError } from "./ssh-errors.ts";
import { waitForConnect, plainTarget } from "./streams.ts";

export interface LocalHostOptions {
  readonly name: string;
  /** The shell program and its arguments before `-c`. Defaults to `sh`. */
  readonly shell?: readonly [string, ...string[]];
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The maximum number of concurrent scripts. Defaults to 2. */
  readonly shells?: number;
}

const openingMs = 10_000;

/**
 * Generates a random token for output markers. The token does not occur in scripts or their output, and is a valid shell variable
 * name.
 */
export function generateMarkerToken(): string {
  return `p${randomBytes(9).toString("hex")}`;
}

export function openLocalHost(options: LocalHostOptions): Host {
  const { name, shell = ["sh"], env = process.env, shells: size = 2 } = options;
  const groups = new WeakMap<FrameShell, number>();

  async function open(): Promise<FrameShell> {
    let group = 0;
    const start = (code: string) => {
      const [program, ...args] = shell;
      // A separate process group does not receive the terminal's Ctrl-C and can be killed as a whole.
      const child = spawn(program, [...args, "-c", code], { stdio: "pipe", env, detached: true });
      group = child.pid ?? 0;
      return child;
    };
    try {
      const opened = await openFrameShell({
        markerToken: generateMarkerToken(),
        start,
        timeoutMs: openingMs,
        sudo: null,
      });
      groups.set(opened, group);
      return opened;
    } catch (error) {
      throw error instanceof OpeningFailed ? toShellError(name, error) : error;
    }
  }

  function terminate(hung: FrameShell): Promise<boolean> {
    const group = groups.get(hung) ?? 0;
    return Promise.resolve(group > 1 && killGroup(group));
  }

  const pool = createShellPool({ size, open, terminate, isFull: () => false });
  return createPooledHost(name, pool, {
    connect: async (target, signal) => {
      try {
        const socket = connect(target.kind === "unix" ? { path: target.path } : { ...target });
        return await waitForConnect(socket, signal);
      } catch (error) {
        signal?.throwIfAborted();
        throw unreachable(plainTarget(target), error);
      }
    },
    close: () => Promise.resolve(),
  });
}

function killGroup(group: number): boolean {
  sendSignal(-group, "SIGKILL");
  return true;
}
