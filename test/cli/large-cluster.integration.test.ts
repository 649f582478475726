// A cluster file with many nodes is read with bounded memory and concurrency.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { readClusterFile } from "../../src/app/target/cluster-files.ts";
import { openCluster, type Target } from "../../src/app/target/target.ts";
import { copyTree, freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { readStored } from "../support/snapshots.ts";
import { now, clusterFile } from "./cluster-support.ts";

describe("two hundred nodes", () => {
  let path = "";

  beforeAll(() => {
    const directory = freshFolder();
    const names = Array.from({ length: 200 }, (_, index) => `w${index}`);
    const source = join(unpackFixtures(), "kubeadm-ha-expired/m1/etc/kubernetes/pki");
    for (const name of names) {
      const kubernetes = join(directory, name, "etc/kubernetes");
      mkdirSync(kubernetes, { recursive: true });
      copyTree(source, join(kubernetes, "pki"));
      writeFileSync(join(directory, name, "etc/hostname"), `${name}\n`);
    }
    path = clusterFile(
      directory,
      "many.yaml",
      names.map((name) => `- {name: ${name}, root: ${name}}`),
    );
  });

  const open = async (): Promise<Target> =>
    openCluster(await readClusterFile(path), {
      environment: {},
      allowLinksTo: [],
      live: null,
      isProbed: false,
      choice: { id: null, params: {} },
      stateDirectory: null,
      isMachineClock: false,
    });

  it("are read at once in bounded memory", async () => {
    const session = await open();
    const before = process.memoryUsage.rss();
    const places = await readStored(session, now);
    const { facts } = places;
    const grownBytes = process.memoryUsage.rss() - before;
    expect(places.unread).toEqual([]);
    expect(facts?.inventory.nodes).toHaveLength(200);
    expect(grownBytes).toBeLessThan(200 * 1024 * 1024);
  });

  it("are read at most 32 at a time", async () => {
    const session = await open();
    const counts = { now: 0, most: 0 };
    const places = session.places.map((place) => ({
      ...place,
      openStore: (node: string) => {
        counts.now += 1;
        counts.most = Math.max(counts.most, counts.now);
        return place.openStore(node);
      },
      close: async () => {
        counts.now -= 1;
      },
    }));
    await readStored({ ...session, places }, now);
    expect(counts.most).toBe(32);
  });
});
