// The whole output of `check` as golden files. After a deliberate change, update them with `vitest run -u`.
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);

describe.each(["en", "zh"] as const)("the check screen (%s)", (lang) => {
  it.each([
    { name: "expired", tree: "kubeadm-ha-expired/m1", exitCode: 3 },
    { name: "healthy", tree: "kubeadm-valid/m1", exitCode: 0 },
  ])("matches the golden file for the $name node", async ({ name, tree, exitCode }) => {
    const root = fixture(tree);
    const { out, err, code } = await runCli(["check", "--root", root], { now, lang });
    expect({ code, err }).toEqual({ code: exitCode, err: "" });
    await expect(out.replaceAll(root, "ROOT")).toMatchFileSnapshot(`golden/check-${name}.${lang}.txt`);
  });
});
