// The commands that findings, plans and errors advise work when they are run verbatim.
import { copyFileSync, existsSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);

describe("a file that was overwritten", () => {
  it.each([
    ["apiserver", "/etc/kubernetes/pki/apiserver.crt"],
    ["admin.conf", "/etc/kubernetes/admin.conf"],
  ])("%s is recreated once it is moved aside, as check and the refusal advise", async (name, path) => {
    const root = fixture("kubeadm-valid/m1");
    const file = join(root, path);
    writeFileSync(file, "users: [\n");
    const advice = `mv ${file} ${file}.damaged && perennial renew ${name} --root ${root}`;
    expect((await runCli(["check", "--root", root], { now })).out).toContain(advice);
    const refused = await runCli(["renew", name, "--yes", "--root", root], { now });
    expect(refused.code).toBe(4);
    expect(refused.err).toContain(advice);
    renameSync(file, `${file}.damaged`);
    expect((await runCli(["renew", name, "--yes", "--root", root], { now })).code).toBe(0);
    expect(existsSync(file)).toBe(true);
  });
});

describe("a directory without signed certificates", () => {
  it("is reported as such, never as nothing due", async () => {
    const root = fixture("kubeadm-external-ca-expired/m1");
    const directory = freshFolder();
    copyFileSync(join(root, "etc/kubernetes/pki/ca.crt"), join(directory, "ca.crt"));
    const install = ["renew", "--signed", directory, "--yes", "--root", root];
    const none = await runCli(install, { now });
    expect(none.code).toBe(3);
    expect(none.out).toMatch(catalogPattern(en.plan.notices["answer-none"]));
    expect(none.out).not.toMatch(regex`${cliEn.nothingToDo}|${en.plan.nothing}`);
    const csrArgs = ["renew", "--csr-dir", freshFolder(), "--key-algorithm", "ECDSA-P256"];
    expect(await runCli([...csrArgs, "--yes", "--root", root], { now })).toMatchObject({ code: 0 });
    const waiting = await runCli(install, { now });
    expect(waiting.code).toBe(3);
    expect(waiting.out).toContain(cliEn.signedMissing);
    expect(waiting.out).not.toMatch(regex`${cliEn.nothingToDo}|${en.plan.nothing}`);
  });
});
