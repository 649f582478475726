// Implements the overview: a check, and the causes that can be diagnosed without logs.
import { diagnose } from "../../core/checks/diagnose/diagnose.ts";
import { correctUnaffected } from "../../core/checks/diagnose/impact.ts";
import { memberCountBeyondNode } from "../../core/checks/nodes/several-members.ts";
import type { CheckResult } from "../../core/model/checks/check.ts";
import type { Diagnosis } from "../../core/model/checks/diagnosis.ts";
import { nodeKnowledge } from "../snapshot/node-knowledge.ts";
import { searchPeers } from "../snapshot/peers.ts";
import { withSnapshot } from "../snapshot/read-snapshot.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Target } from "../target/target.ts";
import type { CheckRequest } from "./check/check-result.ts";
import { checkNeeds, checkSnapshot, withSelectedCluster } from "./check/check.ts";

export interface Overview {
  readonly controlPlaneSlots: ReadonlySet<string>;
  readonly result: CheckResult;
  readonly diagnoses: readonly Diagnosis[];
  readonly isWorker: boolean;
  readonly hasPeers: boolean;
}

export async function readOverview(target: Target, request: CheckRequest): Promise<Overview> {
  let ofNodes: Omit<Overview, "result"> = {
    controlPlaneSlots: new Set(),
    diagnoses: [],
    isWorker: false,
    hasPeers: false,
  };
  const result = await withSelectedCluster(target, request, async () => {
    const needs = { ...checkNeeds, at: request.at, afterRead: "disconnect" } as const;
    const overview = await withSnapshot(target, needs, (snapshot) => describeNodes(snapshot, request));
    ofNodes = overview;
    return overview.result;
  });
  return { ...ofNodes, result, hasPeers: ofNodes.hasPeers && result.next?.code === "none" };
}

async function describeNodes(snapshot: Snapshot, request: CheckRequest): Promise<Overview> {
  const { target, nodes, facts } = snapshot;
  const result = await checkSnapshot(snapshot, request);
  const { findings } = result;
  const single = target.kind === "cluster" || result.runsWorkloads ? undefined : nodes[0];
  return {
    result,
    diagnoses: nodes.flatMap((node) => {
      const own = findings.filter((finding) => finding.node === node.name);
      return correctUnaffected(
        diagnose([], nodeKnowledge(node.place, node.facts, { findings: own })),
        findings,
      );
    }),
    isWorker: single?.facts.inventory.nodes[0]?.isWorker === true,
    hasPeers:
      single !== undefined &&
      result.next?.code === "none" &&
      (memberCountBeyondNode(single.facts) !== null ||
        (await searchPeers(single, [], { countsNodes: true })).mayHaveOtherNodes),
    controlPlaneSlots: new Set(
      (facts?.inventory.nodes ?? [])
        .flatMap(({ consumers }) => consumers)
        .flatMap(({ name, isOther, slots }) => (isOther === true || name === "kubelet" ? [] : slots)),
    ),
  };
}
