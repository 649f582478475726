// The types of the functions that choose the actions for a finding, an error or a refusal.
import type { Address } from "../../core/model/address.ts";
import type { FindingCode, FindingParams, Severity } from "../../core/model/checks/finding.ts";
import type { ErrorCode, ErrorParams } from "../../core/model/errors.ts";
import type { RefusalTable } from "../../core/model/plan/refusal.ts";
import type { Tool } from "../tool-command.ts";
import type { Action } from "./action.ts";

export type ErrorAdvisers<C extends ErrorCode = ErrorCode> = {
  readonly [K in C]: (params: ErrorParams[K], tool: Tool) => readonly Action[];
};

/** A finding, with the names and paths that are needed to build the suggested commands for it. */
export interface Subject<C extends FindingCode = FindingCode> {
  /** The finding's parameters, with paths translated to this machine (below `--root`). */
  readonly params: FindingParams[C];
  /** The certificate's name as in kubeadm's table, such as `apiserver`. */
  readonly name: string;
  readonly node: string;
  /** The path on this machine, below `--root`. */
  readonly path: string;
  /** The path on the node and on its peers. */
  readonly pathOnNode: string;
  readonly address: Address;
  /** The entry inside the file, such as `users/kubernetes-admin`. Empty for a whole file. */
  readonly entry: string;
  readonly severity: Severity;
  /** The quoted argument that selects the certificate: its name, or its slot ID among several nodes. */
  readonly target: string;
  readonly tool: Tool;
}

/**
 * A function that returns combined advice for several findings with the same code, or null if each finding must be reported
 * separately.
 */
export type GroupAdviser<C extends FindingCode> = (
  subjects: readonly Subject<C>[],
  tool: Tool,
) => readonly Action[] | null;

export type FindingAdvisers<C extends FindingCode = FindingCode> = {
  readonly [K in C]: (subject: Subject<K>) => readonly Action[];
};

export type GroupAdvisers = { readonly [C in FindingCode]?: GroupAdviser<C> };

export type RefusalAdvisers = RefusalTable<readonly Action[], [tool: Tool]>;

/** The contents of a topic's `advice.ts`. */
export interface TopicAdvice {
  readonly findings?: Partial<FindingAdvisers>;
  readonly groups?: GroupAdvisers;
  readonly errors?: Partial<ErrorAdvisers>;
  readonly refusals?: Partial<RefusalAdvisers>;
}
