// The free-space check before a run, which includes etcd's data.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { preflightState } from "../../src/app/target/state-preflight.ts";
import type { Target } from "../../src/app/target/target.ts";
import { parseKubeletConfig } from "../../src/core/formats/kubelet-config.ts";
import { bad } from "../../src/core/model/observation.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { findUsedReserve, type NodeDisk } from "../../src/core/plan/common/disk-reserve.ts";
import { listEvictionThresholds } from "../../src/drivers/discovery/files/kubelet-eviction.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { errorOf } from "../support/errors.ts";
import { type ManyOptions, manyScene, masters } from "../support/multi-node-plans.ts";
import { liveScene } from "../support/tiny-live.ts";

const directory = mkdtempSync(join(tmpdir(), "room-"));
afterAll(() => rmSync(directory, { recursive: true }));

const session = {
  kind: "node",
  places: [{ canConnect: true }],
  stateDirectory: directory,
} as unknown as Target;
const endless = 2 ** 60;

/** An in-memory running node whose etcd data has the given sizes. */
function portsWith(size: { readonly database: number; readonly all: number }, isRunning = true) {
  const { world, live, plan } = liveScene();
  if (!isRunning) live.end("etcd");
  const { ports } = world.spawn();
  const node = live.openPort(() => {});
  const sized: EnginePorts["live"] = () => ({ ...node, etcd: { ...node.etcd, size: async () => size } });
  return { plan, ports: { ...ports, live: sized } };
}

describe("the disk space check for a run", () => {
  it("counts only the database of a running etcd member", async () => {
    const small = portsWith({ database: 1000, all: endless });
    await preflightState(session, small.plan, small.ports);
    const large = portsWith({ database: endless, all: endless });
    const error = await errorOf(preflightState(session, large.plan, large.ports));
    expect(error).toMatchObject({
      code: "state-full",
      params: { path: directory, lacks: "bytes", keeps: "run" },
    });
  });

  it("counts all files of a stopped etcd member", async () => {
    const { plan, ports } = portsWith({ database: 1000, all: endless }, false);
    expect((await errorOf(preflightState(session, plan, ports))).code).toBe("state-full");
  });
});

/** A disk of 1,000 MB with the kubelet's default thresholds. */
function diskWith(freeMb: number, thresholds = ["10%", "15%"]): NodeDisk {
  return {
    path: "/var",
    totalBytes: 1e9,
    freeBytes: freeMb * 1e6,
    availableBytes: freeMb * 1e6,
    freeFiles: null,
    thresholds,
  };
}

interface Situation extends Pick<ManyOptions, "order"> {
  readonly isDown?: boolean;
  /** The node on which Perennial runs. */
  readonly local?: string;
}

describe("the disk space check for a cluster whose etcd has 50 MB of files", () => {
  function check(
    disks: Readonly<Record<string, NodeDisk>>,
    { isDown = true, local = "", order = "outage" }: Situation = {},
  ) {
    const { many, plan } = manyScene({ order, expired: false });
    const { ports } = many.spawn();
    const places = masters.map((nodeName) => ({
      nodeName,
      canConnect: true,
      isRemote: nodeName !== local,
      state: () => ({ path: "/var/state" }),
    }));
    const target = { ...session, kind: "cluster", cluster: { name: "c" }, places } as unknown as Target;
    const live: EnginePorts["live"] = (node) => ({
      ...ports.live!(node),
      etcd: {
        ...ports.live!(node).etcd,
        size: async () => ({ database: 20e6, all: 50e6 }),
        checkHealth: async () => (isDown ? bad(makeReason("connection-refused")) : null),
      },
      readDisk: async () => disks[node] ?? null,
    });
    return preflightState(target, plan, { ...ports, live }).then(
      () => null,
      (error: { params: unknown }) => error.params,
    );
  }

  it("keeps the kubelet's reserve on the node that copies the files", async () => {
    expect(await check({ m1: diskWith(190) })).toMatchObject({
      node: "m1",
      keeps: "backup",
      free: 190e6,
      reserve: 150e6,
      isForEtcd: true,
    });
    expect(await check({ m1: diskWith(210), m2: diskWith(5) })).toBeNull();
  });

  it("needs no space for a copy while etcd responds", async () => {
    expect(await check({ m1: diskWith(5) }, { isDown: false })).toBeNull();
  });

  it("keeps the reserve of the node that stores a streamed snapshot", async () => {
    const options = { isDown: false, local: "m2", order: "rolling" } as const;
    expect(await check({ m2: diskWith(160) }, options)).toMatchObject({
      node: "m2",
      keeps: "run",
      reserve: 150e6,
    });
    expect(await check({ m2: diskWith(180) }, options)).toBeNull();
  });

  it("refuses any node without space or inodes for its own backup", async () => {
    expect(await check({ m3: diskWith(0.01) })).toMatchObject({ node: "m3", lacks: "bytes" });
    expect(await check({ m3: { ...diskWith(900), freeFiles: 3 } })).toMatchObject({
      node: "m3",
      lacks: "inodes",
    });
  });

  it("passes disks that cannot be measured", async () => {
    expect(await check({})).toBeNull();
  });
});

describe("the kubelet's reserve", () => {
  it.each([
    [151, 2, 150e6],
    [140, 10, null],
    [140, 20, 150e6],
    [105, 10, 100e6],
    [50, 4, null],
  ])("with %d MB free and a backup of %d MB is %s", (free, size, reserve) => {
    expect(findUsedReserve(diskWith(free), size * 1e6)).toBe(reserve);
  });

  it.each([
    ["", undefined, 150e6],
    ["evictionHard: {memory.available: 1Mi}", undefined, null],
    ["evictionHard: {nodefs.available: 1%}\nmergeDefaultEvictionSettings: true", undefined, 150e6],
    ["evictionHard: {nodefs.available: 100%, imagefs.available: 0%}", undefined, null],
    ["evictionSoft: {nodefs.available: 0.5Gi}", undefined, 2 ** 29],
    ["evictionHard: {nodefs.available: 30%}", "memory.available<1Mi,nodefs.available<20M", 20e6],
  ])("follows the configuration %j and the flag %s", (text, flag, reserve) => {
    const config = parseKubeletConfig(Buffer.from(`kind: KubeletConfiguration\n${text}\n`));
    const thresholds = listEvictionThresholds({
      config,
      flags: new Map(flag ? [["eviction-hard", flag]] : []),
    });
    expect(
      findUsedReserve(
        diskWith(
          900,
          thresholds.map(({ value }) => value),
        ),
        899e6,
      ),
    ).toBe(reserve);
  });
});
