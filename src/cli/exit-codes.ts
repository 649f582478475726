// Defines the exit codes, and maps errors, signals and findings to them.
import type { Severity } from "../core/model/checks/finding.ts";
import type { ErrorCode } from "../core/model/errors.ts";

export const exitCodes = {
  ok: 0,
  failed: 1,
  usage: 2,
  attention: 3,
  refused: 4,
  locked: 5,
  interrupted: 6,
} as const;

const special: Partial<Record<ErrorCode, number>> = {
  usage: exitCodes.usage,
  "value-invalid": exitCodes.usage,
  "needs-probe": exitCodes.usage,
  "name-unknown": exitCodes.usage,
  "profile-unknown": exitCodes.usage,
  "recipient-invalid": exitCodes.usage,
  "confirmation-needed": exitCodes.usage,
  "cluster-invalid": exitCodes.usage,
  locked: exitCodes.locked,
  "cluster-mismatch": exitCodes.refused,
  "node-moved": exitCodes.refused,
  "reconfiguration-refused": exitCodes.refused,
  "access-refused": exitCodes.refused,
  "needs-nodes": exitCodes.refused,
  "no-admin-kubeconfig": exitCodes.refused,
  "plan-stale": exitCodes.refused,
  "plan-done": exitCodes.refused,
  "plan-invalid": exitCodes.refused,
  "digest-differs": exitCodes.refused,
  "unattended-refused": exitCodes.refused,
  "outside-window": exitCodes.refused,
  "reissue-refused": exitCodes.refused,
  "lifetime-too-short": exitCodes.refused,
  "clock-stepped": exitCodes.refused,
  refused: exitCodes.refused,
  "repair-refused": exitCodes.refused,
  "repair-other-cluster": exitCodes.refused,
  "repair-needs-api": exitCodes.refused,
  "rotation-refused": exitCodes.refused,
  "approval-needed": exitCodes.refused,
  "not-kubeadm": exitCodes.refused,
  "script-unsupported": exitCodes.refused,
  "issue-refused": exitCodes.refused,
  "run-unfinished": exitCodes.interrupted,
  "run-lacks-quorum": exitCodes.interrupted,
  "run-unfinished-elsewhere": exitCodes.interrupted,
  "rebounce-failed": exitCodes.interrupted,
  "run-not-open": exitCodes.refused,
  "probe-needed": exitCodes.refused,
  "rollback-refused": exitCodes.refused,
  "rollback-expired": exitCodes.refused,
  "store-link-refused": exitCodes.refused,
  "state-unsafe": exitCodes.refused,
  "state-full": exitCodes.refused,
  "gate-refused": exitCodes.refused,
  "endpoint-not-ready": exitCodes.refused,
  "archive-target": exitCodes.refused,
  "archive-full": exitCodes.refused,
  declined: exitCodes.refused,
  "file-exists": exitCodes.refused,
  "process-not-found": exitCodes.refused,
  "process-ambiguous": exitCodes.refused,
  "host-key-unknown": exitCodes.refused,
  "host-key-changed": exitCodes.refused,
  "host-unfit": exitCodes.refused,
  "preflight-failed": exitCodes.refused,
  "tunnel-refused": exitCodes.refused,
  "sudo-refused": exitCodes.refused,
  "secret-open": exitCodes.refused,
};

export function exitCodeOfError(code: ErrorCode): number {
  return special[code] ?? exitCodes.failed;
}

/** Returns 128 plus the number of the signal (SIGTERM or SIGINT), as a shell expects. */
export function exitCodeOfSignal(signal: string): number {
  return signal === "SIGTERM" ? 143 : 130;
}

/** Returns `attention` if the worst finding is a warning or critical, otherwise `ok`. */
export function exitCodeOfFindings(worst: Severity | null): number {
  return worst === "critical" || worst === "warning" ? exitCodes.attention : exitCodes.ok;
}
