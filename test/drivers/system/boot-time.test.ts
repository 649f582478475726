// The start of a process is precise enough to be compared with a file that was written just before or after it.
import { spawn } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { findRunningProcesses } from "../../../src/drivers/runtime/plain-process.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import { parseBootTime } from "../../../src/drivers/system/boot-time.ts";

describe("parseBootTime", () => {
  it("restores the fraction that btime drops, and is never later than the boot", () => {
    // Booted at 1000.875 s. The uptime of 500.125 s is reported as 500.12.
    const bootAt = parseBootTime("1000 1501.000000000 500.12");
    expect(bootAt).toBeGreaterThanOrEqual(1_000_865);
    expect(bootAt).toBeLessThanOrEqual(1_000_875);
  });

  it.each(["1000", "1000 1501.%N 500.12", "1000 1501.0 ", "1000 1501.0 20.00", "1000 1501.0 501.50"])(
    "falls back to btime for %j",
    (text) => {
      expect(parseBootTime(text)).toBe(1_000_000);
    },
  );

  it("returns null without btime", () => {
    expect(parseBootTime("")).toBeNull();
    expect(parseBootTime(" 1501.0 500.12")).toBeNull();
  });
});

describe("the start of a process", () => {
  it("is after a moment shortly before it, and not after the real start", async () => {
    const host = openLocalHost({ name: "local", shells: 1 });
    const before = Date.now();
    await setTimeout(300);
    const child = spawn("sleep", ["60"]);
    const after = Date.now();
    try {
      const [life] = await findRunningProcesses({ host, proc: "/proc" }, [child.pid ?? 0]);
      expect(life?.startedAt).toBeGreaterThan(before);
      expect(life?.startedAt).toBeLessThanOrEqual(after);
    } finally {
      child.kill();
      await host.close();
    }
  });
});
