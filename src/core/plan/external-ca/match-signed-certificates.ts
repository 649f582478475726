// Matches certificates signed by an external CA to the pending CSRs by public key, regardless of file names, and validates them.
import { adoptNamed } from "../../checks/certificates/adoption.ts";
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import { type Facts, type ObjectFacts, type SlotFacts, findSigningAuthority } from "../../checks/facts.ts";
import { type NodeName, formatAddress } from "../../model/address.ts";
import { type AppError, isAppError, attempt } from "../../model/errors.ts";
import { type SlotId, isIssued } from "../../model/pki/inventory.ts";
import type { PendingRequest } from "../../model/pki/pending.ts";
import { isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { SlotsAt } from "../../model/plan/refusal-fields.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";
import type { CertificationRequest } from "../../pki/csr.ts";
import { basicConstraints } from "../../pki/extensions.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { verifyChain, type ChainResult } from "../../pki/verify.ts";
import { toUnreadRefusal } from "../common/unread-files.ts";
import { withCorrection } from "../renew/corrections.ts";
import {
  subjectText,
  type CertificateIdentity,
  compareIdentity,
  compareWithOldIdentity,
  type IdentityDifference,
} from "./identity-difference.ts";

/** A file returned by an external CA. */
export interface SignedCertificateFile {
  readonly facts: ObjectFacts;
  /** The certificates in the file, as returned by `parseSignedFile`. */
  readonly certificates: readonly (Certificate | null)[];
}

/** A pending CSR and its private key, as stored in the state directory. */
export interface PendingFacts {
  readonly record: PendingRequest;
  readonly request: CertificationRequest;
  readonly key: ObjectFacts;
}

/** The files returned by an external CA, and the pending CSRs to match them with. */
export interface SignedInput {
  readonly files: readonly SignedCertificateFile[];
  /** The files that could not be read. They are reported and otherwise ignored. */
  readonly unreadable: readonly { readonly address: string; readonly reason: Reason }[];
  readonly pending: readonly PendingFacts[];
  /** The CSRs of other nodes that are stored in the same state directory. */
  readonly elsewhere: readonly { readonly node: NodeName; readonly spkiSha256: string }[];
}

/** A certificate returned by an external CA, with its file and its index in that file. */
export interface SignedCertificate {
  readonly certificate: Certificate;
  readonly file: ObjectFacts;
  readonly index: number;
}

/** A signed certificate that passed validation, with everything needed to install it. */
export interface SignedInstall {
  readonly slot: SlotFacts;
  readonly signed: SignedCertificate;
  /** The intermediate certificates, starting with the leaf's issuer. The trusted CA is not included. */
  readonly chain: readonly SignedCertificate[];
  readonly anchor: Certificate;
  /** The CSR and its new key, or null if the existing key is kept. */
  readonly pending: PendingFacts | null;
}

/** The result of matching certificates from an external CA to the locations where they will be installed. */
export interface SignedMatchResult {
  readonly installs: ReadonlyMap<SlotId, SignedInstall>;
  readonly refusals: readonly Refusal[];
  readonly notices: readonly Notice[];
}

/** A public key for which a signed certificate is expected, with the certificate's location and the requested identity. */
interface AwaitedKey {
  readonly slot: SlotFacts;
  readonly spkiDer: Uint8Array;
  readonly asked: CertificateIdentity;
  readonly pending: PendingFacts | null;
}

/**
 * Matches certificates from an external CA to the locations where they will be installed. Each leaf certificate is accepted for
 * installation, refused or reported in a notice.
 */
export function matchSignedCertificates(
  facts: Facts,
  signedInput: SignedInput,
  { keepKey }: { readonly keepKey: boolean },
): SignedMatchResult {
  const all = distinct(signedInput.files);
  const waiting = listAwaitedKeys(facts, signedInput, keepKey);
  const isFor = (signed: SignedCertificate, { spkiDer, slot }: AwaitedKey): boolean =>
    isSamePublicKey(signed.certificate.spkiDer, spkiDer) && !isInPlace(slot, signed.certificate);
  const unmatchedCertificates = all.filter((signed) => !waiting.some((each) => isFor(signed, each)));
  const validated = waiting.map((each) =>
    validateSlotMatches(facts, each, {
      mine: all.filter((signed) => isFor(signed, each)),
      unmatched: unmatchedCertificates,
    }),
  );
  const installs = validated.flatMap(({ install }) => (install ? [install] : []));
  const refusals = [
    ...validated.flatMap((each) => each.refusals),
    ...unmatchedCertificates.flatMap((signed) => refuseOtherNodesCertificate(signed, signedInput)),
  ];
  const stillPending = validated.filter(({ found }) => !found);
  const hasMatch = stillPending.length < validated.length;
  const notices = noticesOf({
    facts,
    answers: signedInput,
    unmatched: unmatchedCertificates,
    unanswered: stillPending,
    isAnswered: hasMatch,
  });
  return {
    installs: new Map(installs.map((install) => [install.slot.slot.id, install])),
    refusals: installs.length === 0 && refusals.length === 0 ? refuseUnmatched(notices) : refusals,
    notices,
  };
}

/** Returns each certificate once, even if several files hold it. */
function distinct(files: readonly SignedCertificateFile[]): readonly SignedCertificate[] {
  const byHash = new Map<string, SignedCertificate>();
  for (const { facts, certificates } of files) {
    for (const [index, certificate] of certificates.entries()) {
      if (certificate === null) continue;
      const hash = sha256Hex(certificate.der);
      if (!byHash.has(hash)) byHash.set(hash, { certificate, file: facts, index });
    }
  }
  return [...byHash.values()];
}

function listAwaitedKeys(facts: Facts, { pending }: SignedInput, keepKey: boolean): readonly AwaitedKey[] {
  const requested = pending.flatMap((each): readonly AwaitedKey[] => {
    const slot = facts.slots.get(each.record.slot);
    return slot ? [{ slot, spkiDer: each.request.spkiDer, asked: each.request, pending: each }] : [];
  });
  if (!keepKey) return requested;
  const kept = [...facts.slots.values()].flatMap((slot): readonly AwaitedKey[] => {
    const { certificate, key } = slot;
    const isRenewable = isIssued(slot.slot);
    if (!isRenewable || certificate.state !== "present" || key.state !== "present") return [];
    return [{ slot, spkiDer: key.value.spkiDer, asked: certificate.value.leaf, pending: null }];
  });
  return kept;
}

function isInPlace({ certificate }: SlotFacts, signed: Certificate): boolean {
  return (
    certificate.state === "present" &&
    certificate.value.certificates.some(({ der }) => Buffer.compare(der, signed.der) === 0)
  );
}

interface SlotMatch {
  readonly waiting: AwaitedKey;
  readonly found: boolean;
  readonly install: SignedInstall | null;
  readonly refusals: readonly Refusal[];
}

function validateSlotMatches(
  facts: Facts,
  waiting: AwaitedKey,
  {
    mine,
    unmatched: strangers,
  }: { readonly mine: readonly SignedCertificate[]; readonly unmatched: readonly SignedCertificate[] },
): SlotMatch {
  const [signed, second] = mine;
  if (!signed) return { waiting, found: false, install: null, refusals: [] };
  const { slot, asked, pending } = waiting;
  if (second) {
    const other = { path: second.file.address.path, serialHex: second.certificate.serialHex };
    const differ: Refusal = { code: "answers-differ", ...locateSignedFile(slot, signed), other };
    return { waiting, found: true, install: null, refusals: [differ] };
  }
  const verdict = validateSignedCertificate(facts, { slot, asked, signed, intermediates: strangers });
  if ("refusals" in verdict) return { waiting, found: true, install: null, refusals: verdict.refusals };
  const { chain, anchor } = verdict;
  return { waiting, found: true, install: { slot, signed, chain, anchor, pending }, refusals: [] };
}

/** Refuses a certificate that another node requested. It must be installed there, because private keys are never transferred. */
function refuseOtherNodesCertificate(
  { certificate, file }: SignedCertificate,
  { elsewhere }: SignedInput,
): readonly Refusal[] {
  const hash = sha256Hex(certificate.spkiDer);
  const other = elsewhere.find(({ spkiSha256 }) => spkiSha256 === hash);
  if (!other) return [];
  return [
    {
      code: "other-node",
      subjects: [subjectText(certificate)],
      address: formatAddress(file.address),
      node: other.node,
    },
  ];
}

interface MatchNoticeInput {
  readonly facts: Facts;
  readonly answers: SignedInput;
  readonly unmatched: readonly SignedCertificate[];
  readonly unanswered: readonly SlotMatch[];
  readonly isAnswered: boolean;
}

function noticesOf({
  facts,
  answers,
  unmatched: strangers,
  unanswered,
  isAnswered,
}: MatchNoticeInput): readonly Notice[] {
  const awaited = unanswered.filter(({ waiting }) => waiting.pending !== null);
  const others = strangers.filter(({ certificate }) => !isCa(certificate));
  // With several nodes, a certificate name alone is ambiguous.
  const isAlone = facts.inventory.nodes.length < 2;
  const isNone = !isAnswered && others.length === 0 && answers.unreadable.length === 0;
  return [
    ...(isNone ? [{ code: "answer-none" } as const] : []),
    ...others.flatMap((signed) => unmatched(facts, signed)),
    ...answers.unreadable.map((each) => ({ code: "answer-unreadable", ...each }) as const),
    ...(awaited.length === 0
      ? []
      : [
          {
            code: "answer-awaited",
            names: awaited.map(({ waiting: { slot } }) => (isAlone ? slot.slot.name : slot.slot.id)),
          } as const,
        ]),
  ];
}

/** Checks for a CA certificate. External CAs return these with the signed certificates, so they are not reported as unmatched. */
function isCa(certificate: Certificate): boolean {
  return basicConstraints(certificate)?.isCa === true;
}

function unmatched(facts: Facts, { certificate, file }: SignedCertificate): readonly Notice[] {
  const slots = [...facts.slots.values()];
  const isPresentKey = slots.some(
    ({ key }) => key.state === "present" && isSamePublicKey(key.value.spkiDer, certificate.spkiDer),
  );
  const because = slots.some((slot) => isInPlace(slot, certificate))
    ? "in-place"
    : isPresentKey
      ? "present-key"
      : "no-request";
  const { serialHex } = certificate;
  const address = formatAddress(file.address);
  return [{ code: "answer-unmatched", address, subject: subjectText(certificate), serialHex, because }];
}

/** Turns unmatched certificates into refusals, so that a plan with nothing to install does not look successful. */
function refuseUnmatched(notices: readonly Notice[]): readonly Refusal[] {
  return notices.flatMap((notice): readonly Refusal[] => {
    if (notice.code !== "answer-unmatched" || notice.because === "in-place") return [];
    const { subject, address, because } = notice;
    return [
      { code: "answer-unmatched", subjects: [subject], address, isForCurrentKey: because === "present-key" },
    ];
  });
}

export interface SignedCandidate {
  readonly slot: SlotFacts;
  /** The CSR, or the existing certificate if its key is kept. */
  readonly asked: CertificateIdentity;
  readonly signed: SignedCertificate;
  /** The other returned certificates, which are searched for intermediates. */
  readonly intermediates: readonly SignedCertificate[];
}

export type SignedValidation =
  | { readonly refusals: readonly Refusal[] }
  | { readonly chain: readonly SignedCertificate[]; readonly anchor: Certificate };

/** Validates a signed certificate. Returns its chain to the stored CA, or all reasons to refuse it. */
function validateSignedCertificate(facts: Facts, candidate: SignedCandidate): SignedValidation {
  const { slot, asked, signed: answer, intermediates } = candidate;
  const { certificate } = answer;
  const own: readonly Refusal[] = [
    ...timeRefusals(facts, slot, answer),
    ...(basicConstraints(certificate)?.isCa === true
      ? [
          {
            code: "answer-is-authority" as const,
            ...locateSignedFile(slot, answer),
            serialHex: certificate.serialHex,
          },
        ]
      : []),
    ...identityRefusals(slot, findMissingIdentity(facts, slot, { asked, found: certificate }), answer),
  ];
  const result = chainOf(facts, candidate);
  const refusals = [...own, ...chainRefusals(facts, slot, answer, result)];
  if (refusals.length > 0 || !result.ok) return { refusals };
  const anchor = result.path.at(-1) ?? certificate;
  const chain = result.path
    .slice(1, -1)
    .flatMap((link) => intermediates.find((other) => other.certificate === link) ?? []);
  return { chain, anchor };
}

function locateSignedFile({ slot }: SlotFacts, { file }: SignedCertificate): SlotsAt {
  return { slots: [slot.id], address: formatAddress(file.address) };
}

function timeRefusals({ at }: Facts, slot: SlotFacts, signed: SignedCertificate): readonly Refusal[] {
  const { notBefore, notAfter } = signed.certificate;
  const refuse = (code: "answer-expired" | "answer-not-yet-valid", time: number): readonly Refusal[] => [
    { code, ...locateSignedFile(slot, signed), at: time },
  ];
  if (isExpired(signed.certificate, at)) return refuse("answer-expired", notAfter);
  return isNotYetValid(signed.certificate, at) ? refuse("answer-not-yet-valid", notBefore) : [];
}

function identityRefusals(
  slot: SlotFacts,
  lost: IdentityDifference | AppError,
  signed: SignedCertificate,
): readonly Refusal[] {
  if (isAppError(lost))
    return [{ code: "subject-differs", ...locateSignedFile(slot, signed), expected: lost.code }];
  const listed = (
    code: "san-lost" | "eku-lost" | "ku-lost",
    missing: readonly string[],
  ): readonly Refusal[] =>
    missing.length === 0 ? [] : [{ code, ...locateSignedFile(slot, signed), missing }];
  return [
    ...subjectRefusals(slot, signed, lost),
    ...listed("san-lost", lost.sans),
    ...listed("eku-lost", lost.usages),
    ...listed("ku-lost", lost.keyUsages),
  ];
}

/**
 * Returns what the signed certificate lacks compared with both the CSR and the stored certificate, which may have changed since.
 */
function findMissingIdentity(
  facts: Facts,
  slot: SlotFacts,
  { asked, found }: { readonly asked: CertificateIdentity; readonly found: Certificate },
): IdentityDifference | AppError {
  return attempt(() => {
    if (slot.certificate.state !== "present") return compareIdentity(asked, found);
    const { leaf } = slot.certificate.value;
    const fromDisk = compareWithOldIdentity(leaf, withCorrection(facts, slot).correction, found);
    // If the key is kept, the stored certificate is the only record of the requested identity.
    const fromRequest = asked === leaf ? fromDisk : compareIdentity(asked, found);
    const union = (one: readonly string[], other: readonly string[]): readonly string[] => [
      ...new Set([...one, ...other]),
    ];
    return {
      subject: fromRequest.subject ?? fromDisk.subject,
      sans: union(fromRequest.sans, fromDisk.sans),
      usages: union(fromRequest.usages, fromDisk.usages),
      keyUsages: union(fromRequest.keyUsages, fromDisk.keyUsages),
    };
  });
}

function subjectRefusals(
  slot: SlotFacts,
  signed: SignedCertificate,
  { subject }: IdentityDifference,
): readonly Refusal[] {
  if (subject === null) return [];
  const name = commonName(parseName(signed.certificate.subjectDer)) ?? "";
  const isOther = slot.slot.sharing === "per-node" && isOtherNode(slot, name);
  return isOther
    ? [
        {
          code: "other-node",
          subjects: [slot.slot.id],
          address: formatAddress(signed.file.address),
          node: name,
        },
      ]
    : [{ code: "subject-differs", ...locateSignedFile(slot, signed), expected: subject.asked }];
}

/**
 * Checks whether a common name belongs to another node. etcd members use the node name, kubelets `system:node:` plus the name.
 */
function isOtherNode({ slot }: SlotFacts, found: string): boolean {
  const prefixes = ["", "system:node:"];
  const own = prefixes.find((prefix) => slot.expected.commonNames?.includes(`${prefix}${slot.node}`));
  return own !== undefined && found !== "" && found.startsWith(own) && found !== `${own}${slot.node}`;
}

function chainOf(facts: Facts, { slot, signed: answer, intermediates }: SignedCandidate): ChainResult {
  const authority = findSigningAuthority(facts, slot.slot);
  const anchors = authority?.certificate.state === "present" ? authority.certificate.value.certificates : [];
  return verifyChain({
    leaf: answer.certificate,
    intermediates: intermediates.map(({ certificate }) => certificate),
    anchors,
    atMs: facts.at,
  });
}

function chainRefusals(
  facts: Facts,
  slot: SlotFacts,
  signed: SignedCertificate,
  result: ChainResult,
): readonly Refusal[] {
  // `timeRefusals` already reports the certificate's own dates.
  if (result.ok || result.at === signed.certificate) {
    return result.ok || result.reason !== "unhandled-critical-extension"
      ? []
      : [{ code: "answer-not-signed", ...locateSignedFile(slot, signed), reason: makeReason(result.reason) }];
  }
  const authority = findSigningAuthority(facts, slot.slot);
  if (authority?.certificate.state === "unreadable") return [toUnreadRefusal(authority.certificate)];
  const name = authority === null ? "" : authority.slot.certificate.path;
  return [
    {
      code: "answer-not-signed",
      ...locateSignedFile(slot, signed),
      reason: makeReason("with-subject", { subject: name, cause: makeReason(result.reason) }),
    },
  ];
}

/** Marks the certificates that `csr generate` was given by name as renewable. A pending key, or a new certificate for the current key, shows that. */
export function adoptRequested(facts: Facts, { files, pending }: SignedInput): Facts {
  const signed = distinct(files).map(({ certificate }) => certificate);
  const withKeptKey = [...facts.slots.values()].filter(({ key }) =>
    signed.some((one) => hasMatchingKey(one, key)),
  );
  return adoptNamed(facts, [
    ...pending.map(({ record }) => record.slot),
    ...withKeptKey.map(({ slot }) => slot.id),
  ]);
}
