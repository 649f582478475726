// The set-up that issue.test.ts and issue.integration.test.ts share.
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseCertificate, type Certificate } from "../../../src/core/pki/certificate.ts";
import { renewCertificate, type RenewRequest } from "../../../src/core/pki/issue.ts";
import { asPrivateKey } from "../../../src/core/pki/keys.ts";
import { newKeyPair } from "../../support/key-pair.ts";
import type { Issued } from "./openssl.ts";

export const dayMs = 86_400_000;
export const serial = Uint8Array.of(0xfe, 1, 2, 3, 4, 5, 6, 7);
export const dir = mkdtempSync(join(tmpdir(), "perennial-issue-"));

export const newKey = asPrivateKey(newKeyPair("ec", { namedCurve: "P-256" }).privateKey);

export function renew(old: Certificate, ca: Issued, more: Partial<RenewRequest> = {}): Certificate {
  const { notBefore } = ca.certificate;
  const der = renewCertificate({
    old,
    issuer: ca.certificate,
    issuerKey: ca.key,
    publicKeySpki: newKey.spkiDer,
    serial,
    notBefore,
    notAfter: notBefore + 365 * dayMs,
    ...more,
  });
  return parseCertificate(der);
}
