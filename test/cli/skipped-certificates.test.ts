// The closing lines and the exit code when certificates were skipped.
import { describe, expect, it } from "vitest";
import { reportLeftOut } from "../../src/cli/operation/left-out.ts";
import type { Decision, KeepReason } from "../../src/core/model/plan/decision.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { renewRequest } from "../support/renew-request.ts";

const options = { root: "/tmp/n", set: [], output: "table" };

function report(
  reasons: Readonly<Record<string, KeepReason>>,
  authorities: readonly string[] = [],
): {
  readonly code: number;
  readonly err: string;
} {
  const decisions = Object.entries(reasons).map(([name, reason]): Decision => ({
    slot: `m1/${name}`,
    action: "keep",
    reasons: [reason],
  }));
  let err = "";
  const io = {
    lang: "en",
    out: () => {},
    err: (text: string) => {
      err += text;
    },
  } as const;
  const plan = { decisions, notices: [], request: { ...renewRequest, names: [], authorities } };
  return { code: reportLeftOut(plan, 0, { options, io, isPlanSaved: false }), err };
}

const closedKey: KeepReason = {
  code: "not-usable",
  reason: foreignText("its key /p/a.key cannot be read: EACCES"),
};

describe("skipped certificates", () => {
  it("get one line that advises running as root if their certificate or key is not readable", () => {
    expect(
      report({ apiserver: { code: "unreadable", reason: foreignText("EACCES") }, "etcd-peer": closedKey }),
    ).toEqual({
      code: 3,
      err: `error: ${cliEn.leftOutUnread(2)}\nhint: sudo perennial renew --root /tmp/n\n`,
    });
  });

  it("never lead to the advice to repeat a CA renewal", () => {
    const reasons = { apiserver: { code: "unreadable", reason: foreignText("EIO") } } as const;
    expect(report(reasons).err).toMatch(regex`${cliEn.leftOutAgain}\n$`);
    expect(report(reasons, ["ca"]).err).toMatch(
      regex`${cliEn.leftOutRenew("perennial renew --root /tmp/n")}\n$`,
    );
  });

  it("are named if skipped for another reason, even if a path contains the same text", () => {
    const reason = "its key /srv/EACCES/a.key cannot be read: EIO";
    const { code, err } = report({
      apiserver: { code: "not-usable", reason: foreignText(reason) },
      "etcd-peer": closedKey,
    });
    expect(code).toBe(3);
    expect(err).toMatch(regex`^error: ${catalogPattern(cliEn.leftOut, "m1/apiserver")}/srv/EACCES/a\.key`);
    expect(err).toContain(`\nerror: ${cliEn.leftOutUnread(1)}`);
    expect(err).not.toMatch(/^hint: sudo/m);
  });
});
