// Renders `diagnose` for one or several nodes, followed by the nodes that could not be reached.
import { findMostUrgentNode, needsAttention } from "../../../core/checks/diagnose/diagnose.ts";
import type { DiagnoseResult } from "../../../core/model/checks/diagnosis.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import { type DiagnoseJsonOptions, diagnosesToJson } from "../../json/diagnose-json.ts";
import { messagesFor } from "../../messages.ts";
import { formatTimestamp } from "../../time.ts";
import { actionList, localizeActions } from "../action-text.ts";
import { painter, severityStyles } from "../color.ts";
import { type DiagnoseTextOptions, renderDiagnoses, renderMostUrgentStep } from "./diagnose-text.ts";
import { renderFinding, renderFindingGroups } from "./finding-text.ts";

interface ClusterDiagnoses {
  readonly at: number;
  /** The cluster's name, or null for a single node. */
  readonly cluster: string | null;
  readonly nodes: readonly DiagnoseResult[];
  readonly failed: readonly AnyFinding[];
}

export function renderClusterDiagnoses(found: ClusterDiagnoses, options: DiagnoseTextOptions): string {
  const { lang, hasColor } = options;
  const words = messagesFor(lang).check.severities;
  const failed = renderFindingGroups(found.failed, contextOf(found, options.targetArgs), lang).map(
    ({ severity, sentence, actions }) =>
      [
        `${painter(hasColor)(severityStyles[severity], words[severity])} ${sentence}`,
        ...actionList(actions, options, "    "),
        "",
      ].join("\n"),
  );
  const sections = found.nodes.map((node) => renderDiagnoses(node, options));
  return [...sections, ...failed, ...closingSection(found, options)].join("\n");
}

/** Repeats the step of the most urgent node unless it is already last, because operators run the last line. */
function closingSection(
  { nodes, failed }: ClusterDiagnoses,
  options: DiagnoseTextOptions,
): readonly string[] {
  const urgent = findMostUrgentNode(nodes);
  if (urgent === undefined) return [];
  // An unreachable node is more urgent than a cause that is only possible.
  const isLastStepUrgent = failed.length > 0 ? !needsAttention(urgent.diagnoses) : urgent === nodes.at(-1);
  return isLastStepUrgent ? [] : [renderMostUrgentStep(urgent, options)];
}

function contextOf({ at, nodes, failed }: ClusterDiagnoses, targetArgs: readonly string[] = []) {
  const names = [...nodes.flatMap(({ node }) => node ?? []), ...failed.map(({ node }) => node)];
  return { at, nodes: names, root: "/", targetArgs };
}

/**
 * Returns the JSON output of `diagnose`: a single node's diagnoses, or one object that wraps those of a cluster's nodes. It is
 * documented in docs/reference/json.md.
 */
export function clusterDiagnosesToJson(found: ClusterDiagnoses, options: DiagnoseJsonOptions): unknown {
  const { version, exitCode, targetArgs } = options;
  const [onlyNode] = found.nodes;
  if (found.cluster === null && onlyNode) return diagnosesToJson(onlyNode, options);
  const context = contextOf(found, targetArgs);
  return {
    kind: "ClusterDiagnoses",
    perennial: { version, at: formatTimestamp(found.at), cluster: found.cluster, exitCode },
    nodes: found.nodes.map((node) => diagnosesToJson(node, options)),
    unreachable: found.failed.map((finding) => {
      const { code, severity, node, params } = finding;
      const { sentence, next, actions } = renderFinding(finding, context, "en");
      return {
        code,
        severity,
        node,
        params,
        message: sentence,
        next,
        actions: localizeActions(actions, "en"),
      };
    }),
  };
}
