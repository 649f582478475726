// Shares a cluster between the tests of a suite, and with HA_DIR also between suites.
import { afterAll, afterEach } from "vitest";
import type { Hosts } from "./hosts.ts";
import { saveLogs } from "./save-logs.ts";

export interface UseOptions {
  /** True if the test leaves a change that later tests of its suite expect, but other suites do not. */
  readonly leavesChange?: boolean;
}

/**
 * Returns a function that provides the cluster, with the CLI installed. Call it inside `describe`.
 * The first test creates or reuses the cluster. After a failed test it is replaced, so that one failure does not cause others.
 */
export function useCluster<T extends Hosts>(start: () => Promise<T>): (options?: UseOptions) => Promise<T> {
  let current: T | null = null;
  let isChanged = false;
  const release = async (): Promise<void> => {
    const cluster = current;
    current = null;
    await cluster?.down();
  };
  afterEach(async ({ task }) => {
    if (task.result?.state !== "fail" || current === null) return;
    // Vitest prints the errors only after the last test of the file, which can take an hour.
    for (const { message } of task.result.errors ?? []) console.error(message);
    await saveLogs(current);
    await release();
  });
  afterAll(async () => {
    if (!isChanged) current?.setReusable(true);
    await release();
  });
  return async ({ leavesChange = false } = {}) => {
    if (current === null) {
      current = await start();
      isChanged = false;
      // If this process is killed, the next suite must not take the cluster for healthy.
      current.setReusable(false);
      await current.installCli();
    }
    isChanged ||= leavesChange;
    return current;
  };
}
