// The key identifiers in a certificate that the script issues are hashes of its own key and the CA's, in the
// same forms as in the old certificate.
import { execFileSync } from "node:child_process";
import { X509Certificate, createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { renderScript } from "../../../src/report/script/render-script.ts";
import { fixture } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";
import { planFor } from "../../support/script-plan.ts";
import { runScript } from "../../support/script-run.ts";

const extensions = `keyUsage=critical,digitalSignature,keyEncipherment
extendedKeyUsage=serverAuth
subjectAltName=DNS:kubernetes,DNS:m1,IP:192.0.2.11
subjectKeyIdentifier=hash
authorityKeyIdentifier=keyid,issuer:always
`;

/**
 * Hashes the public key bits (RFC 5280 section 4.2.1.2), which are the last 65 bytes of the SPKI of a P-256
 * key.
 */
function identifierOf(path: string): string {
  const spki = new X509Certificate(readFileSync(path)).publicKey.export({ type: "spki", format: "der" });
  const hex = createHash("sha1").update(spki.subarray(-65)).digest("hex").toUpperCase();
  return (hex.match(/../g) ?? []).join(":");
}

it("sets the key identifiers of the new key and the CA's key", needs("openssl"), async () => {
  const pki = join(fixture("kubeadm-ecdsa-expired/m1"), "etc/kubernetes/pki");
  const openssl = (words: string): string =>
    execFileSync("openssl", words.split(" "), {
      cwd: pki,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "pipe"],
    });
  writeFileSync(join(pki, "ext"), extensions);
  openssl("x509 -x509toreq -in apiserver.crt -signkey apiserver.key -out csr");
  openssl("x509 -req -in csr -CA ca.crt -CAkey ca.key -set_serial 7 -days 1 -extfile ext -out apiserver.crt");
  const old = identifierOf(join(pki, "apiserver.crt"));
  const root = join(pki, "../../..");
  const plan = await planFor(root, { names: ["apiserver"] });
  const applied = await runScript(renderScript(plan, { lang: "en" }), ["apply", "--yes"]);
  expect(applied, applied.text).toMatchObject({ code: 0 });
  const made = identifierOf(join(pki, "apiserver.crt"));
  expect(made).not.toBe(old);
  const text = openssl("x509 -in apiserver.crt -noout -text");
  expect(text).toContain(`X509v3 Subject Key Identifier: \n                ${made}\n`);
  expect(text).toContain(`keyid:${identifierOf(join(pki, "ca.crt"))}`);
  expect(text).toMatch(/DirName:\/CN=kubernetes\s+serial:/);
  expect(openssl("verify -CAfile ca.crt apiserver.crt")).toContain(": OK");
});
