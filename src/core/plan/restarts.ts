// Which processes are restarted and why: (Facts, LiveFacts, what is renewed) -> RestartDecision[]. Pure.
// The versions are those of facts/reload-and-order 2.1; a version that is not known counts as one that does not reload.
import { kindOf } from "../policy/consumers.ts";
import type { SlotId } from "../model/inventory.ts";
import type { ProcessFacts, ProcessSlot, RestartDecision, RestartReason } from "../model/live.ts";
import { type Facts, isSlotExpired } from "../policy/facts.ts";
import { holdsAuthority } from "../policy/holders.ts";
import { reloadOf, reloadsPromptly } from "../policy/reloads.ts";
import { loopbackReasons } from "./loopback.ts";
import { loadedSlots } from "./kubelet-pair.ts";
import { type Outcome } from "./still-expired.ts";
import { trustToCorrect } from "./trust.ts";
import { hasReason } from "../model/reason.ts";

/** One decision per process, in the order of restarts. `isGated`: a member of etcd is stopped only where the others can do without it. */
export function decideRestarts(outcome: Outcome, isGated = false): readonly RestartDecision[] {
  const { processes } = outcome.live.inventory;
  const decisions = processes.map((component) => decide(outcome, component, isGated));
  const isEtcdRestarted = decisions.some(
    ({ consumer, action }) => consumer === "etcd" && action === "bounce",
  );
  // Stopping an API server moves its clients to the other ones; with a single member there is nowhere to move to.
  const hasPeers = (outcome.live.inventory.etcd?.members ?? 1) > 1;
  return decisions.map((decision, index) => {
    const { consumer, action, reasons } = decision;
    const isSpared = action !== "bounce" && reasons.every(({ code }) => code !== "not-here");
    if (isSpared && isEtcdRestarted && hasPeers && dependsOnLocalEtcd(processes[index]))
      return { consumer, action: "bounce", reasons: [{ code: "etcd-restarts" }] };
    const sharer = processes.findIndex((one) => isSamePod(one, processes[index]));
    const first = decisions[sharer];
    if (sharer >= index || first?.action !== "bounce") return decision;
    return { ...decision, action: "await", reasons: [{ code: "shares-pod", with: first.consumer }] };
  });
}

/** True for an API server that can do nothing while its node's etcd restarts. */
export function dependsOnLocalEtcd(component: ProcessSlot | undefined): boolean {
  return component?.hasOneEtcdEndpoint === true && component.manifest !== null && component.isInPod !== true;
}

/** Two processes of one workload are started anew together. */
function isSamePod(one: ProcessSlot, other: ProcessSlot | undefined): boolean {
  return one.isInPod === true && one.manifest === other?.manifest;
}

function decide(outcome: Outcome, component: ProcessSlot, isGated: boolean): RestartDecision {
  const { consumer } = component;
  const running = outcome.live.processes.get(consumer);
  if (running === undefined || running.state === "unknown") {
    return { consumer, action: "keep", reasons: [{ code: "not-here", through: running?.through ?? "" }] };
  }
  if (running.state === "off") return { consumer, action: "keep", reasons: [{ code: "scaled-to-zero" }] };
  if (component.isOther === true) return decideOther(outcome, component, running);
  // It reads its own pair at every handshake, but a CA only at its start. That restart is planned, and then refused.
  if (running.startability?.state === "reload-only" && heldAuthorities(outcome, component).length === 0)
    return { consumer, action: "keep", reasons: [{ code: "data-in-container" }] };
  const members = outcome.live.inventory.etcd?.members ?? 1;
  // With one node known the other members are not asked whether they could do without this one.
  const isRolledOut = component.isInPod === true;
  if (!isGated && !isRolledOut && consumer === "etcd" && members > 1 && running.state === "running")
    return { consumer, action: "keep", reasons: [{ code: "several-members", members }] };
  const held = [
    ...heldAuthorities(outcome, component),
    ...olderThanAuthority(outcome, component, running),
    ...heldInMemory(outcome, component, running),
    ...servesOther(outcome, component),
    ...loopbackReasons(outcome, component, running),
  ];
  // A process whose certificates have ended is given only a moment to answer: that it was late says nothing of its health.
  const isOnlyLate = held.length > 0 && hasReason(running.ailment ?? "", "no answer in time");
  const mayRecover = held.length === 0 && mayRecoverByReload(outcome, component, running);
  const reasons = [...(isOnlyLate || mayRecover ? [] : bodily(running)), ...held];
  const isInPlace = running.startability?.state === "can" && running.startability.method === "in-place";
  if (reasons.length > 0)
    return { consumer, action: "bounce", reasons: isInPlace ? [...reasons, { code: "in-place" }] : reasons };
  const reload = reloadOf(component);
  if (!changesOf(outcome, component) || reload === null)
    return { consumer, action: "keep", reasons: [{ code: "nothing-changes" }] };
  return { consumer, action: "await", reasons: [reload] };
}

/** A process that the profile does not list may be stopped on purpose, or fail for other reasons. Neither must hold up a run. */
function decideOther(outcome: Outcome, component: ProcessSlot, running: ProcessFacts): RestartDecision {
  const { consumer } = component;
  if (running.state !== "running") return { consumer, action: "keep", reasons: [{ code: "not-running" }] };
  const reasons = [...heldAuthorities(outcome, component), ...heldInMemory(outcome, component, running)];
  return reasons.length > 0
    ? { consumer, action: "bounce", reasons }
    : { consumer, action: "keep", reasons: [{ code: "nothing-changes" }] };
}

/**
 * True for an API server with expired certificates that may still have its connections to etcd: a reload brings it back sooner than any
 * restart. If it started before they expired, one failed probe decides nothing, because its step checks it again.
 */
function mayRecoverByReload(
  { facts, changed }: Outcome,
  component: ProcessSlot,
  running: ProcessFacts,
): boolean {
  const expiries = component.reads.flatMap((id) => {
    const certificate = facts.slots.get(id)?.certificate;
    const isReplaced = changed.has(id) && isSlotExpired(facts, id);
    return isReplaced && certificate?.state === "present" ? [certificate.value.leaf.notAfter] : [];
  });
  if (expiries.length === 0 || running.state !== "running" || !reloadsPromptly(component)) return false;
  const { ailment, startedAt } = running;
  return ailment === null || (startedAt !== null && startedAt < Math.min(...expiries));
}

function bodily({ state, ailment }: ProcessFacts): readonly RestartReason[] {
  if (state === "exited" || state === "absent") return [{ code: "dead", state }];
  return ailment === null ? [] : [{ code: "unwell", ailment }];
}

function changesOf(outcome: Outcome, component: ProcessSlot): boolean {
  return loaded(outcome, component).some((slot) => outcome.changed.has(slot));
}

/** A rotated pair is relied on when it is valid and stays as it is; the CA in kubelet.conf is looked at all the same. */
function loaded({ facts, changed }: Outcome, { consumer, reads }: ProcessSlot): readonly SlotId[] {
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

/** What was loaded once stays in memory: changed by this plan, or by somebody since the process began. */
function heldInMemory(
  outcome: Outcome,
  component: ProcessSlot,
  running: ProcessFacts,
): readonly RestartReason[] {
  const { facts, changed } = outcome;
  const slots = loaded(outcome, component);
  const { promptReload, rotates } = kindOf(component.consumer) ?? {};
  const reloads = reloadOf(component) !== null;
  if (slots.some((slot) => changed.has(slot))) {
    // It is known only of the profile's files that a process reloads them.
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
    .find((slot) => (changedAt(facts, slot) ?? 0) > startedAt);
  return newer === undefined ? [] : [{ code: "started-before", slot: newer, startedAt }];
}

function isEmbedded(facts: Facts, id: SlotId): boolean {
  return facts.slots.get(id)?.slot.holder.form === "kubeconfig";
}

/** When the stored bytes became what they are: the file's time, whatever the certificate says of its beginning. */
function changedAt(facts: Facts, id: SlotId): number | undefined {
  const times = facts.slots.get(id)?.objects.flatMap(({ mtimeMs }) => mtimeMs ?? []) ?? [];
  return times.length === 0 ? undefined : Math.max(...times);
}

/** None of them is looked at again while a process runs (etcd), or not by every part of it (the API server's way to etcd). */
function heldAuthorities({ facts, changed }: Outcome, component: ProcessSlot): readonly RestartReason[] {
  const renewed = [...facts.authorities.values()].filter(
    ({ slot, toBeMade }) =>
      toBeMade?.isRenewed === true && slot.node === component.node && changed.has(slot.id),
  );
  const held = renewed.filter((authority) => holdsAuthority(facts, component, authority));
  if (held.length === 0) return [];
  const notAfter = Math.min(...held.flatMap(({ signing }) => signing?.notAfter ?? []));
  return [{ code: "holds-authority", authorities: held.map(({ slot }) => slot.name), notAfter }];
}

/**
 * etcd's CA is read once by its members and by the API server: who runs since before that certificate was made has the one before it in memory,
 * and loses its peers when that one ends.
 */
function olderThanAuthority(
  { facts, live, changed }: Outcome,
  { consumer }: ProcessSlot,
  { startedAt }: ProcessFacts,
): readonly RestartReason[] {
  const slot = live.inventory.etcd?.authority;
  const signing = slot === undefined ? undefined : facts.authorities.get(slot)?.signing;
  const isReader = consumer === "etcd" || kindOf(consumer)?.needs === "etcd";
  if (slot === undefined || changed.has(slot) || !isReader || startedAt === null) return [];
  return signing != null && signing.notBefore > startedAt
    ? [{ code: "started-before", slot, startedAt }]
    : [];
}

function servesOther({ facts, live, changed }: Outcome, component: ProcessSlot): readonly RestartReason[] {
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
