// The local state directory after kill -9.
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { openStateDirectory } from "../../../src/drivers/files/state-directory.ts";
import type { StateDirectory } from "../../../src/engine/ports/state.ts";
import { bytesOf } from "../../contract/store-contract.ts";
import { bundleChild, type Child } from "../store/files-support.ts";

describe("the local state directory", () => {
  let directory: string;
  let path: string;
  let state: StateDirectory;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "perennial-state-"));
    path = join(directory, "var/lib/perennial");
    state = openStateDirectory(path);
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const modeOf = (file: string): string => (statSync(join(path, file)).mode & 0o7777).toString(8);
  const textOf = (file: string): string => readFileSync(join(path, file), "utf8");

  describe("when killed", () => {
    let child: Child;
    beforeAll(() => {
      child = bundleChild(join(import.meta.dirname, "state-child.ts"));
    });
    afterAll(() => child.close());

    it("during an append, leaves a partial last line and all earlier lines", async () => {
      await state.append("journal.jsonl", bytesOf("whole\n"));
      expect(child.run([path, "append"], { failpoint: "state.torn-append" }).signal).toBe("SIGKILL");
      expect(textOf("journal.jsonl")).toBe("whole\n01234");
    });

    it("after create, leaves only the complete file", () => {
      expect(child.run([path, "create"], { failpoint: "state.after-create" }).signal).toBe("SIGKILL");
      expect(textOf("lock")).toBe("0123456789\n");
      expect(readdirSync(path)).toEqual(["lock"]);
      expect(child.run([path, "create"]).answer).toBe(false);
    });

    it("after keep, leaves the copy with its mode", () => {
      expect(child.run([path, "keep"], { failpoint: "state.after-keep" }).signal).toBe("SIGKILL");
      expect(textOf("runs/r/before/m1/a")).toBe("0123456789\n");
      expect(modeOf("runs/r/before/m1/a")).toBe("644");
    });

    it("during create, may leave an unfinished file that is never listed", async () => {
      await state.create("a", bytesOf("a"));
      writeFileSync(join(path, ".new-123-abc"), "half");
      expect(await state.list("")).toEqual(["a"]);
      expect(existsSync(join(path, ".new-123-abc"))).toBe(true);
    });
  });
});
