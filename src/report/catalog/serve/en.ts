// English: `perennial serve` and its notifications.
import { dayMs } from "../../../core/model/duration.ts";
import type { OperationRequest } from "../../../core/model/plan/operation-request.ts";
import { localTime } from "../../local-time.ts";
import type { MessagesOf } from "../types.ts";
import type { ClusterStatusDetail, ClusterStatusReason } from "./cluster-status.ts";
import { effectsEn } from "./effects-en.ts";

const verdict = (isPartial = false): string => (isPartial ? "Partly checked." : "Healthy.");

const certificates = (count: number): string => (count === 1 ? "1 certificate" : `${count} certificates`);

const withCopies = (count: number, copies = 0): string =>
  copies === 0
    ? certificates(count)
    : `${certificates(count)} and ${copies === 1 ? "1 copy" : `${copies} copies`}`;

/** Returns the messages for status reasons. Times are formatted relative to `now`. */
const reasons = (now: number): MessagesOf<ClusterStatusReason> => {
  const { day, moment, isToday } = localTime(now, "en");
  const when = (at: number): string => `${isToday(at) ? "at" : "on"} ${moment(at)}`;
  return {
    ended: ({ count, copies, at, hasLater }) =>
      hasLater
        ? `${withCopies(count, copies)} have expired, the first ${when(at)}.`
        : `${withCopies(count, copies)} expired ${when(at)}.`,
    "authority-ended": ({ name, at }) => `The CA ${name} expired ${when(at)}.`,
    "served-ended": ({ subject, node, at }) =>
      `${subject}${node === "" ? "" : ` on ${node}`} is serving a certificate that expired ${when(at)}.`,
    "process-down": ({ names }) => `${names.join(", ")} ${names.length === 1 ? "is" : "are"} unhealthy.`,
    "etcd-unwell": () => "etcd is unhealthy.",
    "api-unwell": () => "The API server is not accepting writes.",
    "run-open": () => "A run was interrupted.",
    "not-restarted": ({ names }) =>
      `${names.join(", ")} still ${names.length === 1 ? "uses" : "use"} the old certificate.`,
    "copies-differ": ({ count }) =>
      count === 1
        ? "1 copy of a certificate is out of date."
        : `${count} copies of certificates are out of date.`,
    "api-outdated": () => "Kubernetes API objects or running pods hold outdated certificates.",
    "in-cluster": ({ count, effect }) =>
      effect
        ? effectsEn.requests(effect)
        : `${count === 1 ? "1 problem" : `${count} problems`} with certificates inside the cluster.`,
    broken: ({ count, name }) =>
      count === 1
        ? `The certificate ${name} has a problem.`
        : `${count} certificates have problems, including ${name}.`,
    ends: ({ count, copies, at, hasLater }) =>
      hasLater
        ? `${withCopies(count, copies)} expire soon, the first on ${day(at)}.`
        : `${withCopies(count, copies)} ${count === 1 && !copies ? "expires" : "expire"} on ${day(at)}.`,
    "authority-ends": ({ name, at }) => `The CA ${name} expires on ${day(at)}.`,
    held: ({ by, since }) => `Locked by ${by} since ${moment(since)}.`,
    renewing: ({ done, nodes }) =>
      nodes < 2 ? "Renewal in progress." : `Renewal in progress: ${done} of ${nodes} nodes completed.`,
    verifying: () => "The run has ended. Scanning the cluster.",
    "scan-outdated": ({ at }) => `The last scan, ${when(at)}, is out of date.`,
    "valid-until": ({ at, isPartial }) =>
      `${verdict(isPartial)} The first certificate expires on ${day(at)}.`,
    operating: ({ request }) => `In progress: ${operationTitle(request)}.`,
    "partly-checked": () => verdict(true),
    undoing: () => "Rollback in progress.",
    "no-answer": ({ since }) => `No response since ${moment(since)}.`,
    "node-silent": ({ nodes }) => `${nodes.join(", ")} could not be checked.`,
    "file-broken": () => "The cluster file is invalid.",
    "not-read-yet": () => "Not scanned yet.",
    "renews-itself": ({ at, isPartial }) => `${verdict(isPartial)} Renews automatically on ${day(at)}.`,
    "asks-later": ({ at, endsAt, isPartial }) =>
      `${verdict(isPartial)} Certificates expire on ${day(endsAt)}. ${isPartial ? "Their renewal is due on" : "No action is needed until"} ${day(at)}.`,
    "no-certificates": () => "No certificates were found.",
  };
};

const details = (now: number): MessagesOf<ClusterStatusDetail> => ({
  "pods-go-on": () => "Existing pods keep running. kubectl and new pods may fail.",
  "not-in-use": () => "The control plane is not affected. Clients that use an expired certificate fail.",
  "restart-only": () => "The certificates are valid; the processes only need a restart.",
  "not-selected": () =>
    "The daemon does not update these certificate copies. See the findings for the next steps.",
  rolling: () => "The API stays available.",
  outage: () => "The API is unavailable during the renewal.",
  said: ({ text }) => `Cause: ${text.en}`,
  "no-plan": ({ text }) => `Failed to create a plan: ${text.en}`,
  held: ({ hold }) => {
    if (hold.kind === "limit") return "Waiting for the automatic renewals of other clusters to finish.";
    return hold.kind === "wave"
      ? `Waiting for ${hold.cluster}, which is in an earlier wave.`
      : `Automatic renewals are paused, because a run of ${hold.cluster} failed.`;
  },
  rejected: ({ by, until }) =>
    `${by} rejected the plan. The rejection expires ${localTime(now, "en").moment(until)}.`,
  "window-too-late": ({ at }) =>
    `The next maintenance window, ${localTime(now, "en").moment(at)}, is too late. Approve the plan to start earlier.`,
  "last-known": ({ node, at }) =>
    `${node} is unreachable, and was last read ${localTime(now, "en").moment(at)}.`,
  "after-rollback": ({ by, until }) =>
    `Automatic renewal is paused until ${localTime(now, "en").moment(until)}, because ${by} rolled back a run. To postpone it further, reject the plan.`,
  cancelled: ({ by, retryAt }) =>
    `The last run was cancelled by ${by}, and changed nothing.${retryAt === null ? "" : ` Automatic renewal is paused until ${localTime(now, "en").moment(retryAt)}.`}`,
  "once-more": () => "The last run failed. Automatic renewal is retried once, after at least an hour.",
  "run-failed": ({ failures }) =>
    `${failures === 1 ? "The last run" : `The last ${failures} runs`} failed. Fix the cause, then approve a plan.`,
  paused: ({ failures }) =>
    `${failures === 1 ? "The last run" : `The last ${failures} runs`} failed. Automatic renewal is paused until you approve a plan.`,
  starts: ({ at }) => `The plan is approved. Scheduled start: ${localTime(now, "en").moment(at)}.`,
  warnings: ({ count }) => (count === 1 ? "1 warning." : `${count} warnings.`),
  "rotation-open": () => "A key rotation is not finished.",
  "run-first": ({ run }) => `Run ${run} was interrupted. Resume it or roll it back first.`,
  "resume-or-undo": () => "Resume or roll back the interrupted run first.",
});

export const serveEn = {
  listening: (url: string) =>
    `The dashboard is at ${url}; press Ctrl-C to stop the daemon. Runs in progress will continue.`,
  asSentence: (text: string) => (text.endsWith(".") ? text : `${text}.`),
  alsoInCluster: (sentence: string) => `Also inside the cluster: ${sentence}`,
  runCommand: (place: string) => `Run the command ${place}.`,
  joinSentences: (sentences: readonly string[]) => sentences.filter(Boolean).join(" "),
  renewalScheduled: "no action is needed: the renewal is scheduled before the expiry",
  effects: effectsEn,
  reasons,
  details,
  plan: {
    renew: (count: number, authorities: readonly string[]) => `Renew ${renewed(count, authorities)}`,
    renewEarly: (count: number, authorities: readonly string[]) =>
      `Renew ${renewed(count, authorities)} early`,
    restart: (names: readonly string[]) => `Restart ${joined(names)}`,
    update: (objects: number, workloads: number) => {
      const restart = `${workloads} ${workloads === 1 ? "workload" : "workloads"}`;
      if (objects === 0) return `Restart ${restart}`;
      return `Update ${objects} ${objects === 1 ? "object" : "objects"} in the API${workloads === 0 ? "" : ` and restart ${restart}`}`;
    },
    nodesUnchanged: "No files on the nodes are changed.",
    podsWithStages: "Pods keep running, except those of the workloads that this plan restarts",
    failureInApi:
      "If an update fails, the other objects and workloads are still processed, and the run lists the failures.",
    undoInApi: "A rollback restores the previous values of the objects.",
    apiStays: "Stays available",
    apiStops: "Unavailable while etcd restarts",
    apiRestarts: "Unavailable during its restart",
    apiReturns: "Restored by this run",
    apiStaysDown: "Not restored by this run",
    staysExpired: (names: readonly string[]) =>
      `${joined(names)} ${names.length === 1 ? "stays" : "stay"} expired after this run.`,
    seeFindings: "To see how to renew these certificates",
    lead: (nodes: readonly string[], order: "rolling" | "outage" | "alone") => {
      if (nodes.length < 2) return `${joined(nodes)}.`;
      if (order === "rolling") return `${joined(nodes)}, one at a time. The etcd leader is last.`;
      return order === "outage"
        ? `${joined(nodes)}, all at once, because etcd has no quorum.`
        : `${joined(nodes)}.`;
    },
    labels: {
      start: "Starts",
      api: "API",
      pods: "Running pods",
      failure: "If a step fails",
      undo: "Rollback",
    },
    pods: "Keep running",
    failure:
      "The failed node's old files are restored and its components are restarted. Completed nodes stay renewed.",
    failureAtOnce: "The run stops and reports the cause. You can then resume it or roll it back.",
    undo: "A rollback restores every file from its backup.",
    now: "Start now",
    mayStop: "Allow etcd and the API to be unavailable during this run",
  },
  operation: {
    title: operationTitle,
    requestedBy: (by: string) => `Requested by ${by}.`,
    risks: {
      outage: "Allow the API to be unavailable during this run",
      suspension: "Allow the listed webhooks to be bypassed during this run",
    },
    api: "See the plan",
    rollback: {
      possible: "An administrator can roll the operation back on the page of its run.",
      impossible: "This operation cannot be rolled back.",
      "trusts-old-keys": "A rollback trusts the old keys again, and so every credential that they signed.",
    },
    outcomes: { completed: "completed and verified", paused: "paused" },
  },
  run: {
    renew: (count: number, authorities: readonly string[]) => `Renewal of ${renewed(count, authorities)}`,
    restart: (names: readonly string[]) => `Restart of ${names.length === 0 ? "components" : joined(names)}`,
    update: "Update of certificate copies in the Kubernetes API",
    resume: "Resumption of an interrupted run",
    undo: (run: string) => `Rollback of run ${run}`,
    followUps: { resume: "Resume the interrupted run", rollback: "Roll back a run" },
    restoresExpired: (names: readonly string[], isOutage: boolean) =>
      `A rollback ${isOutage ? "causes an outage of the control plane" : "breaks some connections"}, because it restores certificates that have expired: ${shortened(names)}.`,
    revertsRepair:
      "A rollback restores the state before the repair. Requests that were rejected then will be rejected again.",
    columns: {
      save: "back up",
      issue: "issue",
      stage: "stage",
      gate: "check",
      swap: "replace",
      restart: "restart",
      prove: "verify",
    },
    failed: "failed",
    notBegun:
      "The run did not start, and nothing was changed. Fix the cause, then try again from the cluster's page.",
    elsewhere: "The run ended outside the daemon. To see the result",
    lost: (host: string) => `the daemon${host === "" ? "" : ` on ${host}`} stopped reporting this run`,
    cutOff: "the process exited without a result",
  },
  /** The problems of the daemon itself. */
  problems: {
    database: (error: string) =>
      `The last known state is shown, and no scans or runs start, because ${error}`,
    conflicts: (names: readonly string[]) =>
      `The replicas' cluster files differ for ${shortened(names)}. Only replicas that have the stored version scan and renew a cluster. Give all replicas of a site the same files.`,
  },
  scanFailures: {
    timeout: (minutes: number) => `timed out after ${minutes} minutes`,
    outputLimit: "the output exceeded the size limit",
  },
  /** The reason that is recorded in the journal of a run. */
  reason: (approvers: readonly string[]) =>
    `perennial serve, ${approvers.join() === "perennial" ? "automatic renewal" : `approved by ${joined(approvers)}`}`,
  history: {
    statuses: {
      down: "down",
      due: "needs attention",
      running: "running",
      unreachable: "unreachable",
      invalid: "invalid file",
      unknown: "unknown",
      stale: "stale",
      healthy: "healthy",
      critical: "critical",
      partial: "partly checked",
    },
    outcomes: {
      running: "running",
      succeeded: "completed and verified",
      "rolled-back": "rolled back",
      stopped: "interrupted",
      ended: "ended outside the daemon",
      failed: "failed",
      cancelled: "cancelled",
    },
    refusedOutcome: "refused",
    incomplete: "API updates incomplete",
    changed: (names: readonly string[], nodes: readonly string[]) =>
      `${shortened(names)} on ${joined(nodes)} changed, but not through this daemon.`,
    appeared: (finding: string) => `New finding: ${finding}.`,
    ended: (finding: string) => `Resolved: ${finding}.`,
    alike: (sentence: string, more: number) => `${sentence} (and ${more} similar)`,
    approved: (title: string, by: string, note: string) =>
      `${by} approved: ${title}${note === "" ? "" : ` (${note})`}.`,
    rejected: (title: string, by: string, note: string) =>
      `${by} rejected: ${title}${note === "" ? "" : ` (${note})`}.`,
    lapsed: (title: string, by: string, note: string) =>
      `The approval by ${by} is no longer valid, because the approved start time has passed, or the maintenance windows or required approvals changed: ${title}${note === "" ? "" : ` (${note})`}.`,
    run: (title: string, approvers: readonly string[], stoppedBy?: string) =>
      `${title}, ${approvers.join() === "perennial" ? "started automatically" : `approved by ${joined(approvers)}`}${stoppedBy === undefined ? "" : `, stopped by ${stoppedBy}`}.`,
    revoked: (by: string) =>
      `The approval by ${by} no longer counts, because the user was removed or has lost the required role.`,
    refused: (by: string, request: string, reason: string) => `${by} tried to ${request}: ${reason}.`,
    requests: {
      look: "start a scan",
      plan: "create a plan",
      approve: "approve a plan",
      reject: "reject a plan",
      reopen: "withdraw a rejection",
      stop: "stop a run",
      undo: "roll back a run",
      resume: "resume a run",
      continue: "acknowledge a failed run",
      "reject-follow-up": "reject a request to resume or roll back a run",
    },
    removed: "The cluster file was removed.",
    "token-created": (by: string, name: string, scope: string) =>
      `${by} created the API token ${name} (${scope}).`,
    "token-revoked": (by: string, name: string, scope: string) =>
      `${by} revoked the API token ${name} (${scope}).`,
    asked: {
      reopen: (by: string) => `${by} withdrew the rejection of a plan.`,
      continue: (by: string) =>
        `${by} acknowledged a failed run, so automatic renewals of other clusters continue.`,
      look: (by: string) => `${by} requested a scan.`,
      plan: (by: string, title?: string) =>
        `${by} requested a plan${title === undefined ? "" : `: ${title}`}.`,
      stop: (by: string) => `${by} stopped a run.`,
      undo: (by: string) => `${by} requested a rollback.`,
      resume: (by: string) => `${by} requested that a run be resumed.`,
      "reject-follow-up": (by: string) => `${by} rejected the request to resume or roll back a run.`,
    },
  },
  /** The phases of plans for simulated clusters. */
  simulated: {
    "back-up": "back up the current files",
    issue: "issue the certificates in memory",
    stage: "stage the new files next to the old ones and verify them together",
    swap: "replace the files",
    restart: "restart the components",
    roll: "one node at a time: check, replace, restart, verify",
    "prove-live": "verify the served certificates, read from etcd, write to the API",
    printed: "Plan for a simulated cluster",
  } as Readonly<Record<string, string>>,
  /** A cluster's renewal policy. */
  policy: {
    days: (ms: number) => `${Math.round(ms / dayMs)} days`,
    share: (share: number) => `${Math.round(share * 100)}% of their lifetime`,
    scanOnly: "the daemon does not renew this control plane",
    paused: "automatic renewal is paused",
    ask: (span: string) => `requests approval ${span} before certificates expire`,
    alone: (span: string) => `renews automatically ${span} before certificates expire`,
  },
  stored: {
    states: { missing: "missing", unreadable: "unreadable", broken: "damaged" },
    ends: (at: number, now: number) => `expires on ${localTime(now, "en").day(at)}`,
    lastKnown: (at: number, now: number) => `unreachable; last read ${localTime(now, "en").moment(at)}`,
    oldInMemory: "has the old certificate in memory",
    old: (at: number, now: number) =>
      `serves the old certificate, which expires on ${localTime(now, "en").day(at)}`,
  },
  /** The headline of the dashboard's overview. */
  overview: {
    none: "No clusters yet",
    healthy: (count: number) =>
      count === 1 ? "The cluster is healthy" : `All ${count} clusters are healthy`,
    down: (names: readonly string[], more: number) => {
      const list = more > 0 ? `${names.join(", ")} and ${more} more` : joined(names);
      return `${list} ${names.length + more === 1 ? "is" : "are"} down`;
    },
    critical: (count: number) =>
      `${count} ${count === 1 ? "cluster has" : "clusters have"} a critical problem`,
    due: (count: number, hasDown: boolean) =>
      `${count}${hasDown ? " more" : ` ${count === 1 ? "cluster" : "clusters"}`} ${count === 1 ? "needs" : "need"} attention`,
    unreachable: (count: number) => `${count} ${count === 1 ? "cluster is" : "clusters are"} unreachable`,
    running: (count: number) => `${count} ${count === 1 ? "cluster is" : "clusters are"} being updated`,
    unknown: (count: number) => `the state of ${count} ${count === 1 ? "cluster" : "clusters"} is unknown`,
    partlyChecked: (count: number) =>
      `${count} ${count === 1 ? "cluster is" : "clusters are"} partly checked`,
    notLoaded: "The clusters cannot be loaded",
    join: (parts: readonly string[]) => parts.join(", ").replace(/^the /, "The "),
    next: (name: string, at: number, now: number) =>
      `Next expiry: ${name}, on ${localTime(now, "en").day(at)}.`,
    empty: (directory: string) => `Add a cluster file to ${directory}. The command below generates one.`,
  },
};

function operationTitle({ operation, names }: OperationRequest): string {
  return {
    repair: `Repair ${shortened(names)}`,
    "approve-csrs": names.length === 0 ? "Approve the kubelets' CSRs" : `Approve ${shortened(names)}`,
    rotate: `Rotate ${joined(names)}`,
    "finish-rotation": "Finish the key rotation",
  }[operation];
}

function shortened(names: readonly string[]): string {
  const maxNames = 4;
  return names.length <= maxNames
    ? joined(names)
    : `${names.slice(0, maxNames).join(", ")} and ${names.length - maxNames} more`;
}

function renewed(count: number, authorities: readonly string[]): string {
  const cas =
    authorities.length === 0 ? [] : [`the CA${authorities.length === 1 ? "" : "s"} ${joined(authorities)}`];
  return joined([...cas, ...(count === 0 ? [] : [certificates(count)])]);
}

function joined(names: readonly string[]): string {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1) ?? ""}`;
}
