// Decides which processes are restarted and why. A process of unknown version is assumed not to reload its certificates. Pure.
import { holdsAuthority } from "../../checks/certificates/authority-holders.ts";
import { subjectOfRole } from "../../checks/certificates/correction.ts";
import { type Facts, isSlotExpired } from "../../checks/facts.ts";
import { findConsumerKind } from "../../checks/nodes/consumers.ts";
import { findReloadSupport, reloadsPromptly } from "../../checks/restart/reloads.ts";
import type { ProcessFacts, ProcessSlot, RestartDecision, RestartReason } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { loadedSlots } from "./kubelet-pair.ts";
import { loopbackReasons } from "./loopback.ts";
import { type PlannedNodeState } from "./still-expired.ts";
import { tokenKeyReasons } from "./token-keys.ts";
import { trustToCorrect } from "./trust.ts";

/**
 * Decides for each process whether to restart it, and returns the decisions in restart order. `isGated` means that the run checks
 * etcd's quorum before stopping a member. If `isGated` is false, a running member of a multi-member etcd cluster is normally not
 * restarted.
 */
export function decideRestarts(outcome: PlannedNodeState, isGated = false): readonly RestartDecision[] {
  const { processes } = outcome.live.inventory;
  const decisions = processes.map((component) => decide(outcome, component, isGated));
  const isEtcdRestarted = decisions.some(
    ({ consumer, action }) => consumer === "etcd" && action === "bounce",
  );
  // Stopping an API server moves its clients to the other ones, which exist only if etcd has several members.
  const hasPeers = (outcome.live.inventory.etcd?.members ?? 1) > 1;
  return decisions.map((decision, index) => {
    const { consumer, action, reasons } = decision;
    const staysRunning = action !== "bounce" && reasons.every(({ code }) => code !== "not-here");
    if (staysRunning && isEtcdRestarted && hasPeers && dependsOnLocalEtcd(processes[index]))
      return { consumer, action: "bounce", reasons: [{ code: "etcd-restarts" }] };
    const samePodIndex = processes.findIndex((one) => isSamePod(one, processes[index]));
    const first = decisions[samePodIndex];
    if (samePodIndex >= index || first?.action !== "bounce") return decision;
    return { ...decision, action: "await", reasons: [{ code: "shares-pod", with: first.consumer }] };
  });
}

/** Checks whether a process is an API server that cannot work while its node's etcd restarts. */
export function dependsOnLocalEtcd(component: ProcessSlot | undefined): boolean {
  return component?.hasOneEtcdEndpoint === true && component.manifest !== null && component.isInPod !== true;
}

/** Checks whether two processes belong to one workload, and therefore restart together. */
function isSamePod(one: ProcessSlot, other: ProcessSlot | undefined): boolean {
  return one.isInPod === true && one.manifest === other?.manifest;
}

function decide(outcome: PlannedNodeState, component: ProcessSlot, isGated: boolean): RestartDecision {
  const { consumer } = component;
  const running = outcome.live.processes.get(consumer);
  if (running === undefined || running.state === "unknown") {
    return { consumer, action: "keep", reasons: [{ code: "not-here", through: running?.through ?? "" }] };
  }
  if (running.state === "off") return { consumer, action: "keep", reasons: [{ code: "scaled-to-zero" }] };
  if (component.isOther === true) return decideOther(outcome, component, running);
  // This etcd reloads its certificate on every handshake, but reads its CA only at startup. A CA renewal therefore plans a restart,
  // which is refused.
  if (running.startability?.state === "reload-only" && heldAuthorities(outcome, component).length === 0)
    return { consumer, action: "keep", reasons: [{ code: "data-in-container" }] };
  const members = outcome.live.inventory.etcd?.members ?? 1;
  // A single-node plan cannot check whether the other members keep their quorum without this one.
  const isRolledOut = component.isInPod === true;
  if (!isGated && !isRolledOut && consumer === "etcd" && members > 1 && running.state === "running")
    return { consumer, action: "keep", reasons: [{ code: "several-members", members }] };
  const staleReasons = [
    ...heldAuthorities(outcome, component),
    ...olderThanAuthority(outcome, component, running),
    ...heldInMemory(outcome, component, running),
    ...tokenKeyReasons(outcome, consumer),
    ...servesOther(outcome, component),
    ...loopbackReasons(outcome, component, running),
  ];
  // A process with expired certificates is probed with a short timeout, so a timeout is listed only as its sole reason.
  const isHung = staleReasons.length === 0 && outcome.hung?.has(consumer) === true;
  const mayRecover = staleReasons.length === 0 && mayRecoverByReload(outcome, component, running);
  const reasons = [...(mayRecover ? [] : healthRestartReasons(running, isHung)), ...staleReasons];
  const restart = running.startability?.state === "can" ? running.startability : null;
  const notes = [
    ...(restart?.method === "in-place" ? [{ code: "in-place" } as const] : []),
    ...(restart?.stopsFirst ? [{ code: "stops-first" } as const] : []),
  ];
  if (reasons.length > 0) return { consumer, action: "bounce", reasons: [...reasons, ...notes] };
  if (outcome.forced?.has("kube-apiserver") && findConsumerKind(consumer)?.usesLeaderElection)
    return { consumer, action: "await", reasons: [{ code: "may-lose-lease" }] };
  const reload = findReloadSupport(component);
  if (!changesOf(outcome, component) || reload === null)
    return { consumer, action: "keep", reasons: [{ code: "nothing-changes" }] };
  return { consumer, action: "await", reasons: [reload] };
}

/**
 * Decides whether to restart a process that the profile does not list. The process may be stopped on purpose or fail for
 * unrelated reasons, and neither must block a run.
 */
function decideOther(
  outcome: PlannedNodeState,
  component: ProcessSlot,
  running: ProcessFacts,
): RestartDecision {
  const { consumer } = component;
  if (running.state !== "running") return { consumer, action: "keep", reasons: [{ code: "not-running" }] };
  const reasons = [...heldAuthorities(outcome, component), ...heldInMemory(outcome, component, running)];
  if (reasons.length > 0 && (component.isManual === true || running.startability?.state === "manual")) {
    const newer = reasons.find((reason) => reason.code === "started-before")?.slot;
    return {
      consumer,
      action: "keep",
      reasons: [{ code: "manual-restart", ...(newer !== undefined && { newer }) }],
    };
  }
  return reasons.length > 0
    ? { consumer, action: "bounce", reasons }
    : { consumer, action: "keep", reasons: [{ code: "nothing-changes" }] };
}

/**
 * Checks whether an API server with expired certificates may still be connected to etcd, in which case a reload is faster
 * than a restart. If the API server started before the certificates expired, one failed probe is ignored, because the
 * restart step probes again.
 */
function mayRecoverByReload(
  { facts, changed }: PlannedNodeState,
  component: ProcessSlot,
  running: ProcessFacts,
): boolean {
  const expiries = component.reads.flatMap((id) => {
    const certificate = facts.slots.get(id)?.certificate;
    const isReplaced = changed.has(id) && isSlotExpired(facts, id);
    return isReplaced && certificate?.state === "present" ? [certificate.value.leaf.notAfter] : [];
  });
  if (expiries.length === 0 || running.state !== "running" || !reloadsPromptly(component)) return false;
  const { healthFailure, startedAt } = running;
  return healthFailure === null || (startedAt !== null && startedAt < Math.min(...expiries));
}

function healthRestartReasons(
  { state, healthFailure }: ProcessFacts,
  isHung: boolean,
): readonly RestartReason[] {
  if (state === "exited" || state === "absent") return [{ code: "dead", state }];
  return healthFailure !== null && (healthFailure.state === "bad" || isHung)
    ? [{ code: "unwell", ailment: healthFailure.reason }]
    : [];
}

function changesOf(outcome: PlannedNodeState, component: ProcessSlot): boolean {
  return loaded(outcome, component).some((slot) => outcome.changed.has(slot));
}

/**
 * Returns the slots that a process loads. A kubelet ignores the certificate in kubelet.conf if its rotated one is valid and
 * unchanged, but it always uses the CA in that file.
 */
function loaded({ facts, changed }: PlannedNodeState, { consumer, reads }: ProcessSlot): readonly SlotId[] {
  const isTrustCorrected = reads.some((id) => {
    const slot = facts.slots.get(id);
    return changed.has(id) && slot !== undefined && trustToCorrect(facts, slot) !== null;
  });
  if (isTrustCorrected) return reads;
  return loadedSlots(consumer, reads, (rotated) => {
    const pair = facts.slots.get(rotated)?.certificate;
    return pair?.state === "present" && !isSlotExpired(facts, rotated) && !changed.has(rotated);
  });
}

/**
 * Returns restart reasons for certificates held in memory whose files this plan changes or that changed after the process
 * started.
 */
function heldInMemory(
  outcome: PlannedNodeState,
  component: ProcessSlot,
  running: ProcessFacts,
): readonly RestartReason[] {
  const { facts, changed } = outcome;
  const slots = loaded(outcome, component);
  const { promptReload, rotates } = findConsumerKind(component.consumer) ?? {};
  const reloads = findReloadSupport(component) !== null;
  if (slots.some((slot) => changed.has(slot))) {
    // Reloading is known to work only for the files that the profile lists.
    const isUnlisted = slots.some((slot) => changed.has(slot) && facts.slots.get(slot)?.slot.isAdopted);
    if (!reloads || isUnlisted) return [{ code: component.isInPod ? "mounts-secret" : "reads-once" }];
    const expired = promptReload && slots.find((slot) => isSlotExpired(facts, slot));
    const needsRestart = expired !== undefined && !mayRecoverByReload(outcome, component, running);
    return needsRestart ? [{ code: "holds-expired", slot: expired }] : [];
  }
  const { startedAt } = running;
  if (reloads || startedAt === null) return [];
  const newer = slots
    .filter((slot) => rotates !== true || isEmbedded(facts, slot))
    .find((slot) => (changedAt(facts, slot) ?? 0) > startedAt && !hasWrongIdentity(facts, slot));
  return newer === undefined ? [] : [{ code: "started-before", slot: newer, startedAt }];
}

/** A restart would replace the working credential in memory with such a file. */
function hasWrongIdentity(facts: Facts, id: SlotId): boolean {
  const slot = facts.slots.get(id);
  return (
    slot?.certificate.state === "present" &&
    subjectOfRole(facts, slot, slot.certificate.value.leaf) !== undefined
  );
}

function isEmbedded(facts: Facts, id: SlotId): boolean {
  return facts.slots.get(id)?.slot.holder.form === "kubeconfig";
}

/** Returns the latest modification time of a slot's files. The certificate's start date does not show when it was written. */
function changedAt(facts: Facts, id: SlotId): number | undefined {
  const times = facts.slots.get(id)?.objects.flatMap(({ mtimeMs }) => mtimeMs ?? []) ?? [];
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * Returns a restart reason if the process holds a renewed CA or a rotated key. etcd never reloads CAs, nor does the API server's
 * etcd client.
 */
function heldAuthorities(
  { facts, changed, forced }: PlannedNodeState,
  component: ProcessSlot,
): readonly RestartReason[] {
  const given = forced?.get(component.consumer);
  if (given) return [given];
  const renewed = [...facts.authorities.values()].filter(
    ({ slot, plannedIssue }) =>
      plannedIssue?.isRenewed === true && slot.node === component.node && changed.has(slot.id),
  );
  const loadedCas = renewed.filter((authority) => holdsAuthority(facts, component, authority));
  if (loadedCas.length === 0) return [];
  const notAfter = Math.min(...loadedCas.flatMap(({ signing }) => signing?.notAfter ?? []));
  return [{ code: "holds-authority", authorities: loadedCas.map(({ slot }) => slot.name), notAfter }];
}

/**
 * Returns a restart reason if etcd or the API server started before the current etcd CA was issued. They read it only once, so
 * they still hold the previous CA and lose their peers when that expires.
 */
function olderThanAuthority(
  { facts, live, changed }: PlannedNodeState,
  { consumer }: ProcessSlot,
  { startedAt }: ProcessFacts,
): readonly RestartReason[] {
  const slot = live.inventory.etcd?.authority;
  const signing = slot === undefined ? undefined : facts.authorities.get(slot)?.signing;
  const isReader = consumer === "etcd" || findConsumerKind(consumer)?.needs === "etcd";
  if (slot === undefined || changed.has(slot) || !isReader || startedAt === null) return [];
  return signing != null && signing.notBefore > startedAt
    ? [{ code: "started-before", slot, startedAt }]
    : [];
}

function servesOther(
  { facts, live, changed }: PlannedNodeState,
  component: ProcessSlot,
): readonly RestartReason[] {
  return component.endpoints.flatMap(({ id, slot }): readonly RestartReason[] => {
    const served = live.served.get(id);
    const stored = slot === null ? undefined : facts.slots.get(slot)?.certificate;
    if (slot === null || changed.has(slot) || served?.state !== "served" || stored?.state !== "present")
      return [];
    const { serialHex } = served;
    const isSame =
      serialHex === stored.value.leaf.serialHex && served.notAfter === stored.value.leaf.notAfter;
    return isSame ? [] : [{ code: "serves-other", endpoint: id, serialHex }];
  });
}
