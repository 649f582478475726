// The engine's interfaces to its environment: clock, randomness, key generation, fault injection and event reporting.
import type { KeySpec, PrivateKey } from "../../core/pki/keys.ts";
import type { Failpoint } from "../failpoints.ts";
import type { RunEvent } from "../run/events.ts";

export interface Clock {
  /** Returns the wall-clock time in ms since the epoch. */
  now(): number;
  /** Returns monotonic ms since an arbitrary origin. */
  elapsedMs(): number;
}

export interface Randomness {
  bytes(count: number): Uint8Array;
}

export interface KeyGenerator {
  generate(spec: KeySpec): Promise<PrivateKey>;
}

/** Named points at which a test can kill the process, throw or pause. They do nothing in production. */
export interface Failpoints {
  hit(point: Failpoint): void | Promise<void>;
}

export interface RunEventSink {
  emit(event: RunEvent): void;
}
