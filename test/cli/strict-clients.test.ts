// Certificates that Go accepts and OpenSSL rejects are reported, and the advised renewal makes OpenSSL accept them.
import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import {
  encodeAuthorityKeyId,
  encodeSubjectKeyId,
  extensionOids,
  subjectKeyId,
} from "../../src/core/pki/extensions.ts";
import { type IssueRequest, issueCertificate } from "../../src/core/pki/issue.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import { openssl } from "../core/pki/openssl.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, certificateIn, controlPlane, pki } from "../support/control-plane.ts";
import { causes, diagnosed, follow } from "../support/diagnosis.ts";
import { diagnosing, problemsOf } from "../support/installations.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";

const keyIds: ReadonlySet<string> = new Set([extensionOids.subjectKeyId, extensionOids.authorityKeyId]);

/** Signs a certificate of the cluster CA again without its key identifiers. `extensionsDer` are added. */
function withoutKeyIds(
  root: string,
  name: string,
  { extensionsDer = [], ...changes }: Partial<IssueRequest> = {},
): void {
  const path = pki(root, `${name}.crt`);
  const { serial, issuerDer, subjectDer, notBefore, notAfter, spkiDer, extensions } = certificateIn(path);
  const kept = extensions.filter(({ oid }) => !keyIds.has(oid)).map(({ der }) => der);
  const issuerKey = authorityIn(root, "ca").key;
  const fields = { serial, issuerDer, subjectDer, notBefore, notAfter, spkiDer, issuerKey, ...changes };
  writeFileSync(
    path,
    encodePem("CERTIFICATE", issueCertificate({ ...fields, extensionsDer: [...kept, ...extensionsDer] })),
  );
}

function verify(root: string, ...options: readonly string[]): string {
  return openssl(["verify", ...options, "-CAfile", pki(root, "ca.crt"), pki(root, "apiserver.crt")]);
}

async function summary(root: string): Promise<readonly string[]> {
  return (await problemsOf(root)).map(
    ({ code, name, actions }) => `${code} ${name} ${actions.map((one) => one.code).join()}`,
  );
}

async function followCheck(root: string): Promise<void> {
  await follow((await problemsOf(root))[0]!.actions[0]!.command!);
}

describe("a certificate with the subject of its CA", needs("openssl"), () => {
  async function sameSubject(extensionsDer: readonly Uint8Array[] = []): Promise<string> {
    const root = await controlPlane();
    withoutKeyIds(root, "apiserver", {
      subjectDer: certificateIn(pki(root, "ca.crt")).subjectDer,
      extensionsDer,
    });
    return root;
  }

  it("is a warning, and the advised renewal keeps the common name", async () => {
    const root = await sameSubject();
    expect(() => verify(root)).toThrow(/self.signed certificate/);
    expect(await summary(root)).toEqual(["subject-equals-issuer apiserver distinguish-subject"]);

    await followCheck(root);

    expect(verify(root, "-x509_strict")).toContain("OK");
    expect(openssl(["x509", "-noout", "-subject", "-in", pki(root, "apiserver.crt")])).toMatch(
      /CN ?= ?kubernetes$/m,
    );
    expect(await summary(root)).toEqual([]);
  });

  it("is renewed without being named, because a run could not verify its server", async () => {
    const root = await sameSubject();

    await runCli(["renew", "--yes", "--root", root]);

    expect(verify(root)).toContain("OK");
  });

  it("is not reported if key identifiers tell it from the CA", async () => {
    const keyId = subjectKeyId(certificateIn(pki(await controlPlane(), "ca.crt")))!;

    const root = await sameSubject([encodeSubjectKeyId(new Uint8Array(20)), encodeAuthorityKeyId({ keyId })]);

    expect(verify(root)).toContain("OK");
    expect(await summary(root)).toEqual([]);
  });

  it.each([
    "* NSS error -8182 (SEC_ERROR_BAD_SIGNATURE)\ncurl: (60) Peer's certificate has an invalid signature.",
    "curl: (60) SSL certificate problem: self-signed certificate",
  ])("is the confirmed cause of: %s", async (log) => {
    const root = await sameSubject();

    const answer = await diagnosed(root, log);

    expect(causes(answer)).toEqual(["nonstandard-certificate confirmed subject-equals-issuer"]);
    await follow(answer.next.command!);
    expect(verify(root)).toContain("OK");
  });
});

describe("missing key identifiers", needs("openssl"), () => {
  async function oldCluster(): Promise<string> {
    const root = await controlPlane();
    for (const name of ["apiserver", "ca"]) withoutKeyIds(root, name);
    return root;
  }

  it("are added by renewing the CA with its key, and the certificates", async () => {
    const root = await oldCluster();
    const key = readFileSync(pki(root, "ca.key"));
    expect(() => verify(root, "-x509_strict")).toThrow(/Missing Authority Key Identifier/);
    expect(await summary(root)).toEqual(["key-identifier-missing ca add-key-identifiers"]);

    await followCheck(root);

    expect(verify(root, "-x509_strict")).toContain("OK");
    expect(readFileSync(pki(root, "ca.key"))).toEqual(key);
    expect(await summary(root)).toEqual([]);
  });

  it("are the confirmed cause of Python's error", async () => {
    const root = await oldCluster();

    const log =
      "ssl.SSLCertVerificationError: [SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed: Missing Authority Key Identifier (_ssl.c:1018)";

    const answer = await diagnosed(root, log);

    expect(causes(answer)).toEqual(["nonstandard-certificate confirmed key-identifier-missing"]);
    await typeAdvice("step add-key-identifiers: perennial renew", diagnosing(root, log));
    expect(verify(root, "-x509_strict")).toContain("OK");
  });

  it("are reported for the API server's certificate once the CA has one", async () => {
    const root = await controlPlane();
    withoutKeyIds(root, "apiserver");
    expect(await summary(root)).toEqual(["key-identifier-missing apiserver add-authority-key-identifier"]);

    await followCheck(root);

    expect(verify(root, "-x509_strict")).toContain("OK");
  });
});
