// `perennial` without a command: checks the nodes' files and prints the impact and the next command. It reads no logs, and probes
// only the local API server. If a kubeconfig selects the cluster, it checks the inside of the cluster too.
import { type Overview, readOverview } from "../../../app/queries/overview.ts";
import { renderOverview } from "../../../report/text/checks/overview-text.ts";
import { exitCodeOfFindings, exitCodes } from "../../exit-codes.ts";
import { parseDuration } from "../../options/durations.ts";
import { parseScope } from "../../options/in-cluster-options.ts";
import type { NodeOptions } from "../../options/options.ts";
import { eachTarget, printOutcomes, type QueryResult, loadKubeconfigText } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";
import { findFollowNotice } from "../runs/follow.ts";

export interface OverviewCommandOptions extends NodeOptions {
  readonly within: string;
}

interface Answer {
  /** The text about a run whose output the operator may have missed. */
  readonly notice: string | undefined;
  /** Null while that run changes the nodes, because advice based on their state would be wrong. */
  readonly overview: Overview | null;
}

/** Prints a one-screen overview of the problems, their causes, the recovery and the next command. Changes nothing. */
export async function runOverview(options: OverviewCommandOptions, io: Io): Promise<number> {
  const request = { at: io.now(), withinMs: parseDuration(options.within) * 1000 };
  const found = await eachTarget(options, io, async (target, targetArgs): Promise<QueryResult<Answer>> => {
    const { text: notice, isRunning = false } = (await findFollowNotice(target, targetArgs, io)) ?? {};
    if (isRunning) return { answer: { notice, overview: null }, exitCode: exitCodes.attention };
    const inCluster = parseScope({}, target, io);
    const overview = await whileReading(io, () => readOverview(target, { ...request, inCluster }));
    const { result, diagnoses } = overview;
    // A clock that is behind makes expired certificates look valid.
    const isClockWrong = diagnoses.some(({ cause }) => cause === "clock-wrong");
    const exitCode =
      isClockWrong || result.outage !== undefined ? exitCodes.attention : exitCodeOfFindings(result.worst);
    return { answer: { notice, overview }, exitCode };
  });
  const { lang, hasColor, width } = io;
  const kubeconfigText = await loadKubeconfigText(found, ({ overview }) => overview?.result);
  const text = { lang, wide: false, color: hasColor, ...(width !== null && { width }) };
  const render = ({ result, diagnoses, ...cluster }: Overview, targetArgs: readonly string[]) =>
    kubeconfigText(result)?.renderKubeconfigOverview(result, { ...text, targetArgs }) ??
    renderOverview(result, diagnoses, { lang, hasColor, width, targetArgs, ...cluster });
  const forms = {
    output: "table",
    kind: "",
    at: request.at,
    data: () => null,
    text: ({ notice, overview }: Answer, targetArgs: readonly string[]) =>
      [notice ?? [], overview ? render(overview, targetArgs) : []].flat().join("\n"),
  };
  return printOutcomes(found, forms, io);
}
