// Records the reads and probes of an operation, and makes the selected ones fail.
import { Duplex } from "node:stream";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { Dial } from "../../src/drivers/network/dial.ts";

export const faults = ["denied", "slow", "cut off"] as const;
export type Fault = (typeof faults)[number];

export interface Read {
  readonly node: string;
  readonly kind:
    | "file"
    | "process"
    | "served"
    | "health"
    | "member"
    | "network"
    | "api"
    | "clock"
    | "address";
  readonly name: string;
}

export const formatRead = ({ node, kind, name }: Read): string => `${node} ${kind} ${name}`;

/** The text of every injected error. */
export const cause = "injected";

export class Reads {
  readonly seen = new Map<string, Read>();
  select: (read: Read) => Fault | null = () => null;

  /** Records a read, and returns its fault. Retries fail too. */
  begin(node: string, kind: Read["kind"], name: string): Fault | null {
    const read = { node, kind, name };
    this.seen.set(formatRead(read), read);
    return this.select(read);
  }
}

/** Returns the error of a command on a node. */
export function toHostError(host: string, fault: Fault): AppError {
  const detail = foreignText(cause);
  if (fault === "denied") return new AppError("command-failed", { command: "sh", reason: detail });
  return fault === "slow"
    ? new AppError("host-unreachable", { host, reason: "timeout", detail })
    : new AppError("host-lost", { host, reason: detail });
}

/** Returns a connection that fails below the drivers, so that they classify the failure themselves. */
export function toFailingDial(node: string, fault: Fault): Dial {
  return async () => {
    if (fault === "denied") throw toHostError(node, fault);
    return new Duplex({
      read() {},
      write(_chunk, _encoding, done) {
        done();
        if (fault === "cut off") setImmediate(() => this.push(null));
      },
    });
  };
}
