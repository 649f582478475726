// Converts a plan's corrections into options for issuing a certificate, and lists the SANs that a renewal adds.
import { findCorrections } from "../../checks/certificates/correction.ts";
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import type { CertificateSlot } from "../../model/pki/inventory.ts";
import type { Correction, IssueStep } from "../../model/plan/certificate-step.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { encodeLeafSubject } from "../../pki/issue-from-scratch.ts";
import type { Correction as PkiCorrection } from "../../pki/issue.ts";
import { sansFor } from "../common/named.ts";

/** Converts the subject and extension changes that a plan specifies into the options for issuing a certificate. */
export function toPkiCorrection({ subject, usages, anew, withoutSans }: Correction = {}): PkiCorrection {
  return {
    ...(subject === undefined ? {} : { subjectDer: encodeLeafSubject(subject) }),
    ...(usages === undefined ? {} : { usages }),
    ...(withoutSans === undefined ? {} : { withoutSans }),
    rebuilds: anew !== undefined,
  };
}

/**
 * Returns the SANs to add to a renewed certificate: first those that the operator requested, then the missing SANs that
 * the profile, flags or kubeconfigs require.
 */
export function namesToAdd(facts: Facts, slot: SlotFacts, request: RenewRequest): IssueStep["addSans"] {
  const requested = sansFor(slot.slot, request).map(({ kind, value }) => ({ kind, value }));
  const { certificate } = slot;
  const needed =
    certificate.state === "present"
      ? [
          ...missingNames(slot.slot, certificate.value.leaf),
          ...findCorrections(facts, slot, certificate.value.leaf).addSans,
        ]
      : [];
  const isRequested = (name: (typeof needed)[number]): boolean =>
    requested.some(({ kind, value }) => kind === name.kind && value === name.value);
  return [...requested, ...needed.filter((name) => !isRequested(name))];
}

function missingNames({ expected }: CertificateSlot, leaf: Certificate): IssueStep["addSans"] {
  const present = new Set(subjectAltNames(leaf).map(({ kind, value }) => `${kind}:${value.toLowerCase()}`));
  return expected.sans
    .filter(({ isRequired, kind, value }) => isRequired && !present.has(`${kind}:${value.toLowerCase()}`))
    .map(({ kind, value }) => ({ kind, value }));
}

/**
 * Returns the `correction` field of a plan step, which lists the changes to the certificate's subject and extensions.
 * Returns an empty object if no change is needed.
 */
export function withCorrection(facts: Facts, slot: SlotFacts): { readonly correction?: Correction } {
  if (slot.certificate.state !== "present") return {};
  const { correction } = findCorrections(facts, slot, slot.certificate.value.leaf);
  return correction === null ? {} : { correction };
}
