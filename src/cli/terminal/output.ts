// Writes to stdout and stderr, which may fail, be closed or stop accepting data at any time.
import { constants, fstatSync, openSync, writeSync } from "node:fs";
import type { OutputStream } from "../../core/model/run/command-log.ts";

export interface Output {
  /** Writes synchronously if the stream accepts data, so that nothing is lost when the process is killed. Never throws. */
  write(stream: OutputStream, text: string): void;
  /** From now on, queues what a stream does not accept. The terminal of a dead connection would block the whole process. */
  stopBlocking(): void;
  isBlocked(): boolean;
  /** Returns the error code of a failed write to stdout, as on a full disk. A closed pipe or terminal is not an error. */
  failure(): string | null;
}

const retryMs = 50;

/** `onClosed` is called when a stream turns out to have no reader. */
export function openOutput(onClosed: () => void): Output {
  const descriptors = { out: 1, err: 2 };
  const failures: Partial<Record<OutputStream, string>> = {};
  /** Both streams share the queue, to keep their order on a terminal. */
  const queue: { readonly stream: OutputStream; rest: Buffer }[] = [];
  let mayBlock = true;

  function flush(): void {
    for (let next = queue[0]; next !== undefined; next = queue[0]) {
      const descriptor = descriptors[next.stream];
      try {
        while (next.rest.length > 0) next.rest = next.rest.subarray(writeSync(descriptor, next.rest));
      } catch (error) {
        const code = error instanceof Error && "code" in error ? String(error.code) : "unknown";
        if (code === "EAGAIN" && mayBlock) continue;
        // The timer also keeps the process alive until a slow reader, such as a pager, has received everything.
        if (code === "EAGAIN") return void setTimeout(flush, retryMs);
        if (isClosed(descriptor, code)) onClosed();
        else failures[next.stream] = code;
      }
      queue.shift();
    }
  }

  return {
    write(stream, text) {
      if (failures[stream] === undefined && queue.push({ stream, rest: Buffer.from(text) }) === 1) flush();
    },
    stopBlocking() {
      mayBlock = false;
      descriptors.out = reopenNonBlocking(1);
      descriptors.err = reopenNonBlocking(2);
    },
    isBlocked: () => queue.length > 0,
    failure: () => failures.out ?? null,
  };
}

function isClosed(descriptor: number, code: string): boolean {
  return code === "EPIPE" || code === "ECONNRESET" || (code === "EIO" && mayBeTerminal(descriptor));
}

/**
 * Opens a terminal or pipe again, because O_NONBLOCK on the inherited descriptor would affect the shell too. Returns the given
 * descriptor for a file, a socket or another user's terminal, and on systems without /proc.
 */
function reopenNonBlocking(descriptor: number): number {
  const { O_NOCTTY, O_NONBLOCK, O_WRONLY } = constants;
  try {
    if (!mayBeTerminal(descriptor) && !fstatSync(descriptor).isFIFO()) return descriptor;
    return openSync(`/proc/self/fd/${descriptor}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    return descriptor;
  }
}

/** Checks whether a descriptor may be a terminal, without loading modules. False for pipes, files and /dev/null (major 1). */
export function mayBeTerminal(descriptor: number): boolean {
  try {
    const stats = fstatSync(descriptor);
    return stats.isCharacterDevice() && stats.rdev >> 8 !== 1;
  } catch {
    return false;
  }
}
