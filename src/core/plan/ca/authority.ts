// Finds the certificate of an issuing CA in its file, which may be a bundle.
import { AppError } from "../../model/errors.ts";
import { parseAddress } from "../../model/parse-address.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { IssueStep, CertificateStep } from "../../model/plan/certificate-step.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import { parseCertificate, type Certificate } from "../../pki/certificate.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { parsePem } from "../../pki/pem.ts";

/** The placeholder for the hash and serial number of a CA certificate that the plan itself issues. */
export const issuedHere = "issued";

/**
 * Returns the ID (`NODE/NAME`) of the CA that signs a step's certificate. If the plan also issues that CA, the issuing step has
 * this ID in its `slot` field.
 */
export function authoritySlotOf(step: Pick<IssueStep, "authority" | "authorityCertificate">): SlotId {
  return `${parseAddress(step.authorityCertificate).node}/${step.authority}`;
}

/**
 * Returns the CA certificate whose hash the step records.
 * @throws AppError `step-failed` if the file does not hold that certificate
 */
export function findAuthority(
  bytes: Uint8Array,
  step: Pick<CertificateStep, "id" | "authority" | "authoritySerialHex" | "authoritySha256">,
): Certificate {
  const blocks = parsePem(bytes).blocks.filter(({ label }) => label === "CERTIFICATE");
  const found = blocks.find(({ der }) => sha256Hex(der) === step.authoritySha256);
  if (found) return parseCertificate(found.der);
  const reason: Reason = makeReason("ca-certificate-gone", {
    name: step.authority,
    serial: step.authoritySerialHex,
  });
  throw new AppError("step-failed", { step: step.id, reason });
}
