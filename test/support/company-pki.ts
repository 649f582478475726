// A control plane whose API server has an expired certificate from an intermediate CA.
import { appendFileSync } from "node:fs";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { encodeBasicConstraints, encodeKeyUsage, encodeSubjectKeyId } from "../../src/core/pki/extensions.ts";
import { computeKeyId } from "../../src/core/pki/fingerprints.ts";
import { issueCertificate } from "../../src/core/pki/issue.ts";
import { encodeName } from "../../src/core/pki/names.ts";
import { certificatePem, type LabPair, makeKey } from "../../src/lab/lab-issuer.ts";
import { apiserverLeaf, authorityIn, controlPlane, day, pki, replacePair } from "./control-plane.ts";

const now = Math.floor(Date.now() / 1000) * 1000;
const issuedAt = now - 10 * day;
const year = { notBefore: issuedAt, notAfter: issuedAt + 365 * day };
const ca = [encodeKeyUsage(["keyCertSign"]), encodeBasicConstraints({ isCa: true })];

/** Creates the control plane, with an intermediate signed by its cluster CA. */
export async function withIntermediate(): Promise<{ readonly root: string; readonly intermediate: LabPair }> {
  const root = await controlPlane({ issuedAt });
  const intermediate = await makeIntermediate(authorityIn(root, "ca"));
  const authority = intermediate;
  await replacePair(root, "apiserver", { ...apiserverLeaf, ...year, notAfter: now - day, authority });
  appendFileSync(pki(root, "apiserver.crt"), certificatePem(intermediate));
  return { root, intermediate };
}

async function makeIntermediate(root: LabPair): Promise<LabPair> {
  const key = await makeKey("ECDSA-P256");
  const certificateDer = issueCertificate({
    ...year,
    serial: Uint8Array.of(7),
    issuerDer: parseCertificate(root.certificateDer).subjectDer,
    subjectDer: encodeName([{ type: "CN", value: "kubernetes-intermediate" }]),
    spkiDer: key.spkiDer,
    issuerKey: root.key,
    extensionsDer: [...ca, encodeSubjectKeyId(computeKeyId(key.spkiDer))],
  });
  return { certificateDer, key };
}
