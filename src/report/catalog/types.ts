// The types of a message catalog. Every code needs a message, so a missing one is a compile error.
import type { FindingCode, FindingParams } from "../../core/model/checks/finding.ts";
import type { MinReady } from "../../core/model/cluster/readiness.ts";
import type { ErrorCode, ErrorParams } from "../../core/model/errors.ts";
import type { RequestFault, StateFault } from "../../core/model/faults.ts";
import type { Notice } from "../../core/model/plan/notice.ts";
import type { RefusalCode } from "../../core/model/plan/refusal-fields.ts";
import type { Refusal } from "../../core/model/plan/refusal.ts";
import type { Reason } from "../../core/model/reason.ts";

/** The type `T` after translation: every `Reason` is a string. */
export type Worded<T> = T extends Reason
  ? string
  : T extends string | number | boolean | null | undefined
    ? T
    : { [K in keyof T]: Worded<T[K]> };

/** Message parameters that are all strings. */
export type Texts<K extends string> = Readonly<Record<K, string>>;

/** The data available to a finding's message. Every string has been sanitized with `safeText`. */
export interface FindingView<C extends FindingCode> {
  readonly params: Worded<FindingParams[C]>;
  /** The name as in kubeadm's table, such as `apiserver`. */
  readonly name: string;
  readonly node: string;
  /** The path on the node. */
  readonly path: string;
  /** The entry inside the file, such as `users/kubernetes-admin`. Empty for a whole file. */
  readonly entry: string;
  /** The time of the check, in ms. */
  readonly at: number;
  /** True if the file could not be read for lack of permission. */
  readonly needsRoot: boolean;
}

/** The message for each finding code. Messages start in lower case and have no final period. */
export type FindingMessages<C extends FindingCode = FindingCode> = {
  readonly [K in C]: (view: FindingView<K>) => string;
};

/** The sentence before the names of several findings: `10 certificates expired on Nov 01, 2025`. */
export type ManyMessage<C extends FindingCode> = (
  views: readonly [FindingView<C>, ...FindingView<C>[]],
) => string;

export type ManyMessages = { readonly [C in FindingCode]?: ManyMessage<C> };

export type ErrorMessages<C extends ErrorCode = ErrorCode> = {
  readonly [K in C]: (params: Worded<ErrorParams[K]>) => string;
};

/** The messages for why a state directory cannot be used. */
export type StateFaultWords = Readonly<Record<StateFault, (path: string, reason: string) => string>>;

/** The messages for why the daemon rejects a request. */
export type RequestFaultWords = Readonly<Record<RequestFault, (detail: string) => string>>;

export type RefusalMessages = { readonly [K in RefusalCode]: (refusal: Worded<Refusal<K>>) => string };

/** A table of sentences keyed by a union's `code`. */
export type MessagesOf<U extends { readonly code: string }> = {
  readonly [C in U["code"]]: (value: Worded<Extract<U, { readonly code: C }>>) => string;
};

/**
 * A plan's encrypted archive: its location, its recipients, and the nodes whose keys are copied into it (null if no key leaves
 * its node).
 */
export interface ArchiveWords {
  readonly place: string;
  readonly recipients: string;
  readonly keysOf: { readonly nodes: string; readonly count: number } | null;
}

/** A summary of expired certificates: their number, the number of affected nodes, and the first names. */
export interface ExpiredNames {
  readonly count: number;
  readonly nodes: number;
  readonly names: readonly string[];
}

/** How a plan coordinates its nodes. The `members` variant is for an etcd cluster whose other members may have expired too. */
export type Together =
  | Pick<Extract<Notice, { readonly code: "members-together" }>, "members" | "authorities">
  /** The unreachable nodes that the plan leaves out. */
  | { readonly away: readonly string[] }
  | "all"
  | "one-by-one"
  | "one-by-one-with-quorum"
  | "alone"
  | "own"
  | "same-authority";

/** The data for a phase's line in a plan: step count, backup directory, processes, required Ready nodes and archive locations. */
export interface PhaseFacts {
  readonly count: number;
  /** Whether the phase writes Secrets instead of files. */
  readonly writesObjects: boolean;
  readonly folder: string;
  readonly processes: string;
  readonly needed: MinReady | undefined;
  readonly archives: string;
  /** Whether verification also reads from etcd, in addition to checking the listeners. */
  readonly verifiesFiles?: boolean;
  readonly readsEtcd: boolean;
  readonly writesApi: boolean;
}

/** The messages for a phase. `title` is its heading in the runbook, and `line` is its line in the plan. */
export interface PhaseWords {
  readonly name: string;
  readonly title: string;
  line(facts: PhaseFacts): string;
}

/** The runbook messages for a step. For an issue step, `why` applies only to a CA; other certificates have their own reason. */
export type StepWords = Readonly<Record<"why" | "expected" | "stop", string>> &
  Readonly<Record<string, unknown>>;
