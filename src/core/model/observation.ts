// The two ways in which an observation is not good. A good observation is its value, or null for a check without a value.
import type { Reason } from "./reason.ts";

/** Evidence from the observed thing itself, such as a refused connection, a TLS alert or an error response. */
export interface Bad {
  readonly state: "bad";
  readonly reason: Reason;
}

/** The query was denied, timed out or was interrupted. The observed thing may be healthy or not. */
export interface Unknown {
  readonly state: "unknown";
  readonly reason: Reason;
  /** Set if a listener accepted the connection and did not respond in time. Its process hangs, or it or the link is slow. */
  readonly isSilent?: true;
}

export type Failure = Bad | Unknown;

export function bad(reason: Reason): Bad {
  return { state: "bad", reason };
}

export function unknown(reason: Reason): Unknown {
  return { state: "unknown", reason };
}

export function isFailure(observation: { readonly state: string }): observation is Failure {
  return observation.state === "bad" || observation.state === "unknown";
}

/** Checks whether a probe got as far as the listener's port, whatever it found there. */
export function hasReached({
  state,
  isSilent,
}: {
  readonly state: string;
  readonly isSilent?: true;
}): boolean {
  return state !== "unknown" || isSilent === true;
}
