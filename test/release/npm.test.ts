// Installs the repository and its package with npm into empty prefixes, and runs the installed command.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { zh } from "../../src/report/catalog/zh.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { call, ownEnvironment, repository } from "../support/repository.ts";

/** Runs npm offline with an empty cache, so it never contacts a registry. */
const offline = (): readonly string[] => ["--offline", "--cache", freshFolder()];
const quiet = ["--no-audit", "--no-fund", "--loglevel=error"] as const;

function doesItsJob(command: string): void {
  const tree = fixture("kubeadm-ha-expired/m1");
  const run = (...words: readonly string[]): ReturnType<typeof spawnSync> =>
    spawnSync(command, [...words, "--root", tree], { env: ownEnvironment, encoding: "utf8" });
  expect(run("check").status).toBe(3);
  expect(run("renew", "--yes", "--key-algorithm", "ECDSA-P256")).toMatchObject({ status: 0 });
  expect(run("check", "--lang", "zh").stdout).not.toContain(zh.check.over);
  expect(run("rollback", "last", "--yes")).toMatchObject({ status: 0 });
  const profile = join(freshFolder(), "mine.yaml");
  writeFileSync(profile, "id: mine\nextends: kubeadm\n");
  expect(run("renew", "apiserver", "--yes", "--keep-key", "--profile", profile)).toMatchObject({ status: 0 });
  rmSync(profile);
  expect(run("rollback", "last", "--yes", "--profile", profile)).toMatchObject({ status: 0 });
}

describe("npm", () => {
  let checkout = "";
  let tarball = "";

  beforeAll(() => {
    checkout = repository();
    call(checkout, "npm", "ci", "--prefer-offline", ...quiet);
    const out = freshFolder();
    call(checkout, "npm", "pack", "--pack-destination", out, ...quiet);
    tarball = join(out, readdirSync(out)[0] ?? "");
  });

  it("ci builds the command in a checkout", () => {
    doesItsJob(join(checkout, "bin/perennial"));
  });

  it("install adds the packed tarball to a project offline", () => {
    const prefix = freshFolder();
    call(prefix, "npm", "install", "--prefix", prefix, ...offline(), ...quiet, tarball);
    doesItsJob(join(prefix, "node_modules/.bin/perennial"));
    expect(readdirSync(join(prefix, "node_modules")).filter((name) => !name.startsWith("."))).toEqual([
      "perennial",
    ]);
  });

  it("install -g installs the tarball offline, with a man page and a kubectl plugin", () => {
    const prefix = freshFolder();
    call(prefix, "npm", "install", "-g", "--prefix", prefix, ...offline(), ...quiet, tarball);
    doesItsJob(join(prefix, "bin/perennial"));
    expect(existsSync(join(prefix, "share/man/man1/perennial.1"))).toBe(true);
    const { stderr } = spawnSync(join(prefix, "bin/kubectl-perennial"), ["chekc"], { encoding: "utf8" });
    expect(stderr).toContain("hint: kubectl perennial --help");
  });

  it("install -g builds the package from a repository", () => {
    const prefix = freshFolder();
    const source = `git+file://${checkout}`;
    call(prefix, "npm", "install", "-g", "--prefix", prefix, "--prefer-offline", ...quiet, source);
    const commit = spawnSync("git", ["rev-parse", "HEAD"], { cwd: checkout, encoding: "utf8" }).stdout.trim();
    const { stdout } = spawnSync(join(prefix, "bin/perennial"), ["version"], { encoding: "utf8" });
    expect(stdout).toContain(`(commit ${commit})`);
    doesItsJob(join(prefix, "bin/perennial"));
  });
});
