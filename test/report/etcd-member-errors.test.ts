// Gates and findings explain in both languages why an etcd member cannot be queried, and never show an
// internal code.
import { describe, expect, it } from "vitest";
import { findEtcdInstability } from "../../src/core/checks/nodes/quorum.ts";
import type { MemberReading } from "../../src/core/model/cluster/quorum.ts";
import { errorCodeReasons, toFailureReason } from "../../src/core/model/error-reason.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { faultReasons } from "../../src/core/model/fault-reasons.ts";
import { foreignText, makeReason, noReason } from "../../src/core/model/reason.ts";
import { orUnreachable } from "../../src/engine/steps/processes/members.ts";
import { en } from "../../src/report/catalog/en.ts";
import { objectionsEn } from "../../src/report/catalog/phrases/en.ts";
import { objectionsZh } from "../../src/report/catalog/phrases/zh.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { anyExcept } from "../support/catalog-patterns.ts";
import { finding, validAt } from "./check-samples.ts";
import { errorSamples } from "./samples.ts";

const endpoint = "https://127.0.0.1:2379";

async function readingOf(error: AppError): Promise<MemberReading> {
  return { node: "m2", answer: await orUnreachable(() => Promise.reject(error)) };
}

/** Returns a gate's message for a member that could not be queried, in English and Chinese. */
async function gateMessages(error: AppError): Promise<readonly [string, string]> {
  const objections = findEtcdInstability([await readingOf(error)]);
  const refused = new AppError("gate-refused", { step: "m2/gate", node: "m2", objections });
  return [renderError(refused, "en").error, renderError(refused, "zh").error];
}

describe("a member that cannot be queried", () => {
  it.each([
    [
      new AppError("endpoint-unreachable", { endpoint, reason: "timeout", detail: foreignText("ETIMEDOUT") }),
      makeReason("with-detail", {
        summary: makeReason(faultReasons.timeout),
        detail: foreignText("ETIMEDOUT"),
      }),
    ],
    [
      new AppError("endpoint-unreachable", {
        endpoint,
        reason: "server-expired",
        detail: foreignText("CERT_HAS_EXPIRED"),
      }),
      makeReason("with-detail", {
        summary: makeReason(faultReasons["server-expired"]),
        detail: foreignText("CERT_HAS_EXPIRED"),
      }),
    ],
    [
      new AppError("endpoint-unreachable", { endpoint, reason: "client-refused", detail: noReason }),
      makeReason(faultReasons["client-refused"]),
    ],
    [
      new AppError("sudo-refused", { host: "m2", reason: "not-allowed", detail: foreignText("no") }),
      makeReason("with-subject", {
        subject: "sudo",
        cause: makeReason("with-detail", {
          summary: makeReason(faultReasons["not-allowed"]),
          detail: foreignText("no"),
        }),
      }),
    ],
    [
      new AppError("etcd-not-supported", { endpoint, what: "status", since: "3.4" }),
      makeReason("etcd-request-unsupported"),
    ],
  ])("gets a readable message from a gate: %s", async (error, reason) => {
    const [english, chinese] = await gateMessages(error);
    const objection = { code: "member-unreachable", node: "m2" } as const;
    expect(english).toContain(
      objectionsEn[objection.code]({ ...objection, reason: reasonText(reason, "en") }),
    );
    expect(chinese).toContain(
      objectionsZh[objection.code]({ ...objection, reason: reasonText(reason, "zh") }),
    );
  });

  it.each(Object.entries(faultReasons))("never shows the code %s in a finding", (_, code) => {
    const summary = makeReason(code);
    for (const detail of [
      summary,
      makeReason("with-detail", { summary, detail: foreignText("ECONNRESET") }),
    ]) {
      const one = finding("etcd-unwell", { problem: "no-status", detail });
      const context = { at: validAt, nodes: ["m1"], root: "/" };
      expect(renderFinding(one, context, "en").sentence).toBe(
        en.findings["etcd-unwell"](
          anyExcept({ params: { problem: "no-status", detail: reasonText(detail, "en") } }),
        ),
      );
      const chinese = renderFinding(one, context, "zh").sentence;
      expect(chinese).not.toContain(String(summary));
      expect(chinese).toBe(
        zh.findings["etcd-unwell"](
          anyExcept({ params: { problem: "no-status", detail: reasonText(detail, "zh") } }),
        ),
      );
    }
  });

  it("has a message for every connection error that has none of its own", () => {
    const samples = Object.entries({
      ...errorSamples("thing"),
      "login-refused": { host: "m2", methods: [], detail: "" },
      "host-unfit": { host: "m2", missing: ["sh"], detail: "" },
      "rpc-failed": { endpoint, method: "Status", status: 14, message: "" },
    });
    for (const [code, params] of samples) {
      if (!(code in errorCodeReasons)) continue;
      // Object.entries returns the codes as strings.
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion
      const words = toFailureReason(new AppError(code as never, params as never));
      expect([code, words]).not.toEqual([code, code]);
    }
  });
});
