// The commands that are advised for the output of bin/perennial-collect.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);

describe("collected facts", () => {
  const script = resolve(import.meta.dirname, "../../bin/perennial-collect");
  const collected = (tree = "kubeadm-half-done/m1"): string => {
    const path = join(freshFolder(), "m1.txt");
    const environment = { PATH: process.env["PATH"] ?? "", ROOT: fixture(tree) };
    writeFileSync(path, spawnSync("sh", [script], { env: environment }).stdout);
    return path;
  };

  it("are repeated in the commands that read them, and in no other", async () => {
    const facts = collected();
    const { out } = await runCli(["diagnose", "--facts", facts], { now });
    expect(out).toMatch(/Next, on m1: .*\nperennial renew --recreate-ca front-proxy-ca\n$/);
    const healthy = collected("kubeadm-valid/m1");
    const input = Buffer.from("open /etc/kubernetes/pki/other.crt: no such file or directory");
    const diagnosed = await runCli(["diagnose", "-", "--facts", healthy], { now, input });
    expect(diagnosed.out).toContain(`perennial check --facts ${healthy}`);
  });

  it("are refused in combination with a tree", async () => {
    const { code, err } = await runCli(["check", "--facts", collected(), "--root", freshFolder()], { now });
    expect([code, err]).toEqual([2, expect.stringContaining(cliEn.usage.excludes("--facts", "--root"))]);
  });

  it("list their contents if something else is requested", async () => {
    const { code, err } = await runCli(["inspect", "--facts", collected(), "127.0.0.1:6443"], { now });
    expect(code).toBe(1);
    expect(err).toMatch(
      regex`^error: ${catalogPattern(en.errors["not-collected"], { path: "127.0.0.1:6443" })}\nhint: ${en.actions["collected-files"]({ known: ["/"] })}`,
    );
    expect(err).not.toContain("ls -l");
  });
});
