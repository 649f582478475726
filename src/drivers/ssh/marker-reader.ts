// Reads a stream up to a marker, across chunk boundaries. Data that no caller waits for is discarded, so it uses no memory.
import type { Readable } from "node:stream";

export interface MarkerWaitOptions {
  /** Receives the data before the marker, in chunks. */
  readonly sink?: (piece: Buffer) => void;
  /** Whether to also read the rest of the marker's line. */
  readonly isLine?: boolean;
  /** Starts after the pending waits have ended, instead of replacing them. */
  readonly isQueued?: boolean;
}

export interface MarkerReader {
  /**
   * Waits for a marker. Returns the rest of its line with `isLine`, otherwise "", or null if the stream ends first. A new call
   * replaces a pending one.
   */
  until(mark: string, wait?: MarkerWaitOptions): Promise<string | null>;
  /** Returns the buffered text that was not passed to the sink because it may be the start of a marker. */
  pendingText(): string;
}

interface PendingWait extends MarkerWaitOptions {
  readonly mark: Buffer;
  readonly settle: (rest: string | null) => void;
}

/** The maximum length of a line that starts with a marker. */
const longestLine = 4096;
const lineEnd = 10;

export function createMarkerReader(stream: Readable): MarkerReader {
  let waits: PendingWait[] = [];
  let carry: Buffer = Buffer.alloc(0);
  let isOver = false;

  function take(): void {
    const [waiting] = waits;
    if (!waiting) {
      carry = Buffer.alloc(0);
      return;
    }
    const { mark, sink, isLine, settle } = waiting;
    const at = carry.indexOf(mark);
    if (at === -1) return flushToSink(Math.max(0, carry.length - mark.length + 1));
    const from = at + mark.length;
    const end = isLine ? carry.indexOf(lineEnd, from) : from;
    if (end === -1 && carry.length - from < longestLine) return flushToSink(at);
    if (at > 0) sink?.(carry.subarray(0, at));
    const rest = carry.toString("utf8", from, end === -1 ? from : end);
    carry = carry.subarray(end === -1 ? from : isLine ? end + 1 : end);
    waits.shift();
    settle(rest);
    if (waits.length > 0) take();
  }

  function flushToSink(length: number): void {
    if (length === 0) return;
    waits[0]?.sink?.(carry.subarray(0, length));
    carry = carry.subarray(length);
  }

  function finish(): void {
    if (isOver) return;
    isOver = true;
    if (carry.length > 0) waits[0]?.sink?.(carry);
    for (const { settle } of waits.splice(0)) settle(null);
  }

  stream.on("data", (chunk: Buffer) => {
    carry = carry.length === 0 ? chunk : Buffer.concat([carry, chunk]);
    take();
  });
  stream.on("end", finish);
  stream.on("close", finish);
  // An error is reported as the end of the stream.
  stream.on("error", finish);

  return {
    pendingText: () => carry.toString("utf8"),
    until: (mark, wait = {}) =>
      new Promise((settle) => {
        if (isOver) return settle(null);
        waits = [...(wait.isQueued === true ? waits : []), { ...wait, mark: Buffer.from(mark), settle }];
        take();
      }),
  };
}
