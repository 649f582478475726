// Runs small shell scripts as child processes of the daemon.
import { expect, it } from "vitest";
import { runTool } from "../../src/daemon/commands/child-process.ts";
import { readStartTime } from "../../src/daemon/commands/process-identity.ts";

const shell = { program: "/bin/sh", args: ["-c"] };
const limits = { signal: new AbortController().signal, deadlineMs: 20_000, maxBytes: 1000 };

it("returns the output and exit code", async () => {
  expect(await runTool(shell, ["echo out; echo err >&2; exit 3"], limits)).toEqual({
    code: 3,
    out: "out\n",
    err: "err\n",
    stoppedBy: null,
  });
});

it("kills a process and its children after the timeout", async () => {
  const result = await runTool(shell, ["sleep 60 & echo $!; wait"], { ...limits, deadlineMs: 300 });
  expect(result).toMatchObject({ code: null, stoppedBy: "timeout" });
  // A killed process closes its output shortly before the kernel reports its exit.
  await expect.poll(() => readStartTime(Number(result.out)), { timeout: 10_000 }).toBeNull();
});

it("kills a process that exceeds the output limit", async () => {
  const result = await runTool(shell, ["while :; do echo 0123456789; done"], limits);
  expect(result.stoppedBy).toBe("output-limit");
  expect(result.out.length).toBeLessThanOrEqual(1000);
});

it("kills a process when the signal is aborted", async () => {
  const controller = new AbortController();
  const result = runTool(shell, ["sleep 60"], { ...limits, signal: controller.signal });
  controller.abort();
  expect((await result).stoppedBy).toBe("aborted");
});
