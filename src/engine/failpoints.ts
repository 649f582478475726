// The complete list of failpoints. Tests kill a real process at each of them.

/** The names of the fault injection points (for tests) in the code that locks, journals and replaces files. */
export const fileFailpoints = [
  // lock
  "lock.before-claim",
  "lock.after-claim",
  "lock.after-acquire",
  "lock.before-release",
  "lock.after-release",
  // journal
  "journal.before-append",
  "journal.after-append",
  // run
  "run.after-plan-saved",
  "run.after-started",
  "run.after-guards",
  "run.after-issue",
  "run.before-back-up",
  "run.after-before-image",
  "run.after-back-up",
  "run.before-stage",
  "run.after-stage",
  "run.before-verify-staged",
  "run.after-all-staged",
  "run.before-swap",
  "run.after-swap-intent",
  "run.after-swap",
  "run.after-effect",
  "run.between-pair",
  "run.before-prove",
  "run.after-prove",
  "run.before-ended",
  "run.after-ended",
  // rollback
  "rollback.after-started",
  "rollback.after-undo-intent",
  "rollback.after-undo",
  "rollback.before-ended",
  // replacement of one file, system call by system call
  "file.after-open-temporary",
  "file.after-first-bytes",
  "file.after-write",
  "file.after-attributes",
  "file.after-sync",
  "file.after-read-back",
  "file.before-rename",
  "file.after-rename",
  "file.after-directory-sync",
  // state directory
  "state.after-create",
  "state.after-keep",
  "state.torn-append",
] as const;

/** Failpoints of keys that wait for a certificate from an external CA. */
const pendingFailpoints = [
  "pending.before-key",
  "pending.after-key",
  "pending.after-record",
  "pending.after-request",
  "pending.before-remove",
  "pending.after-remove-record",
  "pending.after-remove",
] as const;

/** The failpoints (fault injection points for tests) for writing the encrypted archive. */
export const archiveFailpoints = [
  "run.before-archive",
  "archive.after-first-bytes",
  "archive.after-write",
  "archive.after-read-back",
  "run.after-archived",
  "archive.after-publish",
  "run.after-archive",
] as const;

/** The failpoints (fault injection points for tests) of the steps on a running node. */
export const liveFailpoints = [
  "run.before-snapshot",
  "run.after-snapshot",
  "run.before-bounce",
  "run.after-bounce-intent",
  "run.after-stop",
  "run.after-return",
  "run.after-bounce",
  "run.before-prove-live",
  "run.after-prove-live",
  "rollback.before-rebounce",
  "rollback.after-rebounce",
] as const;

/** The failpoints (fault injection points for tests) of multi-node plans. */
export const rollFailpoints = [
  "run.before-gate",
  "run.after-gate",
  "run.before-ready",
  "run.after-ready",
  "rollback.before-node",
] as const;

/**
 * The failpoints (fault injection points for tests) of the stages that update Kubernetes API objects after the nodes are renewed.
 */
export const stageFailpoints = [
  "stage.after-ended",
  "stage.after-started",
  "workload.before-restart",
  "workload.after-restart",
] as const;

/** The failpoints of the writer of API objects. */
export const objectFailpoints = [
  "object.before-write",
  "object.after-write",
  "object.after-restore",
] as const;

/** The failpoints of a repair inside the cluster. */
export const repairFailpoints = [
  "repair.after-issue",
  "repair.after-policy",
  "repair.after-restart",
  "repair.after-approval",
] as const;

/** The failpoints of the handover from the old pods of a backend to new ones. */
export const handoverFailpoints = [
  "handover.after-release",
  "handover.after-drain",
  "handover.after-mark",
  "handover.after-delete",
] as const;

/** The failpoints of the step that deletes a file. */
const removalFailpoints = ["run.after-remove-intent", "run.after-remove"] as const;

const reconfigurationFailpoints = [
  "member.after-redirects",
  "member.after-update",
  "kubelet.after-approval",
] as const;

export const failpoints = [
  ...fileFailpoints,
  ...removalFailpoints,
  ...pendingFailpoints,
  ...archiveFailpoints,
  ...liveFailpoints,
  ...rollFailpoints,
  ...stageFailpoints,
  ...objectFailpoints,
  ...repairFailpoints,
  ...handoverFailpoints,
  ...reconfigurationFailpoints,
  "kubeconfig.after-backup",
] as const;

export type Failpoint = (typeof failpoints)[number];
