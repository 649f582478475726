// The names and lifetimes that `kubeconfig refresh` and `kubeconfig issue` sign.
import { describe, expect, it } from "vitest";
import { attempt, isAppError } from "../../../src/core/model/errors.ts";
import { parseCertificate } from "../../../src/core/pki/certificate.ts";
import { planRefresh } from "../../../src/core/plan/access/plan-refresh.ts";
import { checkIdentity } from "../../../src/core/plan/access/signing-limits.ts";
import { makeAuthority, makeLeaf } from "../../../src/lab/lab-issuer.ts";

const hour = 3_600_000;
const at = Date.UTC(2027, 0, 1);
const caStart = -19_000;
const ca = await makeAuthority("kubernetes", "ECDSA-P256", {
  notBefore: at + caStart * hour,
  notAfter: at + 1000 * hour,
});

/** Returns the decision about a certificate. Times are in hours from now. */
async function decide({
  start = caStart,
  end = -1,
  validity = 0,
  group = "ops",
  allowsReserved = false,
  isRecorded = false,
  isAdmin = false,
  adminEnd = 900,
  formerCaEnd = 1000,
}) {
  const leaf = await makeLeaf(ca, "ECDSA-P256", {
    notBefore: at + start * hour,
    notAfter: at + end * hour,
    commonName: "night",
    organizations: [group],
    usages: ["clientAuth"],
  });
  const certificate = parseCertificate(leaf.certificateDer);
  const signing = parseCertificate(ca.certificateDer);
  const entry = { path: "config", index: 0, name: "a" };
  const [bundle, bytes] = [[signing], new Uint8Array()];
  const file = {
    path: entry.path,
    bytes,
    contexts: [{ name: "a", cluster: "a", user: "a" }],
    clusters: [{ ...entry, server: null, certificates: [{ ...signing, notAfter: at + formerCaEnd * hour }] }],
    users: [{ ...entry, hasOtherFields: false, certificates: [certificate] }],
  };
  const admin = {
    certificate: { ...certificate, notAfter: at + adminEnd * hour },
    certificatePem: bytes,
    keyPem: bytes,
  };
  const trust = {
    at,
    bundle,
    known: bundle,
    signing,
    admins: isAdmin ? [admin] : [],
    issued: isRecorded ? [{ certificate, by: "root@m1" }] : [],
  };
  const choices = { context: null, validityMs: validity === 0 ? null : validity * hour, allowsReserved };
  const change = attempt(() => planRefresh([file], trust, choices)[0]!.change);
  if (isAppError(change, "access-refused")) return `refuse: ${change.params.why}`;
  if (isAppError(change)) throw change;
  if (change.action === "keep") return `keep: ${change.reason}`;
  if (change.action === "copy" && change.mayBeTemporary) return "copy with a warning";
  return change.action === "sign" ? `sign: ${Math.round(change.validityMs / hour)}h` : "copy";
}

describe("a refresh", () => {
  it.each([
    [{ end: 8, group: "system:masters" }, "keep: lifetime-unknown"],
    [{}, "refuse: lifetime-unknown"],
    // The CA was renewed after kubeadm had signed the certificate.
    [{ start: caStart - 100 }, "refuse: lifetime-unknown"],
    [{ start: caStart - 4, end: caStart + 4, isRecorded: true }, "sign: 8h"],
    [{ validity: 8 }, "sign: 8h"],
    [{ end: 3, validity: 8 }, "sign: 8h"],
    [{ end: 5, validity: 8 }, "keep: current"],
    [{ validity: 1001 }, "refuse: outlives-ca"],
    [{ validity: 0.1 }, "refuse: too-short"],
    [{ start: -3, end: 5 }, "keep: current"],
    [{ start: -5, end: 3 }, "sign: 8h"],
    [{ start: -9, group: "system:masters" }, "refuse: reserved-group"],
    [{ start: -9, group: "system:masters", allowsReserved: true }, "sign: 8h"],
    [{ isAdmin: true, group: "system:masters" }, "copy with a warning"],
    [{ isAdmin: true, start: -8760, group: "system:masters" }, "copy"],
    [{ isAdmin: true, start: -1, end: 7 }, "keep: current"],
    [{ isAdmin: true, start: -9, group: "system:masters" }, "refuse: reserved-group"],
    [{ isAdmin: true, start: -9, group: "system:masters", allowsReserved: true }, "sign: 8h"],
    [{ isAdmin: true, start: -9, adminEnd: 1 }, "copy"],
    [{ isAdmin: true, start: -9, formerCaEnd: -1 }, "copy"],
    [{ isAdmin: true, validity: 8 }, "sign: 8h"],
  ])("decides about %j: %s", async (given, expected) => {
    expect(await decide(given)).toBe(expected);
  });
});

describe("a user or group name", () => {
  const plain = { user: "bob", groups: [], allowsReserved: false, hasLiteralNames: false };

  it.each([
    "ops,dev",
    "运维，开发",
    "运维、开发",
    "a;b",
    "--yes",
    "=ops",
    "/CN=bob/O=dev",
    "CN=bob",
    "“ops”",
    "system：masters",
    "a\u3000b",
  ])("needs --literal-names: %s", (name) => {
    for (const identity of [
      { ...plain, user: name },
      { ...plain, groups: [name] },
    ]) {
      expect(
        isAppError(
          attempt(() => checkIdentity(identity)),
          "access-refused",
        ),
      ).toBe(true);
      expect(() => checkIdentity({ ...identity, hasLiteralNames: true })).not.toThrow();
    }
  });

  it.each(["运维", "Domain Admins", "oidc:on-call", "o'brien@example.com"])("is accepted: %s", (name) => {
    expect(() => checkIdentity({ ...plain, groups: [name] })).not.toThrow();
  });
});
