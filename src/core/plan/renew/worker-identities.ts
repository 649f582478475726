// Prevents a run from issuing a certificate to a worker for an identity that the worker does not already have. Pure. Root on a
// worker controls every file there. If a renewal copied any subject that it found, a self-signed `O=system:masters` certificate
// would be reissued by the cluster's CA.
import { findCorrections } from "../../checks/certificates/correction.ts";
import { hasMatchingKey, chainsToAnchor } from "../../checks/certificates/issuer-checks.ts";
import { type AuthorityFacts, findSigningAuthority, type Facts, type SlotFacts } from "../../checks/facts.ts";
import type { NodeName } from "../../model/address.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { encodeLeafSubject } from "../../pki/issue-from-scratch.ts";
import { commonName, formatName, organizations, parseName } from "../../pki/names.ts";
import { isNamed } from "../common/named.ts";
import { resolveMissingIdentity } from "../recreate/identity.ts";
import { namesToAdd } from "./corrections.ts";
import { locateRefusedSlot } from "./refusals.ts";

export interface WorkerScope {
  readonly request: RenewRequest;
  /** The workers in the cluster file. A node's own files cannot be trusted to state its role. */
  readonly workers: readonly NodeName[];
}

/**
 * Skips the renewal of worker certificates whose identity cannot be verified, so that one worker cannot block the recovery of the
 * other nodes. A certificate that the operator named stays selected, and causes the plan to be refused.
 */
export function withoutUnprovenIdentities(
  facts: Facts,
  decisions: readonly Decision[],
  scope: WorkerScope,
): readonly Decision[] {
  return decisions.map((decision): Decision => {
    const slot = facts.slots.get(decision.slot);
    if (slot === undefined || isNamed(slot.slot, scope.request)) return decision;
    const [refusal] = unprovenIdentities(facts, [decision], scope);
    return refusal === undefined
      ? decision
      : { slot: decision.slot, action: "keep", reasons: [{ code: "refused", refusal }] };
  });
}

/**
 * Returns a refusal for each worker certificate whose identity cannot be verified and that would be signed with a CA key
 * from another node. An identity is verified if it is that of the worker's own kubelet, or if the worker already holds a
 * certificate and key for it from that CA.
 */
export function unprovenIdentities(
  facts: Facts,
  decisions: readonly Decision[],
  { request, workers }: WorkerScope,
): readonly Refusal[] {
  return decisions.flatMap(({ slot: id, action }): readonly Refusal[] => {
    const slot = facts.slots.get(id);
    if (action !== "renew" || slot === undefined || !workers.includes(slot.slot.node)) return [];
    const signer = findSigningAuthority(facts, slot.slot);
    if (slot.slot.isSelfSigned || signer === null) return [];
    // While a CA is renewed, the worker's own copy of it stands for the signer, with the key of another node.
    const keyNode = signer.key.state === "present" ? signer.key.value.address.node : signer.slot.node;
    if (keyNode === slot.slot.node) return [];
    const isOwnCopy = signer.slot.node === slot.slot.node;
    return refuseUnproven(facts, slot, request, isOwnCopy ? findTrustedCopy(facts, signer, workers) : signer);
  });
}

/** Applies the same check to a certificate that an external CA would sign. Only the other nodes' copies of that CA are trusted. */
export function refuseUnprovenCsr(
  facts: Facts,
  slot: SlotFacts,
  { request, workers }: WorkerScope,
): readonly Refusal[] {
  if (!workers.includes(slot.slot.node)) return [];
  return refuseUnproven(
    facts,
    slot,
    request,
    findTrustedCopy(facts, findSigningAuthority(facts, slot.slot), workers),
  );
}

function findTrustedCopy(
  { authorities }: Facts,
  ca: AuthorityFacts | null,
  workers: readonly NodeName[],
): AuthorityFacts | undefined {
  return [...authorities.values()].find(
    ({ slot, certificate }) =>
      slot.name === ca?.slot.name && !workers.includes(slot.node) && certificate.state === "present",
  );
}

function refuseUnproven(
  facts: Facts,
  slot: SlotFacts,
  request: RenewRequest,
  trusted: AuthorityFacts | undefined,
): readonly Refusal[] {
  const next = nextIdentity(facts, slot, request);
  if (next === null) return [];
  const isOwn =
    findSigningAuthority(facts, slot.slot)?.slot.name === "ca" && isOwnKubelet(next, slot.slot.node);
  const isSigned = next.isUnchanged && trusted !== undefined && isSignedByAuthority(slot, trusted);
  // Certificates are public, so one proves an identity only with its key, or if it was issued to this node's kubelet.
  if (isOwn ? isSigned || !next.hasNames : isSigned && hasKey(slot)) return [];
  return [
    {
      code: "identity-unproven",
      ...locateRefusedSlot(slot.slot),
      subject: formatName(parseName(next.subjectDer)),
    },
  ];
}

interface NextIdentity {
  readonly subjectDer: Uint8Array;
  readonly hasNames: boolean;
  /** True if the subject and the names are those of the stored certificate, apart from names that the operator adds. */
  readonly isUnchanged: boolean;
}

/** Returns the identity of the certificate that the plan would issue, or null if it cannot issue one. */
function nextIdentity(facts: Facts, slot: SlotFacts, request: RenewRequest): NextIdentity | null {
  if (slot.certificate.state !== "present") {
    const result = resolveMissingIdentity(facts, slot);
    if (result.state !== "known") return null;
    const { subjectDer, names } = result.identity;
    return { subjectDer, hasNames: names.length > 0, isUnchanged: false };
  }
  const { leaf } = slot.certificate.value;
  const subject = findCorrections(facts, slot, leaf).correction?.subject;
  const added = namesToAdd(facts, slot, { ...request, addSans: [] });
  // A certificate that all nodes share has the names of all of them.
  const gainsNames = added.length > 0 && slot.slot.sharing !== "shared";
  return {
    subjectDer: subject === undefined ? leaf.subjectDer : encodeLeafSubject(subject),
    hasNames: added.length > 0 || subjectAltNames(leaf).length > 0,
    isUnchanged: (subject === undefined || subject.unit !== undefined) && !gainsNames,
  };
}

/** Uses the signer's CA file, because the worker could add certificates to its own copy. */
function isSignedByAuthority({ certificate }: SlotFacts, signer: AuthorityFacts): boolean {
  if (certificate.state !== "present" || signer.certificate.state !== "present") return false;
  const { leaf, certificates } = certificate.value;
  const chain = certificates.filter((one) => one !== leaf);
  return chainsToAnchor(leaf, chain, signer.certificate.value.certificates);
}

function hasKey({ certificate, key }: SlotFacts): boolean {
  return certificate.state === "present" && hasMatchingKey(certificate.value.leaf, key);
}

function isOwnKubelet({ subjectDer }: NextIdentity, node: NodeName): boolean {
  const subject = parseName(subjectDer);
  const [group, ...others] = organizations(subject);
  return commonName(subject) === `system:node:${node}` && group === "system:nodes" && others.length === 0;
}
