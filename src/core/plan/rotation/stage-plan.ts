// Builds the plan of a rotation stage whose file contents are already known. Pure.
import type { Facts, ObjectFacts } from "../../checks/facts.ts";
import { formatAddress, type NodeName } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { RotationMark } from "../../model/plan/key-rotation.ts";
import type { Phase, Plan, RenewRequest, Step } from "../../model/plan/plan.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { orderNodes } from "../common/arrange.ts";
import { buildPhase } from "../common/build-phase.ts";
import { clockRefusals } from "../common/clock-refusals.ts";
import { digestOfPlan } from "../common/digest.ts";
import { filePhases } from "../common/file-phases.ts";
import { buildGuards } from "../common/guards.ts";
import { hardLinkNotices } from "../common/left-behind.ts";
import { planNodePhases } from "../common/plan-nodes.ts";
import type { PlannedWrite } from "../common/planned-write.ts";
import { removeStepId } from "../common/steps.ts";
import { buildPlanHeader, type PlanFrame, toClusterInput } from "../renew/build.ts";
import type { StageChanges, SuppliedWrite } from "./changes.ts";

export interface SuppliedStage {
  readonly mark: RotationMark;
  readonly request: RenewRequest;
  readonly changes: StageChanges;
}

/**
 * Builds the plan that writes, restarts and removes what `changes` lists. The plan holds only the hashes of the new contents, so
 * its run needs the bytes in `RunOptions.supplied`. A refused plan has no steps.
 */
export function planSuppliedStage(
  facts: Facts,
  frame: PlanFrame,
  { mark, request, changes }: SuppliedStage,
): Plan {
  const part = toClusterInput(frame);
  const written = changes.writes.map(toPlannedWrite);
  const removed = changes.removals.filter(({ sha256 }) => sha256 !== "absent");
  const noCertificates = { issues: [], renewed: [], following: [], installs: [] };
  const isCluster = part.isSingleNode !== true;
  const files = filePhases(facts, { ...noCertificates, written, removed, request, isCluster });
  const whole = planNodePhases(facts, {
    part,
    files,
    changed: new Set(),
    installs: [],
    isPossible: true,
    commands: request.processes ?? {},
    forced: [...changes.restarts, ...listReadingPods(part.live ?? [], changes)],
  });
  const { live, cluster } = whole;
  const refusals = [...(request.acceptClock === true ? [] : clockRefusals(facts)), ...whole.refusals];
  const phases = [
    ...withChangedManifests(whole.phases, { live: part.live, written }),
    ...buildRemovePhase(facts, removed),
  ];
  const base = {
    ...buildPlanHeader(facts, frame),
    request,
    rotation: mark,
    decisions: [],
    notices: [...hardLinkNotices(written), ...whole.notices, ...live.notices],
    refusals,
    guards: buildGuards(facts, { changed: [], written, removed, read: live.reads }),
    phases: refusals.length === 0 ? phases : [],
    ...(cluster ? { nodes: cluster } : {}),
    ...(refusals.length === 0 && (cluster || part.live.length > 0) ? { restarts: live.restarts } : {}),
  };
  return { ...base, digest: digestOfPlan(base) };
}

function toPlannedWrite({ object, bytes, isKey }: SuppliedWrite): PlannedWrite {
  const content = { form: "supplied", sha256: sha256Hex(bytes), hasKey: isKey } as const;
  return { address: formatAddress(object.address), facts: object, content, isKey };
}

function buildRemovePhase(facts: Facts, removed: readonly ObjectFacts[]): readonly Phase[] {
  return buildPhase("remove", orderNodes(facts), (node) =>
    removed.flatMap(({ address }): readonly Step[] =>
      address.node === node
        ? [{ kind: "remove", id: removeStepId(address), object: formatAddress(address) }]
        : [],
    ),
  );
}

/** Marks the restart steps of the static pods whose manifests the plan replaces. */
function withChangedManifests(
  phases: readonly Phase[],
  { live, written }: { readonly live: readonly LiveFacts[]; readonly written: readonly PlannedWrite[] },
): readonly Phase[] {
  const processes = live.flatMap(({ inventory }) => inventory.processes);
  const mark = (node: NodeName, step: Step): Step => {
    if (step.kind !== "bounce") return step;
    const path = processes.find((each) => each.node === node && each.consumer === step.consumer)?.manifest;
    const write = written.find(({ facts: { address } }) => address.node === node && address.path === path);
    return write ? { ...step, changedManifest: write.address } : step;
  };
  return phases.map(({ id, nodes }) => ({
    id,
    nodes: nodes.map(({ node, steps }) => ({
      node,
      steps: withKubeletFirst(steps.map((step) => mark(node, step))),
    })),
  }));
}

/**
 * Restarts the kubelet before the pods whose manifests change. A running kubelet starts such a pod only 10 s after it has stopped
 * the old one. That delay does not matter if the API server is restarted meanwhile.
 */
function withKubeletFirst(steps: readonly Step[]): readonly Step[] {
  const restarts = steps.filter((step) => step.kind === "bounce");
  const kubelet = restarts.at(-1);
  const isSlow = restarts.some(({ consumer, when }) => consumer === "kube-apiserver" && when === "always");
  if (kubelet?.consumer !== "kubelet" || isSlow) return steps;
  const changed: readonly Step[] = restarts.filter(({ changedManifest }) => changedManifest !== undefined);
  return steps.flatMap((step) =>
    step === kubelet ? [step, ...changed] : changed.includes(step) ? [] : [step],
  );
}

function listReadingPods(
  live: readonly LiveFacts[],
  { readers = [] }: StageChanges,
): StageChanges["restarts"] {
  return live
    .flatMap(({ inventory }) => inventory.processes)
    .filter(({ isFromApi, reads }) => isFromApi === true && reads.some((id) => readers.includes(id)))
    .map(({ node, consumer }) => ({ node, consumer }));
}
