// Renews a self-signed leaf certificate.
import type { Certificate } from "./certificate.ts";
import { encodeUnsignedInteger } from "./der-values.ts";
import type { SanInput } from "./extensions.ts";
import { computeKeyId } from "./fingerprints.ts";
import { checkPositive, issueCertificate } from "./issue.ts";
import type { PrivateKey } from "./keys.ts";
import { repairNameStrings } from "./names.ts";
import { toGeneralNameDer, renewExtensions } from "./renew-extensions.ts";

export interface SelfSignedRequest {
  readonly old: Certificate;
  readonly key: PrivateKey;
  readonly serial: Uint8Array;
  /** Milliseconds since 1970, whole seconds. */
  readonly notBefore: number;
  readonly notAfter: number;
  readonly addSans: readonly SanInput[];
}

/**
 * Renews a self-signed certificate. Returns the DER of a new certificate with the old subject and extensions, signed with
 * `key`.
 * @throws AppError issue-refused
 */
export function renewSelfSigned({ old, key, addSans, ...rest }: SelfSignedRequest): Uint8Array {
  checkPositive(rest.serial);
  const subjectDer = repairNameStrings(old.subjectDer);
  const { spkiDer } = key;
  const serial = encodeUnsignedInteger(rest.serial).subarray(2);
  return issueCertificate({
    ...rest,
    issuerDer: subjectDer,
    subjectDer,
    spkiDer,
    extensionsDer: renewExtensions(old, {
      spkiDer,
      issuer: { keyId: computeKeyId(spkiDer), issuerDer: subjectDer, serial },
      addSans: addSans.map(toGeneralNameDer),
    }),
    issuerKey: key,
    preferredAlgorithm: old.signatureAlgorithm,
  });
}
