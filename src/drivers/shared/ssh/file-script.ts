// The prelude of a node's store of files: its root and its trees, then the functions.
import { posix } from "node:path";
import { defaultTrees } from "../files/node-files.ts";
import {
  answers,
  hostBase,
  hostFiles,
  hostGather,
  hostPreflight,
  hostWalk,
} from "../../../core/shell/shell.gen.ts";
import { assign, quote, travelling } from "./quote.ts";

/** Trees that may be written through links, each ending with a slash. */
export function treesWith(allowLinksTo: readonly string[] = []): readonly string[] {
  return [...defaultTrees, ...allowLinksTo].map((tree) => posix.normalize(`${tree}/`));
}

const functions = travelling(answers, hostBase, hostWalk, hostFiles, hostGather, hostPreflight);

export function filePrelude(root: string, trees: readonly string[]): string {
  const patterns = trees.map((tree) => `${quote(tree)}*`).join(" | ");
  const above = root === "/" ? [] : foldersAbove(root);
  return [
    `${assign({ ROOT: root === "/" ? "" : root })}\n`,
    `in_trees() { case $1/ in ${patterns}) return 0 ;; esac; return 1; }\n`,
    `safe_root() { ${above.length === 0 ? ":" : `safe_folders ${above.map(quote).join(" ")}`}; }\n`,
    functions,
  ].join("");
}

/** The others are no words for `survey` and `forecast`, to which programs give names back line by line. */
export function isOneLine(folder: string): boolean {
  return !folder.includes("\n");
}

/** `/`, `/a`, `/a/b` for `/a/b`. */
export function foldersAbove(path: string): readonly string[] {
  const names = path.split("/").filter((name) => name !== "");
  return ["/", ...names.map((_, index) => `/${names.slice(0, index + 1).join("/")}`)];
}
