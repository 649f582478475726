// SubjectPublicKeyInfo of public keys: byte for byte what OpenSSL writes.
import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { describe, expect, it } from "vitest";
import { isSamePublicKey, readPublicKey, exportSpki } from "../../../src/core/pki/public-keys.ts";
import { newKeyPair } from "../../support/key-pair.ts";

const curve = (namedCurve: string): KeyObject => newKeyPair("ec", { namedCurve }).publicKey;

const kinds: Readonly<Record<string, () => KeyObject>> = {
  "RSA-2048": () => newKeyPair("rsa", { modulusLength: 2048 }).publicKey,
  "ECDSA-P256": () => curve("P-256"),
  "ECDSA-P384": () => curve("P-384"),
  "ECDSA-P521": () => curve("P-521"),
  "a curve that is not supported": () => curve("secp256k1"),
  Ed25519: () => newKeyPair("ed25519").publicKey,
};

const written = (key: KeyObject): Uint8Array => new Uint8Array(key.export({ type: "spki", format: "der" }));

describe("a public key", () => {
  it.each(Object.entries(kinds))("%s is written and read as by OpenSSL", (_, make) => {
    const [one, other] = [make(), make()];
    expect(exportSpki(one)).toEqual(written(one));
    expect(readPublicKey(written(one))?.equals(one)).toBe(true);
    expect(isSamePublicKey(written(one), written(one).slice())).toBe(true);
    expect(isSamePublicKey(written(one), written(other))).toBe(false);
  });

  it("keeps leading zeros in a coordinate", () => {
    let key = curve("P-256");
    while (written(key).at(-64) !== 0) key = curve("P-256");
    expect(exportSpki(key)).toEqual(written(key));
  });

  it("equals the same key with a compressed point", () => {
    const long = written(curve("P-256"));
    const [x, y] = [long.subarray(-64, -32), long.subarray(-32)];
    const compressed = 2 + ((y.at(-1) ?? 0) % 2);
    const short = Uint8Array.of(0x30, 0x39, ...long.subarray(2, 23), 0x03, 0x22, 0, compressed, ...x);
    expect(createPublicKey({ key: Buffer.from(short), format: "der", type: "spki" }).type).toBe("public");
    expect(isSamePublicKey(long, short)).toBe(true);
    expect(isSamePublicKey(written(curve("P-256")), short)).toBe(false);
  });

  it("differs from a key of another type, and the comparison does not break reading the next private key", () => {
    const { privateKey } = newKeyPair("ec", { namedCurve: "P-256" });
    const der = privateKey.export({ type: "pkcs8", format: "der" });
    const keys = Object.values(kinds).map((make) => written(make()));
    for (const one of keys) {
      for (const other of keys.filter((key) => key !== one)) {
        expect(isSamePublicKey(one, other)).toBe(false);
        expect(createPrivateKey({ key: der, format: "der", type: "pkcs8" }).type).toBe("private");
      }
    }
  });

  it("is invalid if OpenSSL cannot read it", () => {
    expect(readPublicKey(Uint8Array.of(0x30, 0))).toBeUndefined();
  });
});
