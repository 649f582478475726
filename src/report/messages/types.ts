// The shape of a language: one sentence for every code. A missing one does not compile.
import type { ErrorCode, ErrorParams } from "../../core/model/errors.ts";
import type { RequestFault, StateFault } from "../../core/model/faults.ts";
import type { MinReady } from "../../core/model/readiness.ts";
import type { Notice } from "../../core/model/notice.ts";
import type { FindingCode, FindingParams } from "../../core/model/finding.ts";
import type { Connective, ReasonTemplate } from "../../core/model/reasons.ts";
import type { Refusal, RefusalCode } from "../../core/model/refusal.ts";
import type { Worded } from "../details.ts";

/** The parameters of a wording that are all strings. */
export type Texts<K extends string> = Readonly<Record<K, string>>;

/** What a finding's sentence may use. Every string in it has been through `safeText`. */
export interface FindingView<C extends FindingCode> {
  readonly params: Worded<FindingParams[C]>;
  /** As in kubeadm's table: `apiserver`. */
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

/** Lower-case sentences without a final stop. */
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

/** Why a state directory cannot be used. */
export type StateFaultWords = Readonly<Record<StateFault, (path: string, reason: string) => string>>;

/** Why the daemon refuses a request. */
export type RequestFaultWords = Readonly<Record<RequestFault, (detail: string) => string>>;

export type RefusalMessages = { readonly [K in RefusalCode]: (refusal: Worded<Refusal<K>>) => string };

/** A table of sentences keyed by a union's `code`. */
export type MessagesOf<U extends { readonly code: string }> = {
  readonly [C in U["code"]]: (value: Worded<Extract<U, { readonly code: C }>>) => string;
};

/** Of the encrypted archive in a plan: where it goes, for whom, and whose keys leave their nodes for it (null when none leave any). */
export interface ArchiveWords {
  readonly place: string;
  readonly recipients: string;
  readonly keysOf: { readonly nodes: string; readonly count: number } | null;
}

/** What has ended: how many certificates on how many nodes, and the first names. */
export interface ExpiredNames {
  readonly count: number;
  readonly nodes: number;
  readonly names: readonly string[];
}

/** `members`: of an etcd whose others may have expired as well. */
export type Together =
  | Pick<Extract<Notice, { readonly code: "members-together" }>, "members" | "authorities">
  /** Nodes that the plan does without. */
  | { readonly away: readonly string[] }
  | "all"
  | "one-by-one"
  | "alone"
  | "own"
  | "same-authority";

/** What the line of a phase may tell: how many steps, where old files are kept, which processes, how many nodes have to report, where archives go. */
export interface PhaseFacts {
  readonly count: number;
  /** What is written are Secrets, and no files. */
  readonly writesObjects: boolean;
  readonly folder: string;
  readonly processes: string;
  readonly needed: MinReady | undefined;
  readonly archives: string;
  /** What a proof asks beside the listeners. */
  readonly readsEtcd: boolean;
  readonly writesApi: boolean;
}

/** `title` heads a section of the runbook, `line` stands in the plan. */
export interface PhaseWords {
  readonly name: string;
  readonly title: string;
  line(facts: PhaseFacts): string;
}

/** Of a step in the runbook. `why` of a certificate that is issued is that of an authority: any other has a reason of its own. */
export type StepWords = Readonly<Record<"why" | "expected" | "stop", string>> &
  Readonly<Record<string, unknown>>;

export interface ReasonWords {
  readonly reasons: Readonly<Partial<Record<ReasonTemplate | Connective, string>>>;
  /** By the error code of a system call, or the code of a certificate anomaly. */
  readonly codes: Readonly<Record<string, string>>;
}
