// Advice for findings about running processes and their health.
import { isEtcdFull } from "../../../core/checks/nodes/api-outage.ts";
import { type Reason, hasReason } from "../../../core/model/reason.ts";
import { freeEtcdSpaceCommand } from "../../commands/etcdctl.ts";
import { deletePod, isMirror, kubectlLogs, repeatQueryCommand } from "../../commands/pods.ts";
import { diagnoseJournal, kubectlAs, stopCommand } from "../../commands/processes.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { plainTool, type Tool } from "../../tool-command.ts";
import { type Action, note, onNode, run, shell, when } from "../action.ts";
import { freeEtcdSpace, ownerProcedure, readLog, renewAllNodes, startFailedUnit } from "../common/advice.ts";
import { explainLogs, listListeners, restartByRenewal, restartNamed } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function restartByHand(command: string): Action {
  return shell("restart-by-hand", command);
}

function restart(consumer: string, tool: Tool): readonly Action[] {
  const severalMembers = note("if-several-members");
  return [
    restartByRenewal(consumer, tool),
    ...when(consumer === "etcd" && !tool.isCluster, severalMembers, ...renewAllNodes(tool)),
  ];
}

function awaitReload(consumer: string, tool: Tool): Action {
  return run("await-reload", tool("verify"), { consumer });
}

function explainPodLog(pod: Parameters<typeof kubectlLogs>[0]): Action {
  return shell("explain-pod-log", `${kubectlLogs(pod)} | ${plainTool("diagnose -")}`);
}

export const processesAdvice = {
  findings: {
    "served-differs": ({ params, tool }) => [
      ...when(params.reloads, awaitReload(params.consumer, tool)),
      ...when(
        !tool.isCluster,
        run(
          "compare-served",
          plainTool(`inspect ${shellQuote(params.path)} ${params.endpoint.replace(/ .*/, "")}`),
        ),
      ),
      note("if-stored-is-right"),
      ...restart(params.consumer, tool),
    ],
    "served-expired": ({ params, tool }) =>
      params.owner === undefined ? restart(params.consumer, tool) : ownerProcedure(params.owner, tool),
    "endpoint-unreachable": ({ params, tool }) => [listListeners("-lntp"), readLog(params, tool)],
    "process-down": ({ params, node, tool }) => [
      readLog(params, tool),
      params.hasFailed ? startFailedUnit(params.unit ?? params.consumer) : explainLogs(tool, node),
    ],
    "health-unknown": ({ params }) => [adviseUnknownHealth(params.reason)],
    "process-unseen": () => [note("name-runtime", { option: flags.runtime })],
    "process-holds-old": ({ params, tool }) =>
      params.isManual
        ? [
            params.container
              ? shell("stop-unmanaged-container", stopCommand(params.container))
              : shell("restart-unit", `systemctl restart ${shellQuote(params.unit ?? params.consumer)}`),
          ]
        : [
            ...when(params.reloads, awaitReload(params.consumer, tool)),
            ...when(params.isNewer, note("newer-in-memory")),
            ...restart(params.consumer, tool),
            ...(params.container ? [shell("stop-container", stopCommand(params.container))] : []),
            ...when(
              !params.isContainer,
              restartByHand(`systemctl restart ${shellQuote(params.unit ?? params.consumer)}`),
            ),
          ],
    "etcd-unwell": ({ params, node, tool }) => [
      ...when(isEtcdFull(params), freeEtcdSpace(freeEtcdSpaceCommand(params.client), params.client)),
      readLog({ ...params, consumer: "etcd" }, tool),
      explainLogs(tool, node),
    ],
    "api-not-writable": ({ params, node, tool }) => [
      shell("query-readiness", `${kubectlAs(params)} get --raw '/readyz?verbose'`),
      explainLogs(tool, node),
    ],
    "node-not-ready": ({ name, params }) => [
      shell("describe-node", `${kubectlAs(params)} describe node ${shellQuote(name)}`),
      onNode(name, run("explain-kubelet-log", diagnoseJournal("kubelet"))),
    ],
    "pod-crashing": ({ params }) => [explainPodLog(params)],
    "api-backend-old": ({ params, tool }) => [
      shell(
        "check-api-services",
        `${kubectlAs(params)} get apiservices ${params.apiServices.map(shellQuote).join(" ")}`,
      ),
      params.backend ? restartNamed([params.backend], tool) : shell("replace-pod", deletePod(params)),
    ],
    "log-unauthorized": ({ params, node, tool }) =>
      params.state !== undefined
        ? [params.state === "settling" ? run("await-token-refresh", tool("verify")) : note("errors-stopped")]
        : [
            isMirror(params.pod, node)
              ? note("static-pod")
              : shell("restart-rejected-pod", deletePod(params)),
            explainPodLog(params),
            ...(params.running && isMirror(params.pod, node)
              ? [shell("stop-rejected-container", stopCommand(params.running))]
              : []),
          ],
    "sweep-incomplete": ({ params }) => [
      params.resource === "globalCluster"
        ? note("check-global-cluster")
        : shell("repeat-query", repeatQueryCommand(params)),
    ],
  },
  groups: {
    "health-unknown": (subjects) => subjects.map(({ params }) => adviseUnknownHealth(params.reason)),
    "process-unseen": () => [note("name-runtime", { option: flags.runtime })],
  },
} satisfies TopicAdvice;

function adviseUnknownHealth(reason: Reason): Action {
  if (hasReason(reason, "unexpected-response")) return note("resolve-rejected-probe");
  return note(hasReason(reason, "ssh-forwarding-disabled") ? "allow-forwarding" : "resolve-probe");
}
