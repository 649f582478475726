// Implements `diagnose` for all nodes of a target.
import { correctUnaffected } from "../../../core/checks/diagnose/impact.ts";
import type { Facts } from "../../../core/checks/facts.ts";
import { nodeDifferences } from "../../../core/checks/nodes/node-differences.ts";
import type { DiagnoseResult } from "../../../core/model/checks/diagnosis.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import { collectClockEvidence, toClockSource } from "../../snapshot/clock-evidence.ts";
import { withClockGaps } from "../../snapshot/clock-gaps.ts";
import type { LogInputs } from "../../snapshot/logs.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import { type Needs, orUnread, type Snapshot, type UnreadNode } from "../../snapshot/snapshot.ts";
import type { Place } from "../../target/place.ts";
import type { Target } from "../../target/target.ts";
import { unreachableNodeFinding, checkNeeds, checkSnapshot } from "../check/check.ts";
import { evaluateRuns } from "../check/run-findings.ts";
import { type DiagnoseRequest, type KnowledgeResult, diagnoseLogs, readKnowledge } from "./diagnose.ts";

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
  const needs: Needs = {
    ...checkNeeds,
    at: request.at,
    clockGaps: false,
    afterRead: "close",
    allowsMixedProfiles: true,
    allowsUnreadNode: true,
  };
  const { nodes, findings } = await withSnapshot(target, needs, (snapshot) =>
    describeNodes(snapshot, request),
  );
  // Logs can be large, and standard input can stay open, so they are read after the private keys have been zeroed.
  const results = await inParallel(nodes, maxConcurrentNodes, async (described) => {
    if (!("known" in described)) return described;
    const { place, known } = described;
    return orUnread(target, {}, place, async (): Promise<DiagnoseResult> => {
      const result = await diagnoseLogs(place, known, request, inputs);
      if (place.node === null) return result;
      const { name, reach } = place.node;
      const diagnoses = correctUnaffected(result.diagnoses, findings);
      return { ...result, diagnoses, node: name, ...(reach.kind === "ssh" ? { reach } : {}) };
    });
  });
  return {
    at: request.at,
    cluster: target.cluster?.name ?? null,
    nodes: results.flatMap((result) => ("diagnoses" in result ? [result] : [])),
    failed: results.flatMap((result) => ("diagnoses" in result ? [] : [unreachableNodeFinding(result)])),
  };
}

interface DescribedNodes {
  readonly nodes: readonly ({ readonly place: Place; readonly known: KnowledgeResult } | UnreadNode)[];
  /** The findings of the whole cluster. Empty for a single node. */
  readonly findings: readonly AnyFinding[];
}

async function describeNodes(
  snapshot: Snapshot,
  request: Omit<DiagnoseRequest, "choice">,
): Promise<DescribedNodes> {
  const { target, state } = snapshot;
  const { cluster, places, choice } = target;
  // Nodes that cannot be planned together have no merged facts, and are diagnosed one by one.
  const merged = cluster && snapshot.facts;
  // Skip the API server probe here, because the diagnosis of each node includes it.
  const whole = merged && (await checkSnapshot(snapshot, { ...request, skipsProbe: true }));
  const { findings, proved } = evaluateRuns(snapshot.runs);
  const isBusy = findings.some(({ code }) => code === "run-unfinished" || code === "run-locked");
  const common = {
    snapshot,
    next: whole?.next,
    differences: merged ? nodeDifferences(merged) : [],
    runs: { ...(isBusy && { isBusy }), ...(proved && { proved }) },
  };
  const nodes = await inParallel(places, maxConcurrentNodes, (place) => {
    const collectClockWitnesses = async (facts: Facts): ReturnType<typeof collectClockEvidence> => {
      const clock = await collectClockEvidence(target, [toClockSource(place, facts)], { state });
      return clock && withClockGaps(target, place, { ...facts, clock }).clock;
    };
    return orUnread(target, {}, place, async () => ({
      place,
      known: await readKnowledge(place, { choice, collectClockWitnesses, ...common, ...request }),
    }));
  });
  return { nodes, findings: whole?.findings ?? [] };
}
