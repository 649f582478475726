// @ts-check
// Deliberate one-line faults that would harm an operator, each with a test file that fails because of it.
// `npm run test:faults` checks the list. When you move the code or delete the test of a fault, update its entry.

/**
 * @typedef {object} Fault
 * @property {string} harm What the operator would suffer.
 * @property {string} file
 * @property {string} correct Text that occurs exactly once in the file.
 * @property {string} faulty Its replacement.
 * @property {`test/${string}.test.ts`} test
 */

/** @type {Readonly<Record<string, Fault>>} */
export const faults = {
  "pki-drops-names": {
    harm: "Adding a name to a certificate removes its other names",
    file: "src/core/pki/renew-extensions.ts",
    correct: "encodeSequence(...present, ...missing)",
    faulty: "encodeSequence(...missing)",
    test: "test/core/pki/issue.test.ts",
  },
  "check-ignores-wrong-key": {
    harm: "check does not report a key that does not match its certificate",
    file: "src/core/checks/certificates/certificate-checks.ts",
    correct: "  keyProblems,\n  keyDoesNotMatch,\n",
    faulty: "  keyProblems,\n",
    test: "test/core/checks/check.test.ts",
  },
  "unread-webhook-is-healthy": {
    harm: "An expired webhook raises no alert if its Secret and its pods cannot be read",
    file: "src/core/checks/in-cluster/unchecked-backends.ts",
    correct: 'isAccepted || hasReason(reason, "backend-external") ? "info" : "warning"',
    faulty: '"info"',
    test: "test/app/failing-reads.test.ts",
  },
  "plan-lacks-quorum": {
    harm: "One of three expired etcd members is renewed alone, and the run cannot finish",
    file: "src/core/plan/common/quorum-refusals.ts",
    correct: "voters - missing.length >= needed",
    faulty: "voters >= needed",
    test: "test/core/plan/quorum-reachability.test.ts",
  },
  "unknown-means-outage": {
    harm: "A healthy etcd that cannot be probed is restarted on all nodes together",
    file: "src/core/plan/common/arrange.ts",
    correct: 'quorum === "bad" ||',
    faulty: 'quorum !== "good" ||',
    test: "test/observations/planning.test.ts",
  },
  "journal-joins-torn-line": {
    harm: "A resume appends to a half-written journal entry, which damages the journal",
    file: "src/engine/journal/journal.ts",
    correct: 'let separator = endsWithLineBreak ? "" : "\\n";',
    faulty: 'let separator = "";',
    test: "test/engine/journal.test.ts",
  },
  "journal-omits-intent": {
    harm: "After a crash between a key and its certificate, a rollback leaves the new key in place",
    file: "src/engine/steps/files/swap.ts",
    correct: 'await journal.append(...open.map(({ step }) => ({ type: "intent", step: step.id }) as const));',
    faulty: "",
    test: "test/crash/renew.integration.test.ts",
  },
  "lock-taken-from-other-host": {
    harm: "A run takes the lock of a run that is active on another machine",
    file: "src/engine/lock/lock.ts",
    correct: 'liveness !== "dead" && !breakLock',
    faulty: 'liveness === "alive" && !breakLock',
    test: "test/engine/lock.test.ts",
  },
  "resume-leaves-process-stopped": {
    harm: "A resume does not first start the etcd member that the killed run had stopped",
    file: "src/engine/run/drive.ts",
    correct: 'state === "running") ? [] : [step];',
    faulty: 'state === "running") ? [] : [];',
    test: "test/engine/cluster-rolling-renewal.test.ts",
  },
  "resume-keeps-outage-order": {
    harm: "A resumed recovery restarts all members of a healthy etcd together",
    file: "src/engine/steps/processes/restart.ts",
    correct: "  setUp: observeOutage,\n",
    faulty: "",
    test: "test/engine/ended-outage.test.ts",
  },
  "preflight-ignores-probes": {
    harm: "A run replaces files although it cannot reach the listeners that it has to verify",
    file: "src/engine/run/preflight.ts",
    correct: "refuse(context, servers.flat());",
    faulty: "",
    test: "test/engine/preflight.test.ts",
  },
  "unknown-causes-restart": {
    harm: "A healthy etcd member is restarted because its health check has no result",
    file: "src/engine/steps/processes/restart.ts",
    correct: 'if (last?.state === "unknown") await requireRestartEvidence(context, step, last);',
    faulty: "",
    test: "test/engine/unknown-reload.test.ts",
  },
  "unknown-counts-as-verified": {
    harm: "A run reports a listener as verified although it could not probe it",
    file: "src/engine/steps/processes/live-checks.ts",
    correct: 'if (served.state !== "served") return',
    faulty: 'if (served.state === "unknown") return null;\n  if (served.state === "bad") return',
    test: "test/crash/unknown-reads.test.ts",
  },
  "rollback-overwrites-change": {
    harm: "A rollback overwrites a file that a colleague has changed since the run",
    file: "src/engine/rollback/undo-swaps.ts",
    correct: "const isOurs = live === written || live === image.sha256;",
    faulty: "const isOurs = true;",
    test: "test/engine/rollback-run.test.ts",
  },
  "rollback-skips-restarts": {
    harm: "After a rollback, the processes keep the certificates that were withdrawn",
    file: "src/engine/steps/processes/undo-restarts.ts",
    correct: "if (record?.undone === true) return false;",
    faulty: "if (record !== undefined) return false;",
    test: "test/crash/engine-processes.test.ts",
  },
  "rollback-leaves-redirect": {
    harm: "The iptables rules of a killed address change remain after its rollback",
    file: "src/engine/steps/reconfigure/update-members.ts",
    correct: "cleanUp: (context) =>",
    faulty: "cleanUpAfterCrash: (context) =>",
    test: "test/crash/step-kinds.test.ts",
  },
  "rollback-keeps-peer-url": {
    harm: "After a rollback, etcd lists a member at an address on which it does not listen",
    file: "src/engine/steps/reconfigure/update-members.ts",
    correct: "({ from: to, to: from })",
    faulty: "({ from, to })",
    test: "test/crash/step-kinds.test.ts",
  },
  "address-change-skips-proxy": {
    harm: "On the nodes that did not move, kube-proxy keeps the old address of the API server",
    file: "src/engine/steps/reconfigure/restart-proxy.ts",
    correct: "findReconfigured(context, step) ?? step.nodes",
    faulty: "step.nodes",
    test: "test/crash/step-kinds.test.ts",
  },
  "quorum-counts-stopped-member": {
    harm: "An etcd member is stopped although the quorum depends on it",
    file: "src/core/checks/nodes/quorum.ts",
    correct: "healthy.filter((each) => each !== node).length",
    faulty: "healthy.length",
    test: "test/core/checks/quorum.test.ts",
  },
  "files-expose-key": {
    harm: "A renewed private key is readable by every user",
    file: "src/drivers/files/temporary-file.ts",
    correct: "fchmodSync(descriptor, file.mode)",
    faulty: "fchmodSync(descriptor, 0o644)",
    test: "test/drivers/store/files.test.ts",
  },
  "ssh-accepts-any-host": {
    harm: "Private keys are sent to a host whose SSH host key is unknown",
    file: "src/drivers/ssh/ssh-arguments.ts",
    correct: '"UpdateHostKeys=no",',
    faulty: '"UpdateHostKeys=no", "StrictHostKeyChecking=no",',
    test: "test/drivers/ssh/open-ssh-host.integration.test.ts",
  },
  "kubernetes-overwrites-change": {
    harm: "A Secret is overwritten although another writer has just changed it",
    file: "src/drivers/kubernetes/conditional-write.ts",
    correct: '{ ...change, metadata: { ...objectOrEmpty(change["metadata"]), resourceVersion } }',
    faulty: "change",
    test: "test/drivers/store/cluster.test.ts",
  },
  "etcd-exposes-snapshot": {
    harm: "The etcd snapshot, which holds every Secret, is readable by every user",
    file: "src/drivers/etcd/snapshot-file.ts",
    correct: "O_RDWR, 0o600)",
    faulty: "O_RDWR, 0o644)",
    test: "test/drivers/etcd/etcd.integration.test.ts",
  },
  "rotation-ignores-listeners": {
    harm: "A rotation continues although a server rejects the new CA",
    file: "src/app/snapshot/probes/key-listeners.ts",
    correct: "if (failing.length > 0) throw",
    faulty: "if (failing.length > probes.length) throw",
    test: "test/app/rotation-gate.integration.test.ts",
  },
  "advice-loses-cluster-file": {
    harm: "The advised renew, resume or rollback acts on this machine instead of the cluster",
    file: "src/report/tool-command.ts",
    correct: "[command, [...clusterWords, ...fileWords, ...liveWords]]",
    faulty: "[command, [...fileWords, ...liveWords]]",
    test: "test/crash/cluster-copies.integration.test.ts",
  },
  "prompt-accepts-anything": {
    harm: "Pressing Enter at the confirmation prompt changes the cluster",
    file: "src/cli/operation/confirm.ts",
    correct: "if (reply.trim() !== word)",
    faulty: 'if (reply.trim() === "no")',
    test: "test/cli/confirmation-prompts.test.ts",
  },
  "daemon-ignores-window": {
    harm: "An automatic renewal starts outside the maintenance window",
    file: "src/daemon/policy/approval.ts",
    correct: "file.policy.windows.length === 0 || isInVerifiedOutage(record)",
    faulty: "file.policy.windows.length === 0 || !isInVerifiedOutage(record)",
    test: "test/daemon/approval.test.ts",
  },
  "daemon-rolls-back-alone": {
    harm: "One user rolls back or resumes a run of a cluster that requires two",
    file: "src/daemon/policy/authorization.ts",
    correct: "isApprovedByPolicy || hasEnoughApprovals",
    faulty: "!isApprovedByPolicy || hasEnoughApprovals",
    test: "test/daemon/model.test.ts",
  },
  "daemon-counts-removed-user": {
    harm: "The approval of a removed user starts a run",
    file: "src/daemon/policy/revocation.ts",
    correct: "revoked.size === 0 ?",
    faulty: "revoked.size >= 0 ?",
    test: "test/daemon/authorization.test.ts",
  },
  "dashboard-starts-now": {
    harm: "A plan that is approved for a maintenance window starts immediately",
    file: "web/views/plan-answer.tsx",
    correct: "onApprove({ start, ",
    faulty: 'onApprove({ start: "now", ',
    test: "test/web/page.integration.test.ts",
  },
  "package-not-executable": {
    harm: "The installed command cannot be started",
    file: "scripts/package-files.mjs",
    correct: 'path.startsWith("bin/") ? 0o755 : 0o644',
    faulty: "0o644",
    test: "test/package/package.integration.test.ts",
  },
};
