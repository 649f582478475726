// Orders the repairs and renewals that the files on the nodes need, and returns the first. Pure.
import { type Facts, isSlotExpired } from "../../checks/facts.ts";
import { isFixedByRenewal, getObstacleCode } from "../../checks/fixed-by-renewal.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { FileRepair, NextStep } from "../../model/checks/next-step.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { loadedSlots } from "../common/kubelet-pair.ts";
import { hasChanges } from "../common/steps.ts";
import { repairSharedFiles, replacedAuthorities } from "../renew/shared-file-repairs.ts";
import { repairAnchors } from "./anchor-repairs.ts";
import { listLostForRestarts, repairTokenSigningKeys } from "./damage-steps.ts";
import { classifyDamagedLeaves, repairInstallerCopies } from "./damaged-leaves.ts";
import { findDispute } from "./disputed-files.ts";
import { copyRenewedAuthorities } from "./missed-ca-renewal.ts";
import { copyNodeAgentFiles } from "./node-agent-repairs.ts";
import {
  candidates,
  copiesStep,
  keylessAuthorityStep,
  namesStep,
  renewalStep,
  renewFutureByName,
  untracedStep,
  withCorrections,
} from "./renewal-steps.ts";
import { externalAuthorities, signingStep } from "./signing-step.ts";
import { firstCritical, listFutureDates, resolve, type SituationWithFacts } from "./situation.ts";
import { repairOf, workerStep } from "./worker-step.ts";

export function recoveryStep(situation: SituationWithFacts): NextStep {
  const { facts, findings, hasClusterFile } = situation;
  // A repair is a command on a node, so it does not apply to API objects.
  const onNodes = findings.filter(({ address }) => address.kind !== "object");
  const shared = repairSharedFiles(facts, onNodes);
  const leaves = classifyDamagedLeaves(facts, onNodes, situation.plan);
  // Until the damaged CAs are repaired, it is unknown which copy is right and whether a node has the key.
  const outdated = shared.length === 0 ? copyRenewedAuthorities(facts, onNodes) : [];
  const ofAgents = copyNodeAgentFiles(facts, leaves.repairs, new Set(shared.map(({ file }) => file.node)));
  const ofShared = distinctBy(
    [...shared.filter((one) => one.code !== "lost"), ...repairTokenSigningKeys(facts)],
    ({ file }) => `${file.node}:${file.path}`,
  );
  const repairs = [...ofShared, ...outdated, ...leaves.repairs, ...ofAgents];
  // The manifests name the files. Without one, a file may only seem to be missing from its default path.
  const unparsed = resolve(findings.find(({ code }) => code === "manifest-broken"));
  // These can wait, but cost no further step if files are copied anyway.
  const extra = repairs.some((one) => "from" in one) ? repairInstallerCopies(facts, onNodes) : [];
  if (repairs.length > 0) return unparsed ?? repairStep([...repairs, ...extra], situation);
  const renewal = renewalStep(situation);
  const dispute = findDispute(facts, onNodes);
  if (dispute && !(dispute.canWait && renewal?.code === "renew")) return unparsed ?? dispute.step;
  if (renewal?.code === "renew") {
    const replaced = replacedAuthorities(facts, onNodes);
    if (replaced.length > 0) return { code: "confirm-ca", files: replaced, renewal };
    const needed = listLostForRestarts(renewal, situation);
    if (needed.length > 0) return { code: "restore-lost-files", files: needed };
    if (renewal.acceptsClock) return clockStep(findings, { renewal }) ?? renewal;
    if (
      shared.length + leaves.lost.length > 0 &&
      renewal.peers !== undefined &&
      !("endpoint" in renewal.peers)
    )
      return { ...renewal, needsRepair: true };
    // The advice for a single node of several starts with a cluster file.
    const isBlocked =
      situation.restartsProcesses === true &&
      renewal.peers === undefined &&
      findings.some((one) => stopsKubelet(one, facts));
    if (!isBlocked) return withCorrections(renewal, situation);
    return { code: "request-signing", authorities: externalAuthorities(findings), blocksRenewal: true };
  }
  const lost = shared.flatMap(({ code, file }) => (code === "lost" ? file : []));
  const manifest = resolve(findings.find(({ code }) => code === "manifest-missing")) ?? unparsed;
  if (manifest !== null) return manifest;
  // The refusal for a missing CA names an old copy on the node, if there is one.
  const hasOldCopy = renewal?.code === "resolve-refusals" && renewal.refusals.some(mentionsOldCopy);
  const isWorkerAlone = !hasClusterFile && facts.inventory.nodes.every(({ isWorker }) => isWorker === true);
  if (isWorkerAlone && findings.some((one) => repairOf(one) !== null)) return workerStep(facts, findings);
  if (lost.length > 0 && !hasOldCopy) return { code: "restore-lost-files", files: lost };
  if (!isWorkerAlone && leaves.lost.length > 0) return { code: "restore-certificates", files: leaves.lost };
  const signing = signingStep(facts, findings);
  const owned = resolve(findings.find((one) => isFixedByRenewal(one) && getObstacleCode(one) === "owned"));
  if (isWorkerAlone) return owned ?? workerStep(facts, findings);
  // A CSR is the way past the refusal to sign without the key.
  const isOnlyExternal =
    renewal?.code === "resolve-refusals" &&
    renewal.refusals.every(({ code }) => code === "externally-managed");
  if (renewal !== null && !(isOnlyExternal && signing !== null)) return renewal;
  const future = owned === null ? renewFutureByName(situation) : null;
  // A user's certificate stops no component, so it waits for the other critical findings.
  const urgent = future?.user === undefined ? [] : findings.filter(isCriticalAtAnyTime);
  return (
    (future === null || urgent.length > 0 ? null : clockStep(findings, future)) ??
    signing ??
    owned ??
    namesStep(situation) ??
    untracedStep(situation) ??
    copiesStep(situation) ??
    keylessAuthorityStep(situation) ??
    firstCritical([...urgent, ...findings])
  );
}

/** Checks for a critical finding that waiting for a start date does not resolve. */
function isCriticalAtAnyTime(finding: AnyFinding): boolean {
  return finding.severity === "critical" && listFutureDates([finding]).length === 0;
}

/** Returns the step for certificates that are not valid yet, or null if there are none. */
function clockStep(
  findings: readonly AnyFinding[],
  remedy: ReturnType<typeof renewFutureByName>,
): NextStep | null {
  const dates = listFutureDates(findings);
  return dates.length === 0 ? null : { code: "confirm-clock", validFrom: Math.max(...dates), ...remedy };
}

/**
 * Checks whether the finding is about the expired client certificate of a control-plane kubelet whose CA key is missing. That
 * kubelet cannot restart static pods, so a renewal is refused (see `refuseWithoutKubelet`). The trial planner does not detect
 * this, because it plans no restarts.
 */
function stopsKubelet({ code, params, node, slot }: AnyFinding, facts: Facts): boolean {
  if (code !== "certificate-expired" || params.obstacle?.code !== "authority-elsewhere") return false;
  if (slot === null || params.obstacle.isWorker === true) return false;
  const stored = [`${node}/kubelet-client`, `${node}/kubelet.conf`].filter(
    (id) => facts.slots.get(id)?.certificate.state === "present",
  );
  return loadedSlots("kubelet", stored, (id) => !isSlotExpired(facts, id)).includes(slot);
}

function repairStep(repairs: readonly FileRepair[], situation: SituationWithFacts): NextStep {
  // The planner can simulate removed files, but not copied ones. If other nodes are affected, the next `check` recommends `init`.
  const isKnown =
    repairs.every((repair) => !("from" in repair)) &&
    situation.peers === null &&
    findDispute(situation.facts, situation.findings) === null &&
    listFutureDates(situation.findings).length === 0 &&
    replacedAuthorities(situation.facts, situation.findings).length === 0;
  const removed = repairs.map(({ file }) => file);
  const renewal = (isKnown ? candidates(situation) : []).find((one) => {
    const planned = situation.plan(one, removed);
    return (
      planned?.refusals.length === 0 &&
      hasChanges(planned) &&
      listLostForRestarts(one, situation).length === 0
    );
  });
  const thenVerifies =
    situation.restartsProcesses === true &&
    (repairs.some((repair) => "exists" in repair && repair.exists) ||
      situation.findings.some(({ code }) => code === "service-account-pair-differs"));
  return {
    code: "repair-files",
    repairs: repairs.flatMap((repair) => [repair, ...repairAnchors(repair, situation.facts)]),
    ...(renewal && { renewal }),
    ...(thenVerifies && { thenVerifies }),
  };
}

function mentionsOldCopy(refusal: Refusal): boolean {
  return refusal.code === "authority-missing" && refusal.oldCopy !== null;
}
