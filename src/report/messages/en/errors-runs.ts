// English: errors of locks, plans and runs.
import type { PlanDifference } from "../../../core/model/faults.ts";
import { formatDate } from "../../time.ts";
import { staleFiles } from "../stale-files.ts";
import type { ErrorMessages, StateFaultWords } from "../types.ts";

const archiveProblems = {
  missing: "there is no such directory",
  "not-a-directory": "it is not a directory",
  exists: "a file has this name already",
  "not-writable": "it cannot be written to",
} as const;

const recipientProblems = {
  identity: "is a secret key, not a recipient",
  ssh: "is an SSH key; only age recipients can be encrypted to",
  plugin: "is a recipient of an age plugin, which is not supported",
  damaged: "is a damaged age recipient: a letter is wrong, missing or too many",
  "not-a-recipient": "is neither an age recipient nor a file of them",
  "file-unreadable": "cannot be read as a file of recipients",
  "file-empty": "holds no recipient",
} as const;

const kept = { run: "the run's backup, journal and staged files", lock: "the lock" } as const;

export function kib(bytes: number, round = Math.ceil): string {
  return `${round(bytes / 1024)} KiB`;
}

const stale = {
  change: ({ what, planned, found }: PlanDifference) =>
    what === "bytes" ? "other content" : `${what} was ${planned || "nothing"}, is ${found || "nothing"}`,
  separator: ", ",
  more: (count: number) => `and ${count} more`,
};

/** `not-opened` does not imply that the directory itself is at fault. */
const stateFaults = {
  "not-opened": (path, reason) => `the state directory ${path} cannot be opened: ${reason}`,
  "of-root": (path) => `the state directory ${path} is root's, and this user is not root`,
  "in-use": unsafeState,
  unsafe: unsafeState,
} satisfies StateFaultWords;

function unsafeState(path: string, reason: string): string {
  return `the state directory ${path} is not safe to keep keys in: ${reason}`;
}

export const errorsRuns = {
  locked: (p) =>
    p.pid === 0
      ? `${p.holder} works on ${p.node ?? "this node"} by hand since ${formatDate(p.sinceAt)} (${p.what}) and holds the lock ${p.path}`
      : `another run holds the lock ${p.path}${p.node === undefined ? "" : ` on ${p.node}`}: ${p.what} by ${p.holder} on ${p.host} (pid ${p.pid}) since ${formatDate(p.sinceAt)}, ${p.alive ? "still running" : "which cannot be looked up from here"}`,
  "lock-lost": (p) =>
    `the lock ${p.path} was taken over by another run (token ${p.token}, now ${p.found}); this one stopped`,
  "plan-stale": (p) => `the plan is stale:${staleFiles(p.differences, stale)}`,
  "plan-done": (p) => `run ${p.run} has already done this plan; nothing was changed now`,
  "plan-invalid": (p) => `${p.path} is not a plan that can be applied: ${p.reason}`,
  "outside-window": (p) =>
    `it is ${formatDate(p.at)}, ${p.at < p.fromAt ? "before" : "after"} the window from ${formatDate(p.fromAt)} to ${formatDate(p.toAt)}`,
  "clock-stepped": (p) =>
    `the clock was set ${p.byMs < 0 ? "back" : "forward"} by ${Math.round(Math.abs(p.byMs) / 60_000)} minutes while the certificates were made`,
  "digest-differs": (p) => `the plan is not the approved one: approved ${p.approved}, found ${p.found}`,
  "run-unfinished": (p) => `run ${p.run} was cut off and must be ended before another can begin`,
  "run-unknown": (p) => (p.run === "last" ? "there are no runs yet" : `there is no run ${p.run}`),
  "run-not-open": (p) => `run ${p.run} cannot be continued or undone: its state is ${p.state}`,
  "journal-damaged": (p) => `the journal ${p.path} is damaged at line ${p.line}: ${p.reason}`,
  "rollback-refused": (p) =>
    `run ${p.run} was not undone: changed ${p.later ? "by later runs" : "by others"} since: ${p.changed.join(", ")}`,
  "stage-api-lost": (p) =>
    p.isRollback
      ? `run ${p.run} is rolled back on the nodes, but its objects in the API could not be restored: ${p.reason}`
      : `the nodes are done, but run ${p.run} cannot finish its stage ${p.stage}, because the API does not answer: ${p.reason}`,
  "rollback-expired": (p) =>
    `undoing run ${p.run} would bring back expired certificates: ${p.names.join(", ")}`,
  "proof-failed": (p) => `${p.slot} is not what was planned: ${p.reason}`,
  "probe-needed": (p) =>
    `run ${p.run} restarts processes and proves what they serve, and this call works on files alone; nothing was done now`,
  "step-failed": (p) => `step ${p.step} failed: ${p.reason}`,
  "bounce-failed": (p) =>
    p.stage === "return"
      ? `${p.consumer} has not come back: ${p.reason}`
      : p.stage === "health"
        ? `${p.consumer} has restarted but is unhealthy: ${p.reason}`
        : `${p.consumer} has come back but ${p.where} is not as it has to be: ${p.reason}`,
  "rebounce-failed": (p) =>
    `every file is as it was before, but not every process has come back: ${p.failures.map(({ consumer, reason }) => `${consumer} (${reason})`).join("; ")}`,
  "snapshot-failed": (p) => `etcd's data could not be saved, and nothing was changed: ${p.reason}`,
  "script-unsupported": (p) => `a script cannot do these steps: ${p.steps.join(", ")}`,
  "live-proof-failed": (p) => `the proof from the running node is not complete: ${p.where}: ${p.reason}`,
  "state-unsafe": ({ path, fault, reason }) => stateFaults[fault](path, reason),
  "state-full": (p) =>
    p.lacks === "bytes"
      ? `the disk of ${p.path} is too full to begin: up to ${kib(p.needed)} for ${kept[p.keeps]}, ${kib(p.free, Math.floor)} free; nothing was changed`
      : `the file system of ${p.path} has too few inodes to begin: up to ${p.needed} for ${kept[p.keeps]}, ${p.free} free; nothing was changed`,
  "archive-target": (p) =>
    `the encrypted backup cannot go to ${p.path}: ${archiveProblems[p.problem]}${p.cause === "" ? "" : ` (${p.cause})`}; nothing was changed`,
  "archive-full": (p) =>
    `the disk of ${p.path} is too full for the encrypted backup: up to ${kib(p.needed)} needed, ${kib(p.free, Math.floor)} free; nothing was changed`,
  "archive-damaged": (p) =>
    `the encrypted backup ${p.path}, read back, is not what was written; nothing was changed`,
  "recipient-invalid": (p) =>
    `${p.from === "" ? "" : `${p.from}: `}${p.given === "" ? "it" : p.given} ${recipientProblems[p.problem]}`,
  interrupted: (p) => `interrupted by ${p.signal}`,
} satisfies Partial<ErrorMessages>;
