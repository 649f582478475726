// Fails a test as soon as it spawns a program that cannot be started. Without this, a test that waits for the program's
// output or exit would wait until its timeout, because Node.js emits neither.
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { type RunnerTestCase, TestRunner } from "vitest";

/** The functions that fail the running tests, by test id. A concurrent suite has more than one. */
const running = new Map<string, (error: Error) => void>();

// A worker imports this module once for all its test files.
subscribe("child_process", (message) => {
  const { process: child } = message as { readonly process: ChildProcess };
  // The first listener, so it runs before a `once` listener of the caller removes itself.
  child.on("error", (cause) => {
    if (child.listenerCount("error") > 1) return;
    const hint = "If the program is optional, declare it with needs().";
    const error = new Error(`failed to run ${child.spawnfile}: ${cause.message}. ${hint}`, { cause });
    for (const fail of running.values()) fail(error);
    if (running.size > 0) return;
    // In a hook: fail the run, but let Node.js emit `close` first, which ends the wait.
    setImmediate(() => {
      throw error;
    });
  });
});

/** The `runner` of vitest.config.ts. Code that listens for the `error` event of its child process is not affected. */
// oxlint-disable-next-line import/no-default-export -- Vitest loads the default export.
export default class SpawnFailureRunner extends TestRunner {
  async runTask(test: RunnerTestCase): Promise<void> {
    const failure = Promise.withResolvers<never>();
    running.set(test.id, failure.reject);
    try {
      await Promise.race([failure.promise, TestRunner.getTestFn(test)()]);
    } finally {
      running.delete(test.id);
    }
  }
}
