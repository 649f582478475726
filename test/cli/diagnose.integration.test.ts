// `perennial diagnose` on a very large log.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);
const validTree = "kubeadm-valid/m1";

describe("diagnose reads", () => {
  it("a 100 MB file in constant memory", async () => {
    const path = join(freshFolder(), "kube-apiserver.log");
    const block = Buffer.from(
      "I1122 15:00:00.000000       1 trace.go:205] Trace[1]: nothing of interest here\n".repeat(12_000),
    );
    for (let index = 0; index < 100; index += 1) writeFileSync(path, block, { flag: "a" });
    writeFileSync(path, "y".repeat(4_000_000), { flag: "a" });
    writeFileSync(path, "\nError: context deadline exceeded", { flag: "a" });
    const before = process.memoryUsage.rss();
    const { code, out } = await runCli(["diagnose", path, "--root", fixture(validTree), "-o", "json"], {
      now,
    });
    expect(code).toBe(0);
    expect(process.memoryUsage.rss() - before).toBeLessThan(150 * 1024 * 1024);
    const { logs } = JSON.parse(out) as { readonly logs: { readonly lines: number } };
    expect(logs.lines).toBe(1_200_002);
    rmSync(path);
  }, 900_000);
});
