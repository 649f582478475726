// The free-space check before a run, which includes etcd's data.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { preflightState } from "../../src/app/target/state-preflight.ts";
import type { Target } from "../../src/app/target/target.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { errorOf } from "../support/errors.ts";
import { liveScene } from "../support/tiny-live.ts";

const directory = mkdtempSync(join(tmpdir(), "room-"));
afterAll(() => rmSync(directory, { recursive: true }));

const session = { kind: "node", places: [], stateDirectory: directory } as unknown as Target;
const endless = 2 ** 60;

/** An in-memory running node whose etcd data has the given sizes. */
function portsWith(size: { readonly database: number; readonly all: number }, isRunning = true) {
  const { world, live, plan } = liveScene();
  if (!isRunning) live.end("etcd");
  const { ports } = world.spawn();
  const node = live.openPort(() => {});
  const sized: EnginePorts["live"] = () => ({ ...node, etcd: { ...node.etcd, size: async () => size } });
  return { plan, ports: { store: ports.store, live: sized } };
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
