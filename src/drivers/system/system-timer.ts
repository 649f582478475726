// Implements the timer port with the monotonic clock of this process.
import { setTimeout as wait } from "node:timers/promises";
import type { Timer } from "../../engine/ports/live.ts";
import { startActivity } from "./activities.ts";

export const systemTimer: Timer = {
  elapsedMs: () => performance.now(),
  startActivity,
  sleep: async (ms, signal) => {
    await wait(ms, undefined, signal ? { signal } : {}).catch(() => {});
  },
};
