// Connecting to etcd when certificates have expired: with a one-hour client certificate signed in memory, or
// the stored one.
import { describe, expect, it } from "vitest";
import type { EtcdAccess } from "../../src/core/model/plan/live-step.ts";
import { deriveRun } from "../../src/engine/journal/derive-run.ts";
import { encodeEntry, firstSum } from "../../src/engine/journal/read-journal.ts";
import type { EtcdTarget } from "../../src/engine/ports/live.ts";
import { createContext, zeroSecrets, type RunContext } from "../../src/engine/run/run-context.ts";
import { withEtcd } from "../../src/engine/steps/processes/etcd-target.ts";
import { firstCertificate } from "../support/memory-live.ts";
import { MemoryWorld, startOfTime } from "../support/memory-world.ts";
import { address, installTinyCluster, paths, planFor } from "../support/tiny-cluster.ts";
import { accessOf } from "../support/tiny-live.ts";

const day = 86_400_000;

function setUp(): { readonly world: MemoryWorld; readonly context: RunContext; readonly access: EtcdAccess } {
  const world = new MemoryWorld();
  installTinyCluster(world);
  const { ports } = world.spawn();
  const actor = ports.processes.self();
  const body = { type: "run-started", run: "r", planDigest: "", actor, ticket: null, reason: null } as const;
  const { entry } = encodeEntry({ seq: 1, at: world.now, token: 1, body }, firstSum);
  const journal = { append: async () => {}, entries: () => [entry], view: () => deriveRun([entry]) };
  const lock = { token: 1, fence: async () => {}, release: async () => {} } as never;
  const context = createContext(ports, {}, { plan: planFor(world), run: "r", lock, journal });
  return { world, context, access: accessOf(world) };
}

/** Returns the target as it was during use, and the bytes of its key afterwards. */
async function targetOf(context: RunContext, access: EtcdAccess) {
  const kept: EtcdTarget[] = [];
  const leaf = await withEtcd(context, access, async (target) => {
    kept.push(target);
    return target.identity === null ? null : firstCertificate(target.identity.certificatePem);
  });
  return { leaf, target: kept[0]! };
}

describe("etcd client credentials", () => {
  it("use a one-hour certificate signed by the CA that matches the key, whose key the run wipes", async () => {
    const { context, access } = setUp();
    const { leaf, target } = await targetOf(context, access);
    expect([leaf?.notBefore, leaf?.notAfter]).toEqual([startOfTime - 300_000, startOfTime + 3_600_000]);
    expect(target.serverKeys).toEqual(access.serverKeys);
    zeroSecrets(context);
    expect(target.identity?.keyPem.every((byte) => byte === 0)).toBe(true);
  });

  it("wipe a stored private key when the etcd request fails", async () => {
    const { context, access } = setUp();
    const keys: Uint8Array[] = [];
    const client = { certificate: address(paths.kubeletClient), key: address(paths.kubeletClientKey) };
    const failing = withEtcd(context, { ...access, authorityKey: null, client }, async ({ identity }) => {
      keys.push(identity!.keyPem);
      throw new Error("no");
    });
    await expect(failing).rejects.toThrow("no");
    expect(keys[0]?.every((byte) => byte === 0)).toBe(true);
  });

  it("are reused within a run for half an hour, and wiped by the run", async () => {
    const { world, context, access } = setUp();
    const serialOf = async (): Promise<string | undefined> =>
      (await targetOf(context, access)).leaf?.serialHex;
    const first = await serialOf();
    expect(await serialOf()).toBe(first);
    world.now += 1_800_000;
    expect(await serialOf()).not.toBe(first);
    const [kept] = context.memory.identities.values();
    zeroSecrets(context);
    expect(kept?.keyPem.every((byte) => byte === 0)).toBe(true);
    expect(context.memory.identities.size).toBe(0);
  });

  it("are issued even if the CA has expired, leaving validation to etcd", async () => {
    const { world, context, access } = setUp();
    world.now = startOfTime + 3000 * day;
    const { leaf } = await targetOf(context, access);
    expect(leaf?.notAfter).toBe(world.now + 300_000);
  });

  it("fall back to the stored client certificate without a CA key, and to none if none is stored", async () => {
    const { context, access } = setUp();
    const stored = { certificate: address(paths.kubeletClient), key: address(paths.kubeletClientKey) };
    const { leaf } = await targetOf(context, { ...access, authorityKey: null, client: stored });
    expect(leaf?.serialHex).toBe("0d");
    expect((await targetOf(context, { ...access, authorityKey: null })).leaf).toBeNull();
  });

  it("fall back to the stored client certificate when the certificate that matches the key may not sign", async () => {
    const { context, access } = setUp();
    const stored = { certificate: address(paths.kubeletClient), key: address(paths.kubeletClientKey) };
    const [authorityCertificate, authorityKey] = [stored.certificate, stored.key];
    const { leaf } = await targetOf(context, {
      ...access,
      authorityCertificate,
      authorityKey,
      client: stored,
    });
    expect(leaf?.serialHex).toBe("0d");
  });

  it("fall back to the stored client certificate when no certificate in the bundle matches the key", async () => {
    const { context, access } = setUp();
    const { leaf } = await targetOf(context, { ...access, authorityKey: address(paths.caKey), client: null });
    // The bundle also contains the cluster CA.
    expect(leaf).not.toBeNull();
    const alone = { ...access, authorityCertificate: address(paths.ca) };
    expect((await targetOf(context, alone)).leaf).toBeNull();
  });
});
