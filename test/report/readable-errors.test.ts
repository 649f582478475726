// Errors start with a readable message, followed by the system's code, and give only advice that applies.
import { describe, expect, it } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText, makeReason } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { messagesFor } from "../../src/report/messages.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { formatError, renderError } from "../../src/report/text/error-text.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

const state = "/var/lib/perennial";

describe("a state directory that cannot be used", () => {
  it("advises running as root if root owns it and the user is not root", () => {
    const error = new AppError("state-unsafe", {
      path: state,
      fault: "of-root",
      reason: foreignText("owned by uid 0"),
    });
    for (const lang of ["en", "zh"] as const) {
      const { error: message, actions } = renderError(error, lang);
      const { errors } = messagesFor(lang);
      expect(message).toBe(errors["state-unsafe"]({ path: state, fault: "of-root", reason: anyValue }));
      expect(message).not.toMatch(
        messagePattern(errors["state-unsafe"]({ path: state, fault: "unsafe", reason: anyValue })),
      );
      expect(actions.map(({ code }) => code)).toContain("open-as-root");
      expect(formatError(error, lang)).not.toContain("chown");
    }
  });

  it.each(["en", "zh"] as const)(
    "shows the message, the code and the advice to run as root if access is denied (%s)",
    (lang) => {
      const error = new AppError("state-unsafe", {
        path: state,
        fault: "not-opened",
        reason: foreignText("EACCES"),
      });
      const text = formatError(error, lang);
      expect(text).toContain(reasonText(foreignText("EACCES"), lang));
      expect(reasonText(foreignText("EACCES"), lang)).toMatch(/.[(（]EACCES/);
      expect(text).not.toMatch(/chown/);
    },
  );

  it.each(["en", "zh"] as const)("is left unchanged if it holds other files (%s)", (lang) => {
    const reason = makeReason("unrelated-files", { names: "passwd" });
    const text = formatError(new AppError("state-unsafe", { path: state, fault: "in-use", reason }), lang);
    expect(text).toContain(`${reasonText(reason, lang)}\n`);
    expect(text).toMatch(/--state-dir DIR/);
    expect(text).not.toMatch(/chown/);
  });

  it.each(["en", "zh"] as const)(
    "is classified by the problem, not by the text of the reason (%s)",
    (lang) => {
      const reason = "link to /srv/(EACCES)";
      const text = formatError(
        new AppError("state-unsafe", { path: state, fault: "unsafe", reason: foreignText(reason) }),
        lang,
      );
      expect(text).toMatch(/chown root:root/);
      expect(text).not.toMatch(/sudo/);
    },
  );
});

describe("a refusal", () => {
  it("formats dates like every other message", () => {
    const refused = {
      code: "authority-ending",
      slots: ["m1/apiserver"],
      address: "file:m1:/etc/kubernetes/pki/ca.crt",
      at: Date.UTC(2034, 9, 30),
    } as const;
    const error = new AppError("refused", { refusals: [refused, { ...refused, slots: ["m1/admin.conf"] }] });
    expect(formatError(error, "en")).toContain("Oct 30, 2034 00:00 UTC");
    expect(formatError(error, "zh")).toContain("2034-10-30 00:00 UTC");
    // Refusals that share one line count as one.
    for (const lang of ["en", "zh"] as const)
      expect(formatError(error, lang)).toContain(messagesFor(lang).errors.refused({ refusals: [anyValue] }));
  });
});

describe("a missing root", () => {
  it("is reported as missing in a readable message", async () => {
    const { err } = await runCli(["check", "--root", "/nonexistent"]);
    const root = "/nonexistent";
    expect(err).toContain(
      `error: ${en.errors["not-a-node"]({ root, cause: reasonText(foreignText("ENOENT"), "en") })}\n`,
    );
    expect(err).not.toContain(en.errors["not-a-node"]({ root }));
  });
});

describe("inspect", () => {
  it.each(["en", "zh"] as const)("does not report arbitrary text as a kubeconfig (%s)", async (lang) => {
    const { out } = await runCli(["inspect", "README.md"], { lang });
    expect(out.split("\n")[0]).toContain(messagesFor(lang).inspect.forms.unknown);
    expect(out).not.toMatch(/unexpected-token|README.md: kubeconfig/);
  });

  it("names the signature's algorithm", async () => {
    const { out } = await runCli([
      "inspect",
      `${fixture("kubeadm-valid/m1")}/etc/kubernetes/pki/apiserver.crt`,
    ]);
    expect(out).toMatch(/sha256WithRSAEncryption \(1\.2\.840\.113549\.1\.1\.11\)/);
  });
});

it("profile list describes each profile", async () => {
  const { out } = await runCli(["profile", "list"]);
  expect(/^kubeadm {2,}(.+)$/m.exec(out)?.[1] ?? "").toBe(cliEn.profiles["kubeadm"]);
  expect(out).toMatch(/^tkestack {2,}\S/m);
});
