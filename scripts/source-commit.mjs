// @ts-check
// Identifies the commit that a source directory comes from.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Returns the commit's hash and its time in Unix seconds, or null if they are unknown. As in `git describe`, the hash ends in
 * `-dirty` if a tracked file is modified.
 * @param {string} root
 */
export function findSourceCommit(root) {
  // A Git hook sets these variables for its own repository.
  const env = { ...process.env, GIT_DIR: undefined, GIT_WORK_TREE: undefined, GIT_INDEX_FILE: undefined };
  const git = (/** @type {string[]} */ ...args) => {
    const { status, stdout } = spawnSync("git", ["--no-optional-locks", ...args], {
      cwd: root,
      env,
      encoding: "utf8",
    });
    return status === 0 ? stdout.trim() : null;
  };
  // A repository above `root` belongs to another project. `git archive` fills in this file (see .gitattributes).
  if (git("rev-parse", "--show-prefix") !== "")
    return parseCommit(readFileSync(join(root, "scripts/archived-commit.txt"), "utf8"), "");
  const suffix = git("status", "--porcelain", "--untracked-files=no") === "" ? "" : "-dirty";
  return parseCommit(git("log", "-1", "--format=%H %ct") ?? "", suffix);
}

/**
 * @param {string} text
 * @param {string} suffix
 */
function parseCommit(text, suffix) {
  const [, hash, time] = /^([\da-f]{40,}) (\d+)$/m.exec(text) ?? [];
  return hash === undefined ? null : { hash: `${hash}${suffix}`, time: Number(time) };
}
