// Advice for errors about steps and nodes that fail during a run.
import { isBlockedByBudget } from "../../../core/checks/restart/restart-progress.ts";
import type { ErrorParams } from "../../../core/model/errors.ts";
import { noReason } from "../../../core/model/reason.ts";
import { belowRoot } from "../../below-root.ts";
import { flags } from "../../flags.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, note, onNode, run, shell, when } from "../action.ts";
import {
  closeAndCheck,
  etcdRemedies,
  readLog,
  renewAllNodes,
  resumeOrRollBack,
  resumeRun,
} from "../common/advice.ts";
import { explainLogs, moveManifestCopies } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function readProcessLog(failure: ErrorParams["rebounce-failed"]["failures"][number], tool: Tool): Action {
  const action = readLog(failure, tool);
  return failure.node === undefined ? action : onNode(failure.node, action);
}

/**
 * Returns the advice for a static pod with a duplicate manifest, or that the kubelet has not started. A kubelet that has never reached
 * the API does not replace a static pod whose manifest has changed.
 */
function reloadManifests(
  { manifestCopies, node = "", isStaticPod }: ErrorParams["bounce-failed"],
  tool: Tool,
): readonly Action[] {
  const restart = onNode(node, shell("restart-kubelet-for-manifest", "systemctl restart kubelet"));
  if (manifestCopies === undefined) return when(isStaticPod, restart);
  const move = moveManifestCopies(manifestCopies.map((path) => belowRoot(tool.root, path)));
  return [note("duplicate-manifest-may-run"), onNode(node, move), restart];
}

/** Checks whether etcd has a member that the run cannot query. Its health checks then fail even if that member is healthy. */
export function lacksEtcdMember({ objections }: ErrorParams["gate-refused"]): boolean {
  return objections.some(({ code }) => code === "member-unknown");
}

function adviseRefusedGate(params: ErrorParams["gate-refused"], tool: Tool): readonly Action[] {
  const { objections, client } = params;
  if (lacksEtcdMember(params))
    return [
      ...etcdRemedies(objections, client),
      run("resume-without-member", tool("resume")),
      note("add-member-node"),
      // A rollback of changed nodes has the same health check.
      params.step.endsWith("/rollback")
        ? run("close-and-keep", tool("runs close last"))
        : run("roll-back-for-member", tool("rollback last")),
    ];
  return [
    run("resume-when-healthy", tool("resume")),
    ...etcdRemedies(objections, client),
    ...when(
      objections.some(({ code }) => code === "member-unreachable" || code === "member-unhealthy"),
      run("close-if-member-expired", tool("runs close last")),
      run("renew-after-close", tool("renew")),
    ),
    note("plan-with-outage", { option: flags.acceptOutage }),
  ];
}

export const runFailuresAdvice = {
  errors: {
    "stage-api-lost": ({ run: id }, tool) => [
      run("close-without-api", tool(`runs close ${id}`)),
      run("resume-with-api", tool("resume")),
    ],
    "proof-failed": (_, tool) => resumeOrRollBack(tool),
    "probe-needed": ({ run: id }, tool) => [
      run("resume-with-probe", tool(`resume ${flags.probe}`)),
      run("roll-back-if-down", tool(`rollback ${id}`)),
      run("then-renew-files", tool(`renew ${flags.noProbe}`)),
    ],
    "step-failed": ({ reason }, tool) => [
      ...when(isBlockedByBudget(reason), note("restart-protected-pod")),
      ...resumeOrRollBack(tool),
    ],
    "bounce-failed": (params, tool) => [
      ...(isBlockedByBudget(params.reason)
        ? [note("relax-budget-first")]
        : [
            readProcessLog(params, tool),
            params.node === undefined
              ? run("explain-logs", tool("diagnose"))
              : explainLogs(tool, params.node),
          ]),
      ...reloadManifests(params, tool),
      ...resumeOrRollBack(tool),
    ],
    "rebounce-failed": ({ failures }, tool) => [
      ...failures.map((failure) => readProcessLog(failure, tool)),
      run("retry-restarts", tool("resume")),
    ],
    "snapshot-failed": ({ isAlone }, tool) => [
      ...when(isAlone, note("if-all-members-expired"), ...renewAllNodes(tool)),
      note("skip-snapshot", { option: flags.noSnapshot }),
    ],
    "live-proof-failed": (_, tool) => [run("verify-all", tool("verify")), ...resumeOrRollBack(tool)],
    "gate-refused": adviseRefusedGate,
    "node-failed": (_, tool) => resumeOrRollBack(tool),
    "run-lacks-quorum": ({ run: id }, tool) => [
      run("close-and-keep", tool(`runs close ${id}`)),
      tool.isCluster ? run("renew-with-all-nodes", tool("renew")) : run("renew-after-close", tool("renew")),
    ],
    "nodes-not-ready": ({ step }, tool) => [
      ...when(step.endsWith("/enough"), note("controller-manager-held")),
      shell("read-silent-kubelets", "journalctl -u kubelet -n 50 --no-pager"),
      resumeRun(tool("resume")),
      run("resume-with-fewer", tool(`resume ${flags.minReady} N`)),
      run("resume-without-waiting", tool(`resume ${flags.minReady} 0`)),
    ],
    "endpoint-not-ready": ({ problem }, tool) => [
      ...(problem === "command-failed"
        ? [note("correct-backend-command")]
        : [
            problem === "not-moved" ? note("check-vip-standbys") : note("check-api-endpoint"),
            run("resume-accepts-interruption", tool(`resume ${flags.acceptOutage}`)),
          ]),
      ...resumeOrRollBack(tool),
    ],
    "workers-failed": ({ failures, resumedRun }, tool) => [
      ...failures
        .filter(({ code }) => code === "bounce-failed" || code === "nodes-not-ready")
        .slice(0, 1)
        .map(({ node }) => readProcessLog({ node, consumer: "kubelet", reason: noReason }, tool)),
      note("eviction-follows"),
      ...resumeOrRollBack(tool),
      ...(resumedRun === undefined ? [] : [closeAndCheck(resumedRun, tool)]),
    ],
  },
} satisfies TopicAdvice;
