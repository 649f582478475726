// Reads members and nodes from the database of a real etcd, as a real API server has written them.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { parseKubeconfig } from "../../../src/core/formats/kubeconfig.ts";
import type { ReadRange } from "../../../src/drivers/etcd/bolt-reader.ts";
import { openEtcdMember } from "../../../src/drivers/etcd/etcd-member.ts";
import { readStoredIndex } from "../../../src/drivers/etcd/stored-index.ts";
import { readStoredMembers } from "../../../src/drivers/etcd/stored-members.ts";
import { readStoredNodes } from "../../../src/drivers/etcd/stored-nodes.ts";
import { localFileRanges, remoteFileRanges } from "../../../src/drivers/files/file-range.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openApiServer } from "../../../src/drivers/kubernetes/probes/api-server.ts";
import { listRegisteredNodes } from "../../../src/drivers/kubernetes/probes/node-reports.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { WriteCheckRequest } from "../../../src/engine/ports/live.ts";
import { type RealApiServer, startApiServer } from "../../support/api-server.ts";
import { etcdctl, type EtcdProcess, startEtcd } from "../../support/etcd-server.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";

const databaseIn = (dataDir: string): string => join(dataDir, "member/snap/db");
const fileAt =
  (path: string): ReadRange =>
  (offset, length) =>
    localFileRanges("/")(path, offset, length);

it("recognizes a learner in etcd's database and in its member list", needs("etcd", "etcdctl"), async () => {
  const etcd = await startEtcd();
  onTestFinished(() => etcd.remove());
  const peerUrl = "http://127.0.0.1:1";
  etcdctl(`--endpoints=127.0.0.1:${etcd.port}`, "member", "add", "m2", "--learner", `--peer-urls=${peerUrl}`);
  await expect
    .poll(() => readStoredMembers(fileAt(databaseIn(etcd.dataDir))))
    .toContainEqual({ name: "", peerUrl, isLearner: true });
  const endpoint = { scheme: "http", host: "127.0.0.1", port: etcd.port, serverName: null } as const;
  const listed = await openEtcdMember("/").listPeers({
    endpoints: [endpoint],
    identity: null,
    serverKeys: [],
  });
  expect("peers" in listed && listed.peers.filter(({ isLearner }) => isLearner)).toMatchObject([
    { peerUrls: [peerUrl] },
  ]);
});

it("reads the applied index of a database, unless it is truncated", needs("etcd", "etcdctl"), async () => {
  const etcd = await startEtcd();
  onTestFinished(() => etcd.remove());
  const request = (...words: readonly string[]): string =>
    etcdctl(`--endpoints=127.0.0.1:${etcd.port}`, ...words);
  request("put", "large", "x".repeat(100_000));
  const [, applied = ""] = /"raftIndex":(\d+)/.exec(request("endpoint", "status", "-w", "json")) ?? [];
  // etcd commits to its database after it has responded, and `stop` kills it.
  await expect
    .poll(() => readStoredIndex(fileAt(databaseIn(etcd.dataDir))), { timeout: 60_000 })
    .toBe(BigInt(applied));
  await etcd.stop();
  const bytes = readFileSync(databaseIn(etcd.dataDir));
  const readUpTo = (size: number) =>
    readStoredIndex(async (offset, length) => bytes.subarray(0, size).subarray(offset, offset + length));

  expect(await readUpTo(bytes.length)).toBe(BigInt(applied));
  expect(await readUpTo(80_000)).toBeNull();
});

describe("the members in etcd's database", needs("etcd", "etcdctl"), () => {
  let etcd: EtcdProcess;
  const second = { name: "", peerUrl: "http://127.0.0.1:2" };

  beforeAll(async () => {
    etcd = await startEtcd();
    const member = (...words: readonly string[]): string =>
      etcdctl(`--endpoints=127.0.0.1:${etcd.port}`, "member", ...words);
    const added = member("add", "gone", "--learner", "--peer-urls=http://127.0.0.1:1");
    member("remove", /Member +(\w+) added/.exec(added)![1]!);
    member("add", "m2", `--peer-urls=${second.peerUrl}`);
    // etcd commits to its database up to 100 ms after it has responded.
    const stored = () => readStoredMembers(fileAt(databaseIn(etcd.dataDir)));
    await vi.waitUntil(
      async () => (await stored())?.some(({ peerUrl }) => peerUrl === second.peerUrl),
      60_000,
    );
    await etcd.stop();
  });
  afterAll(() => etcd.remove());

  it("include one that joined later and exclude one that was removed", async () => {
    expect(await readStoredMembers(fileAt(databaseIn(etcd.dataDir)))).toEqual([
      second,
      { name: "m1", peerUrl: expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+$/) },
    ]);
  });

  it("are the same through a host's shell", async () => {
    const host = openLocalHost({ name: "here" });
    const path = databaseIn(etcd.dataDir);
    try {
      const read = remoteFileRanges(host);
      expect(await readStoredMembers((offset, length) => read(path, offset, length))).toEqual(
        await readStoredMembers(fileAt(path)),
      );
      expect(await read(`${path}.absent`, 0, 1)).toBeNull();
    } finally {
      await host.close();
    }
  });

  it("are unknown for a file that is absent, a FIFO or no database", async () => {
    const fifo = join(freshFolder(), "db");
    execFileSync("mkfifo", [fifo]);
    for (const path of [`${fifo}.absent`, fifo, import.meta.filename])
      expect(await readStoredMembers(fileAt(path))).toBeNull();
  });

  it("never cause an exception, however the file is damaged", async () => {
    const intact = readFileSync(databaseIn(etcd.dataDir)).subarray(0, 16 * 4096);
    // Page headers and element tables come first in a page.
    const damage = fc.array(fc.tuple(fc.nat(15), fc.nat(200), fc.nat(255)), { minLength: 1, maxLength: 30 });
    await fc.assert(
      fc.property(damage, fc.nat(intact.length * 4), async (changes, size) => {
        const bytes = Buffer.from(intact.subarray(0, size));
        for (const [page, offset, value] of changes) bytes[page * 4096 + offset] = value;
        const members = await readStoredMembers(async (offset, length) =>
          bytes.subarray(offset, offset + length),
        );
        expect(members?.length ?? 0).toBeLessThanOrEqual(3);
      }),
      { seed: 28, numRuns: 300 },
    );
  });
});

describe("a real API server", needs("api-server"), () => {
  let server: RealApiServer;
  let login: Omit<WriteCheckRequest, "name">;
  let client: KubeClient;

  async function create(path: string, object: object): Promise<void> {
    await client.create(path, { ...object });
  }

  beforeAll(async () => {
    server = await startApiServer();
    const kubeconfig = readFileSync(server.kubeconfig);
    const endpoint = { scheme: "https", host: "127.0.0.1", port: server.port, serverName: null } as const;
    login = { kubeconfig, user: parseKubeconfig(kubeconfig).users[0]!.name, endpoint };
    client = await openKubeClient({ ...login, isProbe: true });
    return () => client.close();
  });
  afterAll(() => server.stop());

  it("stores nodes that can be read from the database: the newest state, without deleted ones", async () => {
    const node = (name: string, address: string, labels: object = {}): object => ({
      metadata: { name, labels },
      status: {
        addresses: [
          { type: "Hostname", address: name },
          { type: "InternalIP", address },
        ],
      },
    });
    await create("/api/v1/nodes", node("m1", "192.0.2.11", { "node-role.kubernetes.io/control-plane": "" }));
    await create("/api/v1/nodes", node("w1", "192.0.2.21"));
    await create("/api/v1/nodes", node("w2", "192.0.2.22"));
    await create("/api/v1/nodes", node("win", "192.0.2.23", { "kubernetes.io/os": "windows" }));
    await client.replace("/api/v1/nodes/w1/status", { ...node("w1", "192.0.2.31") });
    await client.remove("/api/v1/nodes/w2");
    // Its key looks like a node's, and its value spans several pages.
    await create("/api/v1/namespaces", { metadata: { name: "minions" } });
    await create("/api/v1/namespaces/minions/configmaps", {
      metadata: { name: "w3" },
      data: { large: "x".repeat(50_000) },
    });
    const expected = [
      { name: "m1", address: "192.0.2.11", isControlPlane: true, isLinuxHost: true },
      { name: "w1", address: "192.0.2.31", isControlPlane: false, isLinuxHost: true },
      { name: "win", address: "192.0.2.23", isControlPlane: false, isLinuxHost: false },
    ];
    const stored = async (): Promise<unknown> =>
      (await readStoredNodes(fileAt(databaseIn(server.etcdDataDir))))?.toSorted((one, other) =>
        one.name.localeCompare(other.name),
      );
    await expect.poll(stored).toEqual(expected);
    expect(await listRegisteredNodes(login, new AbortController().signal)).toEqual(expected);
  });

  it("has its etcd's members found in a few reads, whichever page has replaced the root meanwhile", async () => {
    const pageBytes = 4096;
    const file = readFileSync(databaseIn(server.etcdDataDir));
    const members = await readStoredMembers(async (offset, length) => file.subarray(offset, offset + length));
    expect(members).toHaveLength(1);
    const branches = Array.from({ length: file.length / pageBytes }, (_, id) =>
      Buffer.from(file.subarray(id * pageBytes, (id + 1) * pageBytes)),
    ).filter((page) => page.readUInt16LE(8) === 1);
    expect(branches).not.toEqual([]);
    for (const page of branches) {
      let reads = 0;
      // The first read is that of the meta pages, which name the root.
      const found = await readStoredMembers(async (offset, length) => {
        if (++reads !== 2) return file.subarray(offset, offset + length);
        page.writeBigUInt64LE(BigInt(offset / pageBytes));
        return page;
      });
      expect(reads).toBeLessThan(25);
      expect(found).toEqual(members);
    }
  });

  it("has a lease released only if its holder ran on that node and has not renewed it since the restart", async () => {
    const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
    const spec = {
      holderIdentity: "m1_0f3c",
      leaseDurationSeconds: 15,
      renewTime: "2026-01-01T00:00:10.000000Z",
    };
    await create(leases, { metadata: { name: "kube-scheduler" }, spec });
    const holder = async (): Promise<unknown> =>
      JSON.parse(await client.text(`${leases}/kube-scheduler`)).spec.holderIdentity;
    const release = (node: string, successorStartedAt: string): Promise<boolean> =>
      openApiServer().releaseLease!({
        ...login,
        consumer: "kube-scheduler",
        node,
        successorStartedAt: Date.parse(successorStartedAt),
      });
    expect(await release("m2", "2026-01-01T00:00:20Z")).toBe(false);
    expect(await release("m1", "2026-01-01T00:00:05Z")).toBe(false);
    expect(await holder()).toBe("m1_0f3c");
    expect(await release("m1", "2026-01-01T00:00:20Z")).toBe(true);
    expect(await holder()).toBe("");
  });
});
