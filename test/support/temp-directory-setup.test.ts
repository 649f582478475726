// Tests that all temporary files are below the test run's directory, and that it is removed whatever it contains.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { mount } from "../drivers/store/files-support.ts";
import { needs } from "./prerequisites.ts";
import { removeFolder, setup } from "./temp-directory-setup.ts";
import { useDisk } from "./use-disk.ts";

useDisk();

afterEach(() => void vi.restoreAllMocks());

/** Removes a directory, and returns the messages that were logged meanwhile. */
function warningsWhileRemoving(directory: string): readonly string[] {
  const reported = vi.spyOn(console, "error").mockImplementation(() => {});
  removeFolder(directory);
  expect(existsSync(directory)).toBe(false);
  return reported.mock.calls.map(([line]) => String(line));
}

describe("the temporary directory of the test run", () => {
  it("is gone at the end of the run, with what killed runs have left, and TMPDIR is as before", () => {
    const before = tmpdir();
    // No process can have this PID, which is above Linux's PID_MAX_LIMIT.
    const killed = "/tmp/perennial-4194305-aaaaaa";
    mkdirSync(join(killed, "fixture"), { recursive: true });
    const teardown = setup();
    const own = tmpdir();
    // It must not be nested in this run's directory, where socket paths would be too long.
    expect(own).toMatch(new RegExp(`^/tmp/perennial-${process.pid}-`));
    expect(existsSync(killed)).toBe(false);
    teardown();
    expect(existsSync(own)).toBe(false);
    expect(tmpdir()).toBe(before);
  });

  it("is removed without a warning", () => {
    const directory = mkdtempSync(join(tmpdir(), "left-"));
    writeFileSync(join(directory, "file"), "");
    expect(warningsWhileRemoving(directory)).toEqual([]);
  });

  it("is removed with a warning if it contains an immutable file", needs("immutable-files"), () => {
    const directory = mkdtempSync(join(tmpdir(), "left-"));
    mkdirSync(join(directory, "deep"));
    writeFileSync(join(directory, "deep/file"), "");
    execFileSync("chattr", ["+i", join(directory, "deep/file")]);
    expect(warningsWhileRemoving(directory)).toEqual([expect.stringContaining(directory)]);
  });

  it("takes mounts off first: what is bound from elsewhere stays", needs("mounts"), () => {
    const elsewhere = mkdtempSync(join(tmpdir(), "elsewhere-"));
    writeFileSync(join(elsewhere, "file"), "kept");
    const directory = mkdtempSync(join(tmpdir(), "left-"));
    const point = join(directory, "a point");
    mkdirSync(point);
    mount("--bind", elsewhere, point);
    mount("-t", "tmpfs", "-o", "size=64k", "tmpfs", point);
    expect(warningsWhileRemoving(directory)).toEqual(Array(2).fill(`a test left a mount: ${point}`));
    expect(readFileSync(join(elsewhere, "file"), "utf8")).toBe("kept");
  });
});
