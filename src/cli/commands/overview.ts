// `perennial` without a command: checks the nodes' files and prints the impact and the next command. It reads no logs, and probes
// only the local API server. If a kubeconfig selects the cluster, it checks the inside of the cluster too.
import { checkStored, readStored } from "../../app/queries/check/check.ts";
import { mayHaveOtherNodes } from "../../app/snapshot/peers.ts";
import { diagnoseWithoutLogs } from "../../app/queries/diagnose/diagnose-places.ts";
import { mergePlaceFacts } from "../../app/snapshot/snapshot.ts";
import type { CheckResult } from "../../core/model/check.ts";
import type { Diagnosis } from "../../core/model/diagnosis.ts";
import { memberCountBeyondNode } from "../../core/policy/several-members.ts";
import { renderOverview } from "../../report/overview-text.ts";
import { checkNodesAndApi, checkOnlyApi, loadKubeconfigText } from "../check-with-api.ts";
import { parseDuration } from "../durations.ts";
import { exitCodeOfFindings, exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { whileReading } from "../status-line.ts";
import type { NodeOptions } from "../options.ts";
import { eachSession, printOutcomes, type QueryResult } from "../targets.ts";

export interface OverviewCommandOptions extends NodeOptions {
  readonly within: string;
}

interface Overview {
  readonly controlPlaneSlots: ReadonlySet<string>;
  readonly result: CheckResult;
  readonly diagnoses: readonly Diagnosis[];
  readonly isWorker: boolean;
  readonly hasPeers: boolean;
}

const noNodes = { controlPlaneSlots: new Set<string>(), diagnoses: [], isWorker: false, hasPeers: false };

/** Prints a one-screen overview of the problems, their causes, the recovery and the next command. Changes nothing. */
export async function runOverview(options: OverviewCommandOptions, io: Io): Promise<number> {
  const request = { at: io.now(), withinMs: parseDuration(options.within) * 1000 };
  const found = await eachSession(options, io, async (session): Promise<QueryResult<Overview>> => {
    const withApi = { ...request, options: {}, io };
    if (session.kubeconfigOnly !== undefined) {
      const result = await whileReading(io, () => checkOnlyApi(session, withApi));
      return { answer: { ...noNodes, result }, exitCode: exitCodeOfFindings(result.worst) };
    }
    const places = await whileReading(io, () => readStored(session, request.at));
    const facts = mergePlaceFacts(session, places);
    const ofNodes = await checkStored(session, places, request);
    const result = await checkNodesAndApi(session, withApi, async () => ofNodes);
    const diagnoses = diagnoseWithoutLogs(places, ofNodes);
    const isSingleNode = session.cluster === null && facts !== null && !result.runsWorkloads;
    const isWorker = isSingleNode && facts.inventory.nodes.every((node) => node.isWorker === true);
    const hasPeers =
      isSingleNode &&
      result.next?.code === "none" &&
      (memberCountBeyondNode(facts) !== null || (await mayHaveOtherNodes(session)));
    // A clock that is behind makes expired certificates look valid.
    const isClockWrong = diagnoses.some(({ cause }) => cause === "clock-wrong");
    const exitCode =
      isClockWrong || result.outage !== undefined ? exitCodes.attention : exitCodeOfFindings(result.worst);
    const controlPlaneSlots = new Set(
      (facts?.inventory.nodes ?? [])
        .flatMap(({ consumers }) => consumers)
        .flatMap(({ name, isOther, slots }) => (isOther === true || name === "kubelet" ? [] : slots)),
    );
    return { answer: { result, diagnoses, isWorker, hasPeers, controlPlaneSlots }, exitCode };
  });
  const { lang, hasColor, width } = io;
  const kubeconfigText = await loadKubeconfigText(found, ({ result }) => result);
  const text = { lang, wide: false, color: hasColor, ...(width !== null && { width }) };
  const forms = {
    output: "table",
    kind: "",
    at: request.at,
    data: () => null,
    text: ({ result, diagnoses, ...cluster }: Overview, targetArgs: readonly string[]) =>
      kubeconfigText(result)?.renderKubeconfigOverview(result, { ...text, targetArgs }) ??
      renderOverview(result, diagnoses, { lang, hasColor, width, targetArgs, ...cluster }),
  };
  return printOutcomes(found, forms, io);
}
