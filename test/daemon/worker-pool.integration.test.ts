// The pool of scan workers, with a small program in place of Perennial and with Perennial itself.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runTool } from "../../src/daemon/commands/child-process.ts";
import { readStartTime } from "../../src/daemon/commands/process-identity.ts";
import { createWorkerPool, type WorkerLimits } from "../../src/daemon/commands/worker-pool.ts";
import { builtCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";

const options = { signal: new AbortController().signal, deadlineMs: 60_000, maxBytes: 1_000_000 };

/** Replies with its process id, unless the first argument selects a fault. */
const fakeWorker = `
  const { writeSync } = require("node:fs");
  process.on("message", ({ args: [fault] }) => {
    if (fault === "hang") return;
    if (fault === "crash") writeSync(2, "out of memory"), process.exit(134);
    if (fault === "flood") return void setInterval(() => process.stderr.write("x".repeat(100_000)));
    const err = fault === "bug" ? JSON.stringify({ type: "error", code: "internal" }) : "";
    const residentBytes = fault === "grow" ? 2 ** 31 : 0;
    process.send({ code: 0, out: String(process.pid), err, isTruncated: false, residentBytes });
  });`;

function openPool(limits: Partial<WorkerLimits> = {}, script = writeFakeWorker()) {
  const pool = createWorkerPool({ program: process.execPath, args: [script] }, limits);
  onTestFinished(pool.close);
  return { ...pool, getPid: async () => Number((await pool.run(["pid"], options)).out) };
}

function writeFakeWorker(): string {
  const path = join(freshFolder(), "worker.cjs");
  writeFileSync(path, fakeWorker);
  return path;
}

async function expectExit(pid: number): Promise<void> {
  await expect.poll(() => readStartTime(pid), { timeout: 30_000 }).toBeNull();
}

it("reuses a worker up to the limit, and ends its workers when it is closed", async () => {
  const { getPid, close } = openPool({ maxCommands: 2 });
  const [first, second, third] = [await getPid(), await getPid(), await getPid()];
  expect([second === first, third === first]).toEqual([true, false]);
  await expectExit(first);
  close();
  await expectExit(third);
});

it("ends an idle worker", async () => {
  await expectExit(await openPool({ idleMs: 1 }).getPid());
});

it("replaces a worker that was killed while idle", async () => {
  const { getPid } = openPool();
  const pid = await getPid();
  process.kill(pid, "SIGKILL");
  await expect.poll(() => readStartTime(pid), { timeout: 30_000 }).toBeNull();
  expect(await getPid()).toBeGreaterThan(0);
});

it.each([
  ["hang", { code: null, stoppedBy: "timeout" }],
  ["crash", { code: null, stoppedBy: null, err: "out of memory" }],
  ["flood", { code: null, stoppedBy: "output-limit" }],
  ["grow", { code: 0 }],
  ["bug", { code: 0 }],
])("replaces a worker after the fault %s, and keeps the other workers", async (fault, result) => {
  const { run, getPid } = openPool();
  const faulty = await getPid();
  const pending = run([fault], fault === "hang" ? { ...options, deadlineMs: 200 } : options);
  const other = await getPid();
  expect(await pending).toMatchObject(result);
  await expectExit(faulty);
  expect(await getPid()).toBe(other);
});

it("reports errors as the command does, and applies the output limit", async () => {
  const { run } = openPool({}, builtCli());
  const args = ["verify", "-f", join(freshFolder(), "absent.yaml"), "-o", "json"];
  const expected = await runTool({ program: process.execPath, args: [builtCli()] }, args, options);
  expect(expected.err).toContain("absent.yaml");
  expect([await run(args, options), await run(args, options)]).toEqual([expected, expected]);
  expect(await run(args, { ...options, maxBytes: 10 })).toMatchObject({
    code: null,
    stoppedBy: "output-limit",
  });
});
