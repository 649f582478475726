// Implements `diagnose` for all nodes of a target.
import type { DiagnoseResult } from "../../../core/model/diagnosis.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { AnyFinding } from "../../../core/model/finding.ts";
import { correctUnaffected } from "../../../core/policy/diagnose/impact.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { nodeDifferences } from "../../../core/policy/node-differences.ts";
import type { LogInputs } from "../../snapshot/logs.ts";
import { type Snapshot, withSnapshot } from "../../snapshot/snapshot.ts";
import { unreachableNodeFinding, checkNeeds, checkSnapshot } from "../check/check.ts";
import { collectClockEvidence, toClockSource } from "../../snapshot/clock-evidence.ts";
import { evaluateRuns } from "../check/run-findings.ts";
import { type DiagnoseRequest, diagnoseNode } from "./diagnose.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import type { Place } from "../../target/place.ts";
import type { Target } from "../../target/target.ts";
import { withClockGaps } from "../../snapshot/clock-gaps.ts";

export interface Diagnoses {
  /** The time of the diagnosis, in ms since the epoch. */
  readonly at: number;
  /** The cluster's name, or null for a single node. */
  readonly cluster: string | null;
  readonly nodes: readonly DiagnoseResult[];
  readonly failed: readonly AnyFinding[];
}

/** Diagnoses every node of the target. With a cluster file, unreachable nodes are returned as findings in `failed`. */
export async function diagnoseTarget(
  target: Target,
  request: Omit<DiagnoseRequest, "choice">,
  inputs: LogInputs,
): Promise<Diagnoses> {
  const needs = {
    ...checkNeeds,
    at: request.at,
    clockGaps: false,
    allowsMixedProfiles: true,
    allowsUnreadNode: true,
  };
  return withSnapshot(target, needs, (snapshot) => diagnoseSnapshot(snapshot, request, inputs));
}

async function diagnoseSnapshot(
  snapshot: Snapshot,
  request: Omit<DiagnoseRequest, "choice">,
  inputs: LogInputs,
): Promise<Diagnoses> {
  const { target, state } = snapshot;
  const { cluster, places, choice } = target;
  // Nodes that cannot be planned together have no merged facts, and are diagnosed one by one.
  const merged = cluster && snapshot.facts;
  // Skip the API server probe here, because the diagnosis of each node includes it.
  const whole = merged && (await checkSnapshot(snapshot, { ...request, skipsProbe: true }));
  const { findings, proved } = evaluateRuns(snapshot.runs);
  const isBusy = findings.some(({ code }) => code === "run-unfinished" || code === "run-locked");
  const known = {
    snapshot,
    next: whole?.next,
    differences: merged ? nodeDifferences(merged) : [],
    runs: { ...(isBusy && { isBusy }), ...(proved && { proved }) },
  };
  const diagnoseOne = async (place: Place): Promise<DiagnoseResult | AnyFinding> => {
    const collectClockWitnesses = async (facts: Facts): ReturnType<typeof collectClockEvidence> => {
      const clock = await collectClockEvidence(target, [toClockSource(place, facts)], { state });
      return clock && withClockGaps(target, place, { ...facts, clock }).clock;
    };
    try {
      const result = await diagnoseNode(
        place,
        { choice, collectClockWitnesses, ...known, ...request },
        inputs,
      );
      const { node } = place;
      if (node === null) return result;
      const { reach } = node;
      const diagnoses = correctUnaffected(result.diagnoses, whole?.findings ?? []);
      return { ...result, diagnoses, node: node.name, ...(reach.kind === "ssh" ? { reach } : {}) };
    } catch (error) {
      if (cluster === undefined || !isAppError(error)) throw error;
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
