// The types of the documents of the daemon's API. Their fields are described in the schemas.
// Messages are in the requested language; names, codes, commands and paths are the same in every language.
// The dashboard imports this file, so it must contain only types.
import type { GenericSchema, InferOutput } from "valibot";
import type * as approvals from "./schemas/approvals.ts";
import type * as cluster from "./schemas/cluster.ts";
import type * as common from "./schemas/common.ts";
import type * as history from "./schemas/history.ts";
import type * as overview from "./schemas/overview.ts";
import type * as plan from "./schemas/plan.ts";
import type * as run from "./schemas/run.ts";
import type * as session from "./schemas/session.ts";

type DeepReadonly<T> = { readonly [Key in keyof T]: DeepReadonly<T[Key]> };
type Infer<Schema extends GenericSchema> = DeepReadonly<InferOutput<Schema>>;

export type ApprovalsView = Infer<typeof approvals.approvalsSchema>;
export type PendingChange = Infer<typeof approvals.pendingChangeSchema>;

export type ShownFinding = Infer<typeof cluster.shownFindingSchema>;
export type StoredLine = Infer<typeof cluster.storedLineSchema>;
export type UsedLine = Infer<typeof cluster.usedLineSchema>;
export type ShownCertificate = Infer<typeof cluster.shownCertificateSchema>;
export type ShownAuthority = Infer<typeof cluster.shownAuthoritySchema>;
export type InClusterView = Infer<typeof cluster.inClusterViewSchema>;
export type OperationsView = Infer<typeof cluster.operationsViewSchema>;
export type ClusterView = Infer<typeof cluster.clusterViewSchema>;
export type SearchHit = Infer<typeof cluster.searchHitSchema>;

export type LegacyStatus = Infer<typeof common.legacyStatusSchema>;
export type ClusterStatus = Infer<typeof common.clusterStatusSchema>;
export type ShownAction = Infer<typeof common.shownActionSchema>;
export type Problem = Infer<typeof common.problemSchema>;
export type Change = Infer<typeof common.changeSchema>;

export type HistoryEntry = Infer<typeof history.historyEntrySchema>;
export type HistoryPage = Infer<typeof history.historyPageSchema>;

export type ExpiryMark = Infer<typeof overview.expiryMarkSchema>;
export type ClusterAction = Infer<typeof overview.clusterActionSchema>;
export type ClusterRow = Infer<typeof overview.clusterRowSchema>;
export type Overview = Infer<typeof overview.overviewSchema>;

export type PlanState = Infer<typeof plan.planStateSchema>;
export type PlanRow = Infer<typeof plan.planRowSchema>;
export type StartOption = Infer<typeof plan.startOptionSchema>;
export type PlanView = Infer<typeof plan.planViewSchema>;
export type ApprovalRequest = Infer<typeof plan.approvalRequestSchema>;

export type RunRow = Infer<typeof run.runRowSchema>;
export type CellState = Infer<typeof run.cellStateSchema>;
export type RunView = Infer<typeof run.runViewSchema>;

export type Role = Infer<typeof session.roleSchema>;
export type User = Infer<typeof session.userSchema>;
export type Session = Infer<typeof session.sessionSchema>;
