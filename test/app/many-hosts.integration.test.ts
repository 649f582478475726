// Scanning many hosts: few requests per host, limited concurrency, and no file contents left in memory.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { maxConcurrentNodes } from "../../src/app/in-parallel.ts";
import { gather } from "../../src/app/snapshot/gather.ts";
import type { Target } from "../../src/app/target/target.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { openFileStore } from "../../src/drivers/files/store.ts";
import { openRemoteFileStore } from "../../src/drivers/ssh/files/store.ts";
import { choice, today } from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";
import { openLocalShell } from "../support/local-shell.ts";
import { clusterSession, fakeRemotePlace } from "../support/sessions.ts";
import { readStored } from "../support/snapshots.ts";

const count = 40;

/** A control plane whose files do not contain its node name. */
let tree: string;
beforeAll(() => {
  tree = fixture("kubeadm-ha-expired/m1");
  for (const name of ["manifests/etcd.yaml", "kubelet.conf"]) rmSync(join(tree, "etc/kubernetes", name));
});

/** Tracks the buffers that are not yet zeroed and the open stores, by node, and the peak of each. */
class Watch {
  readonly handed = new Map<string, Uint8Array[]>();
  readonly open = new Set<string>();
  mostOpen = 0;
  mostHeld = 0;

  holders(): number {
    return [...this.handed.values()].filter((all) => all.some((bytes) => bytes.some((byte) => byte !== 0)))
      .length;
  }

  session(isBroken: (name: string) => boolean = () => false): Target {
    const places = names.map((name) =>
      fakeRemotePlace(name, tree, (place) => ({
        openStore: (node) => {
          if (isBroken(name)) throw new AppError("host-lost", { host: name, reason: foreignText("test") });
          this.open.add(name);
          this.mostOpen = Math.max(this.mostOpen, this.open.size);
          this.mostHeld = Math.max(this.mostHeld, this.holders());
          const store = place.openStore(node);
          return {
            ...store,
            read: async (address, options) => {
              const found = await store.read(address, options);
              if (found.state === "present")
                this.handed.set(name, [...(this.handed.get(name) ?? []), found.bytes]);
              return found;
            },
          };
        },
        close: async () => {
          this.open.delete(name);
        },
      })),
    );
    const nodes = names.map((name) => ({ name, root: tree }));
    return { ...clusterSession(nodes), places, choice: { id: "kubeadm", params: {} } };
  }
}

const names = Array.from({ length: count }, (_, index) => `n${index}`);

describe("forty hosts", () => {
  it("are read 32 at a time, closed right after reading, and leave no file contents in memory", async () => {
    const watch = new Watch();
    const session = watch.session();
    const places = await readStored(session, today);
    expect(places.nodes.map(({ name }) => name)).toEqual(names);
    const { facts } = places;
    expect(facts?.inventory.nodes).toHaveLength(count);
    expect([watch.mostOpen, maxConcurrentNodes]).toEqual([32, 32]);
    expect(watch.open.size).toBe(0);
    expect(watch.mostHeld).toBeLessThanOrEqual(maxConcurrentNodes);
    expect(watch.handed.size).toBe(count);
    expect(watch.holders()).toBe(0);
  });

  it("are reported individually if unreachable, while the others are read and closed", async () => {
    const watch = new Watch();
    const isBroken = (name: string): boolean => Number(name.slice(1)) % 4 === 0;
    const { nodes, unread } = await readStored(watch.session(isBroken), today);
    expect(unread.map(({ name }) => name)).toEqual(names.filter(isBroken));
    expect(nodes.map(({ name }) => name)).toEqual(names.filter((name) => !isBroken(name)));
    expect(watch.open.size).toBe(0);
  });
});

describe("a host accessed through a shell", () => {
  const host = openLocalShell();
  afterAll(() => host.close());

  it("is scanned with one script and gives the same result as a local scan", async () => {
    // The shared tree lacks etcd's manifest, and the search for that takes more scripts.
    const root = fixture("kubeadm-ha-expired/m1");
    const node = {
      root: "/",
      nodeName: "m1",
      openStore: (name: string) => ({
        ...openRemoteFileStore({ host, root, node: name }),
        close: () => {},
      }),
    };
    const far = await gather({ ...node, isRemote: true }, choice, today);
    expect(host.scripts).toHaveLength(1);
    const local = { ...node, openStore: (name: string) => openFileStore({ root, node: name }) };
    expect(far).toEqual(await gather(local, choice, today));
  });
});
