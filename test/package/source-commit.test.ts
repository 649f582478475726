// The commit that a build reports, for each way to obtain the sources.
import { execFileSync } from "node:child_process";
import { cpSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { findSourceCommit } from "../../scripts/source-commit.mjs";
import { freshFolder } from "../support/fixtures.ts";

const time = 1_700_000_000;
const commit = "git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test";
const archive = "git archive --prefix=copy/ HEAD | tar -x -C ..";
const copy = "mkdir ../copy && cp -r scripts ../copy";
const outer = `cd .. && git init -q && ${commit}`;

describe("the source commit", () => {
  it.each([
    ["a checkout with an untracked file", "touch cluster.yaml", "checkout", ""],
    ["a modified checkout", "echo >>.gitattributes", "checkout", "-dirty"],
    ["a worktree", "git worktree add -q ../copy", "copy", ""],
    ["a checkout in another repository", outer, "checkout", ""],
    ["an archive", archive, "copy", ""],
    ["an archive in another repository", `${archive} && ${outer}`, "copy", ""],
    ["a copy without .git", copy, "copy", null],
    ["a copy in another repository", `${copy} && ${outer}`, "copy", null],
  ])("of %s", (_, script, name, suffix) => {
    const directory = freshFolder();
    const cwd = join(directory, "checkout");
    cpSync(resolve(import.meta.dirname, "../../.gitattributes"), join(cwd, ".gitattributes"));
    const env = { PATH: process.env["PATH"], GIT_COMMITTER_DATE: `${time} +0000` };
    const shell = (text: string) =>
      execFileSync("sh", ["-c", text], { cwd, env, encoding: "utf8", stdio: "pipe" });
    // The project's own file is already filled in if these sources come from an archive.
    shell("mkdir scripts && echo '$Format:%H %ct$' >scripts/archived-commit.txt");
    const hash = shell(`git init -q && git add . && ${commit} && git rev-parse HEAD`).trim();
    shell(script);
    expect(findSourceCommit(join(directory, name))).toEqual(
      suffix === null ? null : { hash: `${hash}${suffix}`, time },
    );
  });
});
