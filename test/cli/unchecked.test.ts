// A result without findings names what was not checked, and the advised commands work as printed.
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";
import { clusterWith, workerOf } from "../support/unlisted-leaves.ts";

describe("a control-plane node without a cluster file", () => {
  it.each([
    [[], "perennial -f cluster.yaml"],
    [["renew", "--yes"], "perennial renew -f cluster.yaml"],
  ])("is the only node that %j reports on", async (command, advice) => {
    const root = await controlPlane();
    const { code, out } = await runCli([...command, "--root", root]);
    expect(code).toBe(0);
    expect(out).toContain(
      `${cliEn.bare.otherNodes(`perennial init --root ${root}${en.nextStep.joiner}${advice}`)}\n`,
    );
  });

  it("gets no such line with a cluster file, or in JSON", async () => {
    const root = await controlPlane();
    const args = clusterWith(root, await workerOf(root));
    for (const command of [args.slice(0, 2), ["renew", ...args], ["renew", "--root", root, "-o", "json"]]) {
      const { code, out } = await runCli(command);
      expect(code).toBe(0);
      expect(out).not.toMatch(catalogPattern(cliEn.bare.otherNodes));
    }
  });
});

it("the overview names verify only if it finds no problem", async () => {
  const line = multilineRegex`^(?:${cliEn.bare.notVerified("perennial verify")}|${cliEn.bare.notVerifiedCopy("perennial verify")})$`;
  expect((await runCli(["--root", await controlPlane()])).out).toMatch(line);
  expect((await runCli(["--root", fixture("kubeadm-ha-expired/m3")])).out).not.toMatch(line);
});

it("copies reports an API that it did not search, without failing", async () => {
  const args = ["copies", "etcd-ca", "--root", await controlPlane()];
  expect(await runCli(args)).toMatchObject({
    code: 0,
    out: expect.stringMatching(regex`${en.copies.apiSkipped(null)}\n$`),
  });
  expect(JSON.parse((await runCli([...args, "-o", "json"])).out)).toMatchObject({ isApiSearched: false });
});
