// The crash scenario of each step kind. A kind without one does not compile. step-kinds.test.ts runs them.
import type { AnyStep } from "../../src/core/model/plan/plan.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { encryptedBackup, outdatedCopy, signedCertificate } from "./scenes/files.ts";
import { kubeletMigration, movedCluster, movedNode, plannedMove } from "./scenes/reconfiguration.ts";
import { copyInSecret, rollingRenewal } from "./scenes/renewal.ts";
import { csrApproval, webhookRepair } from "./scenes/repair.ts";
import { rotationStage } from "./scenes/rotation.ts";
import type { CreateScene } from "./scenes/scene.ts";

export const scenes = {
  rollingRenewal,
  copyInSecret,
  signedCertificate,
  outdatedCopy,
  encryptedBackup,
  webhookRepair,
  csrApproval,
  rotationStage,
  plannedMove,
  movedNode,
  movedCluster,
  kubeletMigration,
} satisfies Record<string, CreateScene>;

/** `return` is the moment before `apply` returns. A kind that writes nothing has no other. */
export type CrashPoint = Failpoint | "return";

/** The run of the scene is killed when the kind's `apply` or `setUp` first reaches the point. */
type Crash = readonly [scene: keyof typeof scenes, at: CrashPoint];
type Scenario = readonly [Crash, ...Crash[]];

export const scenarios: Record<AnyStep["kind"], Scenario> = {
  drain: [["plannedMove", "run.before-bounce"]],
  "update-members": [
    ["plannedMove", "member.after-update"],
    ["movedNode", "member.after-update"],
    ["movedCluster", "member.after-redirects"],
    ["movedCluster", "member.after-update"],
  ],
  "edit-config": [["plannedMove", "object.after-write"]],
  "restart-proxy": [
    ["plannedMove", "workload.before-restart"],
    ["plannedMove", "workload.after-restart"],
  ],
  "await-kubelet": [
    ["plannedMove", "kubelet.after-approval"],
    ["kubeletMigration", "kubelet.after-approval"],
  ],
  snapshot: [["rollingRenewal", "run.after-snapshot"]],
  issue: [["copyInSecret", "run.after-issue"]],
  install: [["signedCertificate", "run.after-issue"]],
  take: [["outdatedCopy", "return"]],
  "back-up": [["copyInSecret", "run.after-before-image"]],
  archive: [["encryptedBackup", "run.after-archived"]],
  stage: [["copyInSecret", "file.after-first-bytes"]],
  swap: [["copyInSecret", "file.after-rename"]],
  remove: [["rotationStage", "run.after-remove"]],
  prove: [["copyInSecret", "run.before-prove"]],
  forget: [["signedCertificate", "pending.after-remove-record"]],
  bounce: [["rollingRenewal", "run.after-stop"]],
  gate: [["rollingRenewal", "run.after-gate"]],
  ready: [["rollingRenewal", "run.before-ready"]],
  "prove-live": [["copyInSecret", "run.before-prove-live"]],
  "issue-serving": [["webhookRepair", "repair.after-issue"]],
  "edit-object": [["webhookRepair", "repair.after-policy"]],
  "reload-backend": [["webhookRepair", "repair.after-restart"]],
  "verify-backend": [["webhookRepair", "journal.before-append"]],
  "approve-csr": [["csrApproval", "repair.after-approval"]],
  "update-object": [["copyInSecret", "object.after-write"]],
  "restart-workload": [["copyInSecret", "workload.after-restart"]],
  "follow-keys": [["rotationStage", "object.after-write"]],
};
