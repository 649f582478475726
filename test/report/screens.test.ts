// What an operator sees on a terminal of 100 columns and 40 lines, from the real command on a real tree.
import { describe, expect, it } from "vitest";
import { displayWidth } from "../../src/core/model/display-width.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText, makeReason } from "../../src/core/model/reason.ts";
import { en } from "../../src/report/catalog/en.ts";
import { flags } from "../../src/report/flags.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);
const expired = "kubeadm-ha-expired/m1";

/** Returns the lines as a 100-column terminal wraps them. */
function screenLines(text: string): number {
  return text
    .trimEnd()
    .split("\n")
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(displayWidth(line.trimEnd()) / 100)), 0);
}

describe("on one screen", () => {
  it("check groups findings with the same cause and advises one command for them", async () => {
    const root = fixture(expired);
    const { out, code } = await runCli(["check", "--root", root], { now });
    expect(code).toBe(3);
    await expect(out.replaceAll(root, "ROOT")).toMatchFileSnapshot("golden/check-grouped.en.txt");
    // The node is behind a load balancer, so nothing advises renewing it alone.
    expect(out).not.toContain("perennial renew --root");
    expect(out.trimEnd().split("\n").at(-1)).toBe(
      en.nextStep.here(`perennial init --root ${root}${en.nextStep.joiner}perennial renew -f cluster.yaml`),
    );
    expect(screenLines(out)).toBeLessThanOrEqual(39);
  });

  it("check shows the date on which they all expired, in both languages", async () => {
    const root = fixture("kubeadm-valid/m1");
    const at = "2027-12-01";
    for (const lang of ["en", "zh"] as const) {
      const { out } = await runCli(["check", "--root", root, "--at", at], { now, lang });
      await expect(out.replaceAll(root, "ROOT")).toMatchFileSnapshot(`golden/check-same-day.${lang}.txt`);
    }
  });

  it("check as JSON keeps one finding per certificate", async () => {
    const { out } = await runCli(["check", "--root", fixture(expired), "-o", "json"], { now });
    const { findings } = JSON.parse(out) as { findings: readonly { code: string }[] };
    expect(findings.filter(({ code }) => code === "certificate-expired").length).toBe(12);
  });

  it.each(["en", "zh"] as const)("the bare command takes half a screen (%s)", async (lang) => {
    const root = fixture(expired);
    const { out } = await runCli(["--root", root], { now, lang });
    expect(screenLines(out)).toBeLessThanOrEqual(20);
    expect(out).toContain(`perennial init --root ${root}`);
  });
});

describe("refusals and hints", () => {
  it("repeat the root in every command they name", async () => {
    const root = fixture(expired);
    const refused = await runCli(["renew", "ca", "--root", root], { now });
    expect(refused.code).toBe(4);
    expect(refused.out).toBe("");
    const commands = refused.err.match(/perennial (?:check|renew)[^;\n]*/g) ?? [];
    expect(commands.length).toBe(2);
    for (const command of commands) expect(command).toContain(`--root ${root}`);
    const unknown = await runCli(["runs", "show", "r1", "--root", root, "--state-dir", "/x y"], { now });
    expect(unknown.err).toContain(`perennial runs list --root ${root} --state-dir '/x y'\n`);
  });

  it("translate the core's English reasons into Chinese", () => {
    const error = new AppError("plan-invalid", { path: "p", reason: makeReason("format-unknown") });
    expect(renderError(error, "zh").error).toContain(reasonText(makeReason("format-unknown"), "zh"));
    expect(renderError(error, "zh").error).not.toMatch(/[a-z]{2}/);
    const notRegular = reasonText(makeReason("not-regular-file", { type: makeReason("fifo") }), "zh");
    expect(notRegular).toContain(reasonText(makeReason("fifo"), "zh"));
    expect(notRegular).not.toMatch(/[a-z]/);
    expect(reasonText(foreignText("something new"), "zh")).toBe("something new");
  });
});

describe("usage", () => {
  it.each([
    [["chek"], "unknown-command-suggestion"],
    [["frobnicate"], "unknown-command"],
    [["check", "--rot", "/x"], "unknown-option"],
    [["check", "-o", "foo"], "invalid-value"],
    [["inspect"], "missing-argument"],
    [["renew", "--keep-key", "--key-algorithm", "RSA-2048"], "exclusive-options"],
  ])("%j exits with code 2", async (words, name) => {
    const { code, err, out } = await runCli(words, { now });
    expect({ code, out }).toEqual({ code: 2, out: "" });
    await expect(err).toMatchFileSnapshot(`golden/usage-${name}.en.txt`);
  });

  it.each(["en", "zh"] as const)(
    "help has neither empty defaults nor lines past the width (%s)",
    async (lang) => {
      const { out, code } = await runCli(["renew", "--help"], { now, lang });
      expect(code).toBe(0);
      expect(out).not.toMatch(/\[\]|choices/);
      expect(out).not.toContain(lang === "zh" ? "default" : "（");
      for (const line of out.split("\n")) expect(displayWidth(line)).toBeLessThanOrEqual(81);
    },
  );

  it("every option that a message names exists", async () => {
    const helps = await Promise.all(
      ["plan", "renew", "apply", "check", "job", "rotate", "rollback", "runs prune"].map(
        async (name) => (await runCli([...name.split(" "), "--help-all"], { now })).out,
      ),
    );
    for (const flag of Object.values(flags)) expect(helps.join("").split(/\s/)).toContain(flag);
  });
});
