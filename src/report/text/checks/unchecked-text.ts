// Renders the lines that state what was not checked.
import { listCoverageGaps } from "../../../core/checks/coverage-gaps.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { cliMessages } from "../../cli-messages.ts";
import { clusterFileCommands } from "../../commands/cluster-file.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { namesOnNodes } from "../names-on-nodes.ts";

const maxItems = 8;

/** Returns the line that names what could not be checked, or no line. The findings state the causes. */
export function gapLines(
  { findings, nodes }: Pick<CheckResult, "findings" | "nodes">,
  lang: Language,
): readonly string[] {
  const { check } = messagesFor(lang);
  const all = listCoverageGaps(findings).flatMap(({ finding, area, items }) =>
    items.map((name) => ({ name, node: area === "api" ? "" : finding.node })),
  );
  if (all.length === 0) return [];
  const names = distinct(all.map(({ name }) => name));
  const shown = new Set(names.slice(0, maxItems));
  const items = namesOnNodes(
    all.filter(({ name }) => shown.has(name)),
    nodes,
    { list: check.comma, on: check.onNodes },
  );
  return [check.notChecked(items, names.length - shown.size)];
}

/**
 * Returns the notice that the cluster's other nodes were not checked, with the commands that run Perennial with `args` on all
 * nodes.
 */
export function otherNodesLine(tool: Tool, args: string, lang: Language): string {
  const commands = clusterFileCommands(tool, args).join(messagesFor(lang).nextStep.joiner);
  return cliMessages(lang).bare.otherNodes(commands);
}

/**
 * Returns the notice that running processes and certificate copies in the API were not checked, with the `verify` command.
 * If only a copy of a node's files was checked, the command must be run on the node itself.
 */
export function notVerifiedLine(tool: Tool, lang: Language): string {
  const { bare } = cliMessages(lang);
  return tool.root === "/" ? bare.notVerified(tool("verify")) : bare.notVerifiedCopy(remoteTool("verify"));
}

/** Returns the lines about where files were searched. Without `wide`, a summary only qualifies a result that has no problem. */
export function searchScopeLines(
  { certificates, findings }: CheckResult,
  { lang, wide = false }: { readonly lang: Language; readonly wide?: boolean },
): readonly string[] {
  const { searched, searchSkips } = messagesFor(lang).check;
  const isShown = wide || findings.every(({ severity }) => severity === "info");
  return isShown && certificates.some(({ path }) => path.startsWith("/"))
    ? [searched, ...(wide ? [searchSkips] : [])]
    : [];
}
