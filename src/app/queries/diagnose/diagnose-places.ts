// Implements `diagnose` for all selected nodes, and the diagnoses without logs that the overview shows.
import type { CheckResult } from "../../../core/model/check.ts";
import type { DiagnoseResult, Diagnosis } from "../../../core/model/diagnosis.ts";
import { isAppError, attempt } from "../../../core/model/errors.ts";
import type { AnyFinding } from "../../../core/model/finding.ts";
import { diagnose } from "../../../core/policy/diagnose/diagnose.ts";
import { correctUnaffected } from "../../../core/policy/diagnose/impact.ts";
import type { NodeKnowledge } from "../../../core/policy/diagnose/knowledge.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { nodeDifferences } from "../../../core/policy/node-differences.ts";
import {
  type CheckRequest,
  checkStored,
  readStored,
  type StoredPlace,
  unreachableNodeFinding,
} from "../check/check.ts";
import { collectClockEvidence, toClockSource } from "../../snapshot/clock-evidence.ts";
import { type DiagnoseRequest, type LogInputs, diagnoseNode } from "./diagnose.ts";
import { findApiOutage } from "../../snapshot/evidence.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import { type NodeRunRecords, readRunRecords } from "../../snapshot/run-records.ts";
import { nodeKnowledge } from "../../snapshot/node-knowledge.ts";
import type { Place } from "../../target/place.ts";
import { type ReadPlaces, mergePlaceFacts } from "../../snapshot/snapshot.ts";
import { runFindings } from "../check/run-findings.ts";
import { type Session, singlePlace } from "../../target/target.ts";
import { withClockGaps } from "../../snapshot/clock-gaps.ts";
import type { NextStep } from "../../../core/model/next-step.ts";
import { decideNextStep } from "../check/next-step.ts";

export interface Diagnoses {
  /** The time of the diagnosis, in ms since the epoch. */
  readonly at: number;
  /** The cluster's name, or null for a single node. */
  readonly cluster: string | null;
  readonly nodes: readonly DiagnoseResult[];
  readonly failed: readonly AnyFinding[];
}

/** Diagnoses every node of the session. With a cluster file, unreachable nodes are returned as findings in `failed`. */
export async function diagnosePlaces(
  session: Session,
  request: Omit<DiagnoseRequest, "choice">,
  inputs: LogInputs,
): Promise<Diagnoses> {
  const { cluster, places, choice } = session;
  const { withinMs } = request;
  // The next step of a cluster depends on all of its nodes, so they are read first.
  const stored = cluster && (await readStored(session, request.at, { staysConnected: true }));
  const whole = stored && (await compareNodes(session, stored, request));
  const decide = async (facts: Facts, findings: readonly AnyFinding[]): Promise<NextStep> =>
    whole?.next ?? (await decideNextStep(findings, { session, facts, withinMs })).next;
  const runs = await knownRuns(session, stored?.read ?? (await readOwnRuns(session)));
  const diagnoseOne = async (place: Place): Promise<DiagnoseResult | AnyFinding> => {
    const collectClockWitnesses = async (facts: Facts): ReturnType<typeof collectClockEvidence> => {
      const clock = await collectClockEvidence(session, [toClockSource(place, facts)]);
      return clock && withClockGaps(session, place, { ...facts, clock }).clock;
    };
    const findOutage = (facts: Facts, findings: readonly AnyFinding[]) =>
      findApiOutage(session, { place, facts, findings });
    const read = [...(stored?.read ?? []), ...(stored?.unread ?? [])].find((one) => one.place === place);
    const known = { runs, differences: whole?.differences ?? [], ...(read && { read }) };
    try {
      const result = await diagnoseNode(
        place,
        { choice, collectClockWitnesses, findOutage, decide, ...known, ...request },
        inputs,
      );
      const { node } = place;
      if (node === null) return result;
      const { reach } = node;
      const diagnoses = correctUnaffected(result.diagnoses, whole?.findings ?? []);
      return { ...result, diagnoses, node: node.name, ...(reach.kind === "ssh" ? { reach } : {}) };
    } catch (error) {
      if (cluster === null || !isAppError(error)) throw error;
      return unreachableNodeFinding({ place, name: place.nodeName ?? "", error });
    }
  };
  const results = await inParallel(places, maxConcurrentNodes, diagnoseOne);
  return {
    at: request.at,
    cluster: cluster?.name ?? null,
    nodes: results.flatMap((result) => ("diagnoses" in result ? [result] : [])),
    failed: results.flatMap((result) => ("diagnoses" in result ? [] : [result])),
  };
}

interface ClusterKnowledge {
  readonly next: NextStep | undefined;
  readonly findings: readonly AnyFinding[];
  readonly differences: readonly AnyFinding[];
}

/** Returns null if the nodes cannot be planned together. They are still diagnosed one by one. */
async function compareNodes(
  session: Session,
  places: ReadPlaces<StoredPlace>,
  { at, withinMs }: CheckRequest,
): Promise<ClusterKnowledge | null> {
  const facts = attempt(() => mergePlaceFacts(session, places));
  if (facts === null || isAppError(facts)) return null;
  // Skip the API server probe here, because the diagnosis of each node includes it.
  const { next, findings } = await checkStored(session, places, { at, withinMs, skipsProbe: true });
  return { next, findings, differences: nodeDifferences(facts) };
}

/** Reads the run records of a single node, which need not have any certificates. */
async function readOwnRuns(session: Session): Promise<readonly NodeRunRecords[]> {
  const place = singlePlace(session);
  return [{ place, name: place.nodeName ?? "", runs: await readRunRecords(place, null) }];
}

/** Reads from the journals whether a run is unfinished or in progress, and when the last verified run took place. */
async function knownRuns(
  session: Session,
  kept: readonly NodeRunRecords[],
): Promise<Pick<NodeKnowledge, "isBusy" | "proved">> {
  const { findings, proved } = await runFindings(session, kept);
  const isBusy = findings.some(({ code }) => code === "run-unfinished" || code === "run-locked");
  return { ...(isBusy ? { isBusy } : {}), ...(proved === null ? {} : { proved }) };
}

/** Diagnoses nodes from their certificates and configuration, without reading logs. The overview uses these diagnoses. */
export function diagnoseWithoutLogs(
  { read }: ReadPlaces,
  { findings }: Pick<CheckResult, "findings">,
): readonly Diagnosis[] {
  return read.flatMap(({ place, name, facts }) => {
    const own = findings.filter(({ node }) => node === name);
    return correctUnaffected(diagnose([], nodeKnowledge(place, facts, { findings: own })), findings);
  });
}
