// Checks the content of a certificate: names, usages, structure, and the permissions that it grants.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { distinctBy } from "../../model/distinct.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Correction } from "../../model/plan/certificate-step.ts";
import { basicConstraints, extendedKeyUsages, subjectAltNames } from "../../pki/extensions.ts";
import { commonName, formatName, nameStringFaults, organizations, parseName } from "../../pki/names.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { findMissingEndpoints } from "../nodes/endpoint-names.ts";
import type { ReadableSlot } from "../readable-slot.ts";
import { findCorrections, listMissingUsages } from "./correction.ts";
import { withoutFormerAddresses } from "./former-addresses.ts";
import { isKubeletServer } from "./kubelet-serving.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "common-name-unexpected": {
      readonly expected: readonly string[];
      readonly found: string;
      /** Set if a renewal replaces the common name with the one that the certificate's role requires. */
      readonly isCorrected?: true;
    };
    "organization-unexpected": {
      readonly expected: readonly string[];
      readonly found: readonly string[];
      /** Set if a renewal replaces the organizations with those that the certificate's role requires. */
      readonly isCorrected?: true;
    };
    "certificate-of-other-node": { readonly other: string };
    "san-missing": {
      readonly missing: readonly { readonly kind: string; readonly value: string; readonly source: string }[];
    };
    /** `isUnlimited`: the certificate has no extended key usage extension, so Go accepts it in any role. */
    "usage-missing": { readonly missing: readonly string[]; readonly isUnlimited?: true };
    "usage-unexpected": { readonly unexpected: readonly string[] };
    "is-authority": { readonly isCorrected?: true };
    "more-than-one-certificate": { readonly count: number };
    "leaf-not-first": { readonly position: number };
    /** `keptBy` is set if a renewal keeps the anomaly, because it is in the certificate's name or in the CA itself. */
    "certificate-anomaly": { readonly anomaly: string; readonly keptBy?: "name" | "authority" };
    "kubelet-embedded": { readonly path: string; readonly isExpired?: true; readonly isRotationOff?: true };
    "holds-system-masters": { readonly subject: string; readonly notAfter: number };
  }
}

/** Returns `{ isCorrected: true }` if a renewal corrects this part of the certificate. Only then is a renewal advised. */
function ifCorrected(
  { facts, leaf, context }: ReadableSlot,
  part: keyof Correction,
): { readonly isCorrected?: true } {
  const { management } = facts.slot;
  if (management !== "renew" && management !== "kubelet") return {};
  const { correction } = findCorrections(context.facts, facts, leaf);
  return correction?.[part] === undefined ? {} : { isCorrected: true };
}

/** Checks for a serving-only slot. Clients verify only its SANs, so its subject and extra usages are not reported. */
function isServerOnly({ slot }: ReadableSlot["facts"]): boolean {
  return slot.expected.usages.length === 1 && slot.expected.usages[0] === "serverAuth";
}

export function commonNameUnexpected(readable: ReadableSlot): readonly AnyFinding[] {
  const { facts, leaf, report } = readable;
  if (isServerOnly(facts)) return [];
  const expected = facts.slot.expected.commonNames;
  const found = commonName(parseName(leaf.subjectDer)) ?? "";
  if (expected === null || expected.includes(found)) return [];
  const corrected = ifCorrected(readable, "subject");
  return [report("common-name-unexpected", "warning", { expected, found, ...corrected })];
}

export function organizationUnexpected(readable: ReadableSlot): readonly AnyFinding[] {
  const { facts, leaf, report } = readable;
  const expected = facts.slot.expected.organizations;
  if (expected === null || isServerOnly(facts)) return [];
  const found = [...organizations(parseName(leaf.subjectDer))].sort();
  const isExpected = expected.some(
    (set) => set.length === found.length && [...set].sort().every((o, i) => o === found[i]),
  );
  if (isExpected) return [];
  return [
    report("organization-unexpected", "warning", {
      expected: expected.map((set) => set.join("+") || "none"),
      found,
      ...ifCorrected(readable, "subject"),
    }),
  ];
}

export function sanMissing({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  if (facts.slot.expected.sans.length === 0) return [];
  const present = new Set(subjectAltNames(leaf).map((san) => `${san.kind}:${san.value.toLowerCase()}`));
  const lacking = facts.slot.expected.sans.filter(
    (san) => !present.has(`${san.kind}:${san.value.toLowerCase()}`),
  );
  const { confirmed, unconfirmed } = findMissingEndpoints(context.facts, facts);
  const missing = distinctBy(
    [...withoutFormerAddresses(context.facts, facts, lacking), ...confirmed, ...unconfirmed],
    ({ value }) => value.toLowerCase(),
  );
  return missing.length === 0 ? [] : [report("san-missing", "warning", { missing })];
}

/** Reports a kubelet's configured serving certificate that names another node instead of its own, as on a cloned machine. */
export function namesOtherNode({
  facts: { slot },
  leaf,
  report,
  context,
}: ReadableSlot): readonly AnyFinding[] {
  if (!isKubeletServer(slot) || slot.origin.kind === "default") return [];
  const names = new Set(subjectAltNames(leaf).map(({ value }) => value.toLowerCase()));
  const [only, ...others] = context.facts.inventory.nodes.filter(({ node }) => names.has(node.toLowerCase()));
  if (only === undefined || only.node === slot.node || others.length > 0) return [];
  return [report("certificate-of-other-node", "warning", { other: only.node })];
}

export function usageDiffers({ facts, leaf, report }: ReadableSlot): readonly AnyFinding[] {
  const { usages: expected, organizations: known } = facts.slot.expected;
  const lost = listMissingUsages(leaf, facts.slot.expected);
  if (expected.length + lost.length === 0) return [];
  const found = extendedKeyUsages(leaf)?.usages;
  // crypto/x509 (checkChainForKeyUsage) checks usages only if the certificate has the extension.
  if (found === undefined) return [report("usage-missing", "info", { missing: expected, isUnlimited: true })];
  if (found.includes("any")) return [];
  const extra = found.filter((usage) => !expected.includes(usage));
  return [
    ...(lost.length > 0 ? [report("usage-missing", "critical", { missing: lost })] : []),
    // A certificate whose identity the profile does not specify may be used for other roles as well.
    ...(extra.length > 0 && known !== null && (lost.length > 0 || !isServerOnly(facts))
      ? [report("usage-unexpected", "warning", { unexpected: extra })]
      : []),
  ];
}

/** Reports a CA certificate stored where a leaf certificate belongs. */
export function isAuthorityItself(readable: ReadableSlot): readonly AnyFinding[] {
  const { leaf, report, facts } = readable;
  if (facts.slot.management === "observe" || basicConstraints(leaf)?.isCa !== true) return [];
  return [report("is-authority", "critical", ifCorrected(readable, "anew"))];
}

export function moreThanOneCertificate({ stored, leaf, report, facts }: ReadableSlot): readonly AnyFinding[] {
  const { certificates, leafIndex } = stored;
  if (facts.slot.management === "observe") return [];
  if (leafIndex > 0) return [report("leaf-not-first", "warning", { position: leafIndex + 1 })];
  const unrelated = certificates.filter(
    (other) => other !== leaf && !isSignedBy(leaf, other) && !basicConstraints(other)?.isCa,
  );
  return unrelated.length === 0
    ? []
    : [report("more-than-one-certificate", "warning", { count: certificates.length })];
}

export function anomalies({ leaf, report, facts }: ReadableSlot): readonly AnyFinding[] {
  const subject = parseName(leaf.subjectDer);
  const hasNul = subject.rdns.flat().some(({ value }) => value.includes("\0"));
  // kubeadm gives its CAs serial number 0, and a process may refer to such a CA.
  const isObservedCa = facts.slot.management === "observe" && basicConstraints(leaf)?.isCa === true;
  const reported = leaf.anomalies.filter((anomaly) => !(isObservedCa && anomaly === "serial-zero"));
  return reported.map((anomaly) => {
    const isOfIssuer =
      (anomaly === "nul-in-name" && !hasNul) ||
      (anomaly === "name-string-invalid" && nameStringFaults(leaf.subjectDer).length === 0);
    const keptBy = isOfIssuer ? "authority" : anomaly === "nul-in-name" ? "name" : undefined;
    return report("certificate-anomaly", "warning", { anomaly, ...(keptBy ? { keptBy } : {}) });
  });
}

export function holdsSystemMasters({ leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  const subject = parseName(leaf.subjectDer);
  if (!organizations(subject).includes("system:masters") || isExpired(leaf, context.facts.at)) return [];
  return [report("holds-system-masters", "info", { subject: formatName(subject), notAfter: leaf.notAfter })];
}

export function kubeletEmbedded({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  if (facts.slot.management !== "kubelet" || facts.slot.holder.form !== "kubeconfig") return [];
  const { path } = facts.slot.holder.file;
  return [
    report("kubelet-embedded", "info", {
      path,
      ...(isExpired(leaf, context.facts.at) && { isExpired: true }),
      ...(facts.slot.isRotationOff && { isRotationOff: true }),
    }),
  ];
}
