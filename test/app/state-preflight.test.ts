// Whether there is room for a run, etcd's data included, before anything is written.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { Session } from "../../src/app/session/session.ts";
import { preflightState } from "../../src/app/run/state-preflight.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { errorOf } from "../support/errors.ts";
import { liveScene } from "../support/tiny-live.ts";

const folder = mkdtempSync(join(tmpdir(), "room-"));
afterAll(() => rmSync(folder, { recursive: true }));

const session = { cluster: null, places: [], stateDirectory: folder } as unknown as Session;
const endless = 2 ** 60;

/** The running node of the world in memory, whose etcd has this much data. */
function portsWith(size: { readonly database: number; readonly all: number }, isRunning = true) {
  const { world, live, plan } = liveScene();
  if (!isRunning) live.end("etcd");
  const { ports } = world.spawn();
  const node = live.openPort(() => {});
  const sized: EnginePorts["live"] = () => ({ ...node, etcd: { ...node.etcd, size: async () => size } });
  return { plan, ports: { store: ports.store, live: sized } };
}

describe("room for a run", () => {
  it("counts the database of a member that runs, and not what only a copy of its files would take", async () => {
    const small = portsWith({ database: 1000, all: endless });
    await preflightState(session, small.plan, small.ports);
    const large = portsWith({ database: endless, all: endless });
    const error = await errorOf(preflightState(session, large.plan, large.ports));
    expect(error).toMatchObject({
      code: "state-full",
      params: { path: folder, lacks: "bytes", keeps: "run" },
    });
  });

  it("counts all files of one that is stopped", async () => {
    const { plan, ports } = portsWith({ database: 1000, all: endless }, false);
    expect((await errorOf(preflightState(session, plan, ports))).code).toBe("state-full");
  });
});
