// Golden files of the bare command and of `diagnose`. After a change of wording, update them with `vitest run --update`.
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);
const log =
  "Unable to connect to the server: x509: certificate has expired or is not yet valid: " +
  "current time 2026-11-22T15:59:00Z is after 2025-11-01T00:00:00Z\n";

const screens = [
  { name: "overview-expired", tree: "kubeadm-ha-expired/m3", args: [], code: 3 },
  { name: "overview-healthy", tree: "kubeadm-valid/m1", args: [], code: 0 },
  { name: "diagnose-expired", tree: "kubeadm-ha-expired/m3", args: ["diagnose", "-"], code: 3 },
];

describe.each(["en", "zh"] as const)("the screens in %s", (lang) => {
  it.each(screens)("$name matches its golden file", async ({ name, tree, args, code }) => {
    const root = fixture(tree);
    const result = await runCli([...args, "--root", root], { now, lang, input: Buffer.from(log) });
    expect(result).toMatchObject({ code, err: "" });
    await expect(result.out.replaceAll(root, "ROOT")).toMatchFileSnapshot(`golden/${name}.${lang}.txt`);
  });
});
