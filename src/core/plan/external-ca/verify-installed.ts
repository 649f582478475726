// Verifies an installed certificate from an external CA: its chain to the stored CA, and its identity.
import { storedParts } from "../../codec/content.ts";
import { AppError } from "../../model/errors.ts";
import type { InstallStep } from "../../model/plan/certificate-step.ts";
import type { Content } from "../../model/plan/plan.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import { parseCertificate, type Certificate } from "../../pki/certificate.ts";
import { parsePem } from "../../pki/pem.ts";
import { verifyChain } from "../../pki/verify.ts";
import { findAuthority } from "../ca/authority.ts";
import { compareWithOldIdentity } from "./identity-difference.ts";

export interface InstalledObject {
  readonly bytes: Uint8Array;
  readonly content: Content;
}

/**
 * Verifies that each installed copy of a certificate from an external CA chains to the stored CA certificate. Dates are
 * not checked, because they were checked before the files were replaced.
 * @throws AppError `proof-failed`
 */
export function verifyInstalled(
  step: InstallStep,
  certificate: Certificate,
  { objects, authority }: { readonly objects: readonly InstalledObject[]; readonly authority: Uint8Array },
): void {
  const anchor = findAuthority(authority, step);
  for (const stored of objects.flatMap((object) => chainsOf(object, step.slot))) {
    if (stored.length !== step.chain.length + 1) throw failed(step, makeReason("copy-chain-incomplete"));
    const [, ...intermediates] = stored;
    const result = verifyChain({
      leaf: certificate,
      intermediates,
      anchors: [anchor],
      atMs: certificate.notBefore,
      ignoreTime: true,
    });
    if (!result.ok)
      throw failed(step, makeReason("ca-verification-failed", { cause: makeReason(result.reason) }));
  }
}

/** Returns each certificate chain that an object stores for the slot. */
function chainsOf({ bytes, content }: InstalledObject, slot: string): readonly (readonly Certificate[])[] {
  const texts = storedParts(bytes, content).flatMap(({ part, certificates }) =>
    part.slot === slot && certificates ? [certificates] : [],
  );
  return texts.map((pem) =>
    parsePem(pem)
      .blocks.filter(({ label }) => label === "CERTIFICATE")
      .map(({ der }) => parseCertificate(der)),
  );
}

/**
 * Verifies that the installed certificate keeps the old one's identity. Compares values, because an external CA re-encodes names.
 * @throws AppError `proof-failed`
 */
export function verifyIdentityKept(step: InstallStep, old: Certificate, installed: Certificate): void {
  const lost = compareWithOldIdentity(old, step.correction, installed);
  if (lost.subject !== null) throw failed(step, makeReason("subject-changed"));
  const missing = [...lost.sans, ...lost.usages, ...lost.keyUsages];
  if (missing.length > 0) throw failed(step, makeReason("san-lost", { names: missing.join(", ") }));
}

function failed({ slot }: InstallStep, reason: Reason): AppError<"proof-failed"> {
  return new AppError("proof-failed", { slot, reason });
}
