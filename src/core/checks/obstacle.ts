// Finds what prevents renewing a certificate by name, so that no advice suggests a renewal that would be refused.
import type { Obstacle } from "../model/checks/finding.ts";
import { findKubeletBootstrap } from "../model/cluster/installation.ts";
import { isExpired } from "../model/pki/validity.ts";
import { adoptUntraced } from "./certificates/adoption.ts";
import { hasMatchingKey } from "./certificates/issuer-checks.ts";
import { isKubeletServer } from "./certificates/kubelet-serving.ts";
import { findUnreadableOriginal, findOriginalSlot } from "./certificates/originals.ts";
import { isRenamed } from "./certificates/renamed-authority.ts";
import {
  type AuthorityFacts,
  type Facts,
  type SlotFacts,
  type Stored,
  findSigningAuthority,
  isExternallyManaged,
  workerFlag,
} from "./facts.ts";
import { isRenewedOnlyByName, withPersonalUser } from "./kubeconfigs/user-credential.ts";
import { chooseProcedures } from "./owner-procedures.ts";
import { addressOf } from "./readable-slot.ts";
import { isForbidden } from "./unreadable.ts";

/**
 * Returns the reason why `renew NAME` would not renew a certificate, or null if there is none. Defects in the
 * certificate's content are not considered.
 */
function obstacleOf(facts: Facts, slot: SlotFacts): Obstacle | null {
  const { management } = slot.slot;
  if (slot.slot.isRotatedByKubelet) return { code: "kubelet-requests" };
  if (isRenewableByName(facts, slot))
    return {
      code: "observed",
      untraced: slot.slot.id,
      ...withPersonalUser(facts, slot),
      ...(isWorkersOnly(facts) && { needsControlPlane: true }),
    };
  const adopted = hasOriginal(facts, slot) ? null : adoptUntraced(facts, slot);
  const ofSigner = adopted && obstacleOfOwn(facts, adopted);
  if (ofSigner?.code === "authority-not-usable") return ofSigner;
  if (management === "observe") {
    const { owner } = facts.inventory.nodes.find(({ node }) => node === slot.slot.node) ?? {};
    if (owner !== undefined)
      return { code: "owned", owner: { ...owner, ways: chooseProcedures(facts, slot, owner) } };
    const ofKubelet = unconfiguredKubeletObstacle(facts, slot);
    if (ofKubelet !== null) return ofKubelet;
    const { source, field } = slot.slot.origin;
    return {
      code: "observed",
      ...(source === undefined || field === undefined ? {} : { by: { source, field } }),
      ...(slot.slot.foundKey !== undefined && { keyless: addressOf(slot).path }),
      ...(needsControlPlane(facts, slot) ? { needsControlPlane: true } : {}),
    };
  }
  if (management !== "copy") return obstacleOfOwn(facts, slot);
  const original = findOriginalSlot(facts, slot);
  if (original === null) {
    const hidden = findUnreadableOriginal(facts, slot);
    return hidden === null
      ? { code: "no-original" }
      : { code: "original-unreadable", original: hidden.slot.name };
  }
  const own = facts.slots.get(original.slot.id);
  // A valid source certificate is simply copied, so nothing needs to be signed.
  if (!isExpired(original.leaf, facts.at) || own === undefined) return null;
  return obstacleOfOwn(facts, own);
}

/**
 * Checks whether `renew PATH` can renew a certificate that no process is known to use. If only workers were read, returns
 * true, because the command may succeed on a control-plane node.
 */
export function isRenewableByName(facts: Facts, slot: SlotFacts): boolean {
  if (!isRenewedOnlyByName(facts, slot) || hasOriginal(facts, slot)) return false;
  if (isWorkersOnly(facts)) return true;
  const adopted = adoptUntraced(facts, slot);
  return adopted !== null && obstacleOfOwn(facts, adopted) === null;
}

function hasOriginal(facts: Facts, slot: SlotFacts): boolean {
  return slot.slot.management === "copy" && findOriginalSlot(facts, slot) !== null;
}

export function isWorkersOnly({ inventory }: Facts): boolean {
  return inventory.nodes.every(({ isWorker }) => isWorker);
}

/**
 * Checks whether only a control-plane node can identify the signer. Workers know the main CA, which signs kubelet serving
 * certificates.
 */
function needsControlPlane(facts: Facts, { slot }: SlotFacts): boolean {
  return slot.isSignerUnknown === true && !isKubeletServer(slot) && isWorkersOnly(facts);
}

function obstacleOfOwn(facts: Facts, slot: SlotFacts): Obstacle | null {
  const authority = findSigningAuthority(facts, slot.slot);
  if (slot.slot.isSelfSigned) return isForbiddenFile(slot.key) ? { code: "not-read" } : keyObstacle(slot);
  if (authority === null) return { code: "no-authority" };
  const { name } = authority.slot;
  if (isExternallyManaged(authority)) {
    // A certificate from an expired CA is invalid, wherever it is signed.
    if (authority.signing !== null && isExpired(authority.signing, facts.at))
      return { code: "authority-not-usable", authority: name };
    // A CSR needs an existing certificate as its template.
    return slot.slot.management === "kubelet" && slot.certificate.state !== "present"
      ? missingKubeletObstacle(facts, slot, name)
      : { code: "authority-elsewhere", authority: name, ...workerFlag(facts, slot.slot.node) };
  }
  if ([authority.certificate, authority.key, slot.key].some(isForbiddenFile)) return { code: "not-read" };
  if (name === "front-proxy-ca" && authority.certificate.state === "missing")
    return { code: "authority-recreatable", authority: name };
  if (!canSign(facts, authority) || isRenamed(facts, authority))
    return { code: "authority-not-usable", authority: name };
  return keyObstacle(slot);
}

/** Returns how a kubelet without a certificate gets one, if the CA's key is not on its node. */
function missingKubeletObstacle({ inventory }: Facts, { slot }: SlotFacts, authority: string): Obstacle {
  const { installation } = inventory.nodes.find(({ node }) => node === slot.node) ?? {};
  const bootstrap = findKubeletBootstrap(installation);
  if (bootstrap !== null) return { code: "kubelet-bootstraps", ...bootstrap };
  const elsewhere = { code: "kubelet-elsewhere", authority, node: slot.node } as const;
  if (installation === undefined || installation.isKubeadm) return elsewhere;
  const { holder, namedBy } = slot;
  const stored = holder.form === "kubeconfig" ? holder.file : (namedBy?.file ?? holder.certificate);
  const { kubeconfig, unit } = installation.kubelet;
  return { ...elsewhere, withoutKubeadm: { path: kubeconfig ?? stored.path, unit } };
}

/**
 * Returns how a kubelet gets its missing files if they are only monitored. That is the case on an etcd host, which counts as a
 * Kubernetes node only if it has the kubelet's kubeconfig.
 */
function unconfiguredKubeletObstacle(facts: Facts, stored: SlotFacts): Obstacle | null {
  if (stored.certificate.state !== "missing") return null;
  const { node } = stored.slot;
  const { installation, processes = [] } = facts.inventory.nodes.find((one) => one.node === node) ?? {};
  if (installation?.isKubeadm !== true) return null;
  const missing = processes
    .flatMap(({ component, files }) => (component === "kubelet" ? files : []))
    .filter(({ path }) => {
      const found = facts.slots.get(`${node}${path}`);
      return found?.certificate.state === "missing" && found.objects.length === 0;
    });
  const kubeconfig = missing.find(({ path }) => path === installation.kubelet.kubeconfig);
  const ca = missing.find(({ role }) => role === "authority");
  if (kubeconfig === undefined || ![kubeconfig.path, ca?.path].includes(stored.certificate.address.path))
    return null;
  return ca === undefined ? missingKubeletObstacle(facts, stored, "ca") : { code: "node-not-joined", node };
}

function keyObstacle({ key }: SlotFacts): Obstacle | null {
  return key.state === "broken" && key.fault === "encrypted" ? { code: "key-encrypted" } : null;
}

function isForbiddenFile(stored: Stored<unknown>): boolean {
  return stored.state === "unreadable" && isForbidden(stored.reason);
}

/** Checks whether a CA can sign. An expired CA counts if the profile renews it when due, because the same run renews it first. */
function canSign(facts: Facts, { slot, signing, key }: AuthorityFacts): boolean {
  if (signing === null || !hasMatchingKey(signing, key)) return false;
  return slot.isRenewedWhenDue === true || !isExpired(signing, facts.at);
}

/**
 * Returns the `obstacle` field for a finding's parameters, which specifies why `renew NAME` would not renew the certificate.
 * Returns an empty object if nothing prevents the renewal.
 */
export function withObstacle(
  slot: SlotFacts,
  { facts }: { readonly facts: Facts },
): { readonly obstacle?: Obstacle } {
  const obstacle = obstacleOf(facts, slot);
  return obstacle === null ? {} : { obstacle };
}
