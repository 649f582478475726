// The operations of the daemon, as the HTTP server and the tests use them.
import type { ClusterLabels } from "../core/model/cluster/labels.ts";
import type { OperationRequest } from "../core/model/plan/operation-request.ts";
import type { Language } from "../report/language.ts";
import type { HistoryBody } from "./model/events.ts";
import type { HistoryQuery } from "./store/history.ts";
import type {
  ApprovalRequest,
  Change,
  ClusterView,
  HistoryPage,
  Overview,
  PlanRow,
  PlanView,
  RunRow,
  RunView,
  SearchHit,
  User,
} from "./views/documents.ts";

/** The user who makes a request, with the role for the cluster concerned. */
export interface Requester extends User {
  /** Identifies the user, whichever session or token is used. The default is the name. */
  readonly account?: string;
  /** The groups of an OIDC user. */
  readonly groups?: readonly string[];
}

/** Selects the clusters that a reader may see. Without a filter, all clusters are visible. */
export type ClusterFilter = (labels: ClusterLabels) => boolean;

/**
 * The methods that return no promise read from memory, and work while the database is unavailable.
 * A method that returns one object returns null if it does not exist or is not visible.
 */
export interface Queries {
  overview: (lang: Language, filter?: ClusterFilter) => Overview;
  cluster: (id: string, lang: Language, filter?: ClusterFilter) => ClusterView | null;
  /** Returns the labels of a cluster, also of a removed one, or null if the cluster is unknown. */
  labels: (cluster: string) => ClusterLabels | null;
  /** Returns the command-line arguments that select a cluster. */
  targetArgs: (cluster: string) => readonly string[];
  /** Returns up to 50 certificates. */
  search: (text: string, filter?: ClusterFilter) => readonly SearchHit[];
  plans: (lang: Language, filter?: ClusterFilter) => readonly PlanRow[];
  plan: (id: string, lang: Language, filter?: ClusterFilter) => Promise<PlanView | null>;
  /** Returns the latest 200 runs, newest first. */
  runs: (lang: Language, filter?: ClusterFilter) => readonly RunRow[];
  run: (id: string, lang: Language, filter?: ClusterFilter) => Promise<RunView | null>;
  history: (query: HistoryQuery, lang: Language, filter?: ClusterFilter) => Promise<HistoryPage>;
}

/**
 * Each request is stored with its history entry before its promise resolves. The caller checks the role that the route needs.
 * @throws AppError `not-now`, `request-refused` or `database-unavailable`; nothing has changed then
 */
export interface Requests {
  /** Scans a cluster soon, regardless of its schedule. */
  scan: (cluster: string, by: Requester) => Promise<void>;
  /** Plans a repair, a CSR approval or a key rotation, and returns the id of the plan. */
  planOperation: (cluster: string, request: OperationRequest, by: Requester) => Promise<string>;
  /** Creates a renewal plan and returns its id. With `isEarly`, a cluster in which nothing is due gets one too. */
  createPlan: (cluster: string, by: Requester, isEarly?: boolean) => Promise<string>;
  approve: (plan: string, approval: ApprovalRequest, by: Requester) => Promise<void>;
  reject: (plan: string, reason: string, by: Requester) => Promise<void>;
  /** Withdraws the rejection of a plan. */
  reopen: (plan: string, by: Requester) => Promise<void>;
  /** Stops a run after its current step. */
  stopRun: (run: string, by: Requester) => Promise<void>;
  /** Approves a rollback. `allowed` accepts the run's `undoRisk`. Returns the id of the new run, or null if approvals are missing. */
  rollBackRun: (run: string, by: Requester, allowed?: boolean) => Promise<string | null>;
  /** Approves resuming a cluster's interrupted run. Returns the id of the new run, or null if approvals are missing. */
  resumeRun: (cluster: string, by: Requester) => Promise<string | null>;
  /** Rejects the pending request to resume or roll back a run. */
  rejectFollowUp: (cluster: string, by: Requester) => Promise<void>;
  /** Adds a refused request to the history. */
  recordRefusal: (cluster: string, refusal: Extract<HistoryBody, { kind: "refused" }>) => Promise<void>;
  /** Lets the automatic renewals of other clusters continue, although an automatic run of this cluster failed. */
  acknowledgeFailure: (cluster: string, by: Requester) => Promise<void>;
}

export interface Service extends Queries, Requests {
  /** Returns the metrics in the Prometheus text format, compressed with gzip. */
  metrics: (filter?: ClusterFilter) => Uint8Array<ArrayBuffer>;
  /** Returns why this replica should receive no requests; empty if it is ready. A database outage is no such reason. */
  listUnreadyReasons: (lang: Language) => readonly string[];
  /** Calls `listener` for every change, until the returned function is called. `cluster` is null if it concerns any cluster. */
  follow: (listener: (change: Change, cluster: string | null) => void) => () => void;
}
