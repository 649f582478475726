// The backup of etcd in an outage stays on its node, overlaps with the preparation of the files, and precedes every change.
import { describe, expect, it } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import type { EtcdMember } from "../../src/engine/ports/live.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { type ManyOptions, manyScene } from "../support/multi-node-plans.ts";

const saved = { bytes: 9, sha256: "ab", hasV2Data: false };
const fail = () =>
  Promise.reject(new AppError("snapshot-failed", { step: "", reason: makeReason("timed-out") }));
const disk = {
  path: "/",
  totalBytes: 100e9,
  freeBytes: 16e9,
  availableBytes: 16e9,
  freeFiles: null,
  thresholds: ["15%"],
};

function start(
  etcd: Partial<EtcdMember>,
  options: ManyOptions = {},
  onHit?: (point: string) => void | Promise<void>,
) {
  const { many, plan } = manyScene({ order: "outage", expired: false, ...options });
  const before = many.trees();
  const { ports } = many.spawn(onHit && { onHit });
  const live: EnginePorts["live"] = (node) => {
    const own = ports.live!(node);
    return { ...own, etcd: { ...own.etcd, ...etcd }, readDisk: async () => disk };
  };
  const events: RunEvent[] = [];
  const result = runPlan({ ...ports, live }, plan, { onEvent: (event) => void events.push(event) });
  return { many, before, events, result };
}

describe("the snapshot of a responding member", () => {
  const withSize =
    (bytes: number): NonNullable<EtcdMember["snapshotOnNode"]> =>
    async (_, { hasRoom }) =>
      (await hasRoom("/", bytes)) ? saved : null;

  it.each([
    ["stays on its node in an outage", withSize(0.5e9), "outage", "m1"],
    ["is streamed in a rolling run", withSize(0.5e9), "rolling", undefined],
    ["is streamed if it would use the kubelet's reserve", withSize(2e9), "outage", undefined],
    ["is streamed if the node fails to save it", fail, "outage", undefined],
  ] as const)("%s", async (_, snapshotOnNode, order, node) => {
    const { many, events, result } = start({ snapshotOnNode }, { order });
    expect(await result).toMatchObject({ outcome: "succeeded" });
    expect(
      events.filter((event) => event.type === "snapshot-taken").map(({ snapshot }) => snapshot.node),
    ).toEqual([node]);
    expect(many.log.includes("m1 snapshot")).toBe(node === undefined);
  });
});

describe("a slow backup in an outage", () => {
  it.each(["succeeded", "abandoned"])(
    "delays the first change, but not the issuing (%s)",
    async (outcome) => {
      const hits: string[] = [];
      const snapshot = async () => {
        await expect.poll(() => hits).toContain("run.after-issue");
        await new Promise(setImmediate);
        expect(hits).not.toContain("run.after-all-staged");
        return outcome === "succeeded" ? saved : fail();
      };
      const { many, before, events, result } = start({ snapshot }, {}, (point) => void hits.push(point));
      expect(await result).toMatchObject({ outcome });
      const order = events.flatMap((event) =>
        event.type === "phase-started" ? event.phase : event.type === "snapshot-taken" ? "taken" : [],
      );
      if (outcome === "succeeded")
        expect(order.slice(0, 4)).toEqual(["snapshot", "taken", "back-up", "issue"]);
      else
        expect([(await result).error?.code, order, many.trees()]).toEqual([
          "snapshot-failed",
          ["snapshot"],
          before,
        ]);
    },
  );

  it("is cancelled if the preparation fails", async () => {
    let onStart = (): void => {};
    const started = new Promise<void>((resolve) => (onStart = resolve));
    const snapshot: EtcdMember["snapshot"] = (_target, _file, signal) =>
      new Promise((_, reject) => {
        signal?.addEventListener("abort", () => reject(signal.reason as Error));
        onStart();
      });
    const { result } = start({ snapshot }, {}, (point) =>
      point === "run.after-issue" ? started.then(fail) : undefined,
    );
    expect(await result).toMatchObject({ outcome: "abandoned", error: { code: "snapshot-failed" } });
  });
});
