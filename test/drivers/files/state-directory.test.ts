// The local state directory: its contract, and a failing disk.
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { foreignText, makeReason } from "../../../src/core/model/reason.ts";
import { openStateDirectory } from "../../../src/drivers/files/state-directory.ts";
import type { StateDirectory } from "../../../src/engine/ports/state.ts";
import { describeStateDirectory } from "../../contract/state-contract.ts";
import { bytesOf, failure } from "../../contract/store-contract.ts";
import { needs } from "../../support/prerequisites.ts";

describeStateDirectory("local", (path) => openStateDirectory(path));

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

  it("is rejected with the system error code if its parent cannot be inspected", () => {
    symlinkSync("loop", join(directory, "loop"));
    expect(() => openStateDirectory(join(directory, "loop/lib/perennial"))).toThrow(
      expect.objectContaining({
        code: "state-unsafe",
        params: { path: join(directory, "loop/lib"), fault: "not-opened", reason: foreignText("ELOOP") },
      }),
    );
  });

  it("is reported as owned by root to a non-root user", needs("root"), () => {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    const requested = vi.spyOn(process, "geteuid").mockReturnValue(1234);
    try {
      const params = { path, fault: "of-root", reason: makeReason("wrong-owner", { uid: "0" }) };
      expect(() => openStateDirectory(path)).toThrow(
        expect.objectContaining({ code: "state-unsafe", params }),
      );
    } finally {
      requested.mockRestore();
    }
  });

  it("rejects a directory with unrelated files without changing its mode, and restricts the mode of its own", async () => {
    mkdirSync(path, { recursive: true, mode: 0o755 });
    writeFileSync(join(path, "passwd"), "");
    expect(await failure(state.create("a", bytesOf("x")))).toEqual({
      code: "state-unsafe",
      params: { path, fault: "in-use", reason: "it holds other things: passwd" },
    });
    expect([modeOf(""), readdirSync(path)]).toEqual(["755", ["passwd"]]);
    rmSync(join(path, "passwd"));
    for (const name of ["runs", "lock", "clusters", "pending", "processes", "by-hand-0123"])
      mkdirSync(join(path, name));
    await state.create("a", bytesOf("x"));
    expect(modeOf("")).toBe("700");
  });

  describe("on a failing disk", () => {
    it("reports a failed sync without retrying", async () => {
      await state.create("a", bytesOf("1\n"));
      let syncs = 0;
      const sync = (): void => {
        syncs += 1;
        throw Object.assign(new Error("EIO"), { code: "EIO", syscall: "fdatasync" });
      };
      const failing = openStateDirectory(path, { sync });
      expect(await failure(failing.append("a", bytesOf("2\n")))).toEqual({
        code: "store-write-failed",
        params: { address: join(path, "a"), operation: "fsync", cause: "EIO" },
      });
      expect(syncs).toBe(1);
      expect((await failure(failing.create("b", bytesOf("x")))).code).toBe("store-write-failed");
      expect(readdirSync(path)).toEqual(["a"]);
    });

    it("does not truncate after a partial append, because another process may have appended since", async () => {
      await state.append("journal", bytesOf("1\n"));
      const fail = (point: string): void => {
        if (point !== "state.torn-append") return;
        // The process that took over the lock appends a line just as the old holder's second write fails.
        appendFileSync(join(path, "journal"), "\nthief\n");
        throw Object.assign(new Error("ENOSPC"), { code: "ENOSPC", syscall: "write" });
      };
      const old = openStateDirectory(path, { failpoints: { hit: fail } });
      await expect(old.append("journal", bytesOf("abcd\n"))).rejects.toThrow("ENOSPC");
      expect(textOf("journal")).toBe("1\nab\nthief\n");
    });
  });
});
