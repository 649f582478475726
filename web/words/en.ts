// What the page says by itself, in English. What the daemon found is said by the daemon.
import type { PlanState, Role, RunRow, Standing } from "../../src/daemon/views.ts";

const counted = (count: number, one: string): string => `${count} ${one}${count === 1 ? "" : "s"}`;

const groups: Record<Standing | "unread", string> = {
  down: "Down now",
  due: "Needs your yes",
  running: "Being renewed",
  unreachable: "Cannot be reached",
  unread: "Being read",
  well: "Nothing to do",
};
const roles: Record<Role, string> = { viewer: "viewer", approver: "approver", admin: "admin" };
const planStates: Record<PlanState, string> = {
  waiting: "waits for a yes",
  approved: "approved",
  rejected: "rejected",
  running: "running",
  done: "done",
  failed: "failed",
  stale: "outdated",
};
const runStates: Record<RunRow["state"], string> = {
  running: "running",
  succeeded: "renewed and proved",
  "rolled-back": "undone",
  stopped: "stopped midway",
  ended: "ended in a shell",
  failed: "failed",
};

export const en = {
  /** Between two sentences, and between words of a list. */
  space: " ",
  comma: ", ",
  clause: ", ",
  colon: ": ",
  otherLanguage: "中文",
  toContent: "To the content",
  main: "Main",
  clusters: "Clusters",
  plans: "Plans",
  runs: "Runs",
  history: "History",
  search: "Search",
  searchFor: "Name, SAN or fingerprint",
  light: "Light",
  dark: "Dark",
  keys: "Keys",
  close: "Close",
  copy: "Copy",
  copied: "Copied",
  tryAgain: "Try again",
  groups,
  roles,
  planStates,
  runStates,

  loggedIn: (user: string, role: Role) => `${user}, ${roles[role]}`,
  logOut: "Log out",
  logIn: "Log in",
  user: "User",
  password: "Password",
  timesIn: (zone: string) => `Times are those of ${zone}.`,

  reading: "Reading the clusters",
  readingMore: (count: number) =>
    `${counted(count, "cluster")} ${count === 1 ? "is" : "are"} still being read.`,
  noClusters: "No clusters yet",
  watches: "Perennial watches every cluster file in",
  writesOne: "On a master, this writes one from what the node knows:",
  appears: "It appears here within a few seconds. Nothing on the cluster is changed.",
  mayBeOld: "This page may be out of date",
  old: (minutes: number) =>
    minutes < 1 ? "The daemon does not answer" : `This page is ${counted(minutes, "minute")} old`,
  noAnswer:
    "The daemon does not answer. The clusters are not affected; commands on the nodes work as always.",

  timeShown: "Time shown",
  ranges: { 90: "3 months", 365: "1 year", 3650: "10 years" },
  order: "Order",
  orders: { urgency: "Urgency", name: "Name" },
  endingThen: "certificates that end",
  today: "today",
  monthLabel: (month: string, count: number) => `${month} ${counted(count, "certificate")}. Show only these`,
  markLabel: (day: string, count: number, isAuthority: boolean) =>
    isAuthority
      ? `${day}: ${count === 1 ? "a CA" : `${count} CAs`}`
      : `${day}: ${counted(count, "certificate")}`,
  ended: (days: number) => (days < 1 ? "ended today" : `ended ${counted(days, "day")} ago`),
  legend: {
    ends: "ends, unless you say yes",
    renews: "renews itself at the bar, would end at the ring",
    authority: "a CA",
    old: "as last read",
  },
  reviewAndRenew: "Review and renew",
  reviewPlan: "Review plan",
  makingPlan: "Making the plan…",
  watch: "Watch",
  resumeOrUndo: "Resume or undo",
  resume: "Resume",
  look: "Look again",
  looking: "Looking…",

  endBetween: (from: string, to: string, certificates: number, clusters: number) =>
    `${counted(certificates, "certificate")} in ${counted(clusters, "cluster")} end${certificates === 1 ? "s" : ""} from ${from} to ${to}`,
  found: (certificates: number, clusters: number, isMore: boolean) =>
    certificates === 0
      ? counted(clusters, "cluster")
      : `${isMore ? "More than " : ""}${counted(certificates, "certificate")} in ${counted(clusters, "cluster")}`,
  nothingFound: "Nothing found",
  searching: "Searching",
  foundWith: "Names, SANs, serials and fingerprints with",
  showAll: "Show all",
  more: (count: number) => `and ${count} more`,

  readAgo: (seconds: number) =>
    seconds < 90
      ? `read ${Math.max(0, Math.round(seconds))} s ago`
      : seconds < 5400
        ? `read ${Math.round(seconds / 60)} min ago`
        : `read ${Math.round(seconds / 3600)} h ago`,
  datesFrom: (at: string) => `Dates as read ${at}.`,
  lastRead: (at: string) => `last read ${at}`,
  nodes: (count: number) => counted(count, "node"),
  findings: "Findings",
  whichOnes: "Which ones",
  moreFindings: (count: number) => `Show ${count} more`,
  authority: "Authority",
  certificateAndEnd: "Certificate, end",
  storedAt: "Stored at",
  storedBelow: (folder: string) => `Stored below ${folder}`,
  usedBy: "Served or loaded by",
  stored: "Stored",
  served: "Served by",
  loaded: "Loaded by",
  endsOn: (day: string) => `ends ${day}`,
  endedOn: (day: string) => `ended ${day}`,
  unknownAuthority: "not among these files",
  endUnknown: "end unknown",
  names: "Names",
  noNames: "none: a client certificate",
  subject: "Subject",
  serial: "Serial",
  valid: "Valid",
  key: "Key",
  usages: "Usages",
  everyNode: "Nodes",
  notStored: "not found on a disk",
  notSame: "not the same:",
  historyOf: "History",

  plansWait: (count: number) =>
    count === 0
      ? "No plan waits for a yes"
      : `${counted(count, "plan")} wait${count === 1 ? "s" : ""} for a yes`,
  plansLead: "Nothing in them runs before. Other clusters renew without asking.",
  answered: "Answered",
  cluster: "Cluster",
  plan: "Plan",
  latestStart: "Latest start",
  state: "State",
  overdue: "overdue",
  review: "Review",
  noPlans: "When a cluster needs one, it appears here.",

  yourYes: "Your yes",
  start: "Start",
  note: "Ticket or reason (optional)",
  approve: "Approve",
  approveAndStart: "Approve and start",
  reject: "Reject",
  takeBack: "Take back",
  exactly:
    "You approve exactly this plan. If anything it relies on changes before it starts, it does not start.",
  inTerminal: "Or in a terminal:",
  onlyLooks: "A viewer can't answer. An approver or an admin can.",
  order1: "In this order",
  certificates: "Certificates",
  ends: (day: string) => `End ${day}`,
  endedAlready: (day: string) => `Ended ${day}`,
  on: "on",
  printed: "The plan as the command prints it",
  answeredBy: {
    waiting: () => "",
    approved: (by: string, at: string) => `Approved by ${by}, ${at}`,
    rejected: (by: string, at: string) => `Rejected by ${by}, ${at}`,
    running: (by: string, at: string) => `Approved by ${by}, ${at}`,
    done: (by: string, at: string) => `Approved by ${by}, ${at}`,
    failed: (by: string, at: string) => `Approved by ${by}, ${at}`,
    stale: () => "",
  } satisfies Record<PlanState, (by: string, at: string) => string>,
  whatNow: {
    waiting: "",
    approved: "It starts at the time that was chosen, if nothing has changed by then.",
    rejected: "Nothing was changed. The cluster still needs a renewal.",
    running: "It has started.",
    done: "It is done and proved.",
    failed: "It did not end well. The run says why and what to do.",
    stale: "What it relies on has changed, so it can't run. The cluster's page makes a new one.",
  } satisfies Record<PlanState, string>,
  toRun: "See the run",
  toCluster: "To the cluster",

  runsHead: (running: number) => (running === 0 ? "Nothing runs" : `${counted(running, "run")} in progress`),
  runsLead: "Each run is written down step by step and can be undone.",
  noRuns: "There was no run yet.",
  run: "Run",
  incomplete: "incomplete in the API",
  incompleteAnswer: (cluster: string) => `${cluster}: the run ended with work left in the API`,
  runAnswer: {
    running: (cluster: string, place: string) => `${cluster}: in progress${place}`,
    succeeded: (cluster: string) => `${cluster}: done and proved`,
    "rolled-back": (cluster: string) => `${cluster}: everything is back as it was`,
    stopped: (cluster: string, _: string, isOver: boolean) =>
      isOver ? `${cluster}: stopped midway` : `${cluster}: stopped midway, resume or undo it`,
    ended: (cluster: string) => `${cluster}: the run was ended in a shell`,
    failed: (cluster: string) => `${cluster}: the run failed`,
  } satisfies Record<RunRow["state"], (cluster: string, place: string, isOver: boolean) => string>,
  nodeOf: (node: string, index: number, count: number) => ` on ${node}, ${index} of ${count}`,
  startedBy: (at: string, by: string) => `started ${at} by ${by}`,
  took: (length: string) => `took ${length}`,
  since: (length: string) => `for ${length}`,
  length: (seconds: number) =>
    seconds < 1
      ? "<1 s"
      : seconds < 120
        ? `${Math.round(seconds)} s`
        : seconds < 7200
          ? `${Math.round(seconds / 60)} min`
          : `${Math.round(seconds / 3600)} h`,
  after: "See the run that came after it",
  stopAfterStep: "Stop after this step",
  stopping: "Stops after this step",
  undo: "Undo…",
  undoTitle: "Undo this run",
  undoText:
    "Every file, Secret and row gets back the bytes that it had before, and the processes are restarted with them. A certificate that has ended meanwhile comes back ended.",
  onlyAdmins: "On this page only an admin can do it; the command works for whoever may use the nodes.",
  undoNow: "Put everything back",
  next: "What to do",
  quorum: (healthy: number, members: number) => `etcd: ${healthy} of ${members} healthy.`,
  mayStop: (needed: number, spare: number) =>
    spare > 0
      ? `${needed} ${needed === 1 ? "is" : "are"} needed, so ${spare} may stop.`
      : `${needed} ${needed === 1 ? "is" : "are"} needed, so none may stop.`,
  noQuorum: (needed: number) => `etcd answers again when ${needed} are back.`,
  needed: (count: number) => `${count} needed`,
  node: "Node",
  cells: { "to-come": "to come", now: "now", done: "done", failed: "failed" },
  stepDone: (node: string, phase: string) => `${node}: ${phase} is done`,
  stepFailed: (node: string, phase: string) => `${node}: ${phase} failed`,
  proof: "Proof: what is served now",
  listener: "Listener",
  was: "Was",
  is: "Is",
  outcomes: { proved: "proved", failed: "not proved", "to-come": "to come" },
  log: "Log",

  whatHappened: "What happened",
  historyLead: "Runs, answers to plans, and changes that others made.",
  noHistory: "Nothing yet.",
  older: "Older",
  of: (cluster: string) => `Only ${cluster}.`,

  notThere: "This is not there",
  notThereText: "It was removed, or the address has a mistake.",
  keyNames: {
    search: "search",
    rows: "next, previous row",
    open: "open",
    clusters: "clusters",
    plans: "plans",
    runs: "runs",
    history: "history",
    back: "back to all",
    keys: "this list",
  },
};

export type Words = typeof en;
