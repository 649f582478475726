// Advice for findings about unfinished runs and rotations.
import type { FindingParams } from "../../../core/model/checks/finding.ts";
import { toolForRun } from "../../commands/run-tool.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool } from "../../tool-command.ts";
import { type Action, note, onNode, run, shell, when } from "../action.ts";
import { checkAgain, closeAndCheck, finishRun } from "../common/advice.ts";
import { adviseCodedError } from "../errors/advice.ts";
import { awaitHolder, followHolder } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

/** Sets the machine on which to run `actions`: the one that started a cluster-wide run, or the node of a single-node run. */
function whereRunIs(
  { own, cluster }: Pick<FindingParams["run-unfinished"], "own" | "cluster">,
  node: string,
  actions: readonly Action[],
): readonly Action[] {
  if (cluster !== undefined)
    return [
      note("keep-staged-files"),
      ...when(cluster.file === undefined, note("use-cluster-file", { cluster: cluster.name })),
      ...actions.map((action) => onNode(cluster.host, action)),
    ];
  if (own?.reach !== "ssh") return actions;
  return [
    run("log-in", `ssh ${shellQuote(own.where)}`, { node }),
    ...actions.map((action) => onNode(node, action)),
  ];
}

export const openRunsAdvice = {
  findings: {
    "run-unfinished": ({ params, node, tool }) => [
      ...(params.cluster === undefined
        ? []
        : [
            run("recreate-cluster-file", remoteTool("init"), {
              host: params.cluster.host,
              name: params.cluster.name,
            }),
          ]),
      ...whereRunIs(
        params,
        node,
        params.hasStuckWorkers
          ? [closeAndCheck(params.run, toolForRun(params, tool))]
          : finishRun(params.run, toolForRun(params, tool)),
      ),
    ],
    "run-locked": ({ params, node, tool }) => {
      if (params.canFollow) return [followHolder(tool)];
      if (params.life !== "silent")
        return [
          awaitHolder(params),
          ...when(params.life === "heard", note("if-holder-failed", { host: params.host })),
          checkAgain(tool),
        ];
      const runTool = toolForRun(params, tool);
      // `--break-lock` is not needed on the node itself, where Perennial can detect that the lock holder has exited.
      const option = params.own === undefined ? ` ${flags.breakLock}` : "";
      return [
        awaitHolder(params),
        ...whereRunIs(params, node, [
          run("finish-abandoned-run", runTool(`resume${option}`)),
          run("roll-back-abandoned-run", runTool(`rollback ${params.run}${option}`)),
        ]),
      ];
    },
    "old-runs-large": ({ params, tool }) => [
      run("prune-large-runs", tool(`runs prune ${flags.keep} ${params.keep} ${flags.olderThan} 0d`)),
    ],
    "runs-unreadable": ({ params, tool }) => [...adviseCodedError(params.error, tool), checkAgain(tool)],
    "journal-unreadable": ({ params: { run: id, own, error, isEnded }, node, path, tool }) => [
      ...(isEnded ? [] : adviseCodedError(error, toolForRun(own === undefined ? {} : { own }, tool))),
      onNode(
        node,
        shell(
          "set-journal-aside",
          `mv ${shellQuote(`${path}/runs/${id}`)} ${shellQuote(`${path}/damaged-${id}`)}`,
        ),
      ),
    ],
    "rotation-change-missing": ({ tool }) => [run("restore-rotation-changes", tool("resume"))],
    "rotation-open": ({ tool }) => [run("show-open-rotation", tool("rotate status"))],
  },
} satisfies TopicAdvice;
