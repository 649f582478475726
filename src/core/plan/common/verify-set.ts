// Verifies that the files of a plan are consistent with each other, both before they replace the old files and afterwards.
import {
  type ExtractedPart,
  anchorsIn,
  anchorsOf,
  extractSlots,
  getsCertificate,
  slotsOfContent,
} from "../../codec/content.ts";
import { embeddedCertificate } from "../../codec/kubeconfig.ts";
import { certificateAt, extractCertificatePem } from "../../codec/pem.ts";
import { parseKubeconfig } from "../../formats/kubeconfig.ts";
import { toReasonWithLine } from "../../model/error-reason.ts";
import { AppError } from "../../model/errors.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { IssueStep, CertificateStep, ReuseCertificateStep } from "../../model/plan/certificate-step.ts";
import type { Plan, StageStep } from "../../model/plan/plan.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import type { IssuedCertificateInfo } from "../../model/run/run.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { derivePublicKey } from "../../pki/derive-public-key.ts";
import { extendedKeyUsages, type SanEntry, subjectAltNames } from "../../pki/extensions.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { encodeLeafSubject } from "../../pki/issue-from-scratch.ts";
import { repairNameStrings } from "../../pki/names.ts";
import { isSignedBy, keyMatches } from "../../pki/verify.ts";
import { authoritySlotOf, findAuthority, issuedHere } from "../ca/authority.ts";
import {
  verifyIdentityKept,
  verifyInstalled,
  type InstalledObject,
} from "../external-ca/verify-installed.ts";
import { toPkiCorrection } from "../renew/corrections.ts";
import { isTemplate } from "./slot-template.ts";
import {
  type AuthorityStep,
  installSteps,
  isAuthorityStep,
  issueSteps,
  stageSteps,
  takeSteps,
} from "./steps.ts";

export interface SetToVerify {
  readonly plan: Plan;
  /** The new content of written objects and the current content of read objects, by formatted address. */
  readonly objects: ReadonlyMap<string, Uint8Array>;
  readonly issued: ReadonlyMap<SlotId, IssuedCertificateInfo>;
  /** The content before the run. If given, verification also requires that no name or usage of an old certificate is lost. */
  readonly before?: ReadonlyMap<string, Uint8Array>;
}

/**
 * Parses the new files again and verifies that every copy holds the issued certificate and that every key matches the
 * certificate. Also verifies that the stored CA signed the certificate, and that its expiry date is within the plan's limit.
 * @throws AppError `proof-failed` with the certificate's ID and the reason
 */
export function verifySet(set: SetToVerify): void {
  const extracts = stageSteps(set.plan).flatMap((step) => extractFrom(set, step));
  for (const step of [...issueSteps(set.plan), ...installSteps(set.plan)]) verifySlot(set, step, extracts);
  for (const step of takeSteps(set.plan)) verifyReused(set, step, extracts);
  for (const step of stageSteps(set.plan)) {
    verifyTrust(set, step);
    verifyAnchors(set, step);
  }
}

/** Verifies that an object holds the new certificate of each renewed CA, and no old one. */
function verifyAnchors({ objects, issued }: SetToVerify, { object, content }: StageStep): void {
  const found = wrapped(object, () => anchorsIn(bytesOf(objects, object), content));
  for (const { slot } of anchorsOf(content)) {
    const own = found.filter((anchor) => anchor.slot === slot);
    const wanted = issued.get(slot)?.certificateSha256;
    if (own.length === 0 || own.some(({ certificate }) => sha256Hex(certificate.der) !== wanted))
      throw failed(object, makeReason("new-certificate-missing", { name: slot }));
  }
}

/** Verifies that a kubeconfig whose CA was corrected embeds the node's CA. */
function verifyTrust({ objects }: SetToVerify, { object, content }: StageStep): void {
  if (content.form !== "kubeconfig") return;
  for (const { cluster, authority } of content.clusters ?? []) {
    const { clusters } = wrapped(object, () => parseKubeconfig(bytesOf(objects, object)));
    const found = clusters.find(({ name }) => name === cluster)?.authority;
    const isCorrect =
      found?.form === "embedded" && equalBytes(found.pem, extractCertificatePem(bytesOf(objects, authority)));
    if (!isCorrect) throw failed(object, makeReason("kubeconfig-distrusts-ca"));
  }
}

function extractFrom({ objects }: SetToVerify, step: StageStep): readonly ExtractedPart[] {
  const [slot = step.object] = slotsOfContent(step.content);
  return wrapped(slot, () => extractSlots(bytesOf(objects, step.object), step.content));
}

function verifySlot(set: SetToVerify, step: CertificateStep, extracts: readonly ExtractedPart[]): void {
  if (isAuthorityStep(step)) return verifyAuthority(set, step);
  const { slot } = step;
  const own = extracts.filter((extract) => extract.slot === slot);
  const [certificate, ...others] = own.flatMap((extract) => extract.certificate ?? []);
  if (!certificate) throw failed(slot, makeReason("new-certificate-not-stored"));
  if (others.some(({ der }) => !equalBytes(der, certificate.der)))
    throw failed(slot, makeReason("copies-differ"));
  verifyIsIssued(set, slot, certificate);
  const keys = [...own.flatMap((extract) => extract.spkiDer ?? []), ...keptKey(set, step)];
  if (keys.length === 0) throw failed(slot, makeReason("key-not-stored"));
  if (keys.some((spkiDer) => !keyMatches(certificate, spkiDer)))
    throw failed(slot, makeReason("key-mismatch"));
  verifyIssuer(set, step, certificate);
  if (!set.before) return;
  if (step.kind === "install") verifyIdentityKept(step, oldCertificate(set.before, step), certificate);
  else verifyIdentity(set.before, step, certificate);
}

/** Verifies that a CA's file holds the new self-signed certificate, with the old subject and key. */
function verifyAuthority(set: SetToVerify, step: AuthorityStep): void {
  const { slot, template } = step;
  const authoritySha256 = set.issued.get(slot)?.certificateSha256 ?? "";
  const renewed = wrapped(slot, () =>
    findAuthority(bytesOf(set.objects, step.authorityCertificate), { ...step, authoritySha256 }),
  );
  if (!isSignedBy(renewed, renewed)) throw failed(slot, makeReason("not-signed-by-ca"));
  const before = set.before?.get(template.certificate);
  if (before === undefined) return;
  const old = wrapped(slot, () => certificateAt(before, template.index));
  if (!equalBytes(old.subjectDer, renewed.subjectDer)) throw failed(slot, makeReason("subject-changed"));
  if (!keyMatches(renewed, old.spkiDer)) throw failed(slot, makeReason("key-mismatch"));
}

/** Verifies that the copies of an unchanged original hold its exact certificate and a matching key. */
function verifyReused(
  { objects }: SetToVerify,
  step: ReuseCertificateStep,
  extracts: readonly ExtractedPart[],
): void {
  const { slot, serialHex } = step;
  const original = oldCertificate(objects, step);
  if (original.serialHex !== serialHex) throw failed(slot, makeReason("original-differs-from-plan"));
  const copies = extracts.filter((extract) => extract.slot === slot);
  const certificates = copies.flatMap(({ certificate }) => certificate ?? []);
  const keys = copies.flatMap(({ spkiDer }) => spkiDer ?? []);
  if (certificates.length === 0) throw failed(slot, makeReason("no-copy-found"));
  if (certificates.some(({ der }) => !equalBytes(der, original.der)))
    throw failed(slot, makeReason("copy-differs"));
  if (keys.length < certificates.length || keys.some((spkiDer) => !keyMatches(original, spkiDer)))
    throw failed(slot, makeReason("copy-key-mismatch"));
}

function verifyIsIssued({ issued }: SetToVerify, slot: SlotId, certificate: Certificate): void {
  const facts = issued.get(slot);
  if (facts?.certificateSha256 !== sha256Hex(certificate.der))
    throw failed(slot, makeReason("not-issued-certificate"));
}

/** Returns the public key of a kept private key, which is not among the written objects. */
function keptKey({ objects }: SetToVerify, { slot, key, template }: CertificateStep): readonly Uint8Array[] {
  if (key.mode !== "keep" || template.form !== "pem" || template.key === null) return [];
  const bytes = bytesOf(objects, template.key);
  return [wrapped(slot, () => derivePublicKey(bytes).spkiDer)];
}

function verifyIssuer(set: SetToVerify, step: CertificateStep, certificate: Certificate): void {
  const { objects, issued } = set;
  const { slot } = step;
  if (step.kind === "install") {
    const own = { objects: writtenFor(set, slot), authority: bytesOf(objects, step.authorityCertificate) };
    return wrapped(slot, () => verifyInstalled(step, certificate, own));
  }
  const { notAfterCap } = step;
  const authoritySha256 =
    step.authoritySha256 === issuedHere
      ? (issued.get(authoritySlotOf(step))?.certificateSha256 ?? "")
      : step.authoritySha256;
  const authority = wrapped(slot, () =>
    findAuthority(bytesOf(objects, step.authorityCertificate), { ...step, authoritySha256 }),
  );
  if (!isSignedBy(certificate, authority)) throw failed(slot, makeReason("not-signed-by-ca"));
  if (certificate.notAfter > notAfterCap) throw failed(slot, makeReason("outlives-ca"));
}

/** Returns the written objects that hold a slot's certificate. */
function writtenFor({ plan, objects }: SetToVerify, slot: SlotId): readonly InstalledObject[] {
  return stageSteps(plan).flatMap(({ object, content }) => {
    if (!getsCertificate(content, slot)) return [];
    return [{ bytes: bytesOf(objects, object), content }];
  });
}

function verifyIdentity(
  before: ReadonlyMap<string, Uint8Array>,
  step: IssueStep,
  certificate: Certificate,
): void {
  const { template, slot } = step;
  if (template.form === "profile") {
    const organizations = [...template.organizations];
    if (!equalBytes(encodeLeafSubject({ ...template, organizations }), certificate.subjectDer))
      throw failed(slot, makeReason("subject-differs-from-plan"));
  } else if (isTemplate(template)) {
    verifyNothingLost(step, oldCertificate(before, { slot, template }), certificate);
  }
}

function verifyNothingLost(
  { slot, correction = {} }: IssueStep,
  old: Certificate,
  renewed: Certificate,
): void {
  const { subjectDer = repairNameStrings(old.subjectDer) } = toPkiCorrection(correction);
  if (!equalBytes(subjectDer, renewed.subjectDer)) throw failed(slot, makeReason("subject-changed"));
  const names = subjectAltNames(renewed);
  const isRemovedByPlan = ({ kind, value }: SanEntry): boolean =>
    correction.withoutSans?.some((name) => name.kind === kind && name.value === value) === true;
  const lost = subjectAltNames(old).filter(
    (name) => !isRemovedByPlan(name) && !names.some(({ der }) => equalBytes(name.der, der)),
  );
  if (lost.length > 0)
    throw failed(slot, makeReason("san-lost", { names: lost.map(({ value }) => value).join(", ") }));
  const before = extendedKeyUsages(old)?.usages;
  const wanted = correction.usages ?? before;
  const usages = extendedKeyUsages(renewed)?.usages ?? [];
  if (wanted && wanted.join() !== usages.join()) throw failed(slot, makeReason("extended-key-usage-changed"));
}

/** Returns the certificate that a step renews or copies, parsed from the content before the run. */
export function oldCertificate(
  before: ReadonlyMap<string, Uint8Array>,
  { slot, template }: Pick<ReuseCertificateStep, "slot" | "template">,
): Certificate {
  return wrapped(slot, () => {
    if (template.form === "pem") return certificateAt(bytesOf(before, template.certificate), template.index);
    return embeddedCertificate(bytesOf(before, template.file), template.user);
  });
}

function bytesOf(objects: ReadonlyMap<string, Uint8Array>, address: string): Uint8Array {
  const bytes = objects.get(address);
  if (!bytes) throw failed(address, makeReason("object-missing"));
  return bytes;
}

function wrapped<T>(slot: SlotId, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code === "proof-failed") throw cause;
    throw new AppError("proof-failed", { slot, reason: toReasonWithLine(cause) }, { cause });
  }
}

function failed(slot: SlotId, reason: Reason): AppError<"proof-failed"> {
  return new AppError("proof-failed", { slot, reason });
}
