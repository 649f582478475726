// Renders the last section of a script or runbook: the API objects and workloads that the operator must update afterwards.
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import { planCapabilities } from "../../../core/model/cluster/profile-ref.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { manualStagesEn } from "../../catalog/manual-steps/en.ts";
import { manualStagesZh } from "../../catalog/manual-steps/zh.ts";
import { manualStageCommands, runningTool, stageCommand, stageOptions } from "../../commands/stages.ts";
import { safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { surveyLines } from "./stage-text.ts";

export interface ManualStages {
  readonly heading: string;
  /** The lines that list the outdated objects and workloads found in the API. */
  readonly found: readonly string[];
  readonly steps: readonly { readonly text: string; readonly commands: readonly string[] }[];
}

/**
 * Describes the Kubernetes API objects and workloads that must still be updated or restarted after a script or runbook has been
 * run. Returns null if no such work is known or suspected.
 */
export function describeManualStages(
  plan: Plan,
  lang: Language,
  targetArgs: readonly string[],
): ManualStages | null {
  const { preview = [], request } = plan;
  const messages = lang === "zh" ? manualStagesZh : manualStagesEn;
  const isRelevant =
    preview.some(
      ({ copies, workloads, unchecked, dueLeaves = [] }) =>
        copies.length + dueLeaves.length + workloads.length + unchecked.length > 0,
    ) ||
    stageOptions(plan).length > 0 ||
    plan.notices.some(({ code }) => code === "authority-in-api");
  if (!isRelevant || planCapabilities(plan).storesObjects) return null;
  const options = { lang, targetArgs, at: Date.parse(plan.createdAt) };
  const { clusterInfo, restarts, stoppedFirst, listWorkloads } = manualStageCommands(plan);
  const isSearched = preview.length > 0 && preview.every(({ isReached }) => isReached);
  const selected = preview.flatMap(({ copies }) => copies).filter(({ verdict }) => verdict === "update");
  const objects = new Set(
    [...selected.map(({ object }) => object), ...(isSearched ? [] : (request.namedCopies ?? []))].map(
      formatObjectName,
    ),
  );
  objects.delete("configmaps/kube-public/cluster-info");
  const step = (text: string, commands: readonly string[]): ManualStages["steps"] =>
    commands.length === 0 ? [] : [{ text, commands: commands.map(safeText) }];
  const byHand = [
    ...step(messages.clusterInfo, clusterInfo === null ? [] : [clusterInfo]),
    ...(objects.size === 0 ? [] : [{ text: messages.objects([...objects].map(safeText)), commands: [] }]),
    ...(listWorkloads !== null || (!isSearched && restarts.length > 0)
      ? [{ text: messages.checkVolumes, commands: [] }]
      : []),
    ...step(messages.restart, restarts),
    ...stoppedFirst.map((name) => ({ text: messages.stopFirst(safeText(name)), commands: [] })),
    ...step(messages.findWorkloads, listWorkloads === null ? [] : [listWorkloads]),
  ];
  return {
    heading: messages.heading,
    found: [
      ...(isSearched ? [] : [messages.notSearched]),
      ...preview.flatMap((one) => surveyLines(one, options)),
    ],
    steps: [
      ...step(messages.withTool, [stageCommand(plan, runningTool(targetArgs))]),
      ...(byHand.length === 0 ? [] : [{ text: messages.withoutTool, commands: [] }, ...byHand]),
    ],
  };
}
