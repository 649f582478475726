import { expect, it } from "vitest";
import { openFileCache } from "../../src/app/snapshot/file-cache.ts";
import { openNodeView } from "../../src/app/snapshot/node-view.ts";
import type { ReadableNode } from "../../src/app/target/place.ts";
import { addressAt } from "../../src/core/model/address.ts";

it("zeroes a file whose read ends after the cache was closed", async () => {
  const bytes = Uint8Array.of(1, 2, 3);
  const store = { read: async () => ({ state: "present", bytes }), close: () => {} };
  const cache = openFileCache({ openStore: () => store } as unknown as ReadableNode);

  const read = cache.read(addressAt({ node: "m1" }, "/ca.key"));
  cache.close();

  await expect(read).rejects.toThrow("closed");
  expect([...bytes]).toEqual([0, 0, 0]);
});

it("never returns zeroed bytes as the contents of a file", async () => {
  const store = { read: async () => ({ state: "present", bytes: Uint8Array.of(1) }), close: () => {} };
  const cache = openFileCache({ openStore: () => store } as unknown as ReadableNode);
  const view = openNodeView(cache.shared, "m1");
  await view.read("/ca.key");
  await view.prefetch(["/sa.key"], []);

  const pending = cache.read(addressAt({ node: "m1" }, "/ca.key"));
  cache.close();

  await expect(pending).rejects.toThrow("closed");
  await expect(view.read("/ca.key")).rejects.toThrow("closed");
  await expect(view.named("m2").read("/sa.key")).rejects.toThrow("closed");
  await expect(view.readings()).rejects.toThrow("closed");
});
