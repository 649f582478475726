// Reasons as data, and their released string form.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isForbidden } from "../../../src/core/checks/unreadable.ts";
import { ambiguousCodes, decodeReason, decodeReasons } from "../../../src/core/model/decode-reason.ts";
import { decodeError, decodePlan } from "../../../src/core/model/plan/decode-refusal.ts";
import {
  type Reason,
  foreignText,
  hasReason,
  isReason,
  isSameReason,
  makeReason,
} from "../../../src/core/model/reason.ts";
import { releasedSentences } from "../../../src/core/model/released-reasons.ts";
import { encodePlan } from "../../../src/core/model/run/encode-records.ts";
import { sha256Hex } from "../../../src/core/pki/fingerprints.ts";
import { canonicalJson } from "../../../src/core/plan/common/digest.ts";
import { safeData } from "../../../src/report/escape.ts";
import { reasonText } from "../../../src/report/reason-text.ts";
import { samplePlan } from "../../report/plan-samples.ts";
import { reasonCodes, sampleReason } from "../../support/sample-reason.ts";

describe("the released form of a reason", () => {
  const reason = makeReason("certificate-at-line", {
    line: 3,
    cause: makeReason("at-byte", { cause: makeReason("truncated"), offset: 17 }),
  });
  const released = "certificate at line 3: truncated at byte 17";

  it("is written to JSON and to the canonical JSON of digests", () => {
    expect(JSON.stringify({ reason })).toBe(JSON.stringify({ reason: released }));
    expect(canonicalJson({ reason })).toBe(canonicalJson({ reason: released }));
  });

  it("does not expand placeholders inside an argument", () => {
    expect(String(makeReason("file-contains", { path: "{content} $&", content: foreignText("b") }))).toBe(
      "{content} $& holds b",
    );
  });

  it("is frozen", () => {
    // Stored plans, their digests and programs that read the JSON depend on every entry. New reasons are appended.
    const first = Object.fromEntries(Object.entries(releasedSentences).slice(0, 577));
    expect(sha256Hex(Buffer.from(canonicalJson(first)))).toBe(
      "358ae54e689027de4fe6eea46cbd756509d5ccf67d2c08c411c9aacc1ec8308b",
    );
  });

  it("keeps the sentences that were appended later", () => {
    // Extend this list when a version is released.
    expect(releasedSentences).toMatchObject({
      "expect-address-change": "OLD=NEW with two IP addresses of the same family",
      "expect-endpoint-change": "[OLD=]NEW, each as HOST or HOST:PORT",
      "address-change-missing": "specify OLD=NEW for each node that moves, or --endpoint",
      "address-gone": "its node no longer has the address {name:word}",
      "address-still-reported": "node {node:word} still reports the address {name:word}",
      "serving-certificate-awaited":
        "the kubelet on {node:word} serves no certificate from the cluster CA for its address",
      "volume-stale":
        "the kubelet on {node:word} has not loaded the changed ConfigMap {name:word}; restart that kubelet",
      "csr-names-refused": "CSR {name:word} for {names} differs from the plan or fails the review",
    });
  });

  it("decodes to the same data for every code that is not ambiguous", () => {
    const changed = reasonCodes
      .filter((code) => !ambiguousCodes.includes(code))
      .filter((code) => !isSameReason(decodeReason(String(sampleReason(code))), sampleReason(code)));
    // These only join two values, which any other text may do too.
    expect(changed).toEqual(["with-cause", "with-detail", "both"]);
  });

  it.each(ambiguousCodes)(
    "is read back as foreign text if another program could have written it: %s",
    (code) => {
      expect(decodeReason(String(sampleReason(code))).code).toBe("foreign-text");
    },
  );

  it.each([
    ['relation "certs" does not exist', "foreign-text"],
    ["the kubelet's lock file could not be moved to /tmp", "foreign-text"],
    ["m1: /a.yaml could not be put back", "with-subject"],
    ["its files cannot be replaced: secrets/a would be larger than 1 MiB", "files-not-replaceable"],
    ["the table has no column pem (line 3)", "at-line"],
  ])("does not take a longer message for the sentence that it contains: %s", (text, code) => {
    expect(decodeReason(text).code).toBe(code);
  });

  it("is read from the tagged form of version 0.2.0, and written as a sentence", () => {
    const decoded = decodeReason('reason:address-gone {"name":"192.0.2.1"}');
    expect(JSON.stringify(decoded)).toBe('"its node no longer has the address 192.0.2.1"');
    expect(decodeReason("reason:expect-address-change").code).toBe("expect-address-change");
    expect(reasonCodes.filter((code) => String(sampleReason(code)).startsWith("reason:"))).toEqual([]);
  });

  it.each(['reason:unknown {"count":2}', 'reason:address-gone {"name":null}', "reason:address-gone {,}"])(
    "keeps an invalid tagged form as text: %s",
    (stored) => {
      expect([String(decodeReason(stored)), reasonText(decodeReason(stored), "zh")]).toEqual([
        stored,
        stored,
      ]);
    },
  );

  it.each([
    reason,
    makeReason("with-subject", {
      subject: "sudo",
      cause: makeReason("with-detail", {
        summary: makeReason("program-failed"),
        detail: foreignText("exit (1)"),
      }),
    }),
  ])("decodes nested reasons: %s", (nested) => {
    expect(isSameReason(decodeReason(String(nested)), nested)).toBe(true);
  });

  it("is unchanged after any stored text is decoded", async () => {
    const fragment = fc.oneof(
      fc.string(),
      fc.constantFrom(
        ": ",
        " (",
        ")",
        "reason:a",
        ' {"b":1}',
        ...reasonCodes.map((code) => String(sampleReason(code))),
      ),
    );
    await fc.assert(
      fc.property(fc.array(fragment, { maxLength: 4 }), (fragments) => {
        const record = { items: [{ reason: fragments.join("") }] };
        expect(JSON.stringify(decodeReasons(record))).toBe(JSON.stringify(record));
      }),
    );
  });

  it("is decoded in the refusals of a stored plan and in the error of a child process", () => {
    const refusal = { code: "certificate-damaged", slots: ["m1/apiserver"], address: "", reason } as const;
    const plan = { ...samplePlan(), refusals: [refusal] };
    const stored = JSON.stringify(encodePlan(plan));
    const decoded = decodePlan(JSON.parse(stored));
    expect(JSON.stringify(encodePlan(decoded))).toBe(stored);
    expect(decoded.refusals).toMatchObject([{ reason: expect.objectContaining({ code: reason.code }) }]);
    const error = decodeError(
      JSON.parse(JSON.stringify({ code: "certificate-malformed", params: { reason } })),
    );
    expect(error.params).toEqual({ reason: expect.objectContaining({ code: reason.code }) });
  });
});

describe("a reason as data", () => {
  it("has typed parameters, and is never a string", () => {
    // @ts-expect-error -- A parameter is missing.
    makeReason("file-contains", { path: "a" });
    // @ts-expect-error -- A nested reason is not a string.
    makeReason("file-contains", { path: "a", content: "b" });
    // @ts-expect-error -- Neither is a reason.
    const text: Reason = "it has no pods";
    expect(isReason(text)).toBe(false);
  });

  it("is found by its code, also as a cause, and never in text", () => {
    const immutable = makeReason("immutable", { name: "secrets/a" });
    expect(hasReason(makeReason("with-subject", { subject: "m1", cause: immutable }), "immutable")).toBe(
      true,
    );
    expect(hasReason(foreignText(String(immutable)), "immutable")).toBe(false);
  });

  it("counts as a permission error by its cause, not by a path", () => {
    expect(isForbidden(makeReason("key-unreadable", { path: "/a.key", cause: foreignText("EACCES") }))).toBe(
      true,
    );
    expect(isForbidden(makeReason("key-unreadable", { path: "EACCES", cause: foreignText("EIO") }))).toBe(
      false,
    );
  });

  it("keeps its structure when its arguments are escaped", () => {
    const safe = safeData({ reason: makeReason("is-link", { target: "a\u001b" }) });
    expect(isSameReason(safe.reason, makeReason("is-link", { target: String.raw`a\x1b` }))).toBe(true);
  });
});
