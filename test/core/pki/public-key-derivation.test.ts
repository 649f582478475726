// The public key derived without OpenSSL matches OpenSSL's, and keys that Go would reject are reported.
import { expect, it } from "vitest";
import { attempt } from "../../../src/core/model/errors.ts";
import { derivePublicKey } from "../../../src/core/pki/derive-public-key.ts";
import { encodePrivateKey } from "../../../src/core/pki/keys.ts";
import { encodePem } from "../../../src/core/pki/pem.ts";
import { makeKey } from "../../../src/lab/lab-issuer.ts";

it.each(["RSA-2048", "ECDSA-P256", "ECDSA-P384"])("matches OpenSSL for %s", async (algorithm) => {
  const { keyObject, spec, spkiDer } = await makeKey(algorithm);
  expect(derivePublicKey(encodePrivateKey(keyObject, "pkcs1"))).toEqual({ spec, spkiDer });
});

it.each([0, 0x55, 0xff])("refuses a P-256 key whose secret was overwritten with %i", async (byte) => {
  const der = (await makeKey("ECDSA-P256")).keyObject
    .export({ type: "sec1", format: "der" })
    .fill(byte, 7, 39);
  expect(attempt(() => derivePublicKey(encodePem("EC PRIVATE KEY", der)))).toMatchObject({
    code: "key-malformed",
    params: { reason: "its public half is not that of its secret" },
  });
});
