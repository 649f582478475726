// Waiting for a condition, and reconnecting to the API, on a manual timer.
import { describe, expect, it } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import { noReason } from "../../src/core/model/reason.ts";
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";
import { type PollProgress, poll } from "../../src/engine/ports/poll.ts";
import { pollApi } from "../../src/engine/stages/poll-api.ts";

function manualTimer(onSleep = (): void => {}) {
  const sleeps: number[] = [];
  return {
    sleeps,
    elapsedMs: () => sleeps.reduce((sum, ms) => sum + ms, 5000),
    async sleep(ms: number) {
      sleeps.push(ms);
      onSleep();
    },
  };
}

describe("poll", () => {
  const count = async ({ attempt }: PollProgress): Promise<number> => attempt;
  const endless = { timeoutMs: 300, intervalMs: 100, until: () => false };

  it("accepts a result that it reads at the timeout", async () => {
    expect(await poll(count, { ...endless, timer: manualTimer(), until: (n) => n === 4 })).toEqual({
      last: 4,
      isTimedOut: false,
    });
  });

  it.each([
    [0, 1],
    [300, 4],
  ])("returns the last result after %i ms", async (timeoutMs, last) => {
    expect(await poll(count, { ...endless, timer: manualTimer(), timeoutMs })).toEqual({
      last,
      isTimedOut: true,
    });
  });

  it("backs off, and does not sleep after the last read", async () => {
    const timer = manualTimer();
    await poll(count, { ...endless, timer, intervalMs: (_, { waitedMs }) => waitedMs + 50 });
    expect(timer.sleeps).toEqual([50, 100, 200]);
  });

  it("throws the signal's reason instead of reading again", async () => {
    const stop = new AbortController();
    const timer = manualTimer(() => stop.abort("SIGINT"));
    await expect(poll(count, { ...endless, timer, signal: stop.signal, until: (n) => n === 2 })).rejects.toBe(
      "SIGINT",
    );
  });

  it("prefers a cancellation to a timeout, and an accepted result to both", async () => {
    const options = { ...endless, timer: manualTimer(), timeoutMs: 0, signal: AbortSignal.abort("SIGINT") };
    await expect(poll(count, options)).rejects.toBe("SIGINT");
    expect(await poll(count, { ...options, until: Boolean })).toEqual({ last: 1, isTimedOut: false });
  });
});

describe("pollApi", () => {
  const lost = new AppError("endpoint-unreachable", { endpoint: "m1", reason: "timeout", detail: noReason });
  const options = {
    id: "step",
    place: { id: "cluster", servers: [] },
    gate: { path: "/readyz", timeoutSeconds: 2 },
  } as const;

  function setUp(failures: AppError[] = []) {
    const [timer, stop] = [manualTimer(), new AbortController()];
    const calls: string[] = [];
    const connect = async (): Promise<ClusterApi> => {
      const failure = failures.shift();
      calls.push(failure ? "fail" : "open");
      if (failure) throw failure;
      return { close: (): void => void calls.push("close") } as ClusterApi;
    };
    return {
      timer,
      stop,
      calls,
      connect,
      context: { ports: { apis: { timer, connect } }, signal: stop.signal },
    };
  }

  it("connects once a server responds, and closes the connection", async () => {
    const { context, calls } = setUp([lost]);
    expect(await pollApi(context, async () => 1, options)).toEqual({ value: 1 });
    expect(calls).toEqual(["fail", "open", "close"]);
  });

  it("reconnects for the whole timeout after a long action has failed", async () => {
    const { context, calls, timer } = setUp();
    const action = async (): Promise<never> => {
      if (calls.length === 1) await timer.sleep(60_000);
      throw lost;
    };
    expect(await pollApi(context, action, options)).toEqual({ error: lost });
    expect(calls.join()).toBe("open,close,open,close,open,close");
  });

  it("repeats nothing after a kubeconfig error or a local error", async () => {
    const error = new AppError("kubeconfig-missing", { tried: [] });
    const { context, calls } = setUp([error]);
    expect(await pollApi(context, async () => 1, options)).toEqual({ error });
    const local = new AppError("step-failed", { step: "step", reason: noReason });
    await expect(pollApi(context, () => Promise.reject(local), options)).rejects.toBe(local);
    expect(calls).toEqual(["fail", "open", "close"]);
  });

  it("leaves the caller's connection open", async () => {
    const { context, calls, connect } = setUp();
    expect(
      await pollApi(context, async () => 0, { ...options, api: await connect(), until: Boolean }),
    ).toEqual({ value: 0 });
    expect(calls).toEqual(["open"]);
  });

  it("closes its connection when it is cancelled", async () => {
    const { context, calls, stop } = setUp();
    await expect(
      pollApi(context, async () => stop.abort("SIGINT"), { ...options, until: () => false }),
    ).rejects.toBe("SIGINT");
    expect(calls).toEqual(["open", "close"]);
  });
});
