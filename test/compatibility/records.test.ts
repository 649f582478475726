// The records of issued kubeconfigs and the reasons that a release stored are still understood.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { decodeReason } from "../../src/core/model/decode-reason.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { runCli } from "../support/cli.ts";
import { releasesSince, unpackRelease } from "./unpack-released.ts";

describe.each(releasesSince("47e9bc97"))("the records of %s", (release) => {
  it("list the user of an issued kubeconfig", async () => {
    const root = join(unpackRelease(release, "one/issued"), "one/issued");
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    const { findings } = JSON.parse(out) as { findings: readonly { code: string }[] };
    expect(findings.filter(({ code }) => code === "user-certificate-issued")).toMatchObject([
      {
        name: "user/oncall",
        params: { subject: expect.stringContaining("ops"), by: expect.stringMatching(/^root@/) },
      },
    ]);
  });

  it("have reasons that are decoded and worded", () => {
    const text = readFileSync(join(unpackRelease(release, "reasons.json"), "reasons.json"), "utf8");
    const reasons = JSON.parse(text) as readonly { code: string; params: object; stored: string }[];
    expect(reasons.length).toBeGreaterThanOrEqual(8);
    for (const { stored, ...reason } of reasons) {
      expect(decodeReason(stored)).toMatchObject(reason);
      expect(reasonText(decodeReason(stored), "zh")).toMatch(/\p{Script=Han}/u);
    }
  });
});
