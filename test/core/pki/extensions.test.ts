// Our encoded extensions are read by other libraries. IP addresses are formatted according to RFC 5952.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeOid } from "../../../src/core/pki/der-values.ts";
import { encodeSequence, encodeTlv } from "../../../src/core/pki/der.ts";
import {
  decodeKeyUsage,
  decodeSubjectAltNames,
  keyUsageBits,
} from "../../../src/core/pki/extension-values.ts";
import {
  encodeAuthorityKeyId,
  encodeBasicConstraints,
  encodeExtendedKeyUsages,
  encodeGeneralName,
  encodeKeyUsage,
  encodeSubjectAltNames,
  encodeSubjectKeyId,
} from "../../../src/core/pki/extensions.ts";
import { formatIpAddress, parseIpAddress, tryParseIpAddress } from "../../../src/core/pki/ip-address.ts";
import { encodeName } from "../../../src/core/pki/names.ts";
import { sampleSize } from "../../support/cases.ts";
import { peculiar } from "./peculiar.ts";

function hex(value: Uint8Array): string {
  return Buffer.from(value).toString("hex");
}

describe("IP addresses", () => {
  it.each([
    ["10.0.0.1", "10.0.0.1"],
    ["::", "::"],
    ["::1", "::1"],
    ["2001:DB8:0:0:1:0:0:1", "2001:db8::1:0:0:1"],
    ["2001:db8:0:1:1:1:1:1", "2001:db8:0:1:1:1:1:1"],
    ["2001:0:0:1:0:0:0:1", "2001:0:0:1::1"],
    ["fe80:0:0:0:0:0:0:0", "fe80::"],
    ["::ffff:192.0.2.1", "::ffff:192.0.2.1"],
    ["64:ff9b::192.0.2.33", "64:ff9b::c000:221"],
    ["1:2:3:4:5:6:1.2.3.4", "1:2:3:4:5:6:102:304"],
  ])("%s is written %s", (text, canonical) => {
    expect(formatIpAddress(parseIpAddress(text))).toBe(canonical);
  });

  it.each([
    "",
    "1.2.3",
    "1.2.3.256",
    "01.2.3.4",
    "1.2.3.4.5",
    ":",
    ":::",
    "1::2::3",
    "1:2:3:4:5:6:7",
    "1:2:3:4:5:6:7:8:9",
    "1:2:3:4:5:6:7::8",
    "g::",
    "fe80::1%eth0",
    "1.2.3.4::",
    "::1.2.3.4:1",
    ":1:2:3:4:5:6:7",
    "10.0.0.0/8",
    "localhost",
  ])("'%s' is invalid", (text) => {
    expect(tryParseIpAddress(text)).toBeUndefined();
    expect(() => parseIpAddress(text)).toThrowError(expect.objectContaining({ code: "value-invalid" }));
  });

  it("round-trip in the format of Node.js URL", async () => {
    const group = fc.oneof(fc.constant(0), fc.nat(0xffff));
    await fc.assert(
      fc.property(fc.array(group, { minLength: 8, maxLength: 8 }), (groups) => {
        const bytes = Uint8Array.from(groups.flatMap((g) => [g >> 8, g & 0xff]));
        const text = formatIpAddress(bytes);
        expect(parseIpAddress(text)).toEqual(bytes);
        // URL does not support mixed notation. Everything else follows RFC 5952.
        if (!text.includes(".")) expect(new URL(`http://[${text}]/`).hostname).toBe(`[${text}]`);
      }),
      { numRuns: sampleSize(500) },
    );
  });
});

describe("encoders", () => {
  const keyId = Uint8Array.of(1, 2, 3);

  it("produce the same bytes as @peculiar/x509", () => {
    const theirs = (extension: peculiar.Extension) => hex(new Uint8Array(extension.rawData));
    const names = [
      { type: "dns", value: "*.a.b" },
      { type: "ip", value: "10.0.0.1" },
      { type: "ip", value: "fd00::1" },
      { type: "email", value: "a@b" },
      { type: "url", value: "https://a/b" },
    ] as const;
    const ours = names.map(({ type, value }) => ({ kind: type === "url" ? ("uri" as const) : type, value }));
    expect(hex(encodeSubjectAltNames(ours))).toBe(
      theirs(new peculiar.SubjectAlternativeNameExtension([...names])),
    );
    expect(hex(encodeKeyUsage(["keyCertSign"]))).toBe(
      theirs(new peculiar.KeyUsagesExtension(peculiar.KeyUsageFlags.keyCertSign, true)),
    );
    const usages = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "1.2.3.4"];
    expect(hex(encodeExtendedKeyUsages(["serverAuth", "clientAuth", "1.2.3.4"]))).toBe(
      theirs(new peculiar.ExtendedKeyUsageExtension(usages)),
    );
    expect(hex(encodeBasicConstraints({ isCa: true, pathLength: 1 }))).toBe(
      theirs(new peculiar.BasicConstraintsExtension(true, 1, true)),
    );
    expect(hex(encodeBasicConstraints({ isCa: false }))).toBe(
      theirs(new peculiar.BasicConstraintsExtension(false, undefined, true)),
    );
    expect(hex(encodeSubjectKeyId(keyId))).toBe(theirs(new peculiar.SubjectKeyIdentifierExtension("010203")));
    expect(hex(encodeAuthorityKeyId({ keyId }))).toBe(
      theirs(new peculiar.AuthorityKeyIdentifierExtension("010203")),
    );
  });

  it("preserve every combination of key usage bits", async () => {
    await fc.assert(
      fc.property(fc.subarray([...keyUsageBits]), (bits) => {
        const der = encodeKeyUsage(bits, false);
        // The value starts after SEQUENCE, OID (5 bytes) and OCTET STRING.
        expect(decodeKeyUsage(der.subarray(9))).toEqual(bits);
      }),
    );
  });

  it("reject non-ASCII names and invalid addresses", () => {
    for (const name of [
      { kind: "dns", value: "主" },
      { kind: "dns", value: "" },
      { kind: "ip", value: "x" },
    ] as const) {
      expect(() => encodeGeneralName(name)).toThrowError(expect.objectContaining({ code: "value-invalid" }));
    }
  });
});

describe("other kinds of names", () => {
  it("are displayed on a best-effort basis and never fail parsing", () => {
    const names = [
      encodeTlv(0xa4, encodeName([{ type: "CN", value: "x" }])),
      encodeTlv(0x88, encodeOid("1.2.3").subarray(2)),
      encodeTlv(0xa0, encodeOid("1.3.6.1"), encodeTlv(0xa0, encodeTlv(0x0c))),
      encodeTlv(0xa4, encodeTlv(0x0c)),
    ];
    const entries = decodeSubjectAltNames(encodeSequence(...names));
    expect(entries.map(({ kind, value }) => [kind, value])).toEqual([
      ["other", "dirname:CN=x"],
      ["other", "rid:1.2.3"],
      ["other", "othername:1.3.6.1"],
      ["other", "tag-4:0c00"],
    ]);
  });
});
