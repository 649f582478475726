// The set-up that kubelet-serving.test.ts and kubelet-serving.integration.test.ts share.
import { X509Certificate, createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { certificatesIn, controlPlane, day } from "../support/control-plane.ts";
import { addSelfSignedKubelet, kubeletPair } from "../support/unlisted-leaves.ts";

export const [certificateFile, keyFile] = kubeletPair;

export async function selfSignedNode(): Promise<string> {
  const root = await controlPlane();
  await addSelfSignedKubelet(root);
  return root;
}

export function expectSelfSigned(root: string): void {
  const certificate = new X509Certificate(readFileSync(join(root, certificateFile)));
  expect(certificate).toMatchObject({
    subject: "CN=m1@1700000000",
    issuer: "CN=m1@1700000000",
    subjectAltName: "DNS:m1",
    keyUsage: ["1.3.6.1.5.5.7.3.1"],
    ca: false,
  });
  expect(certificate.verify(certificate.publicKey)).toBe(true);
  expect(certificate.checkPrivateKey(createPrivateKey(readFileSync(join(root, keyFile))))).toBe(true);
  expect(Math.round((Date.parse(certificate.validTo) - Date.now()) / day)).toBe(400);
  expect(certificatesIn(join(root, certificateFile))).toHaveLength(1);
}
