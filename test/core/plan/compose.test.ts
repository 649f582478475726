// Composing an object's new bytes: what is replaced, and what stays byte for byte.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { IssuedMaterial } from "../../../src/core/codec/codec.ts";
import { composeObject } from "../../../src/core/codec/content.ts";
import { AppError } from "../../../src/core/model/errors.ts";
import { encodeOid } from "../../../src/core/pki/der-values.ts";
import { encodePem } from "../../../src/core/pki/pem.ts";
import { canonicalJson } from "../../../src/core/plan/common/digest.ts";
import { newKeyPair } from "../../support/key-pair.ts";

const slot = "m1/apiserver";
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const pem = (label: string, fill: number): string => text(encodePem(label, new Uint8Array(70).fill(fill)));
const fresh = new Uint8Array(90).fill(9);
const newCertificate = text(encodePem("CERTIFICATE", fresh));
const newKey = pem("EC PRIVATE KEY", 8);

function issued(keyKept: boolean): ReadonlyMap<string, IssuedMaterial> {
  return new Map([[slot, { certificateDer: fresh, keyPem: Buffer.from(newKey), keyKept }]]);
}

const filler = fc.stringMatching(/^[a-z# \t]{0,20}$/).map((line) => `${line}\n`);

describe("composing a certificate file", () => {
  it("replaces only the certificate at the given index, whatever surrounds it", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(filler, fc.nat({ max: 7 })), { minLength: 1, maxLength: 4 }),
        fc.nat(),
        fc.boolean(),
        filler,
        (blocks, at, crlf, tail) => {
          const index = at % blocks.length;
          const lineEnds = (value: string): string => (crlf ? value.replaceAll("\n", "\r\n") : value);
          const file = (replaced: string | null): string =>
            lineEnds(
              blocks
                .map(
                  ([around, fill], i) =>
                    around + (i === index && replaced !== null ? replaced : pem("CERTIFICATE", fill)),
                )
                .join("") + tail,
            );
          const content = { form: "pem-certificate", slot, index } as const;
          const composed = composeObject({
            old: Buffer.from(file(null), "latin1"),
            content,
            issued: issued(false),
          });
          expect(text(composed)).toBe(file(newCertificate));
        },
      ),
    );
  });

  it.each([
    `Certificate:\n    Data:\n        Version: 3 (0x2)\n        Not After : Dec  1 2026\n    Signature Value:\n        6a:55\n`,
    `Bag Attributes\n    localKeyID: 01 02\nsubject=CN = old\nissuer=CN = ca\n`,
  ])("drops openssl's text dump of the old certificate, but keeps comments: %j", (reported) => {
    const old = Buffer.from(`# mine\n${reported}${pem("CERTIFICATE", 1)}# tail\n`);
    const content = { form: "pem-certificate", slot, index: 0 } as const;
    expect(text(composeObject({ old, content, issued: issued(false) }))).toBe(
      `# mine\n${newCertificate}# tail\n`,
    );
  });

  it("does not add a missing final newline", () => {
    const old = Buffer.from(pem("CERTIFICATE", 1).trimEnd());
    const composed = composeObject({
      old,
      content: { form: "pem-certificate", slot, index: 0 },
      issued: issued(false),
    });
    expect(text(composed)).toBe(newCertificate.trimEnd());
  });

  it.each([
    [{ form: "pem-certificate", slot, index: 1 }, "there is no certificate number 2"],
    [{ form: "pem-combined", slot, index: 0 }, "there is no private key to replace"],
    [{ form: "pem-certificate", slot: "m1/other", index: 0 }, "nothing was issued for this slot"],
  ] as const)("refuses %o", (content, reason) => {
    const old = Buffer.from(pem("CERTIFICATE", 1));
    const compose = (): unknown => composeObject({ old, content, issued: issued(false) });
    expect(compose).toThrow(AppError);
    expect(compose).toThrow(reason);
  });
});

describe("composing a key file", () => {
  const keyOf = (namedCurve: string): Uint8Array => {
    const { privateKey } = newKeyPair("ec", { namedCurve });
    return Buffer.from(privateKey.export({ type: "sec1", format: "pem" }));
  };
  const parametersOf = (oid: string): string => text(encodePem("EC PARAMETERS", encodeOid(oid)));
  const parameters = parametersOf("1.2.840.10045.3.1.7");
  const renewed = (old: string, keyPem: Uint8Array): string => {
    const issuedOnes = new Map([[slot, { certificateDer: fresh, keyPem, keyKept: false }]]);
    return text(
      composeObject({ old: Buffer.from(old), content: { form: "pem-key", slot }, issued: issuedOnes }),
    );
  };

  it("replaces the key and keeps the preceding parameters if they match the new key", () => {
    const key = keyOf("prime256v1");
    expect(renewed(`# mine\n${parameters}${pem("EC PRIVATE KEY", 1)}`, key)).toBe(
      `# mine\n${parameters}${text(key)}`,
    );
  });

  // https://github.com/kubernetes/kubernetes/issues/40589
  it("keeps only the key when the parameters are for another curve or for none", () => {
    const { privateKey } = newKeyPair("rsa", { modulusLength: 2048 });
    const rsa = Buffer.from(privateKey.export({ type: "pkcs1", format: "pem" }));
    const old = `${parametersOf("1.3.132.0.34")}${pem("EC PRIVATE KEY", 1)}`;
    for (const key of [rsa, keyOf("prime256v1")]) expect(renewed(old, key)).toBe(text(key));
  });

  it("does not leave a text dump of the old key", () => {
    const key = keyOf("prime256v1");
    const reported = `Private-Key: (256 bit)\npriv:\n    de:ad:be:ef\nASN1 OID: prime256v1\nNIST CURVE: P-256\n`;
    const old = pem("EC PRIVATE KEY", 1);
    expect([renewed(`# mine\n${reported}${old}`, key), renewed(`${old}${reported}# mine\n`, key)]).toEqual([
      `# mine\n${text(key)}`,
      `${text(key)}# mine\n`,
    ]);
  });

  it.each(["", "-----BEGIN EC PRIVATE KEY-----\nMHc", "junk"])(
    "writes a complete new file over %j",
    (damaged) => {
      expect(
        text(
          composeObject({
            old: Buffer.from(damaged),
            content: { form: "pem-key", slot },
            issued: issued(false),
          }),
        ),
      ).toBe(newKey);
    },
  );

  it("leaves a kept key's bytes alone", () => {
    const old = Buffer.from(`${parameters}${pem("EC PRIVATE KEY", 1)}`);
    expect(text(composeObject({ old, content: { form: "pem-key", slot }, issued: issued(true) }))).toBe(
      text(old),
    );
  });
});

describe("composing a combined file", () => {
  const old = Buffer.from(`${pem("PRIVATE KEY", 1)}${pem("CERTIFICATE", 2)}${pem("CERTIFICATE", 3)}`);
  const content = { form: "pem-combined", slot, index: 0 } as const;

  it("replaces the key and the certificate in place", () => {
    expect(text(composeObject({ old, content, issued: issued(false) }))).toBe(
      `${newKey}${newCertificate}${pem("CERTIFICATE", 3)}`,
    );
  });

  it("replaces only the certificate when the key is kept", () => {
    expect(text(composeObject({ old, content, issued: issued(true) }))).toBe(
      `${pem("PRIVATE KEY", 1)}${newCertificate}${pem("CERTIFICATE", 3)}`,
    );
  });
});

const base64 = (value: string): string => Buffer.from(value, "latin1").toString("base64");

const kubeconfigOf = (certificate: string, key: string): string =>
  `apiVersion: v1 # first\r\nkind: Config\r\nusers:\r\n- name: a\r\n  user: {client-certificate-data: "${base64(certificate)}", client-key-data: ${base64(key)}}\r\n`;

describe("composing a kubeconfig", () => {
  const content = { form: "kubeconfig", users: [{ user: "a", slot }] } as const;
  const chain = pem("CERTIFICATE", 4);

  it("replaces the user's embedded leaf and key, and keeps the chain after the leaf", () => {
    const old = Buffer.from(kubeconfigOf(pem("CERTIFICATE", 1) + chain, pem("EC PRIVATE KEY", 1)));
    expect(text(composeObject({ old, content, issued: issued(false) }))).toBe(
      kubeconfigOf(newCertificate + chain, newKey),
    );
  });

  const realKey = (format: "sec1" | "pkcs8", key = newKeyPair("ec", { namedCurve: "P-256" })): string =>
    key.privateKey.export({ type: format, format: "pem" });
  const keptKey = (keyPem: string): ReadonlyMap<string, IssuedMaterial> =>
    new Map([[slot, { certificateDer: fresh, keyPem: Buffer.from(keyPem), keyKept: true }]]);

  it("leaves a kept key alone, however it is encoded", () => {
    const key = newKeyPair("ec", { namedCurve: "P-256" });
    const old = Buffer.from(kubeconfigOf(pem("CERTIFICATE", 1), realKey("pkcs8", key)));
    expect(text(composeObject({ old, content, issued: keptKey(realKey("sec1", key)) }))).toBe(
      kubeconfigOf(newCertificate, realKey("pkcs8", key)),
    );
  });

  it.each([
    ["another key", realKey("sec1")],
    ["an unparsable key", pem("EC PRIVATE KEY", 1)],
  ])("writes the kept key to a copy that holds %s", (_, oldKey) => {
    const kept = realKey("sec1");
    const old = Buffer.from(kubeconfigOf(pem("CERTIFICATE", 1), oldKey));
    expect(text(composeObject({ old, content, issued: keptKey(kept) }))).toBe(
      kubeconfigOf(newCertificate, kept),
    );
  });

  it("refuses a user whose certificate is a file", () => {
    const old = Buffer.from("kind: Config\nusers:\n- {name: a, user: {client-certificate: /x.pem}}\n");
    expect(() => composeObject({ old, content, issued: issued(true) })).toThrow("splice-unsafe");
  });
});

describe("canonical JSON", () => {
  it("does not depend on the order of keys", async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue()), (value) => {
        const reversed = Object.fromEntries(Object.entries(value).toReversed());
        expect(canonicalJson(reversed)).toBe(canonicalJson(value));
        expect(JSON.parse(canonicalJson(value))).toEqual(JSON.parse(JSON.stringify(value)));
      }),
    );
  });
});
