// Advice for refusals about clocks, nodes and processes that are not ready for a run.
import { parseObjectPath } from "../../../core/model/address.ts";
import type { BudgetName } from "../../../core/model/cluster/live.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { type Refusal, refusedNames } from "../../../core/model/plan/refusal.ts";
import { clockCommand } from "../../commands/clock.ts";
import { kubectlCommand } from "../../commands/kubectl-in-cluster.ts";
import { objectCommands } from "../../commands/kubectl-object.ts";
import { keepStoppedCommand, listRuntimeUnitsCommand } from "../../commands/processes.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { quotedRootPrefix, type Tool } from "../../tool-command.ts";
import { type Action, note, onNode, run, shell, when } from "../action.ts";
import { renewAllNodes, requestFromExternalCa } from "../common/advice.ts";
import { adviseCodedError } from "../errors/advice.ts";
import {
  adviseOldPlatform,
  type RefusalAdviser,
  refusedTargets,
  searchManifest,
  useKubeadmProfile,
} from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

const setClock: RefusalAdviser = () => [
  run("read-clock", clockCommand),
  run("set-clock", "date -u -s TIME"),
  run("synchronize-clock", "timedatectl set-ntp true"),
  run("step-clock", "chronyc makestep"),
  note("accept-clock", { option: flags.acceptClock }),
];

function relaxBudget({ namespace, name }: BudgetName, tool: Tool): Action {
  const patch = JSON.stringify({ spec: { minAvailable: null, maxUnavailable: 1 } });
  return run(
    "relax-budget",
    kubectlCommand(tool, namespace, ["patch", `pdb/${name}`, "--type=merge", "-p", patch]),
  );
}

function adviseStart({ subject, because }: Refusal<"process-not-startable">, tool: Tool): readonly Action[] {
  const resume = because === "paused" ? objectCommands(parseObjectPath(subject), tool)?.resume : undefined;
  if (resume !== undefined) return [run("resume-rollout", resume)];
  if (because === "forbidden") return [note("allow-workload-patch")];
  if (because === "pods-forbidden") return [note("allow-pod-restart")];
  if (because === "data-in-container") return [note("move-etcd-data")];
  return [
    note("name-start-command", { option: `${flags.process} ${subject}.start=COMMAND` }),
    because === "unit-masked"
      ? shell("unmask-unit", `systemctl unmask ${shellQuote(subject)}`)
      : note("start-yourself"),
  ];
}

const adviseSnapshot: RefusalAdviser<"snapshot-impossible"> = (refusal, tool) => {
  const stop = refusal.process === undefined ? null : keepStoppedCommand(refusal.process);
  const stopEtcd = note("stop-etcd");
  return [
    note("sign-snapshot-client"),
    // An expired certificate is selected by default. Naming it would exclude the other certificates that need renewal.
    ...requestFromExternalCa(tool, refusal.clientExpiredAt === null ? refusedTargets(refusal, tool) : ""),
    stop === null ? stopEtcd : shell("stop-etcd", stop),
    note("skip-snapshot", { option: flags.noSnapshot }),
  ];
};

export const preconditionsAdvice = {
  refusals: {
    "process-not-startable": (refusal, tool) =>
      refusal.budget
        ? [relaxBudget(refusal.budget, tool)]
        : [...adviseStart(refusal, tool), run("renew-files-only", tool(`renew ${flags.noProbe}`))],
    "clock-behind-file": setClock,
    "clock-behind-run": setClock,
    "clock-behind-certificate": setClock,
    "clock-differs": setClock,
    "snapshot-impossible": adviseSnapshot,
    "outage-not-accepted": () => [note("accept-outage", { option: flags.acceptOutage })],
    "node-unreachable": ({ error, canBeSkipped }, tool) => [
      ...(error === undefined ? [] : adviseCodedError(error, tool)),
      // A node of a read-only distribution was reached, so there is no connection to restore.
      ...when(
        error?.code !== "not-kubeadm",
        canBeSkipped ? note("skip-unreachable", { option: flags.skipUnreachable }) : note("reach-node-first"),
      ),
    ],
    "not-observed": ({ slots, mayBeHung, needsRuntime }) => [
      ...when(
        needsRuntime,
        ...distinct(slots.map((id) => id.replace(/\/.*/, ""))).map((node) =>
          onNode(node, shell("check-runtime-running", listRuntimeUnitsCommand)),
        ),
      ),
      ...when(mayBeHung, note("accept-hung", { option: flags.acceptOutage })),
      note("repeat-check"),
    ],
    "quorum-out-of-reach": ({ nodes }) => [
      note("reach-enough-members", { nodes: nodes.join(", ") }),
      note("accept-outage-if-valid", { option: flags.acceptOutage }),
    ],
    "members-missing": (refusal, tool) => [
      note("accept-missing-members", { option: flags.acceptOutage }),
      ...(tool.isCluster
        ? [note("add-nodes", { nodes: refusedNames(refusal).join(", ") })]
        : renewAllNodes(tool, refusal.authorities)),
    ],
    "manifest-missing": ({ nodes, path, component }, tool) => [
      ...nodes.map((node) => onNode(node, searchManifest(component, path, tool))),
      note("install-manifest", { path: `${quotedRootPrefix(tool)}${shellQuote(path)}` }),
    ],
    "shared-file-wrong": (_, tool) => [run("show-repair", tool(""))],
    "api-server-stranded": ({ nodes: [node = ""], process }, tool) => {
      const stop = process === undefined ? null : keepStoppedCommand(process);
      return [
        run("show-file-repair", tool("")),
        // Last, because a check advises this renewal again if the file is lost.
        onNode(node, stop === null ? note("stop-api-server") : shell("stop-api-server", stop)),
      ];
    },
    "other-node": () => [note("run-on-its-node")],
    "platform-too-old": (_, tool) => adviseOldPlatform("plan", tool),
    "platform-not-here": (_, tool) => [useKubeadmProfile(tool(`plan ${flags.profile} kubeadm`))],
  },
} satisfies TopicAdvice;
