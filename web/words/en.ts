// English: the dashboard's own text. Statuses and findings come from the daemon.
import type { PlanState, Role, RunRow } from "../../src/daemon/views/documents.ts";
import { dayMs } from "../dates.ts";
import type { DisplayStatus } from "../status.ts";

const counted = (count: number, one: string): string => `${count} ${one}${count === 1 ? "" : "s"}`;

const statuses: Record<DisplayStatus, string> = {
  down: "Down",
  critical: "Critical",
  due: "Needs attention",
  running: "In progress",
  unreachable: "Unreachable",
  invalid: "Invalid file",
  stale: "Stale",
  unknown: "Unknown",
  partial: "Partly checked",
  healthy: "Healthy",
};
const roles: Record<Role, string> = { viewer: "viewer", approver: "approver", admin: "admin" };
const planStates: Record<PlanState, string> = {
  waiting: "awaiting approval",
  approved: "approved",
  rejected: "rejected",
  running: "running",
  done: "completed",
  failed: "failed",
  stale: "outdated",
};
const runStates: Record<RunRow["state"], string> = {
  running: "running",
  succeeded: "completed and verified",
  "rolled-back": "rolled back",
  stopped: "interrupted",
  ended: "ended outside the daemon",
  cancelled: "cancelled",
  failed: "failed",
};

export const en = {
  /** The separators between sentences and between list items. */
  space: " ",
  comma: ", ",
  clause: ", ",
  colon: ": ",
  and: " and ",
  otherLanguage: "中文",
  toContent: "Skip to content",
  main: "Main",
  clusters: "Clusters",
  plans: "Plans",
  runs: "Runs",
  history: "History",
  search: "Search",
  searchFor: "Name, SAN or fingerprint",
  light: "Light",
  dark: "Dark",
  keys: "Keyboard shortcuts",
  close: "Close",
  copy: "Copy",
  copied: "Copied",
  tryAgain: "Try again",
  statuses,
  roles,
  planStates,
  runStates,

  loggedIn: (user: string, role: Role) => `${user}, ${roles[role]}`,
  logOut: "Log out",
  logIn: "Log in",
  singleSignOn: "Log in with single sign-on",
  singleSignOnFailed: "Single sign-on failed. Try again, or ask an administrator to check the daemon's log.",
  noRole: "Your account is not in any group that has access. Ask an administrator to add it.",
  user: "User",
  password: "Password",
  timesIn: (zone: string) => `Time zone: ${zone}`,

  reading: "Loading clusters",
  noClusters: "No clusters yet",
  watches: "Perennial monitors every cluster file in",
  writesOne: "To generate a cluster file, run this command on a control-plane node:",
  appears: "The cluster appears here within a few seconds. The command does not change the cluster.",
  mayBeOld: "This page may be out of date",
  old: (minutes: number) =>
    minutes < 1 ? "The daemon is not responding" : `Last updated ${counted(minutes, "minute")} ago`,
  noAnswer:
    "The daemon is not responding. The clusters are not affected, and commands on the nodes still work.",

  paused: (cluster: string) => `Automatic renewals are paused, because a run of ${cluster} failed`,
  pausedHint: "They continue when that cluster is healthy again, or when you acknowledge the failure.",
  acknowledge: "Acknowledge and continue",
  withLabels: (count: number, labels: readonly string[]) =>
    `${counted(count, "cluster")} with ${labels.join(", ")}`,

  timeShown: "Time range",
  ranges: { 90: "3 months", 365: "1 year", 3650: "10 years" },
  order: "Sort by",
  orders: { urgency: "Urgency", name: "Name" },
  endingThen: "expiring certificates",
  today: "today",
  monthLabel: (month: string, count: number) => `${month} ${counted(count, "certificate")}. Show only these`,
  markLabel: (day: string, count: number, isAuthority: boolean) =>
    isAuthority
      ? `${day}: ${count === 1 ? "a CA" : `${count} CAs`}`
      : `${day}: ${counted(count, "certificate")}`,
  ended: (days: number) => (days < 1 ? "expired today" : `expired ${counted(days, "day")} ago`),
  legend: {
    ends: "expires; renewal needs approval",
    renews: "automatic renewal (bar) and expiry (ring)",
    authority: "CA",
    old: "from the last scan",
  },
  reviewAndRenew: "Review and renew",
  reviewAndRepair: "Review and repair",
  reviewCsrs: "Review CSRs",
  viewCause: "View cause",
  renewEarly: "Renew early",
  reviewPlan: "Review plan",
  makingPlan: "Creating plan…",
  watch: "View progress",
  resumeOrUndo: "Review run",
  resume: "Resume",
  look: "Scan now",
  looking: "Scanning…",

  endBetween: (from: string, to: string, certificates: number, clusters: number) =>
    `${counted(certificates, "certificate")} in ${counted(clusters, "cluster")} expire${certificates === 1 ? "s" : ""} between ${from} and ${to}`,
  found: (certificates: number, clusters: number, isMore: boolean) =>
    certificates === 0
      ? counted(clusters, "cluster")
      : `${isMore ? "More than " : ""}${counted(certificates, "certificate")} in ${counted(clusters, "cluster")}`,
  nothingFound: "No results",
  searching: "Searching",
  foundWith: "Names, SANs, serials and fingerprints that contain",
  showAll: "Show all",
  more: (count: number) => `and ${count} more`,

  scannedAgo: (seconds: number) =>
    seconds < 90
      ? `scanned ${Math.max(0, Math.round(seconds))} s ago`
      : seconds < 5400
        ? `scanned ${Math.round(seconds / 60)} min ago`
        : seconds < 172_800
          ? `scanned ${Math.round(seconds / 3600)} h ago`
          : `scanned ${Math.round((seconds * 1000) / dayMs)} days ago`,
  nodes: (count: number) => counted(count, "node"),
  findings: "Findings",
  whichOnes: "Show list",
  moreFindings: (count: number) => `Show ${count} more`,
  backend: "Webhook or aggregated API",
  callers: "Called for",
  firstExpiry: "First expiry",
  backendStatuses: {
    healthy: "healthy",
    "at-risk": "at risk",
    failing: "failing",
    unavailable: "unavailable",
    unknown: "not checked",
  },
  omitted:
    "Only the most urgent findings and webhooks are shown. The verify command above lists all of them.",
  authority: "CA",
  certificateAndEnd: "Certificate and expiry date",
  storedAt: "Stored at",
  storedBelow: (folder: string) => `Stored under ${folder}`,
  usedBy: "Served or loaded by",
  stored: "Stored",
  served: "Served by",
  loaded: "Loaded by",
  endsOn: (day: string) => `expires ${day}`,
  endedOn: (day: string) => `expired ${day}`,
  unknownAuthority: "not found in the scanned files",
  endUnknown: "expiry date unknown",
  names: "Names",
  noNames: "none (client certificate)",
  subject: "Subject",
  serial: "Serial",
  valid: "Validity",
  key: "Key",
  usages: "Usages",
  everyNode: "Nodes",
  notStored: "not found on disk",
  notSame: "mismatch:",
  historyOf: "History",

  plansWait: (count: number) =>
    count === 0
      ? "No plans are awaiting approval"
      : `${counted(count, "plan")} ${count === 1 ? "is" : "are"} awaiting approval`,
  plansLead:
    "These plans run only after approval. An automatic renewal needs one only if its policy does not cover the plan.",
  inProgress: "In progress",
  upcoming: "Upcoming",
  rejectedPlans: "Rejected",
  cluster: "Cluster",
  plan: "Plan",
  latestStart: "Latest start",
  state: "State",
  overdue: "overdue",
  review: "Review",
  noPlans: "A plan appears here when a cluster needs a renewal, or when you create one on a cluster's page.",

  operations: "Operations",
  operationNames: {
    repair: "Repair a webhook",
    "approve-csrs": "Approve kubelet CSRs",
    rotate: "Rotate keys",
    "finish-rotation": "Finish the rotation",
  },
  operationOptions: {
    suspendWebhooks: "Suspend webhooks that block their own repair (--suspend-webhooks)",
    restartWorkloads: "Restart the workloads that use the old keys (--restart-workloads)",
    acceptOutage: "Allow an outage of the API (--accept-outage)",
    restart: "Also restart these protected workloads (--restart)",
    ignore: "Continue although these dependants will stop working (--ignore)",
  },
  createPlan: "Create plan",
  planChangesNothing: "Nothing changes until the plan is approved.",
  dependants: "Dependants of the old keys",
  noDependants: "None were found.",
  unseenDependants: "Perennial cannot find kubeconfigs and other credentials outside the cluster.",
  pausedRun: "paused",
  pausedAnswer: (cluster: string) => `${cluster}: the rotation has reached its pause`,
  afterPause: "The old keys stay trusted until you finish the rotation on the cluster's page.",
  needsApprovals: (count: number) => `${count} different users must approve the same start time.`,
  approvalCount: (count: number, required: number, names: readonly string[]) =>
    `${count} of ${required} approvals (${names.join(", ")})`,
  awaitsOthers: "You have approved this. Waiting for another user.",
  approveResume: "Approve resuming",
  rejectRequest: "Reject request",
  onlyAdminsApprove: "Only an admin can approve this plan.",

  approval: "Approval",
  start: "Start",
  note: "Ticket or reason (optional)",
  approve: "Approve",
  approveAndStart: "Approve and start",
  reject: "Reject",
  withdrawApproval: "Withdraw approval",
  exactly:
    "Your approval applies only to this plan. If a file or object that the plan depends on changes before the start time, the plan does not start.",
  inTerminal: "Or run in a terminal:",
  viewerCannotApprove: "Only an approver or an admin can approve or reject a plan.",
  order1: "Steps",
  certificates: "Certificates",
  ends: (day: string) => `Expiry: ${day}`,
  endedAlready: (day: string) => `Expired ${day}`,
  on: "on",
  printed: "Full plan (CLI output)",
  approvedBy: (by: string, at: string) => `Approved by ${by}, ${at}`,
  approvedAutomatically: "Approved by the renewal policy",
  startEarlier: "To start earlier, or without waiting for other clusters, approve the plan yourself.",
  rejectedBy: (by: string, at: string) => `Rejected by ${by}, ${at}`,
  rejectedUntil: (at: string) =>
    `Rejected until ${at}. Then a user or the renewal policy can approve the plan again.`,
  reopen: "Withdraw rejection",
  whatNow: {
    waiting: "",
    approved: "The plan starts at the selected time, unless the cluster changes before then.",
    rejected: "Nothing was changed.",
    running: "The plan is running.",
    done: "The plan was completed and verified.",
    failed: "The plan failed. See the run for the cause and the next steps.",
    stale: "The cluster has changed, so this plan cannot run. Create a new plan on the cluster's page.",
  } satisfies Record<PlanState, string>,
  toRun: "View run",
  toCluster: "View cluster",

  runsHead: (running: number) =>
    running === 0 ? "No runs in progress" : `${counted(running, "run")} in progress`,
  runsLead: "Each run is recorded in a journal and can be rolled back.",
  noRuns: "No runs yet.",
  run: "Run",
  runNotFound: "Run not found",
  runNotFoundHint:
    "A queued run is removed if it is cancelled before it starts, and changes nothing. Old runs are removed too.",
  onHost: (host: string) => `Run this command on ${host}.`,
  incomplete: "API updates incomplete",
  incompleteAnswer: (cluster: string) => `${cluster}: finished, but some API updates are incomplete`,
  runAnswer: {
    running: (cluster: string, place: string) => `${cluster}: in progress${place}`,
    succeeded: (cluster: string) => `${cluster}: completed and verified`,
    "rolled-back": (cluster: string) => `${cluster}: all changes were rolled back`,
    stopped: (cluster: string, _: string, isOver: boolean) =>
      isOver ? `${cluster}: interrupted` : `${cluster}: interrupted; resume it or roll it back`,
    ended: (cluster: string) => `${cluster}: the run ended outside the daemon`,
    cancelled: (cluster: string) => `${cluster}: cancelled; nothing was changed`,
    failed: (cluster: string) => `${cluster}: the run failed`,
  } satisfies Record<RunRow["state"], (cluster: string, place: string, isOver: boolean) => string>,
  nodeOf: (node: string, index: number, count: number) => ` on ${node}, ${index} of ${count}`,
  startedBy: (at: string, names: readonly string[]) => `started ${at} by ${names.join(" and ")}`,
  stoppedBy: (by: string) => `stopped by ${by}`,
  took: (length: string) => `took ${length}`,
  since: (length: string) => `running for ${length}`,
  length: (seconds: number) =>
    seconds < 1
      ? "<1 s"
      : seconds < 120
        ? `${Math.round(seconds)} s`
        : seconds < 7200
          ? `${Math.round(seconds / 60)} min`
          : `${Math.round(seconds / 3600)} h`,
  after: "View the follow-up run",
  stopAfterStep: "Stop after this step",
  stopping: "Stopping after this step",
  undo: "Roll back…",
  undoTitle: "Roll back this run",
  undoText:
    "Perennial restores every changed file, Secret and database row from its backup, and restarts the processes that use them. The old certificates are restored even if they have expired.",
  onlyAdmins: "Only an admin can roll back from the dashboard.",
  needsAdmins: (count: number) => `${count} different admins must approve the rollback within a day.`,
  acceptRisk: "I accept this risk",
  requestRollback: "Request rollback",
  undoNow: "Confirm rollback",
  next: "Next steps",
  quorum: (healthy: number, members: number) => `etcd: ${healthy} of ${members} healthy.`,
  mayStop: (needed: number, spare: number) =>
    spare > 0
      ? `Quorum requires ${needed}, so ${spare} can be stopped.`
      : `Quorum requires ${needed}, so none can be stopped.`,
  noQuorum: (needed: number) =>
    `etcd is unavailable until ${counted(needed, "member")} ${needed === 1 ? "is" : "are"} healthy.`,
  needed: (count: number) => `quorum: ${count}`,
  node: "Node",
  cells: { "to-come": "pending", now: "running", done: "done", failed: "failed" },
  stepDone: (node: string, phase: string) => `${node}: ${phase} completed`,
  stepFailed: (node: string, phase: string) => `${node}: ${phase} failed`,
  proof: "Verification of served certificates",
  listener: "Listener",
  was: "Before",
  is: "After",
  outcomes: { proved: "verified", failed: "failed", "to-come": "pending" },
  log: "Log",

  whatHappened: "History",
  historyLead: "Runs, approvals, rejections, refused requests, and changes made outside the daemon.",
  applyFilter: "Filter",
  exportHistory: "Export",
  noHistory: "No events yet.",
  older: "Older",
  of: (cluster: string) => `Showing only ${cluster}.`,

  notThere: "Page not found",
  notThereText: "The item was removed, or the URL is incorrect.",
  keyNames: {
    search: "search",
    rows: "next, previous row",
    open: "open",
    clusters: "clusters",
    plans: "plans",
    runs: "runs",
    history: "history",
    back: "back to the overview",
    keys: "show shortcuts",
  },
};

export type Words = typeof en;
