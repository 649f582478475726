// Issues or validates the CA certificate that replaces a rotated one, and its cross-signed certificate.
import { certificatesIn } from "../../checks/observe.ts";
import { dayMs } from "../../model/duration.ts";
import { AppError } from "../../model/errors.ts";
import type { RotationRefusal } from "../../model/plan/key-rotation.ts";
import { type Certificate, parseCertificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { extensionOids } from "../../pki/extension-values.ts";
import {
  basicConstraints,
  encodeAuthorityKeyId,
  encodeBasicConstraints,
  encodeKeyUsage,
  encodeSubjectKeyId,
  keyUsage,
  subjectKeyId,
} from "../../pki/extensions.ts";
import { computeKeyId } from "../../pki/fingerprints.ts";
import { issueCertificate } from "../../pki/issue.ts";
import type { PrivateKey } from "../../pki/keys.ts";
import { commonName, encodeName, parseName } from "../../pki/names.ts";
import { isSignedBy, keyMatches } from "../../pki/verify.ts";

export interface NewCaRequest {
  readonly old: Certificate;
  readonly key: PrivateKey;
  /** ms since the epoch. */
  readonly at: number;
  readonly newSerial: () => Uint8Array;
}

export interface SuppliedCa {
  readonly path: string;
  readonly certificatePem: Uint8Array;
}

const backdateMs = 5 * 60_000;
const tenYearsMs = 3650 * dayMs;
const latestTime = Date.UTC(9999, 11, 31, 23, 59, 59);
/** RFC 5280 appendix A.1. */
const maxCommonNameLength = 64;

/** Issues a root CA whose common name is the old one with a timestamp, because equal names would be ambiguous. */
export function issueNewCa({ old, key, at, newSerial }: NewCaRequest): Certificate {
  const suffix = `@${new Date(at).toISOString().replace(/[-:]|\.\d+/g, "")}`;
  const base = (commonName(parseName(old.subjectDer)) ?? "ca").replace(/@\d{8}T\d{6}Z$/, "");
  const value = `${base.slice(0, maxCommonNameLength - suffix.length)}${suffix}`;
  const subjectDer = encodeName([{ type: "CN", value }]);
  const notBefore = Math.floor(at / 1000) * 1000 - backdateMs;
  const lifetime = Math.max(tenYearsMs + backdateMs, old.notAfter - old.notBefore);
  const der = issueCertificate({
    serial: newSerial(),
    issuerDer: subjectDer,
    subjectDer,
    notBefore,
    notAfter: Math.min(notBefore + lifetime, latestTime),
    spkiDer: key.spkiDer,
    extensionsDer: [
      encodeKeyUsage(["digitalSignature", "keyEncipherment", "keyCertSign"]),
      encodeBasicConstraints({ isCa: true }),
      encodeSubjectKeyId(computeKeyId(key.spkiDer)),
    ],
    issuerKey: key,
  });
  return parseCertificate(der);
}

/**
 * Returns the operator's CA certificate. `usedKeys` are the public keys that the cluster already has.
 * @throws AppError `rotation-refused` (`supplied-invalid`)
 */
export function acceptSuppliedCa(
  { path, certificatePem }: SuppliedCa,
  { old, key, at }: NewCaRequest,
  usedKeys: readonly Uint8Array[],
): Certificate {
  const invalid = (fault: Extract<RotationRefusal, { why: "supplied-invalid" }>["fault"]): AppError =>
    new AppError("rotation-refused", { why: "supplied-invalid", path, fault });
  const certificates = certificatesIn(certificatePem);
  const ca = certificates.find((one) => keyMatches(one, key)) ?? certificates[0];
  if (!ca || basicConstraints(ca)?.isCa !== true || keyUsage(ca)?.bits.includes("keyCertSign") === false)
    throw invalid("not-ca");
  if (!isSignedBy(ca, ca)) throw invalid("not-self-signed");
  if (!keyMatches(ca, key)) throw invalid("key-mismatch");
  if (usedKeys.some((spki) => keyMatches(ca, spki))) throw invalid("same-key");
  if (equalBytes(ca.subjectDer, old.subjectDer)) throw invalid("same-name");
  if (at < ca.notBefore || at >= ca.notAfter) throw invalid("not-valid-now");
  return ca;
}

/**
 * Signs the new CA's name and key with the old CA. The result expires with the old CA.
 * @returns DER, or null if the old CA has expired or may not sign other CAs
 */
export function crossSign(
  ca: Certificate,
  { old, at, newSerial }: NewCaRequest,
  oldKey: PrivateKey,
): Uint8Array | null {
  if (old.notAfter <= at || basicConstraints(old)?.pathLength === 0) return null;
  const kept = ca.extensions.filter(({ oid }) => oid !== extensionOids.authorityKeyId);
  return issueCertificate({
    serial: newSerial(),
    issuerDer: old.subjectDer,
    subjectDer: ca.subjectDer,
    notBefore: ca.notBefore,
    notAfter: old.notAfter,
    spkiDer: ca.spkiDer,
    extensionsDer: [
      ...kept.map(({ der }) => der),
      encodeAuthorityKeyId({ keyId: subjectKeyId(old) ?? computeKeyId(old.spkiDer) }),
    ],
    issuerKey: oldKey,
  });
}
