// English: errors of locks, plans and runs.
import type { PlanDifference } from "../../../core/model/faults.ts";
import { formatDate } from "../../time.ts";
import { staleFiles } from "../stale-files.ts";
import type { ErrorMessages, StateFaultWords } from "../types.ts";
import { lifetimes } from "./lifetimes.ts";
import { reissueRefusedEn } from "../reissue.ts";

const archiveProblems = {
  missing: "the directory does not exist",
  "not-a-directory": "it is not a directory",
  exists: "the file already exists",
  "not-writable": "it is not writable",
} as const;

const recipientProblems = {
  identity: "is a secret key, not a recipient",
  ssh: "is an SSH key; only age recipients are supported",
  plugin: "is a recipient of an age plugin, which is not supported",
  damaged: "is an invalid age recipient: a character is wrong, missing or extra",
  "not-a-recipient": "is neither an age recipient nor a recipients file",
  "file-unreadable": "cannot be read as a recipients file",
  "file-empty": "contains no recipient",
} as const;

const kept = { run: "the run's backup, journal and staged files", lock: "the lock" } as const;

export function kib(bytes: number, round = Math.ceil): string {
  return `${round(bytes / 1024)} KiB`;
}

const stale = {
  change: ({ what, planned, found }: PlanDifference) =>
    what === "bytes" ? "content changed" : `${what} was ${planned || "none"}, is now ${found || "none"}`,
  separator: ", ",
  more: (count: number) => `and ${count} more`,
};

/** `not-opened` does not imply that the directory itself is at fault. */
const stateFaults = {
  "not-opened": (path, reason) => `failed to open the state directory ${path}: ${reason}`,
  "of-root": (path) => `the state directory ${path} is owned by root, and the current user is not root`,
  "in-use": unsafeState,
  unsafe: unsafeState,
} satisfies StateFaultWords;

function unsafeState(path: string, reason: string): string {
  return `the state directory ${path} is not safe for storing private keys: ${reason}`;
}

export const errorsRuns = {
  locked: (p) =>
    p.pid === 0
      ? `${p.holder} has been renewing certificates manually on ${p.node ?? "this node"} since ${formatDate(p.sinceAt)} (${p.what}) and holds the lock ${p.path}`
      : `another run holds the lock ${p.path}${p.node === undefined ? "" : ` on ${p.node}`}: ${p.what} by ${p.holder} on ${p.host} (pid ${p.pid}) since ${formatDate(p.sinceAt)}, ${p.alive ? "still running" : "process state unknown from this host"}`,
  "lock-lost": (p) =>
    `the lock ${p.path} was taken over by another run (lock token ${p.token}, now ${p.found}); this run has stopped`,
  "plan-stale": (p) => `the plan is stale:${staleFiles(p.differences, stale)}`,
  "plan-done": (p) => `run ${p.run} has already applied this plan; nothing was changed`,
  "plan-invalid": (p) => `${p.path} is not a valid plan: ${p.reason}`,
  "reissue-refused": reissueRefusedEn,
  "lifetime-too-short": lifetimes.tooShort,
  "outside-window": (p) =>
    `the current time is ${formatDate(p.at)}, ${p.at < p.fromAt ? "before" : "after"} the maintenance window from ${formatDate(p.fromAt)} to ${formatDate(p.toAt)}`,
  "clock-stepped": (p) =>
    `the clock was set ${p.byMs < 0 ? "back" : "forward"} by ${Math.round(Math.abs(p.byMs) / 60_000)} minutes while the certificates were being issued`,
  "digest-differs": (p) => `the plan's digest is ${p.found}, but the approved digest is ${p.approved}`,
  "run-unfinished": (p) => `run ${p.run} was interrupted; resume it or roll it back before starting another`,
  "run-unknown": (p) => (p.run === "last" ? "there are no runs yet" : `run ${p.run} not found`),
  "run-not-open": (p) => `run ${p.run} cannot be resumed or rolled back: its state is ${p.state}`,
  "journal-damaged": (p) => `the journal ${p.path} is corrupt at line ${p.line}: ${p.reason}`,
  "rollback-refused": (p) =>
    `run ${p.run} was not rolled back, because ${p.later ? "later runs have" : "another process or user has"} changed these objects: ${p.changed.join(", ")}`,
  "stage-api-lost": (p) =>
    p.isRollback
      ? `run ${p.run} is rolled back on the nodes, but the Kubernetes API objects that it changed could not be restored: ${p.reason}`
      : `the changes on the nodes are complete, but run ${p.run} cannot finish updating Kubernetes API objects (stage ${p.stage}), because the API server is not responding: ${p.reason}`,
  "rollback-expired": (p) =>
    `rolling back run ${p.run} would restore expired certificates: ${p.names.join(", ")}`,
  "proof-failed": (p) => `verification of ${p.slot} failed: ${p.reason}`,
  "probe-needed": (p) =>
    `run ${p.run} must restart and verify processes, but this command may only access files (--no-probe, or --root without --probe); nothing was changed`,
  "step-failed": (p) => `step ${p.step} failed: ${p.reason}`,
  "bounce-failed": (p) =>
    p.stage === "return"
      ? `${processName(p)} failed to restart: ${p.reason}`
      : p.stage === "health"
        ? `${processName(p)} has restarted but is unhealthy: ${p.reason}`
        : `${processName(p)} has restarted, but verification of ${p.where} failed: ${p.reason}`,
  "rebounce-failed": (p) =>
    `all files were restored, but some processes failed to restart: ${p.failures.map((one) => `${processName(one)} (${one.reason})`).join("; ")}`,
  "snapshot-failed": (p) => `failed to back up etcd, so nothing was changed: ${p.reason}`,
  "script-unsupported": (p) =>
    `plan --script does not support these steps of the plan: ${p.steps.join(", ")}`,
  "live-proof-failed": (p) =>
    `verification of ${p.node === undefined ? "the running node" : `node ${p.node}`} failed: ${p.where}: ${p.reason}`,
  "state-unsafe": ({ path, fault, reason }) => stateFaults[fault](path, reason),
  "state-full": (p) =>
    p.lacks === "bytes"
      ? `not enough disk space in ${p.path}: up to ${kib(p.needed)} needed for ${kept[p.keeps]}, ${kib(p.free, Math.floor)} free; nothing was changed`
      : `not enough inodes in ${p.path}: up to ${p.needed} needed for ${kept[p.keeps]}, ${p.free} free; nothing was changed`,
  "archive-target": (p) =>
    `failed to write the encrypted backup to ${p.path}: ${archiveProblems[p.problem]}${p.cause === "" ? "" : ` (${p.cause})`}; nothing was changed`,
  "archive-full": (p) =>
    `not enough disk space in ${p.path} for the encrypted backup: up to ${kib(p.needed)} needed, ${kib(p.free, Math.floor)} free; nothing was changed`,
  "archive-damaged": (p) =>
    `the encrypted backup ${p.path} does not match the data that was written; nothing was changed`,
  "recipient-invalid": (p) =>
    `${p.from === "" ? "" : `${p.from}: `}${p.given === "" ? "the value" : p.given} ${recipientProblems[p.problem]}`,
  interrupted: (p) => `interrupted by ${p.signal}`,
} satisfies Partial<ErrorMessages>;

function processName({ consumer, node }: { readonly consumer: string; readonly node?: string }): string {
  return node === undefined ? consumer : `${consumer} on ${node}`;
}
