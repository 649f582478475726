// Commands and flags that kubeadm and kubectl users expect, and the name that the tool uses for itself.
import { execFileSync, spawnSync } from "node:child_process";
import { symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { detectProgramName } from "../../src/cli/terminal/called-name.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { snapshotTree } from "../support/tree.ts";

const now = Date.UTC(2026, 10, 22, 16);

describe("kubeadm-style commands", () => {
  it("check-expiration is an alias of check, and accepts kubeadm's flags", async () => {
    const root = fixture("kubeadm-valid/m1");
    const ours = await runCli(["check", "--root", root], { now });
    expect(await runCli(["certs", "check-expiration", "--rootfs", root], { now })).toEqual(ours);
    const moved = await runCli(["certs", "check-expiration", `--rootfs=${root}`, "--cert-dir=/nowhere"], {
      now,
    });
    expect(moved.out).toContain("!MISSING! etcd-healthcheck-client");
  });

  it("renew all renews what kubeadm would, due or not", async () => {
    const root = fixture("kubeadm-valid/m1");
    const args = ["certs", "renew", "all", "--key-algorithm", "ECDSA-P256", "-y", "--root", root];
    const { code, out } = await runCli(args);
    expect([code, out]).toEqual([0, expect.stringContaining("Done: 10 certificates renewed")]);
  });
});

describe("--dry-run", () => {
  it("shows what renew would do, and changes nothing", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const before = snapshotTree(root, []);
    const plan = await runCli(["plan", "--root", root], { now });
    for (const word of ["--dry-run", "--dry-run=client", "--dry-run=server"])
      expect(await runCli(["renew", word, "--root", root], { now })).toEqual(plan);
    expect(snapshotTree(root, [])).toEqual(before);
  });

  it("does not take a certificate name as its value", async () => {
    const root = fixture("kubeadm-valid/m1");
    const named = await runCli(["renew", "apiserver", "--dry-run", "--root", root], { now });
    expect(named.out).toMatch(catalogPattern(en.plan.summary, 1, 0, undefined, 0));
    expect(await runCli(["renew", "--dry-run", "apiserver", "--root", root], { now })).toEqual(named);
    expect(await runCli(["renew", "--dry-run", "client", "apiserver", "--root", root], { now })).toEqual(
      named,
    );
  });

  it("reports whether a saved plan could be applied", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const path = join(freshFolder(), "plan.json");
    expect((await runCli(["plan", "--root", root, "--out", path])).code).toBe(0);
    const before = snapshotTree(root, []);
    const dry = await runCli(["apply", path, "--dry-run"]);
    expect(await runCli(["apply", "--dry-run", path])).toEqual(dry);
    expect([dry.code, dry.out]).toEqual([0, expect.stringContaining("Digest: sha256:")]);
    writeFileSync(join(root, "etc/kubernetes/admin.conf"), "changed\n");
    expect(await runCli(["apply", path, "--dry-run"])).toMatchObject({ code: 4, out: "" });
    expect(Object.keys(snapshotTree(root, []))).toEqual(Object.keys(before));
  });
});

describe("version", () => {
  it("is available in machine-readable form", async () => {
    const { out } = await runCli(["version", "-o", "json"]);
    const plain = await runCli(["version"]);
    const data = JSON.parse(out) as { readonly version: string; readonly node: string };
    expect(plain.out).toBe(`perennial ${data.version}\n`);
    expect(data.node).toBe(process.versions.node);
  });
});

describe("completion", () => {
  const completed = (script: string, ...args: readonly string[]): readonly string[] => {
    const line = args.map((word) => `'${word}'`).join(" ");
    const completion = `COMP_WORDS=(perennial ${line}); COMP_CWORD=${args.length}; _perennial; echo "\${COMPREPLY[@]}"`;
    return execFileSync("bash", ["-c", `${script}\n${completion}`], { encoding: "utf8" })
      .trim()
      .split(" ");
  };

  it("completes commands, options and choices in bash", async () => {
    const { out } = await runCli(["completion", "bash"]);
    expect(completed(out, "ver")).toEqual(["verify", "version"]);
    expect(completed(out, "runs", "")).toEqual(expect.arrayContaining(["list", "show", "report", "prune"]));
    expect(completed(out, "renew", "--keep")).toEqual(["--keep-key"]);
    expect(completed(out, "check", "-o", "")).toEqual(["table", "wide", "json", "yaml", "prometheus"]);
  });

  it("is printed for the other shells, and refused for an unknown shell", async () => {
    expect((await runCli(["completion", "zsh"])).out).toMatch(/^#compdef perennial\n/);
    expect((await runCli(["completion", "fish"])).out).toContain(
      "complete -c perennial -n '__fish_use_subcommand' -f -a renew",
    );
    expect(await runCli(["completion", "tcsh"])).toMatchObject({ code: 2, out: "" });
  });
});

describe("the tool's own name", () => {
  it("is its path if it is not on PATH", () => {
    const directory = freshFolder();
    const called = "./tools/perennial-0.1.0/bin/perennial";
    expect(detectProgramName({ PERENNIAL_CALLED: called, PATH: directory })).toBe(called);
    writeFileSync(join(directory, "perennial"), "");
    expect(detectProgramName({ PERENNIAL_CALLED: called, PATH: directory })).toBeNull();
    expect(detectProgramName({ PERENNIAL_CALLED: "/usr/bin/kubectl-perennial", PATH: "" })).toBe(
      "kubectl perennial",
    );
    expect(detectProgramName({})).toBeNull();
  });

  it("is the kubectl plugin name if it was called as a plugin", () => {
    const directory = freshFolder();
    const link = join(directory, "kubectl-perennial");
    symlinkSync(resolve(import.meta.dirname, "../../bin/perennial"), link);
    const { stderr } = spawnSync(link, ["chekc"], { encoding: "utf8" });
    expect(stderr).toContain("hint: kubectl perennial --help");
  });
});
