// Plans the stages that follow the files of a key rotation.
import { isAtRest, listChangeTimes } from "../../../core/checks/key-rotation/api-timeline.ts";
import { selectRestarts } from "../../../core/checks/key-rotation/api-workloads.ts";
import { volumeDelayMs } from "../../../core/model/cluster/pod.ts";
import { formatWorkload, groupByRestartOrder, keepsPods } from "../../../core/model/cluster/workload.ts";
import type { AnyStep, PhaseId } from "../../../core/model/plan/plan.ts";
import type {
  FollowKeysStep,
  KeyStage,
  ListenerStage,
  RestartWorkloadStep,
} from "../../../core/model/plan/stage.ts";
import { sleepFor } from "../../ports/poll.ts";
import type { RunContext } from "../../run/run-context.ts";
import type { StagePlanner } from "../../stages/stage-context.ts";
import { currentApi } from "../api/current-api.ts";
import type { KeyContext } from "./key-context.ts";
import { readPodSurvey } from "./read-api.ts";

export const restartStepPrefix = "cluster/restart/";

/** Returns null if the stage has nothing to follow. A later run then does its work. */
export async function prepareKeyStage(
  context: RunContext,
  stage: KeyStage | ListenerStage,
): Promise<StagePlanner | null> {
  const keys = await context.readKeys();
  if (keys === null || ("place" in stage && !keys.usesApi)) return null;
  return {
    async plan(own) {
      const [id, groups] = await planSteps({ ...own, keys }, stage);
      return { phases: groups.map((steps) => ({ id, nodes: [{ node: stage.node, steps }] })) };
    },
    // `resume --ignore` applies to restarts that are already planned.
    skips: (step) =>
      step.kind === "restart-workload" && keys.policy.ignored.includes(formatWorkload(step.workload)),
  };
}

type Groups = readonly (readonly AnyStep[])[];

function toStep(task: FollowKeysStep["task"], suffix = ""): FollowKeysStep {
  return { kind: "follow-keys", id: `cluster/${task}${suffix}`, task };
}

async function planSteps(
  context: KeyContext,
  { id }: KeyStage | ListenerStage,
): Promise<readonly [PhaseId, Groups]> {
  if (id === "key-listeners") return ["prove-live", [[toStep("verify-listeners")]]];
  if (id === "key-workloads") return ["restart", await planRestarts(context)];
  const tasks = ["update-authentication", "update-copies", "update-cluster-info", "await-published"] as const;
  return ["swap", [tasks.map((task) => toStep(task))]];
}

async function planRestarts(context: KeyContext): Promise<Groups> {
  const { policy } = context.keys;
  const api = currentApi(context);
  const survey = await readPodSurvey(api, policy);
  const due = selectRestarts(survey, policy);
  // A pod that is restarted in place keeps its volumes, so the kubelet must refresh them first.
  if (survey.timeline !== null && due.some(({ workload }) => keepsPods(workload))) {
    const changedAt = Math.max(...listChangeTimes(survey.timeline).map((since) => since ?? 0));
    await sleepFor(
      { kind: "volumes" },
      api.timer,
      Math.max(0, changedAt + volumeDelayMs - survey.now),
      context.signal,
    );
  }
  const skippedNodes = policy.ignored.flatMap((name) => /^node\/(.+)/.exec(name)?.[1] ?? []);
  const steps = due.map(({ workload, pods }): RestartWorkloadStep => ({
    kind: "restart-workload",
    id: restartStepPrefix + formatWorkload(workload),
    workload,
    pods,
    markedAt: survey.now,
    after: [],
    restoredUntil: 0,
    isUnconditional: true,
    ...(skippedNodes.length > 0 && { skippedNodes }),
  }));
  return [
    ...groupByRestartOrder(steps)
      .filter((group) => group.length > 0)
      .map((group, index) => [...group, toStep("verify-restarts", `/${index + 1}`)]),
    ...(survey.timeline !== null && isAtRest(policy.states) ? [[toStep("remove-timeline")]] : []),
  ];
}
