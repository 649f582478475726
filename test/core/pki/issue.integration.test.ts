// A renewed certificate is verified with cfssl.
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { needs } from "../../support/prerequisites.ts";
import { dir, renew } from "./issue-support.ts";
import { makeAuthority, makeLeaf, writeCertificate } from "./openssl.ts";
import type { Issued } from "./openssl.ts";

afterAll(() => {
  rmSync(dir, { recursive: true, force: true });
});

describe("renewing", needs("openssl"), () => {
  let ca: Issued;
  let old: Issued;
  beforeAll(() => {
    ca = makeAuthority(dir, "ca", { kind: "RSA-2048" });
    old = makeLeaf(dir, "leaf", ca, { kind: "RSA-2048", digest: "-sha384" });
  });

  it("satisfies cfssl certinfo", needs("cfssl"), () => {
    const path = writeCertificate(join(dir, "cfssl.crt"), renew(old.certificate, ca).der);
    const info: unknown = JSON.parse(
      execFileSync("cfssl", ["certinfo", "-cert", path], { encoding: "utf8" }),
    );
    const sans = ["kubernetes.default.svc", "*.example.internal", "10.96.0.1", "fd00::100"];
    expect(info).toMatchObject({ sans });
  });
});
