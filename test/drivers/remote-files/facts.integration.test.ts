// Host facts read through a local shell, including the bounds on its clock offset.
import { readFileSync, statSync } from "node:fs";
import { hostname, machine, tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { diskSpaceAt } from "../../../src/drivers/files/disk-space.ts";
import { remoteFacts } from "../../../src/drivers/ssh/files/facts.ts";
import { failure } from "../../contract/store-contract.ts";
import { describeShells, openLocalShell, type ShellName } from "../../support/local-shell.ts";

const shells: readonly ShellName[] = ["dash", "bash", "busybox", "uutils"];

describeShells(shells, "facts of a host, %s", (shell) => {
  const host = openLocalShell({ shell });
  afterAll(() => host.close());

  it("match the local machine, and need only one script", async () => {
    const directory = tmpdir();
    const paths = [join(directory, "not/yet there"), "/proc"];
    const facts = await remoteFacts(host, { paths });
    const space = diskSpaceAt(directory);
    expect(facts).toMatchObject({
      hostname: hostname(),
      machine: machine(),
      bootId: readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim(),
      uid: process.getuid?.(),
      isRoot: process.getuid?.() === 0,
      missing: [],
      disks: [
        { path: directory, device: space.device, blockBytes: space.blockBytes },
        { path: "/proc", device: statSync("/proc").dev, freeBytes: null, freeFiles: null },
      ],
    });
    expect(Math.abs((facts.disks[0]?.freeBytes ?? 0) - (space.freeBytes ?? 0))).toBeLessThan(1e9);
    expect(host.scripts).toHaveLength(1);
  });

  it("bound the host's clock offset", async () => {
    const lateMs = 600_000;
    const { clock } = await remoteFacts(host, { now: () => Date.now() - lateMs });
    expect(clock.aheadAtLeastMs).toBeLessThanOrEqual(lateMs);
    expect(clock.aheadAtMostMs).toBeGreaterThanOrEqual(lateMs);
    expect(clock.aheadAtMostMs - clock.aheadAtLeastMs).toBeLessThan(10_000);
  });
});

describe("facts of a minimal host", () => {
  const directory = "/nowhere";
  const host = openLocalShell({ tamper: (script, input) => [`PATH=${directory}\n${script}`, input] });
  afterAll(() => host.close());

  it("fail instead of reporting root if the host has no programs", async () => {
    expect(await failure(remoteFacts(host))).toEqual({
      code: "command-failed",
      params: { command: "sh", reason: "dash: no answer" },
    });
  });
});
