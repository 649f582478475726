// Signed certificates from an external CA, as delivered by email, tickets and Windows. The certificate is
// found, or the file type is reported.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { sha256Hex } from "../../../src/core/pki/fingerprints.ts";
import { parseSignedFile } from "../../../src/core/plan/external-ca/signed-certificate-file.ts";
import { freshFolder, unpackFixtures } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";

let pem = "";
let der = Buffer.alloc(0);
beforeAll(() => {
  pem = readFileSync(
    join(unpackFixtures(), "kubeadm-ha-expired/m1/etc/kubernetes/pki/apiserver.crt"),
    "latin1",
  );
  der = Buffer.from(pem.replace(/-----.*-----|\s/g, ""), "base64");
});

const forms: readonly (readonly [string, () => Buffer])[] = [
  ["PEM", () => Buffer.from(pem)],
  ["DER", () => der],
  ["lines that end in CR alone", () => Buffer.from(pem.replaceAll("\n", "\r"))],
  ["UTF-16 with a mark", () => Buffer.from(`\ufeff${pem}`, "utf16le")],
  ["a quoted mail", () => Buffer.from(`Hi,\n${pem.replace(/^/gm, "> ")}\n`)],
  ["base64 of DER without its frame", () => Buffer.from(der.toString("base64"))],
  ["base64 of PEM", () => Buffer.from(Buffer.from(pem).toString("base64"))],
];

describe("a signed certificate", () => {
  it.each(forms)("is read from %s", (_, saved) => {
    const { certificates, faults } = parseSignedFile(saved());
    expect(faults).toEqual([]);
    expect(certificates.map((one) => one && sha256Hex(one.der))).toEqual([sha256Hex(der)]);
  });

  it("in a .p7b file is reported with the command that extracts it", needs("openssl"), () => {
    const directory = freshFolder();
    const [file, packed] = [join(directory, "a.crt"), join(directory, "a.p7b")];
    writeFileSync(file, pem);
    execFileSync("openssl", ["crl2pkcs7", "-nocrl", "-certfile", file, "-outform", "DER", "-out", packed]);
    const { certificates, faults } = parseSignedFile(readFileSync(packed));
    expect(certificates).toEqual([]);
    expect(faults).toEqual([
      "PKCS#7; convert it: openssl pkcs7 -inform DER -print_certs -in FILE -out FILE.pem",
    ]);
  });

  it("is not searched for in a note or an image next to it", () => {
    for (const note of [Buffer.from("signed today\n"), Buffer.from("\u0089PNG\r\n\u001a\n", "latin1")])
      expect(parseSignedFile(note)).toEqual({ certificates: [], faults: [] });
  });
});
