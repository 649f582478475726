// Builds the script prelude of a remote file store: its root, its allowed trees and its shell functions.
import { posix } from "node:path";
import {
  answers,
  hostBase,
  hostFiles,
  hostGather,
  hostPreflight,
  hostWalk,
} from "../../../core/shell/shell.gen.ts";
import { defaultTrees } from "../../files/node-files.ts";
import { assign, quote, minifyShell } from "../../system/quote.ts";

/**
 * Returns the default certificate directories plus `allowLinksTo`, each with a trailing slash. A write may follow a symlink only
 * if its target is under one of these directories.
 */
export function treesWith(allowLinksTo: readonly string[] = []): readonly string[] {
  return [...defaultTrees, ...allowLinksTo].map((tree) => posix.normalize(`${tree}/`));
}

const functions = minifyShell(answers, hostBase, hostWalk, hostFiles, hostGather, hostPreflight);

export function filePrelude(root: string, trees: readonly string[]): string {
  const patterns = trees.map((tree) => `${quote(tree)}*`).join(" | ");
  const above = root === "/" ? [] : pathWithAncestors(root);
  return [
    `${assign({ ROOT: root === "/" ? "" : root })}\n`,
    `in_trees() { case $1/ in ${patterns}) return 0 ;; esac; return 1; }\n`,
    `safe_root() { ${above.length === 0 ? ":" : `safe_folders ${above.map(quote).join(" ")}`}; }\n`,
    functions,
  ].join("");
}

/**
 * Returns true if a path contains no newline. The remote shell functions that check directories parse output by line, so they
 * accept only such paths.
 */
export function isOneLine(directory: string): boolean {
  return !directory.includes("\n");
}

/** Returns a path and its ancestors: `/`, `/a` and `/a/b` for `/a/b`. */
export function pathWithAncestors(path: string): readonly string[] {
  const names = path.split("/").filter((name) => name !== "");
  return ["/", ...names.map((_, index) => `/${names.slice(0, index + 1).join("/")}`)];
}
