// An operator who types the suggested commands keeps the language that they chose with --lang.
import { describe, expect, it } from "vitest";
import { spawnCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

async function listSuggested(args: readonly string[], environment = {}): Promise<readonly string[]> {
  const { out, err } = await spawnCli([...args, "--root", fixture("kubeadm-ha-expired/m1")], environment);
  const commands = (out + err).match(/perennial [\w ./=-]+/g) ?? [];
  expect(commands, out + err).not.toEqual([]);
  return commands;
}

describe("suggested commands", () => {
  it.each([["check"], ["renew"], ["check", "--unknown"]])("of %s repeat --lang once", async (...args) => {
    for (const command of await listSuggested([...args, "--lang", "zh"]))
      expect(command.match(/--lang zh/g), command).toHaveLength(1);
  });

  it("omit --lang if the environment selects that language", async () => {
    expect(String(await listSuggested(["check", "--lang", "zh"], { LANG: "zh_CN.UTF-8" }))).not.toContain(
      "--lang",
    );
  });

  it("omit --lang in JSON", async () => {
    expect(String(await listSuggested(["check", "--lang", "zh", "-ojson"]))).not.toContain("--lang");
  });
});
