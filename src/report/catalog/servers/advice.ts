// Advice for errors about processes, etcd and API servers that cannot be reached or controlled.
import type { ErrorParams } from "../../../core/model/errors.ts";
import {
  apiResourcesCommand,
  canICommand,
  getRawCommand,
  kubectlForTool,
} from "../../commands/kubectl-query.ts";
import {
  grepKubeletLogCommand,
  journalTailCommand,
  listRuntimeUnitsCommand,
  parseSystemdUnit,
  supervisorLogCommand,
} from "../../commands/processes.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { plainTool, quotedRootPrefix, type Tool } from "../../tool-command.ts";
import { type Action, note, onControlPlane, run, shell, when } from "../action.ts";
import { readLog, resumeOrRollBack } from "../common/advice.ts";
import { listListeners } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function readJournal(command: string): Action {
  return shell("read-journal", command);
}

function adviseEndpoint({ endpoint, reason }: ErrorParams["endpoint-unreachable"]): readonly Action[] {
  if (reason === "not-forwarded") return [note("allow-forwarding")];
  const isSilent = ["refused", "no-such-host", "no-route", "timeout", "not-tls"].includes(reason);
  const [, address = ""] = /^https:\/\/(.+)$/.exec(endpoint) ?? [];
  return [
    listListeners("-lntxp"),
    ...when(
      !isSilent && address !== "",
      run("inspect-listener", plainTool(`inspect ${shellQuote(address)}`)),
    ),
    ...when(
      reason === "client-refused" || reason === "pair-unusable",
      run("inspect-client", plainTool("inspect FILE")),
    ),
  ];
}

function adviseApiStatus(params: ErrorParams["api-refused"], tool: Tool): readonly Action[] {
  const { status, credentials, verb } = params;
  if (status === 401)
    return [
      credentials === null
        ? note("replace-token-pod")
        : run("inspect-credentials", plainTool(`inspect ${shellQuote(credentials)}`)),
    ];
  if (status === 403) return [run("request-permission", canICommand(params))];
  if (status === 404)
    return [
      verb === "list" || verb === "watch"
        ? run("list-kinds", apiResourcesCommand(params))
        : note("parent-missing"),
    ];
  if (status === 409) return [note("repeat-after-conflict")];
  if (status !== 429 && status < 500) return [note("request-rejected")];
  return [
    run("query-health", getRawCommand(params, "/readyz?verbose")),
    onControlPlane(readLog({ consumer: "kube-apiserver" }, tool)),
  ];
}

export const serversAdvice = {
  errors: {
    "process-unknowable": () => [
      shell("check-runtime", listRuntimeUnitsCommand),
      shell("list-sockets", "ss -lx | grep -E 'containerd|docker|crio'"),
    ],
    "process-not-found": ({ through, consumer }, tool) => {
      const unit = parseSystemdUnit(through);
      if (unit !== null) return [readJournal(journalTailCommand([unit], tool))];
      return [
        shell(
          "check-manifest-and-kubelet",
          `ls -l ${quotedRootPrefix(tool)}/etc/kubernetes/manifests; systemctl --no-pager -l status kubelet`,
        ),
        readJournal(grepKubeletLogCommand(consumer, tool)),
      ];
    },
    "process-ambiguous": () => [note("find-other-pods")],
    "process-not-stopped": ({ through }, tool) => [
      readJournal(supervisorLogCommand(through, tool)),
      ...resumeOrRollBack(tool),
    ],
    "process-not-revived": ({ through }, tool) => [
      readJournal(journalTailCommand([parseSystemdUnit(through) ?? "kubelet"], tool, 100)),
      ...when(
        parseSystemdUnit(through) === null,
        shell("find-manifest", `find ${quotedRootPrefix(tool)}/etc/kubernetes/ -name '*.yaml'`),
      ),
      ...resumeOrRollBack(tool),
    ],
    "preflight-failed": ({ means }) => [note(`restore-${means}-access`)],
    "command-failed": () => [note("run-by-hand")],
    "tunnel-refused": () => [note("allow-forwarding")],
    "endpoint-unreachable": adviseEndpoint,
    "rpc-failed": (_, tool) => [
      onControlPlane(readLog({ consumer: "etcd" }, tool)),
      onControlPlane(run("read-etcd-unit-log", journalTailCommand(["etcd"], tool))),
    ],
    "api-refused": adviseApiStatus,
    "job-not-started": ({ image, namespace, pod, job, node }, tool) =>
      image === ""
        ? [
            run(
              "describe-job",
              `${kubectlForTool(tool)} -n ${namespace} describe ${pod === "" ? `job ${job}` : `pod ${pod}`}`,
            ),
          ]
        : [
            run("import-image", "ctr -n k8s.io images import FILE", { node }),
            run("import-image-docker", "docker load -i FILE"),
            note("name-image", { option: `${flags.image} REGISTRY/perennial:VERSION` }),
          ],
    "api-answer-too-large": (params) => [
      run("measure-response", `${getRawCommand(params, params.path)} | wc -c`),
    ],
    "protobuf-malformed": () => [note("other-server"), listListeners("-lntxp")],
    "etcd-not-supported": () => [note("leader-is-reelected")],
    "snapshot-damaged": () => [run("check-snapshot-disk", "df -h; dmesg | tail")],
  },
} satisfies TopicAdvice;
