// Encodes every refusal in its released form and decodes it again.
import { describe, expect, it } from "vitest";
import { AppError } from "../../../src/core/model/errors.ts";
import { decodeError, decodePlan, decodeRefusal } from "../../../src/core/model/plan/decode-refusal.ts";
import { encodeRefusal } from "../../../src/core/model/plan/encode-refusal.ts";
import type { RefusalCode } from "../../../src/core/model/plan/refusal-fields.ts";
import { mergedRefusals, type Refusal } from "../../../src/core/model/plan/refusal.ts";
import { foreignText, makeReason } from "../../../src/core/model/reason.ts";
import { encodeError, encodePlan } from "../../../src/core/model/run/encode-records.ts";
import { samplePlan } from "../../report/plan-samples.ts";

const slot = "m1/apiserver";
const address = "file:m1:/etc/kubernetes/pki/ca.crt";
const time = "2025-01-02T03:04:05.000Z";
const at = Date.parse(time);
const file = { slots: [slot], address };
const node = { nodes: ["m1"] };
const quorum = { needed: 3, voters: 5, coveredNodes: ["m1", "m2"] };
const error = { code: "ssh-missing", params: { host: "m1", program: "ssh" } } as const;
const fingerprints = { certificate: "aa", key: "bb" };

type Released = readonly [slot: string, address: string, detail: string, optional?: object];

const cases: { readonly [C in RefusalCode]: readonly [Omit<Refusal<C>, "code">, ...Released] } = {
  "outlives-authority": [{ ...file, at, atMostDays: 30 }, slot, address, time, { atMostDays: 30 }],
  "authority-ending": [{ ...file, at, authorities: ["ca"] }, slot, address, time, { authorities: ["ca"] }],
  "authority-expired": [
    { isInApi: true, members: 3, ...file, at, authorities: ["ca"] },
    slot,
    address,
    time,
    { authorities: ["ca"], members: 3, isInApi: true },
  ],
  "authority-not-usable": [
    { ...file, reason: makeReason("with-subject", { subject: "ca", cause: makeReason("missing") }) },
    slot,
    address,
    "ca: missing",
  ],
  "authority-key-mismatch": [{ ...file, authority: "ca" }, slot, address, "ca"],
  "key-encrypted": [{ ...file, format: "PKCS#8" }, slot, address, "PKCS#8"],
  "identity-unproven": [{ ...file, subject: "CN=a" }, slot, address, "CN=a"],
  "key-not-usable": [{ ...file, reason: makeReason("missing") }, slot, address, "missing"],
  "certificate-not-usable": [{ ...file, reason: foreignText("EACCES") }, slot, address, "EACCES"],
  "certificate-damaged": [{ ...file, reason: makeReason("empty") }, slot, address, "empty"],
  "link-leaves-tree": [{ ...file, target: "/opt/a" }, slot, address, "/opt/a"],
  "externally-managed": [{ ...file, authority: "ca" }, slot, address, "ca"],
  "authority-not-renewable": [{ ...file, name: "sa", isServiceAccountKey: true }, slot, address, "sa"],
  "kubelet-managed": [{ ...file, name: "kubelet-server" }, slot, address, "kubelet-server"],
  "renewed-elsewhere": [{ ...file, procedure: null }, slot, address, ""],
  "missing-not-recreated": [{ ...file, path: "/a" }, slot, address, "/a"],
  "authority-missing": [{ ...file, oldCopy: "/old/ca.crt" }, slot, address, "/old/ca.crt"],
  "authority-not-recreatable": [{ ...file, because: "key-there" }, slot, address, "key-there"],
  "authority-key-absent": [
    { ...file, authority: "ca", lacksManager: true, isWorker: true },
    slot,
    address,
    "ca",
    { isWorker: true, lacksManager: true },
  ],
  "authority-key-other": [{ ...file, authority: "ca", fingerprints }, slot, address, "ca", { fingerprints }],
  "authority-not-self-signed": [{ ...file, issuer: "CN=root" }, slot, address, "CN=root"],
  "outage-not-accepted": [
    { slots: ["m1/etcd", "m2/etcd"], needed: 2, voters: 2 },
    "m1/etcd, m2/etcd",
    "",
    "2/2",
  ],
  "node-unreachable": [
    { ...node, reason: foreignText("ssh"), canBeSkipped: false, error },
    "m1",
    "etcd",
    "ssh",
    { error },
  ],
  "manifest-missing": [{ ...node, path: "/m/etcd.yaml", component: "etcd" }, "m1", "/m/etcd.yaml", "etcd"],
  "not-observed": [
    { slots: ["m1/etcd"], reason: foreignText("late"), mayBeHung: true },
    "m1/etcd",
    "hung",
    "late",
  ],
  "quorum-out-of-reach": [{ nodes: ["m3", "m4"], ...quorum }, "m3, m4", "m1, m2", "3/5"],
  "members-missing": [
    {
      missingMembers: [
        { name: "m3", host: "10.0.0.3" },
        { name: "m4", host: "m4" },
      ],
      ...quorum,
    },
    "m3 (10.0.0.3), m4",
    "m1, m2",
    "3/5",
  ],
  "shared-file-wrong": [{ ...node, address, path: "/a" }, "m1", address, "/a"],
  "api-server-stranded": [{ ...node, address, path: "/a" }, "m1", address, "/a"],
  "platform-too-old": [{ ...node, path: null, version: "v1.2.4" }, "m1", "", "v1.2.4"],
  "platform-not-here": [{ ...node, platform: "tkestack" }, "m1", "", "tkestack"],
  "signing-bundle": [{ slots: [slot] }, slot, "", ""],
  "process-not-startable": [
    { slots: ["m1/etcd"], subject: "etcd", because: "paused" },
    "m1/etcd",
    "etcd",
    "paused",
  ],
  "snapshot-impossible": [{ ...file, clientExpiredAt: at }, slot, address, time],
  "clock-behind-file": [{ ...node, address, at }, "m1", address, time],
  "clock-behind-run": [{ ...node, run: "r1", at }, "m1", "r1", time],
  "clock-behind-certificate": [{ ...file, at }, slot, address, time],
  "clock-differs": [{ ...node, url: "https://m2:6443", at }, "m1", "https://m2:6443", time],
  "answer-not-signed": [{ ...file, reason: foreignText("no-issuer") }, slot, address, "no-issuer"],
  "answer-expired": [{ ...file, at }, slot, address, time],
  "answer-not-yet-valid": [{ ...file, at }, slot, address, time],
  "answer-is-authority": [{ ...file, serialHex: "0a" }, slot, address, "0a"],
  "answer-unmatched": [
    { subjects: ["O=a, CN=b"], address, isForCurrentKey: false },
    "O=a, CN=b",
    address,
    "no-request",
  ],
  "answers-differ": [{ ...file, other: { path: "/a, b", serialHex: "0a" } }, slot, address, "/a, b, 0a"],
  "other-node": [{ subjects: ["CN=m2"], address, node: "m2" }, "CN=m2", address, "m2"],
  "subject-differs": [{ ...file, expected: "CN=a" }, slot, address, "CN=a"],
  "san-lost": [{ ...file, missing: ["DNS:a", "DNS:b"] }, slot, address, "DNS:a, DNS:b"],
  "eku-lost": [{ ...file, missing: ["serverAuth"] }, slot, address, "serverAuth"],
  "ku-lost": [{ ...file, missing: ["digitalSignature"] }, slot, address, "digitalSignature"],
  "missing-not-requested": [{ ...file, path: "/a" }, slot, address, "/a"],
  "authority-key-here": [{ ...file, authority: "ca" }, slot, address, "ca"],
};

describe("the released form of a refusal", () => {
  it.each(Object.entries(cases))("round-trips: %s", (code, [fields, ...released]) => {
    const refusal = { code, ...fields } as Refusal;
    const stored = { code, slot: released[0], address: released[1], detail: released[2], ...released[3] };
    const text = JSON.stringify(encodeRefusal(refusal));
    expect(text).toBe(JSON.stringify(stored));
    expect(decodeRefusal(JSON.parse(text))).toStrictEqual(refusal);
  });

  it("is kept for a code of a later version", () => {
    const stored = { code: "later" as RefusalCode, slot, address, detail: "x" };
    expect(encodeRefusal(decodeRefusal(stored))).toStrictEqual(stored);
  });

  const refusal: Refusal = { code: "clock-behind-certificate", ...file, at };
  const stored = { code: refusal.code, slot, address, detail: time };

  it("is used everywhere in a plan", () => {
    const plan = samplePlan({
      refusals: [refusal],
      notices: [{ code: "clock-accepted", doubts: [refusal] }],
      decisions: [{ slot, action: "keep", reasons: [{ code: "refused", refusal }] }],
    });
    const encoded = encodePlan(plan);
    expect(encoded).toMatchObject({
      refusals: [stored],
      notices: [{ doubts: [stored] }],
      decisions: [{ reasons: [{ refusal: stored }] }],
    });
    expect(Object.keys(encoded)).toEqual(Object.keys(plan));
    expect(decodePlan(encoded)).toStrictEqual(plan);
  });

  it("is used in an error", () => {
    const encoded = encodeError(new AppError("refused", { refusals: [refusal] }));
    expect(encoded).toStrictEqual({ code: "refused", params: { refusals: [stored] } });
    expect(decodeError(encoded).params).toStrictEqual({ refusals: [refusal] });
  });
});

it("merges refusals that differ only in what they apply to", () => {
  const encrypted = { code: "key-encrypted", ...file, format: "PKCS#8" } as const;
  const absent = { code: "platform-not-here", ...node, platform: "tkestack" } as const;
  const other = { ...encrypted, address: "file:m1:/other" };
  expect(
    mergedRefusals([
      encrypted,
      absent,
      { ...encrypted, slots: ["m1/admin.conf"] },
      other,
      { ...absent, nodes: ["m2"] },
    ]),
  ).toEqual([{ ...encrypted, slots: [slot, "m1/admin.conf"] }, { ...absent, nodes: ["m1", "m2"] }, other]);
});
