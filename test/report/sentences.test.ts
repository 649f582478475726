// Every code has messages in both languages, and none of them lets malicious text through.
// Object.entries returns the codes as strings.
/* oxlint-disable typescript/no-unsafe-type-assertion */
import { describe, expect, it } from "vitest";
import { fileAddress } from "../../src/core/model/address.ts";
import type { AnyFinding, FindingCode } from "../../src/core/model/checks/finding.ts";
import { AppError, type ErrorCode } from "../../src/core/model/errors.ts";
import { decodeRefusal } from "../../src/core/model/plan/decode-refusal.ts";
import { foreignText, makeReason } from "../../src/core/model/reason.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { messagesFor } from "../../src/report/messages.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { formatError, renderError, renderRefusal } from "../../src/report/text/error-text.ts";
import { renderPlan } from "../../src/report/text/plans/plan-text.ts";
import { anyExcept } from "../support/catalog-patterns.ts";
import { finding, validAt } from "./check-samples.ts";
import { fullPlan } from "./plan-samples.ts";
import { errorSamples, findingSamples, hostile, refusalCodes, sampleDetail } from "./samples.ts";

const context = { at: validAt, nodes: ["m1"], root: "/" };
const unsafe = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u200b-\u200f\u202a-\u202e\u{e0000}-\u{e007f}]/u;

function findingsWith(text: string): readonly AnyFinding[] {
  return Object.entries(findingSamples(text)).map(([code, params]) => ({
    ...(finding(code as FindingCode, params as never) as AnyFinding),
    name: text,
    node: text,
    address: { ...fileAddress(text, text), entry: text },
  }));
}

function errorsWith(text: string): readonly AppError[] {
  return Object.entries(errorSamples(text)).map(
    ([code, params]) => new AppError(code as ErrorCode, params as never),
  );
}

function expectSound(sentence: string, ...lines: readonly string[]): void {
  for (const line of [sentence, ...lines]) {
    expect(line).not.toMatch(/undefined|\[object|NaN|=>/);
    expect(line.trim()).not.toBe("");
  }
}

describe("messages", () => {
  it.each(findingsWith("thing"))("state the problem and what to do: $code", (one) => {
    const english = renderFinding(one, context, "en");
    const chinese = renderFinding(one, context, "zh");
    expectSound(english.sentence, ...english.next, chinese.sentence, ...chinese.next);
    expect(english.sentence).not.toMatch(/\.$/);
    expect(english.next.length).toBeGreaterThan(0);
    expect(chinese.next.length).toBe(english.next.length);
    expect(chinese.sentence).toMatch(/[\u4e00-\u9fff]/);
    expect(english.sentence).not.toMatch(/[\u4e00-\u9fff]/);
  });

  it.each(errorsWith("thing"))("state what failed and give a hint: $code", (error) => {
    const [english, chinese] = [renderError(error, "en"), renderError(error, "zh")];
    expectSound(english.error, ...english.hint, chinese.error, ...chinese.hint);
    expect(english.error).not.toMatch(/\.$/);
    expect(english.hint.length).toBeGreaterThan(0);
    expect(chinese.error).not.toBe(english.error);
    expect(chinese.error).toMatch(/[\u4e00-\u9fff]/);
  });

  it.each(refusalCodes)("explain why a plan is refused and give the next step: %s", (code) => {
    const refusal = decodeRefusal({
      code,
      slot: "m1/apiserver",
      address: "file:m1:/a",
      detail: sampleDetail(code),
    });
    const [english, chinese] = [renderRefusal(refusal, "en"), renderRefusal(refusal, "zh")];
    expectSound(english.error, ...english.hint, chinese.error, ...chinese.hint);
    // The subject is named exactly once.
    for (const { error } of [english, chinese]) expect(error.split("m1/apiserver")).toHaveLength(2);
    expect(chinese.error).not.toBe(english.error);
    expect(chinese.hint.length).toBe(english.hint.length);
  });

  it("let no control, bidi or invisible character through", () => {
    for (const lang of ["en", "zh"] as const) {
      for (const one of findingsWith(hostile)) {
        const { sentence, next } = renderFinding(one, { ...context, root: hostile }, lang);
        for (const line of [sentence, ...next]) expect(line).not.toMatch(/\n/);
        expect([sentence, ...next].join("")).not.toMatch(unsafe);
      }
      for (const error of errorsWith(hostile)) expect(formatError(error, lang)).not.toMatch(unsafe);
      expect(renderPlan(fullPlan(hostile), { lang, color: false })).not.toMatch(unsafe);
    }
  });

  it("explain why a node failed, and why it could not be rolled back", () => {
    const undo = new AppError("host-lost", { host: "m2", reason: foreignText("gone") });
    const cause = new AppError(
      "bounce-failed",
      { consumer: "etcd", stage: "health", where: "etcd", reason: makeReason("timed-out") },
      { cause: undo },
    );
    const params = { node: "m2", step: "m2/bounce/etcd", outcome: "stuck", done: ["m1"] } as const;
    const text = renderError(new AppError("node-failed", params, { cause }), "en", ["-f", "c.yaml"]);
    expect(text.error.split("\n")).toEqual([
      en.errors["node-failed"](params),
      `  ${en.errors["bounce-failed"]({ ...cause.params, reason: reasonText(makeReason("timed-out"), "en") })}`,
      `  ${renderError(undo, "en").error}`,
    ]);
    expect(text.actions.filter(({ code }) => code === "resume")).toMatchObject([
      { command: "perennial resume -f c.yaml" },
    ]);
  });

  it("name the failed node in the commands that must run on it", () => {
    const cause = new AppError("bounce-failed", {
      consumer: "kube-apiserver",
      stage: "health",
      where: "kube-apiserver",
      reason: makeReason("timed-out"),
    });
    const params = { node: "m3", step: "", outcome: "rolled-back", done: ["m2"] } as const;
    const { actions, hint } = renderError(new AppError("node-failed", params, { cause }), "en", [
      "-f",
      "c.yaml",
    ]);
    expect(actions.filter(({ runOn }) => runOn.place !== "here")).toMatchObject([
      { code: "read-log", runOn: { place: "node", node: "m3" } },
    ]);
    expect(hint.join("\n")).toContain(
      `${en.places.node("m3")}: ${en.actions["read-log"]({ consumer: "kube-apiserver" })}: tail `,
    );
  });

  it("describe a failed node in terms that also apply to a rotation", () => {
    const error = new AppError("node-failed", { node: "m3", step: "", outcome: "rolled-back", done: ["m2"] });
    expect(renderError(error, "en").error).toBe(
      "the run failed on m3; only this node's files were restored; updated and verified: m2",
    );
    expect(renderError(error, "zh").error).toBe(
      "运行在 m3 上失败，仅恢复了该节点的文件；已更新并通过验证：m2",
    );
  });

  it("explain an unusable node with its connection error, without repeating the node name", () => {
    const refusal = {
      code: "node-unreachable",
      nodes: ["m3"],
      canBeSkipped: true,
      reason: foreignText("not-allowed: no"),
    } as const;
    const refused = { host: "m3", reason: "not-allowed", detail: foreignText("no") } as const;
    const noSudo = { ...refusal, error: { code: "sudo-refused", params: refused } as const };
    const text = renderRefusal(noSudo, "en");
    expect(text.actions).toMatchObject([{ code: "list-sudo-rights", command: "ssh -t m3 sudo -l" }, {}]);
    expect(text.hint[1]).toContain("--skip-unreachable");
    for (const lang of ["en", "zh"] as const)
      expect(renderRefusal(noSudo, lang).error).toContain(
        messagesFor(lang).errors["sudo-refused"]({ ...refused, detail: "no" }),
      );
    expect(text.error).toMatch(/m3.*m3.*\(no\)/);
    expect(renderRefusal(noSudo, "zh").error).not.toMatch(/user|allowed/);
    const away = { host: "m3", reason: "refused", detail: foreignText("errno 111") } as const;
    const silent = { ...refusal, error: { code: "host-unreachable", params: away } as const };
    expect(renderRefusal(silent, "en").error).toBe(
      en.errors["host-unreachable"]({ ...away, detail: "errno 111" }),
    );
    expect(renderRefusal(silent, "zh").error.split("m3")).toHaveLength(2);
  });

  it("name files by node and path, without the common store prefix", () => {
    const address = "file:m3:/etc/kubernetes/admin.conf";
    const drift = { address, what: "mode", planned: "0600", found: "0644" } as const;
    const step = { step: "m3/stage/x", reason: makeReason("does-not-exist", { name: address }) } as const;
    const errors = [
      new AppError("store-write-failed", { address, operation: "open", cause: foreignText("EROFS") }),
      new AppError("store-unreadable", { address, reason: foreignText("EIO"), cause: foreignText("EIO") }),
      new AppError("plan-stale", { differences: [drift] }),
      new AppError("step-failed", step),
    ];
    for (const lang of ["en", "zh"] as const) {
      for (const error of errors) {
        const text = renderError(error, lang);
        expect(text.error).toContain("m3:/etc/kubernetes/admin.conf");
        expect(text.error).not.toContain("file:");
      }
      const refusal = {
        code: "certificate-not-usable",
        slots: ["m3/admin.conf"],
        address,
        reason: foreignText("EROFS"),
      } as const;
      expect(renderRefusal(refusal, lang).error).toMatch(/(^|[^:])m3:\/etc\/kubernetes\/admin\.conf/);
    }
    const hint = renderError(errors[0], "en").hint.join("\n");
    expect(hint).toContain("df -i /etc/kubernetes;");
  });

  it("turn an unknown error into an internal one", () => {
    expect(renderError(new RangeError("x\u001b[2J"), "en").error).toBe(
      en.errors.internal({ reason: "RangeError: x\\x1b[2J" }),
    );
  });

  it("name the real command, with the root and the slot id where they are needed", () => {
    const expired = finding("certificate-expired", { notAfter: validAt - 2 * 86_400_000 });
    expect(renderFinding(expired, context, "en")).toMatchObject({
      sentence: en.findings["certificate-expired"](
        anyExcept({ params: { notAfter: validAt - 2 * 86_400_000 }, at: validAt }),
      ),
      next: [`${en.actions.renew}: perennial renew apiserver`],
    });
    expect(renderFinding(expired, { at: validAt, nodes: ["m1", "m2"], root: "/mnt/a b" }, "zh").next).toEqual(
      [`${zh.actions.renew}：perennial renew m1/apiserver --root '/mnt/a b'`],
    );
  });

  it("keep the error and hint prefixes untranslated", () => {
    expect(formatError(new AppError("run-unknown", { run: "r1" }), "zh").split("\n")).toEqual([
      `error: ${zh.errors["run-unknown"]({ run: "r1" })}`,
      expect.stringMatching(/^hint: .*：perennial runs list$/),
      `hint: ${zh.actions["name-state-directory"]({ option: "--state-dir DIR" })}`,
      "",
    ]);
  });
});
