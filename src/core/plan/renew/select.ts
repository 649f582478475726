// Decides for each certificate whether it is renewed, updated from its source certificate, or kept, and records the reason.
import { adoptUntraced } from "../../checks/certificates/adoption.ts";
import { findCorrections, listMissingUsages } from "../../checks/certificates/correction.ts";
import { hasMatchingKey, chainsToAnchor } from "../../checks/certificates/issuer-checks.ts";
import { isKubeletServer } from "../../checks/certificates/kubelet-serving.ts";
import {
  type Original,
  findUnreadableOriginal,
  findOriginalSlot,
  isSignedByClusterCa,
} from "../../checks/certificates/originals.ts";
import { isRotationOverdue, isRotatingAutomatically } from "../../checks/certificates/rotation.ts";
import {
  type CertificateFacts,
  type Facts,
  type SlotFacts,
  findSigningAuthority,
  isExternallyManaged,
} from "../../checks/facts.ts";
import { formatOwnerProcedure } from "../../checks/format-owner-procedure.ts";
import {
  isFreshShortLived,
  isRenewedOnlyByName,
  withPersonalUser,
} from "../../checks/kubeconfigs/user-credential.ts";
import { findMissingEndpoints } from "../../checks/nodes/endpoint-names.ts";
import { findOtherNode } from "../../checks/nodes/other-node.ts";
import { isWorkersOnly } from "../../checks/obstacle.ts";
import type { NodeName } from "../../model/address.ts";
import { AppError } from "../../model/errors.ts";
import { expiresWithin, isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import type { Decision, KeepReason, RenewReason } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { looksSelfSigned } from "../../pki/verify.ts";
import { isNamed, sansFor, namesOnNodes, isLimitedToNames } from "../common/named.ts";
import { trustReasons } from "../common/trust.ts";
import { decideMissing, isMissing, oldAuthorityPath, recreatedOriginal } from "../recreate/decide.ts";
import { describeCertificateDamage } from "./damage.ts";
import { withoutLinkedLeaves } from "./linked-leaves.ts";
import { extendToSharedSlots } from "./shared-leaves.ts";
import { slotStorageKey, skipUnsignable } from "./skip-unsignable.ts";
import { describeUnwritable, findTemplateDefect, findReissueObstacle } from "./template-obstacles.ts";
import { withoutUnprovenIdentities } from "./worker-identities.ts";

/**
 * Decides for each certificate whether to renew it, and returns the decisions in inventory order. Optional certificates that are
 * missing are omitted.
 * @throws AppError `name-unknown` if the request names an unknown certificate
 */
export function select(
  facts: Facts,
  request: RenewRequest,
  workers: readonly NodeName[] = [],
): readonly Decision[] {
  assertNamesKnown(facts, request);
  const slots = [...facts.slots.values()].filter(
    (slot) => !(slot.slot.optional && slot.certificate.state === "missing"),
  );
  const requestedOriginals = requestedThroughCopies(facts, request);
  const own = slots
    .filter((slot) => slot.slot.management !== "copy")
    .map((slot) => decide(facts, slot, { request, isAsked: requestedOriginals.has(slot.slot.id) }));
  const together = extendToSharedSlots(
    facts,
    withoutLinkedLeaves(facts, skipUnsignable(facts, own, request), request),
  );
  const first = mergeSharedFileRenewals(
    facts,
    withoutUnprovenIdentities(facts, together, { request, workers }),
  );
  const renewed = new Set(
    first.filter((decision) => decision.action === "renew").map((decision) => decision.slot),
  );
  const copies = slots
    .filter((slot) => slot.slot.management === "copy")
    .map((slot) => decideCopy(facts, slot, { renewed, request }));
  const byId = new Map(
    [...first, ...withoutLinkedLeaves(facts, copies, request, first)].map((decision) => [
      decision.slot,
      decision,
    ]),
  );
  return slots.flatMap((slot) => byId.get(slot.slot.id) ?? []);
}

function assertNamesKnown(facts: Facts, request: RenewRequest): void {
  const slots = [...facts.slots.values()].map(({ slot }) => slot);
  const authorities = [...facts.authorities.values()].map(({ slot }) => slot.name);
  const pairs = facts.keyPairs.map(({ slot }) => slot.name);
  const known = [...new Set([...slots.map((slot) => slot.name), ...authorities, ...pairs])];
  const named = [
    ...namesOnNodes(request),
    ...request.addSans.flatMap((san) => (san.slot === null ? [] : [san.slot])),
  ];
  const unknown = named.find((name) => !known.includes(name) && !slots.some((slot) => slot.id === name));
  if (unknown === undefined) return;
  const nodes = [...new Set(slots.map(({ id }) => id.slice(0, id.indexOf("/"))))];
  const [node = "", ...rest] = unknown.split("/");
  const isNodeUnknown = node !== "" && !nodes.includes(node) && known.includes(rest.join("/"));
  throw new AppError("name-unknown", {
    name: unknown,
    known,
    ...(isNodeUnknown && { node: { name: node, known: nodes } }),
  });
}

/**
 * Returns the source certificates that must be renewed because the operator named one of their copies, and the stored
 * source certificate cannot be used to update that copy.
 */
function requestedThroughCopies(facts: Facts, request: RenewRequest): ReadonlySet<string> {
  const named = [...facts.slots.values()].filter(
    ({ slot }) => slot.management === "copy" && isNamed(slot, request),
  );
  return new Set(
    named.flatMap((copy) => {
      const original = findOriginalSlot(facts, copy);
      return original && !canUpdateCopy(facts, copy, original) ? [original.slot.id] : [];
    }),
  );
}

/**
 * Ensures that certificates that are stored in the same files are issued only once, for example if etcd uses one file as
 * both its server and peer certificate. The first certificate is renewed. The others get the action `follow`, which means
 * that they are updated with the first.
 */
export function mergeSharedFileRenewals(facts: Facts, decisions: readonly Decision[]): readonly Decision[] {
  const place = (id: string): string => slotStorageKey(facts, id);
  const renewed = new Map<string, string>();
  for (const { slot, action } of decisions)
    if (action === "renew" && !renewed.has(place(slot))) renewed.set(place(slot), slot);
  return decisions.map((decision): Decision => {
    const original = renewed.get(place(decision.slot));
    if (original === undefined || original === decision.slot) return decision;
    const reason: RenewReason = { code: "follows", original, because: "same-key" };
    return { slot: decision.slot, action: "follow", reasons: [reason] };
  });
}

interface SlotSelection {
  readonly request: RenewRequest;
  /** True if the slot is selected because the operator named one of its copies. */
  readonly isAsked: boolean;
}

function decide(
  facts: Facts,
  slot: SlotFacts,
  { request, isAsked: isCopyRequested }: SlotSelection,
): Decision {
  const id = slot.slot.id;
  const keep = (reason: KeepReason): Decision => ({ slot: id, action: "keep", reasons: [reason] });
  if (slot.slot.management === "observe")
    return keep(whyUntraced(facts, slot, request) ?? whyObserved(facts, slot, request));
  const stored = slot.certificate;
  if (stored.state !== "present") {
    const missingDecision = decideMissing(facts, slot, {
      request,
      isAsked: isCopyRequested || isNamed(slot.slot, request) || sansFor(slot.slot, request).length > 0,
    });
    if (stored.state === "missing" || missingDecision.action === "renew") return missingDecision;
    return keep({ code: "unreadable", reason: describeCertificateDamage(stored) });
  }
  const never = findTemplateDefect(facts, slot, stored.value);
  if (never !== null) return keep({ code: "not-usable", reason: never });
  const reasons = reasonsFor(facts, slot, stored.value, request);
  const added = sansFor(slot.slot, request);
  const isRequested =
    isCopyRequested || isNamed(slot.slot, request) || (request.all && isSelectedByAll(facts, slot));
  const requestReasons: readonly RenewReason[] = [
    ...(isRequested ? [{ code: "requested" } as const] : []),
    ...(added.length > 0 ? [{ code: "san-added", sans: added.map((san) => san.value) } as const] : []),
  ];
  // If the operator named certificates, the others are not renewed. A named certificate still lists the reasons why it is due.
  const all =
    isLimitedToNames(request) && !isRequested && added.length === 0 ? [] : [...reasons, ...requestReasons];
  const authority = findSigningAuthority(facts, slot.slot);
  if (all.length > 0 && authority && isExternallyManaged(authority)) {
    return keep({ code: "externally-managed", authority: authority.slot.name });
  }
  const recreatable = all.length > 0 && !isRequested && authority && isMissing(authority);
  if (recreatable && facts.recreationSources?.recreatable.has(authority.slot.name) === true) {
    const found = oldAuthorityPath(facts, authority);
    return keep({ code: "authority-missing", authority: authority.slot.name, found, isThere: true });
  }
  const now = all.length > 0 ? findReissueObstacle(facts, slot, request) : null;
  if (now !== null) return keep({ code: "not-usable", reason: now });
  if (all.length > 0) return { slot: id, action: "renew", reasons: all };
  if (reasons.length > 0) return keep({ code: "not-selected" });
  const { notAfter } = stored.value.leaf;
  return keep(
    isRotatingAutomatically(slot, facts.at)
      ? { code: "kubelet-rotates", notAfter }
      : { code: "not-due", notAfter },
  );
}

/**
 * Returns the reason to skip a certificate that a cluster CA signed but that no known process uses. Returns null for other
 * certificates, and if the certificate is not due for renewal.
 */
function whyUntraced(facts: Facts, slot: SlotFacts, request: RenewRequest): KeepReason | null {
  if (!isRenewedOnlyByName(facts, slot) || slot.certificate.state !== "present") return null;
  const { notAfter } = slot.certificate.value.leaf;
  if (!expiresWithin({ notAfter }, facts.at, request.withinSeconds * 1000)) return null;
  if (isFreshShortLived(facts, slot)) return null;
  const reason = { code: "untraced", notAfter, ...withPersonalUser(facts, slot) } as const;
  if (isWorkersOnly(facts)) return { ...reason, needsControlPlane: true };
  // An expired or external CA is not an obstacle here. It is reported when the operator names the certificate, and this plan may
  // renew the CA.
  return adoptUntraced(facts, slot) === null ? null : reason;
}

/**
 * Returns the reason to keep a certificate that Perennial only monitors. If a process uses the certificate and it is due
 * for renewal, it is reported as skipped.
 */
function whyObserved(facts: Facts, { slot, certificate }: SlotFacts, request: RenewRequest): KeepReason {
  const leaf = certificate.state === "present" ? certificate.value.leaf : null;
  const isDue = leaf !== null && expiresWithin(leaf, facts.at, request.withinSeconds * 1000);
  if (slot.isRotatedByKubelet && leaf !== null) {
    const code = isRotationOverdue(leaf, facts.at) ? "kubelet-request-overdue" : "kubelet-rotates";
    return { code, notAfter: leaf.notAfter };
  }
  if (!isDue || (slot.optional && !isKubeletServer(slot))) return { code: "observed-only" };
  return {
    code: "renewed-elsewhere",
    notAfter: leaf.notAfter,
    way: formatOwnerProcedure(facts.inventory, slot.node),
  };
}

/** Checks whether `--all` selects a slot. A certificate that kubeadm does not manage is excluded if its CA key is unavailable. */
function isSelectedByAll(facts: Facts, { slot }: SlotFacts): boolean {
  if (slot.management !== "renew" && slot.isRotationOff !== true) return false;
  if (slot.isSelfSigned) return true;
  const authority = findSigningAuthority(facts, slot);
  return slot.isOutsideKubeadm !== true || (authority !== null && !isExternallyManaged(authority));
}

function reasonsFor(
  facts: Facts,
  slot: SlotFacts,
  stored: CertificateFacts,
  request: RenewRequest,
): readonly RenewReason[] {
  const { leaf } = stored;
  const hasExpired = isExpired(leaf, facts.at);
  // The kubelet rotates a symlinked certificate automatically while it is valid.
  const isExpiring =
    !hasExpired &&
    expiresWithin(leaf, facts.at, request.withinSeconds * 1000) &&
    !isRotatingAutomatically(slot, facts.at);
  const authority = findSigningAuthority(facts, slot.slot);
  const anchors =
    authority?.certificate.state === "present" ? authority.certificate.value.certificates : null;
  const others = stored.certificates.filter((certificate) => certificate !== leaf);
  const isForeign =
    authority !== null &&
    ((authority.plannedIssue !== undefined && authority.plannedIssue.isRenewed !== true) ||
      (anchors !== null && !chainsToAnchor(leaf, others, anchors)));
  return [
    ...(hasExpired ? [{ code: "expired", notAfter: leaf.notAfter } as const] : []),
    ...(isExpiring ? [{ code: "expiring", notAfter: leaf.notAfter } as const] : []),
    ...(slot.key.state === "present" && !hasMatchingKey(leaf, slot.key)
      ? [{ code: "key-does-not-match" } as const]
      : []),
    ...unusableKey(slot),
    ...(isForeign ? [{ code: "wrong-issuer", authority: authority.slot.name } as const] : []),
    ...trustReasons(facts, slot, request),
    ...refusedUsages(slot, leaf),
    ...copiedFromOtherNode(facts, slot, leaf),
    ...subjectOfCa(facts, slot, leaf),
    ...missingEndpoints(facts, slot, request),
    ...(isNotYetValid(leaf, facts.at) ? [{ code: "not-yet-valid", notBefore: leaf.notBefore } as const] : []),
  ];
}

function refusedUsages({ slot }: SlotFacts, leaf: Certificate): readonly RenewReason[] {
  const usages = slot.management === "observe" ? [] : listMissingUsages(leaf, slot.expected);
  return usages.length === 0 ? [] : [{ code: "usage-missing", usages }];
}

function copiedFromOtherNode(facts: Facts, { slot }: SlotFacts, leaf: Certificate): readonly RenewReason[] {
  const node = findOtherNode(facts, slot, leaf);
  return node === null ? [] : [{ code: "issued-for-other-node", node }];
}

/** Returns a reason to renew an API server's certificate that lacks the cluster's endpoint. A requested name has its own. */
function missingEndpoints(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly RenewReason[] {
  const requested = new Set(sansFor(slot.slot, request).map(({ value }) => value));
  const sans = findMissingEndpoints(facts, slot).confirmed.flatMap(({ value }) =>
    requested.has(value) ? [] : value,
  );
  return sans.length === 0 ? [] : [{ code: "san-added", sans }];
}

/** Returns a reason to renew a serving certificate that OpenSSL takes for self-signed, if a renewal gives it another subject. */
function subjectOfCa(facts: Facts, slot: SlotFacts, leaf: Certificate): readonly RenewReason[] {
  const isAffected = slot.slot.expected.usages.includes("serverAuth") && looksSelfSigned(leaf);
  return isAffected && findCorrections(facts, slot, leaf).correction?.subject !== undefined
    ? [{ code: "subject-equals-issuer" }]
    : [];
}

/** Returns a reason to renew if the key is missing or damaged. The kubelet manages its own keys. */
function unusableKey({ slot, key }: SlotFacts): readonly RenewReason[] {
  if (slot.management !== "renew") return [];
  const { state } = key;
  if (state === "missing") return [{ code: "key-not-usable", path: key.address.path, state }];
  if (state !== "broken" || key.fault === "encrypted" || key.fault === "not-a-key") return [];
  return [{ code: "key-not-usable", path: key.address.path, state: "damaged" }];
}

/**
 * Checks whether a copy should be updated from the stored original. The original must be valid and match its key, and the copy
 * must be no newer than it, or have a mismatched key or another issuer.
 */
function canUpdateCopy(facts: Facts, copy: SlotFacts, original: Original): boolean {
  if (copy.certificate.state !== "present") return false;
  const { leaf } = copy.certificate.value;
  const isMatching = copy.key.state !== "present" || hasMatchingKey(leaf, copy.key);
  const differs = Buffer.compare(original.leaf.der, leaf.der) !== 0;
  const isValid = !isExpired(original.leaf, facts.at) && !isNotYetValid(original.leaf, facts.at);
  const key = facts.slots.get(original.slot.id)?.key;
  const hasUsableKey = key !== undefined && hasMatchingKey(original.leaf, key);
  const isForeign =
    !isSignedByClusterCa(facts, copy, leaf) && isSignedByClusterCa(facts, copy, original.leaf);
  return (
    isValid &&
    hasUsableKey &&
    (!isMatching || isForeign || (differs && original.leaf.notAfter >= leaf.notAfter))
  );
}

/** The input for deciding whether to update a copy of a certificate: the renewal request, and the certificates that it renews. */
export interface CopyDecisionInput {
  readonly renewed: ReadonlySet<string>;
  readonly request: RenewRequest;
}

/** Decides whether a copy of a certificate is updated from the source certificate or left unchanged. */
export function decideCopy(facts: Facts, copy: SlotFacts, { renewed, request }: CopyDecisionInput): Decision {
  const id = copy.slot.id;
  const keep = (reason: KeepReason): Decision => ({ slot: id, action: "keep", reasons: [reason] });
  if (copy.certificate.state === "missing") return keep({ code: "no-certificate" });
  if (copy.certificate.state !== "present")
    return keep({ code: "unreadable", reason: copy.certificate.reason });
  const unwritable = describeUnwritable(copy);
  if (unwritable !== null) return keep({ code: "not-usable", reason: unwritable });
  const original = findOriginalSlot(facts, copy);
  if (!original) {
    const missing = recreatedOriginal(facts, copy)?.id;
    if (missing !== undefined && renewed.has(missing)) {
      const reason: RenewReason = { code: "follows", original: missing, because: "same-identity" };
      return { slot: id, action: "follow", reasons: [reason] };
    }
    const hidden = findUnreadableOriginal(facts, copy);
    return keep(
      hidden === null
        ? (whyUntraced(facts, copy, request) ?? { code: "other-identity" })
        : { code: "original-unreadable", original: hidden.slot.id },
    );
  }
  if (!renewed.has(original.slot.id)) {
    const { notAfter } = copy.certificate.value.leaf;
    const isStale =
      canUpdateCopy(facts, copy, original) ||
      (trustReasons(facts, copy, request).length > 0 && isSignedByClusterCa(facts, copy, original.leaf));
    if (!isStale && !expiresWithin({ notAfter }, facts.at, request.withinSeconds * 1000))
      return keep({ code: "not-due", notAfter });
    // A stale copy is kept if only other certificates were named.
    if (isLimitedToNames(request) && !isNamed(copy.slot, request)) return keep({ code: "not-selected" });
    if (!isStale) return keep({ code: "original-kept", original: original.slot.id });
  }
  const reason: RenewReason = { code: "follows", original: original.slot.id, because: original.because };
  return { slot: id, action: "follow", reasons: [reason] };
}
