// Finds temporary files that runs left in the directories of the checked certificates.
import { posix } from "node:path";
import { fileAddress } from "../../core/model/address.ts";
import type { CheckResult } from "../../core/model/check.ts";
import type { AnyFinding } from "../../core/model/finding.ts";
import { runOfTemporary } from "../../drivers/shared/files/temporary-file.ts";
import { openNodeView } from "./node-view.ts";
import type { ReadableNode } from "../target/place.ts";

/**
 * Returns a finding for each leftover temporary file. The files of unfinished runs are not reported, because `resume` and
 * `rollback` need them. Directories that cannot be listed are skipped, because other findings already report their files.
 */
export async function leftOverTemporaries(
  place: ReadableNode,
  result: CheckResult,
  openRuns: readonly string[],
): Promise<readonly AnyFinding[]> {
  const node = result.nodes[0] ?? "node";
  const store = place.openStore(node);
  try {
    const view = openNodeView(store, node);
    const found: string[] = [];
    for (const directory of certificateDirectories(result)) {
      const names = await view.list(directory);
      if (names === null || "unreadable" in names) continue;
      found.push(
        ...names.filter((name) => isLeftOver(name, openRuns)).map((name) => posix.join(directory, name)),
      );
    }
    return found.map((path): AnyFinding => ({
      code: "left-over-temporary",
      severity: "warning",
      node,
      slot: null,
      name: path,
      address: fileAddress(node, path),
      params: { path },
    }));
  } finally {
    store.close();
  }
}

function isLeftOver(name: string, openRuns: readonly string[]): boolean {
  const run = runOfTemporary(name);
  return run !== null && !openRuns.includes(run);
}

function certificateDirectories({ certificates, authorities }: CheckResult): readonly string[] {
  const paths = [...certificates, ...authorities].flatMap(({ path, keyPath }) => [path, keyPath ?? path]);
  return [...new Set(paths.map((path) => posix.dirname(path)))].sort();
}
