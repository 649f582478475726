// Builds outdated copies of a test cluster's CA.
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { encodeBasicConstraints } from "../../src/core/pki/extensions.ts";
import { issueCertificate } from "../../src/core/pki/issue.ts";
import { encodeName } from "../../src/core/pki/names.ts";
import { certificatePem, type LabPair, makeKey, newSerial, selfSigned } from "../../src/lab/lab-issuer.ts";
import { authorityIn } from "./control-plane.ts";
import { expired } from "./unlisted-leaves.ts";

/** Returns an expired certificate with the name and key of the CA `ca`. */
export function expiredCopyOfCa(root: string): string {
  return Buffer.from(
    certificatePem(selfSigned("kubernetes", authorityIn(root, "ca").key, expired)),
  ).toString();
}

export function tokenKubeconfig(caPem: string): string {
  return `apiVersion: v1
kind: Config
clusters:
- name: local
  cluster:
    server: https://192.0.2.1:6443
    certificate-authority-data: ${btoa(caPem)}
users:
- name: agent
  user:
    token: example
`;
}

export async function expiredIntermediate(parent: LabPair): Promise<LabPair> {
  const key = await makeKey("ECDSA-P256");
  const certificateDer = issueCertificate({
    ...expired,
    serial: newSerial(),
    issuerDer: parseCertificate(parent.certificateDer).subjectDer,
    subjectDer: encodeName([{ type: "CN", value: "team" }]),
    spkiDer: key.spkiDer,
    issuerKey: parent.key,
    extensionsDer: [encodeBasicConstraints({ isCa: true })],
  });
  return { certificateDer, key };
}
