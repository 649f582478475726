// English: the daemon's messages, such as the status of a cluster.
import type { ClusterStatusDetail, ClusterStatusReason } from "../cluster-status-text.ts";
import { localTime } from "../local-time.ts";
import type { MessagesOf } from "./types.ts";

const certificates = (count: number): string => (count === 1 ? "1 certificate" : `${count} certificates`);

/** Returns the messages for status reasons. Times are formatted relative to `now`. */
const reasons = (now: number): MessagesOf<ClusterStatusReason> => {
  const { day, moment, isToday } = localTime(now, "en");
  const when = (at: number): string => `${isToday(at) ? "at" : "on"} ${moment(at)}`;
  return {
    ended: ({ count, at }) => `${certificates(count)} ended ${when(at)}.`,
    "authority-ended": ({ name, at }) => `The CA ${name} ended ${when(at)}.`,
    "served-ended": ({ subject, node, at }) =>
      `${subject}${node === "" ? "" : ` on ${node}`} presents a certificate that ended ${when(at)}.`,
    "process-down": ({ names }) => `${names.join(", ")} ${names.length === 1 ? "does" : "do"} not work.`,
    "etcd-unwell": () => "etcd does not work as it should.",
    "api-unwell": () => "The API takes no changes.",
    "run-open": () => "A run was cut off before its end.",
    "not-restarted": ({ names }) =>
      `${names.join(", ")} still ${names.length === 1 ? "uses" : "use"} the old certificate.`,
    "copies-differ": ({ count }) =>
      count === 1
        ? "1 copy of a certificate is out of date."
        : `${count} copies of certificates are out of date.`,
    "api-outdated": () => "Objects in the API or running pods hold outdated certificates.",
    broken: ({ count, name }) =>
      count === 1
        ? `The certificate ${name} is not in order.`
        : `${count} certificates are not in order, ${name} first.`,
    ends: ({ count, at }) => `${certificates(count)} ${count === 1 ? "ends" : "end"} on ${day(at)}.`,
    "authority-ends": ({ name, at }) => `The CA ${name} ends on ${day(at)}.`,
    held: ({ by, since }) => `${by} works on it since ${moment(since)}.`,
    renewing: ({ done, nodes }) =>
      nodes < 2 ? "It is being renewed." : `It is being renewed: ${done} of ${nodes} nodes are done.`,
    undoing: () => "A renewal is being undone.",
    "no-answer": ({ since }) => `No answer since ${moment(since)}.`,
    "node-silent": ({ nodes }) => `No answer from ${nodes.join(", ")}.`,
    "file-broken": () => "Its file is not in order.",
    "not-read-yet": () => "It has not been looked at yet.",
    "renews-itself": ({ at }) => `Renews itself on ${day(at)}.`,
    "asks-later": ({ at, endsAt }) => `Asks you on ${day(at)}, ends on ${day(endsAt)}.`,
    "no-certificates": () => "No certificate was found.",
  };
};

const details = (now: number): MessagesOf<ClusterStatusDetail> => ({
  "pods-go-on": () => "Running pods go on. kubectl and new pods fail.",
  "not-in-use": () => "The control plane is not affected. Clients that use an expired certificate fail.",
  "restart-only": () => "One restart.",
  "not-selected": () => "The daemon does not update them. The findings show what to do.",
  rolling: () => "The API stays up.",
  outage: () => "The API stops while it is renewed.",
  said: ({ text }) => `Why: ${text.en}`,
  "no-plan": ({ text }) => `No plan can be made: ${text.en}`,
  "once-more": () =>
    "The last run failed. What needs no yes is tried once more, an hour later at the earliest.",
  paused: ({ failures }) =>
    `${failures === 1 ? "The last run" : `The last ${failures} runs`} failed: nothing starts by itself before you approve a plan.`,
  starts: ({ at }) => `Approved: it is renewed from ${localTime(now, "en").moment(at)} on.`,
  warnings: ({ count }) => (count === 1 ? "1 warning." : `${count} warnings.`),
  "run-first": ({ run }) => `The run ${run} was cut off: resume it or undo it before anything else.`,
  "resume-or-undo": () => "Resume it or undo it before anything else.",
});

export const serveEn = {
  listening: (url: string) => `The page is at ${url}; Ctrl-C ends the daemon, runs go on.`,
  reasons,
  details,
  plan: {
    renew: (count: number, authorities: readonly string[]) => `Renew ${renewed(count, authorities)}`,
    restart: (names: readonly string[]) => `Restart ${joined(names)}`,
    update: (objects: number, workloads: number) => {
      const restart = `${workloads} ${workloads === 1 ? "workload" : "workloads"}`;
      if (objects === 0) return `Restart ${restart}`;
      return `Update ${objects} ${objects === 1 ? "object" : "objects"} in the API${workloads === 0 ? "" : ` and restart ${restart}`}`;
    },
    nodesUnchanged: "No file on the nodes changes.",
    podsWithStages: "Keep running, except the workloads that a stage in the API restarts",
    failureInApi: "The other objects and workloads are still processed, and the run lists what is left.",
    undoInApi: "It can be rolled back: the objects get their previous values.",
    apiStays: "Stays up",
    apiStops: "Stops while etcd is restarted",
    apiRestarts: "Stops while it is restarted",
    apiReturns: "Comes back with this run",
    lead: (nodes: readonly string[], order: "rolling" | "outage" | "alone") => {
      if (order === "rolling") return `${joined(nodes)}, one after the other, etcd's leader last.`;
      return order === "outage"
        ? `${joined(nodes)}, all together: etcd has no quorum to keep.`
        : `${joined(nodes)}.`;
    },
    labels: {
      start: "Starts",
      api: "API",
      pods: "Running pods",
      failure: "If a step fails",
      undo: "Afterwards",
    },
    pods: "Go on",
    failure: "The node gets its old files back and is restarted; nodes that are done stay renewed.",
    failureAtOnce: "It stops and says why; resume and rollback both work from there.",
    undo: "It can be undone: every file gets its old bytes back.",
    now: "Start now",
    mayStop: "etcd and the API may stop during this run",
  },
  run: {
    renew: (count: number, authorities: readonly string[]) => `Renewal of ${renewed(count, authorities)}`,
    update: "Update of copies in the API",
    resume: "Rest of a run that was cut off",
    undo: "Undo of a run",
    columns: {
      save: "save",
      issue: "issue",
      stage: "stage",
      gate: "gate",
      swap: "swap",
      restart: "restart",
      prove: "prove",
    },
    failed: "failed",
    notBegun: "It did not begin, and changed nothing. When the cause is gone, go on from the cluster's page.",
    elsewhere: "It was cut off here and ended in a shell. What was done there",
    cutOff: "the process ended without a result",
  },
  notKept: (why: string) =>
    `Plans and answers are not written at present and would be lost with the daemon: ${why}`,
  noHistory: (why: string) => `The history is not written at present and waits: ${why}`,
  silence: {
    late: (minutes: number) => `no answer within ${minutes} minutes`,
    flood: "the answer has no end",
  },
  /** The reason that is recorded in the journal of a run. */
  reason: (by: string) =>
    `perennial serve, ${by === "perennial" ? "by the cluster's upkeep" : `approved by ${by}`}`,
  history: {
    standings: {
      down: "down",
      due: "needs a yes",
      running: "at work",
      unreachable: "no answer",
      well: "well",
    },
    outcomes: {
      running: "at work",
      succeeded: "renewed and proved",
      "rolled-back": "old state restored",
      stopped: "cut off",
      ended: "ended in a shell",
      failed: "failed",
    },
    incomplete: "incomplete in the API",
    changed: (names: readonly string[], nodes: readonly string[]) =>
      `${shortened(names)} on ${joined(nodes)} changed, not by this daemon.`,
    appeared: (told: string) => `New: ${told}.`,
    ended: (told: string) => `Solved: ${told}.`,
    alike: (sentence: string, more: number) => `${sentence} (and ${more} more of this kind)`,
    approved: (title: string, by: string, note: string) =>
      `${by} approved: ${title}${note === "" ? "" : ` (${note})`}.`,
    rejected: (title: string, by: string, note: string) =>
      `${by} rejected: ${title}${note === "" ? "" : ` (${note})`}.`,
    lapsed: (title: string, by: string, note: string) =>
      `The approval by ${by} is no longer valid, because its time has passed or the maintenance windows changed: ${title}${note === "" ? "" : ` (${note})`}.`,
    run: (title: string, by: string) =>
      `${title}, ${by === "perennial" ? "no yes needed" : `approved by ${by}`}.`,
    asked: {
      look: (by: string) => `${by} asked for a look.`,
      plan: (by: string) => `${by} asked for a plan.`,
      stop: (by: string) => `${by} stopped a run.`,
      undo: (by: string) => `${by} had a run undone.`,
      resume: (by: string) => `${by} had a run resumed.`,
    },
  },
  /** The phases of plans for simulated clusters. */
  simulated: {
    "back-up": "keep the prior files",
    issue: "make the certificates in memory",
    stage: "write the new files beside the old ones and verify the set as a whole",
    roll: "node by node: gate, swap, restart, prove",
    "prove-live": "compare what is served with the plan, read etcd, write to the API",
    printed: "Plan of an invented cluster",
  } as Readonly<Record<string, string>>,
  /** A cluster's renewal policy. */
  policy: {
    days: (ms: number) => `${Math.round(ms / 86_400_000)} days`,
    share: (share: number) => `${Math.round(share * 100)} % of their lifetime`,
    ask: (span: string) => `asks you ${span} before certificates end`,
    alone: (span: string) => `renews itself ${span} before certificates end`,
  },
  stored: {
    states: { missing: "missing", unreadable: "cannot be read", broken: "broken" },
    ends: (at: number, now: number) => `ends on ${localTime(now, "en").day(at)}`,
    oldInMemory: "has the old one in memory",
    old: (at: number, now: number) => `serves the old one, ends ${localTime(now, "en").day(at)}`,
  },
  /** The headline of the dashboard's overview. */
  overview: {
    none: "No cluster is known yet",
    well: (count: number) => (count === 1 ? "The cluster is well" : `All ${count} clusters are well`),
    down: (names: readonly string[], more: number) => {
      const list = more > 0 ? `${names.join(", ")} and ${more} more` : joined(names);
      return `${list} ${names.length + more === 1 ? "is" : "are"} down`;
    },
    due: (count: number, hasDown: boolean) =>
      `${count}${hasDown ? " more" : ` ${count === 1 ? "cluster" : "clusters"}`} ${count === 1 ? "needs" : "need"} your yes`,
    unreachable: (count: number) => `${count} ${count === 1 ? "cluster" : "clusters"} cannot be read`,
    running: (count: number) => `${count} ${count === 1 ? "cluster is" : "clusters are"} being renewed`,
    join: (parts: readonly string[]) => parts.join(", "),
    next: (name: string, at: number, now: number) =>
      `The next end: ${name}, on ${localTime(now, "en").day(at)}.`,
    empty: (folder: string) => `Clusters are files in ${folder}. The first one is made by the command below.`,
  },
};

function shortened(names: readonly string[]): string {
  const most = 4;
  return names.length <= most
    ? joined(names)
    : `${names.slice(0, most).join(", ")} and ${names.length - most} more`;
}

function renewed(count: number, authorities: readonly string[]): string {
  const cas =
    authorities.length === 0 ? [] : [`the CA${authorities.length === 1 ? "" : "s"} ${joined(authorities)}`];
  return joined([...cas, ...(count === 0 ? [] : [certificates(count)])]);
}

function joined(names: readonly string[]): string {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1) ?? ""}`;
}
