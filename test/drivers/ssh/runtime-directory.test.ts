// The removal of socket directories that other processes left behind.
import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createRuntimeDirectory } from "../../../src/drivers/ssh/runtime-directory.ts";

it("removes the directory of a missing process only if it ran in this PID namespace", () => {
  const options = { parent: mkdtempSync(join(tmpdir(), "r-")), owner: null, runsPrograms: false };
  const own = createRuntimeDirectory(options).path.slice(-10, -6);
  // Linux assigns only lower PIDs.
  const paths = [own, "ZZZZ"].map((tag) => join(options.parent, `perennial-ssh-4194304-${tag}abcdef`));
  for (const path of paths) mkdirSync(path);
  createRuntimeDirectory(options);
  expect(paths.map((path) => existsSync(path))).toEqual([false, true]);
});
