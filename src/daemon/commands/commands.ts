// The work that the daemon delegates to the command line. The real implementation starts processes; the simulation does not.
import type { AppError } from "../../core/model/errors.ts";
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import type { RunSummary } from "../../core/model/run/run.ts";
import type { Language } from "../../report/language.ts";
import type { ClusterFile } from "../model/cluster-file.ts";
import type { LocalizedText } from "../model/localized-text.ts";
import type { PlanSummary } from "../model/plan-summary.ts";
import type { Proposal } from "../model/proposal.ts";
import type { RunLine, RunOrder, RunProcess } from "../model/run.ts";
import type { ScanResult } from "../model/scan-result.ts";

export type ScanOutcome =
  | { readonly scan: ScanResult }
  /** `lastKnown` gives a simulated cluster a scan from before the simulation began. */
  | { readonly failure: LocalizedText; readonly lastKnown?: ScanResult };

export type PlanOutcome =
  /** `document` is the plan file. It contains no private keys. */
  | { readonly summary: PlanSummary; readonly document: string }
  | { readonly nothing: true }
  | { readonly refused: AppError };

export type ProposalOutcome = { readonly proposal: Proposal | null } | { readonly refused: AppError };

/** The parts of `runs list -o json` that identify a run and its result. */
export type Journal = Pick<RunSummary, "run" | "state" | "startedAt" | "planDigest" | "reaches"> & {
  readonly actor: RunProcess;
};

export interface PlanRequest {
  /** Certificates that expire within this time are renewed. */
  readonly withinMs: number;
  /** The CAs that are renewed too. */
  readonly authorities: readonly string[];
  /** Renews all leaf certificates, whether or not they are due. */
  readonly isEarly?: true;
}

/** Starts and observes the runs on this machine. Runs are identified by the `key` of their order. */
export interface RunCommands {
  /** Starts a process that outlives the daemon. `document` is the plan to apply. @throws AppError */
  readonly start: (order: RunOrder, document: string | null) => Promise<void>;
  /** Checks whether the run was started on this machine, by this daemon or an earlier one. */
  readonly hasRun: (key: string) => boolean;
  /** Calls `listener` with every line of a run from the first, until the returned function is called. */
  readonly follow: (order: RunOrder, listener: (line: RunLine) => void) => () => void;
  /** Stops a run after its current step. Further calls do nothing. */
  readonly stop: (key: string) => void;
  /** Returns the process that the run was started as, which may have exited. */
  readonly findProcess: (key: string) => RunProcess | null;
  /** Deletes the local output of finished runs that are not in `keys`. */
  readonly deleteRunsExcept: (keys: ReadonlySet<string>) => void;
}

export interface Commands extends RunCommands {
  readonly scan: (cluster: ClusterFile, signal: AbortSignal) => Promise<ScanOutcome>;
  readonly plan: (cluster: ClusterFile, request: PlanRequest, signal: AbortSignal) => Promise<PlanOutcome>;
  /** Plans an operation. Simulated clusters have none. */
  readonly propose?: (
    cluster: ClusterFile,
    request: OperationRequest,
    signal: AbortSignal,
  ) => Promise<ProposalOutcome>;
  /** Returns the cluster's journals, newest first, or null if they cannot be read. */
  readonly listJournals: (cluster: ClusterFile, signal: AbortSignal) => Promise<readonly Journal[] | null>;
  /** Renders a plan file as `perennial plan -f PATH` prints it. Returns null if the file is invalid. */
  readonly renderPlan: (document: string, path: string, lang: Language) => string | null;
  /** Ends the processes that are kept between scans. */
  readonly close?: () => void;
}
