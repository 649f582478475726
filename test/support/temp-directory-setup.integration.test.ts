// The trees and bundles of tests are below the test run's directory.
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { builtCli } from "./cli.ts";
import { controlPlane } from "./control-plane.ts";
import { fixture } from "./fixtures.ts";
import { useDisk } from "./use-disk.ts";

useDisk();

afterEach(() => void vi.restoreAllMocks());

describe("the temporary directory of the test run", () => {
  it("holds every tree and bundle", async () => {
    const own = [process.env["PERENNIAL_TEST_FOLDER"] ?? "", tmpdir()];
    for (const directory of own) expect(basename(directory)).toMatch(/^perennial-\d+-\w{6}$/);
    for (const path of [fixture("kubeadm-valid/m1"), await controlPlane(), builtCli()])
      expect(own.some((directory) => path.startsWith(`${directory}/`))).toBe(true);
  });
});
