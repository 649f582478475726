// A run that leaves a problem reports it, and prints the next command. test/advice-loop covers the advised renewals.
import { copyFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { nodeWithoutEtcdKey, expectRemainingKey } from "./remaining-problems-support.ts";

it("renew NAME ends with the problem of another certificate, and keeps exit code 0", async () => {
  const root = await nodeWithoutEtcdKey();

  const { code, out } = await runCli(["renew", "apiserver", "--yes", "--root", root]);

  expect(code).toBe(0);
  expectRemainingKey(out, root);
});

it("apply ends with a problem that its plan does not cover", async () => {
  const [root, plan] = [await nodeWithoutEtcdKey(), join(freshFolder(), "plan.json")];
  await runCli(["plan", "apiserver", "--out", plan, "--root", root]);

  expectRemainingKey((await runCli(["apply", plan, "--yes", "--root", root])).out, root);
});

it("a run that leaves no problem prints no next step", async () => {
  const { out } = await runCli(["renew", "--yes", "--root", await nodeWithoutEtcdKey()]);

  expect(out).toMatch(/^Done/m);
  expect(out).not.toContain(en.nextStep.heading);
});

it("a truncated CA key has the same advice as the next step: the copy on another node", async () => {
  const [first, second] = [await controlPlane(), await controlPlane({ node: "m2" })];
  for (const name of ["crt", "key"])
    copyFileSync(pki(first, `front-proxy-ca.${name}`), pki(second, `front-proxy-ca.${name}`));
  const file = join(freshFolder(), "cluster.yaml");
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: pair\nnodes:\n  - {name: m1, root: ${first}}\n  - {name: m2, root: ${second}}\n`,
  );
  truncateSync(pki(second, "front-proxy-ca.key"), 60);

  const { findings } = JSON.parse(
    (await runCli(["check", "-f", file, "--state-dir", freshFolder(), "-o", "json"])).out,
  ) as {
    readonly findings: readonly {
      readonly code: string;
      readonly actions: readonly { readonly command?: string }[];
    }[];
  };

  const commands = findings
    .find(({ code }) => code === "file-truncated")
    ?.actions.map(({ command }) => command);
  expect(commands?.at(-1)).toContain(
    `cp -p ${pki(first, "front-proxy-ca.key")} ${pki(second, "front-proxy-ca.key")}`,
  );
});

it("plan keeps the operator's options when it recommends renewing all nodes instead", async () => {
  const options = ["--validity", "2y", "--key-algorithm", "ECDSA-P256"];

  const { out } = await runCli(["plan", ...options, "--root", fixture("kubeadm-ha-expired/m1")]);

  expect(out.trimEnd().split("\n").at(-1)).toContain(`perennial renew ${options.join(" ")} -f cluster.yaml`);
});

it("plan --script ends by saying that the script renews nothing", async () => {
  const root = await controlPlane();

  const { err } = await runCli([
    "plan",
    "--script",
    "--out",
    join(freshFolder(), "renew.sh"),
    "--root",
    root,
  ]);

  expect(err.trimEnd().split("\n").at(-1)).toBe(cliEn.scriptEmpty(`perennial plan --root ${root}`));
});
