// Builds the decisions, refusals and steps of a plan that installs certificates signed by an external CA.
import { findSigningAuthority, type Facts, type ObjectFacts, type SlotFacts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type {
  SignedCertificateRef,
  RemovePendingKeyStep,
  InstallStep,
  Template,
} from "../../model/plan/certificate-step.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { formatKeySpec, readKeySpec } from "../../pki/keys.ts";
import { withCorrection } from "../renew/corrections.ts";
import { keyRefusals, linkRefusals, locateRefusedSlot, sharedKeyRefusals } from "../renew/refusals.ts";
import { decideCopy, mergeSharedFileRenewals } from "../renew/select.ts";
import { subjectText } from "./identity-difference.ts";
import type { SignedCertificate, SignedInstall, SignedMatchResult } from "./match-signed-certificates.ts";

/**
 * Selects the certificates for which an external CA has returned a replacement, and the copies of those certificates. All
 * other certificates are left unchanged.
 */
export function selectSigned(
  facts: Facts,
  request: RenewRequest,
  { installs }: SignedMatchResult,
): readonly Decision[] {
  const slots = [...facts.slots.values()].filter(
    ({ slot, certificate }) => !(slot.optional && certificate.state === "missing"),
  );
  const own = slots.filter(({ slot }) => slot.management !== "copy");
  const first = mergeSharedFileRenewals(
    facts,
    own.map(({ slot }) => decide(slot.id, installs.get(slot.id))),
  );
  const renewed = new Set(first.flatMap(({ slot, action }) => (action === "renew" ? [slot] : [])));
  const copies = slots
    .filter(({ slot }) => slot.management === "copy")
    .map((copy) => keepUnlessOriginalRenewed(renewed, decideCopy(facts, copy, { renewed, request })));
  const byId = new Map([...first, ...copies].map((decision) => [decision.slot, decision]));
  return slots.flatMap(({ slot }) => byId.get(slot.id) ?? []);
}

function decide(slot: SlotId, install: SignedInstall | undefined): Decision {
  if (!install) return { slot, action: "keep", reasons: [{ code: "not-selected" }] };
  const { file, certificate } = install.signed;
  const { notAfter } = certificate;
  return { slot, action: "renew", reasons: [{ code: "signed", answer: file.address.path, notAfter }] };
}

/** Keeps a stale copy unchanged unless this plan replaces its original. */
function keepUnlessOriginalRenewed(renewed: ReadonlySet<SlotId>, decision: Decision): Decision {
  if (decision.action !== "follow") return decision;
  const isBehind = decision.reasons.some(
    (reason) => reason.code === "follows" && renewed.has(reason.original),
  );
  return isBehind ? decision : { slot: decision.slot, action: "keep", reasons: [{ code: "not-selected" }] };
}

/**
 * Returns the reasons to refuse the installation of certificates from an external CA, including problems with the files
 * that would be replaced.
 */
export function signedRefusals(
  facts: Facts,
  {
    decisions,
    request,
    pairing,
  }: {
    readonly decisions: readonly Decision[];
    readonly request: RenewRequest;
    readonly pairing: SignedMatchResult;
  },
): readonly Refusal[] {
  const written = decisions.flatMap(({ slot, action }) => {
    const found = facts.slots.get(slot);
    return found && action !== "keep" ? [{ found, action }] : [];
  });
  return [
    ...pairing.refusals,
    ...written.flatMap(({ found, action }) => [
      ...linkRefusals(found, request),
      ...(action === "renew" ? targetRefusals(facts, found, request) : []),
    ]),
  ];
}

/** Returns the refusals about a target slot, which must have a readable certificate and a usable key location. */
function targetRefusals(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const { certificate } = slot;
  if (certificate.state === "missing")
    return [
      { code: "missing-not-requested", ...locateRefusedSlot(slot.slot), path: certificate.address.path },
    ];
  if (certificate.state !== "present")
    return [{ code: "certificate-not-usable", ...locateRefusedSlot(slot.slot), reason: certificate.reason }];
  return [...keyRefusals(slot, request), ...sharedKeyRefusals(facts, slot, request)];
}

export function installStep(facts: Facts, install: SignedInstall, template: Template): InstallStep {
  const { slot, signed: answer, chain, anchor, pending } = install;
  const authority = findSigningAuthority(facts, slot.slot);
  if (slot.certificate.state !== "present" || !authority)
    throw new TypeError(`${slot.slot.id} was planned without a certificate or an authority`);
  const { leaf } = slot.certificate.value;
  const { certificate } = answer;
  const algorithm = formatKeySpec(readKeySpec(certificate.spkiDer));
  return {
    kind: "install",
    id: `${slot.slot.node}/install/${slot.slot.name}`,
    slot: slot.slot.id,
    name: slot.slot.name,
    subject: subjectText(certificate),
    authority: authority.slot.name,
    authorityCertificate: formatAddress(authority.slot.certificate),
    authoritySerialHex: anchor.serialHex,
    authoritySha256: sha256Hex(anchor.der),
    template,
    old: { serialHex: leaf.serialHex, notBefore: leaf.notBefore, notAfter: leaf.notAfter },
    key: pending
      ? { mode: "pending", file: formatAddress(pending.key.address), algorithm }
      : { mode: "keep", algorithm },
    answer: locateSignedCertificate(answer),
    chain: chain.map(locateSignedCertificate),
    serialHex: certificate.serialHex,
    notBefore: certificate.notBefore,
    notAfter: certificate.notAfter,
    ...withCorrection(facts, slot),
  };
}

function locateSignedCertificate({ file, index, certificate }: SignedCertificate): SignedCertificateRef {
  return { file: formatAddress(file.address), index, sha256: sha256Hex(certificate.der) };
}

/**
 * Returns the steps that delete the private keys of CSRs from the state directory, after the signed certificates have been
 * installed and verified.
 */
export function buildForgetSteps(installs: readonly SignedInstall[]): readonly RemovePendingKeyStep[] {
  return installs.flatMap(({ slot: { slot }, pending }): readonly RemovePendingKeyStep[] => {
    if (pending === null) return [];
    const file = formatAddress(pending.key.address);
    return [{ kind: "forget", id: `${slot.node}/forget/${slot.name}`, slot: slot.id, name: slot.name, file }];
  });
}

/**
 * Returns the files that a plan reads to install certificates from an external CA: the signed certificates, and the
 * private keys of their CSRs.
 */
export function sourceObjects(installs: readonly SignedInstall[]): readonly ObjectFacts[] {
  return installs.flatMap(({ signed: answer, chain, pending }) => [
    answer.file,
    ...chain.map(({ file }) => file),
    ...(pending ? [pending.key] : []),
  ]);
}
