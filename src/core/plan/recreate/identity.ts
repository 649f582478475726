// Determines the identity of a missing certificate: from an old copy if possible, otherwise from the profile, flags and other
// files.
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import { formatAddress, localPart } from "../../model/address.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import type { ExpectedSan } from "../../model/pki/inventory.ts";
import type { IssueTemplate, NamedSource } from "../../model/plan/certificate-step.ts";
import type { IdentityGap } from "../../model/plan/decision.ts";
import { equalBytes } from "../../pki/der.ts";
import { encodeGeneralName, subjectAltNames } from "../../pki/extensions.ts";
import { encodeLeafSubject } from "../../pki/issue-from-scratch.ts";
import { type OldCertificate, findOldCertificate } from "./old-certificate.ts";

export interface RecreatedIdentity {
  readonly old: OldCertificate | null;
  readonly template: IssueTemplate;
  readonly subjectDer: Uint8Array;
  /** All SANs of the new certificate, those of the old certificate first. */
  readonly names: readonly NamedSource[];
  /** The SANs that the old certificate does not have. */
  readonly added: readonly { readonly kind: "dns" | "ip"; readonly value: string }[];
}

export type IdentityResult =
  | { readonly state: "known"; readonly identity: RecreatedIdentity }
  | { readonly state: "unknown"; readonly lacking: IdentityGap };

/** Determines the subject and SANs of a missing certificate, or reports which information is lacking. */
export function resolveMissingIdentity(facts: Facts, slot: SlotFacts): IdentityResult {
  const role = facts.recreationSources?.roles.get(slot.slot.id);
  const old = findOldCertificate(facts, slot);
  if (!role || (!role.isUsedHere && old === null)) return { state: "unknown", lacking: "not-used-here" };
  if (old !== null) return { state: "known", identity: identityFromOld(old, role.names ?? []) };
  const [name] = slot.slot.expected.commonNames ?? [];
  if (role.names === null || name === undefined) return { state: "unknown", lacking: "names" };
  const subject = { commonName: name, organizations: role.organizations };
  const identity: RecreatedIdentity = {
    old,
    template: { form: "profile", ...subject, usages: slot.slot.expected.usages },
    subjectDer: encodeLeafSubject(subject),
    names: merged([], role.names),
    added: role.names.map(({ kind, value }) => ({ kind, value })),
  };
  return { state: "known", identity };
}

/** Returns the old certificate's identity plus the SANs that the current flags and files require. */
function identityFromOld(old: OldCertificate, wanted: readonly ExpectedSan[]): RecreatedIdentity {
  const entries = subjectAltNames(old.certificate);
  const source = localPart(formatAddress(old.backup.address));
  const missing = wanted.filter((name) => {
    const der = attempt(() => encodeGeneralName(name));
    return !isAppError(der) && !entries.some((entry) => equalBytes(entry.der, der));
  });
  return {
    old,
    template: old.template,
    subjectDer: old.certificate.subjectDer,
    names: merged(
      entries.map(({ kind, value }) => ({ kind, value, sources: [source] })),
      wanted,
    ),
    added: missing.map(({ kind, value }) => ({ kind, value })),
  };
}

function merged(first: readonly NamedSource[], wanted: readonly ExpectedSan[]): readonly NamedSource[] {
  const all = first.map((name) => ({ ...name, sources: [...name.sources] }));
  for (const { kind, value, source } of wanted) {
    const known = all.find((name) => isSame(name, { kind, value }));
    if (known) known.sources.push(source);
    else all.push({ kind, value, sources: [source] });
  }
  return all;
}

function isSame(
  one: { readonly kind: string; readonly value: string },
  other: { readonly kind: "dns" | "ip"; readonly value: string },
): boolean {
  if (one.kind !== other.kind) return false;
  if (other.kind === "dns") return one.value === other.value;
  const [a, b] = [one.value, other.value].map((value) =>
    attempt(() => encodeGeneralName({ kind: "ip", value })),
  );
  return a !== undefined && b !== undefined && !isAppError(a) && !isAppError(b) && equalBytes(a, b);
}
