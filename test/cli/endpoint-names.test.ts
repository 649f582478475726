// An API server's certificate needs the names by which other nodes reach the API, even if its own node's files lack them.
import { X509Certificate } from "node:crypto";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { check } from "../../src/core/checks/check.ts";
import { tryParseIpAddress } from "../../src/core/pki/ip-address.ts";
import { readTrees, runOnTrees } from "../core/plan/rotation/file-trees.ts";
import {
  apiserverLeaf,
  authorityIn,
  controlPlane,
  edit,
  pki,
  replacePair,
} from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";
import { workerOf } from "../support/unlisted-leaves.ts";

const endpoint = "lb.example.internal";
const kubeletConf = "etc/kubernetes/kubelet.conf";

function getAddress(index: number): string {
  return `192.0.2.${11 + index}`;
}

function readControlPlane(count: number): string[] {
  return ["m1", "m2", "m3"].slice(0, count).map((name) => fixture(`kubeadm-ha-expired/${name}`));
}

/** Does what `kubeadm init phase` does without a configuration: the node's files get only its own address. */
async function regenerate(root: string, index: number, ...extra: readonly string[]): Promise<void> {
  const names = [
    "kubernetes",
    "kubernetes.default",
    "kubernetes.default.svc",
    "10.96.0.1",
    getAddress(index),
  ];
  const sans = [...names, ...extra].map(
    (value) => ({ kind: tryParseIpAddress(value) ? "ip" : "dns", value }) as const,
  );
  await replacePair(root, "apiserver", { ...apiserverLeaf, sans, authority: authorityIn(root, "ca") });
  for (const name of ["admin", "super-admin", "kubelet", "scheduler", "controller-manager"])
    for (const path of globSync(join(root, `etc/kubernetes/${name}.conf`)))
      setServer(path, getAddress(index));
}

function setServer(path: string, host: string): void {
  writeFileSync(path, readFileSync(path, "utf8").replace(/https:\/\/[^\s"]+/, `https://${host}:6443`));
}

async function createWorker(master: string, host: string): Promise<string> {
  const worker = await workerOf(master);
  setServer(join(worker, kubeletConf), host);
  return worker;
}

async function listMissing(roots: readonly string[]): Promise<readonly string[]> {
  return check((await readTrees(roots)).facts, { withinMs: 0 }).flatMap(({ code, slot, params }) =>
    code === "san-missing" ? params.missing.map(({ value }) => `${slot} ${value}`) : [],
  );
}

function hasName(root: string, name: string): boolean {
  return new X509Certificate(readFileSync(pki(root, "apiserver.crt"))).checkHost(name) !== undefined;
}

describe("a name that another API server has", () => {
  it("is reported, and added by a recovery although that certificate is not due", async () => {
    const roots = readControlPlane(3);
    await regenerate(roots[0]!, 0);
    expect(await listMissing(roots)).toEqual([`m1/apiserver ${endpoint}`]);

    const { code, out, err } = await runOnTrees(roots, "renew", "--yes");

    expect(code, out + err).toBe(0);
    expect(hasName(roots[0]!, endpoint)).toBe(true);
    expect(await listMissing(roots)).toEqual([]);
  });

  it("is not added if the operator names only other certificates", async () => {
    const roots = readControlPlane(3);
    await regenerate(roots[0]!, 0);

    await runOnTrees(roots, "renew", "front-proxy-client", "--yes");

    expect(hasName(roots[0]!, endpoint)).toBe(false);
  });

  it.each([
    ["a node's name", "m2"],
    ["a node's address", getAddress(1)],
  ])("is not needed if it is %s", async (_, host) => {
    const roots = readControlPlane(3);
    expect(await listMissing([...roots, await createWorker(roots[0]!, host)])).toEqual([]);
  });

  it("is not needed if only that server's node uses it, or if no node does", async () => {
    const roots = readControlPlane(3);
    await regenerate(roots[1]!, 1, endpoint, "alias.example", "unused.example", "localhost");
    setServer(join(roots[1]!, kubeletConf), "alias.example");
    setServer(join(roots[1]!, "etc/kubernetes/scheduler.conf"), "localhost");
    expect(await listMissing(roots)).toEqual([]);
  });

  it("may be the loopback address of a worker's proxy", async () => {
    const roots = readControlPlane(3);
    for (const index of [1, 2]) await regenerate(roots[index]!, index, endpoint, "127.0.0.1");
    const worker = await createWorker(roots[0]!, "127.0.0.1");
    expect(await listMissing([...roots, worker])).toEqual(["m1/apiserver 127.0.0.1"]);
  });
});

it("a renewal adds a name that the API server's own node uses, although no certificate has it", async () => {
  const root = await controlPlane();
  await regenerate(root, 0);
  setServer(join(root, kubeletConf), endpoint);

  const { code, out, err } = await runOnTrees([root], "renew", "--yes");

  expect(code, out + err).toBe(0);
  expect(hasName(root, endpoint)).toBe(true);
});

describe("a name that only a worker uses", () => {
  async function createCluster(host: string, ...extra: readonly string[]): Promise<[string, string]> {
    const master = await controlPlane();
    await regenerate(master, 0, ...extra);
    return [master, await createWorker(master, host)];
  }

  it("is added only by the advised command", async () => {
    const roots = await createCluster(endpoint);

    await runOnTrees(roots, "renew", "--all", "--yes");
    expect(hasName(roots[0], endpoint)).toBe(false);
    const { code, out } = await runOnTrees(roots, "check");

    expect(code).toBe(3);
    expect(out).toContain(`DNS:${endpoint} (needed by /etc/kubernetes/kubelet.conf on w1)`);
    const [, advised = ""] = /^Next: .*perennial (renew .*?) -f /m.exec(out) ?? [];
    await runOnTrees(roots, ...advised.split(" "), "--yes");
    expect(hasName(roots[0], endpoint), out).toBe(true);
  });

  it("is part of the advised recovery if the certificate has also expired", async () => {
    const roots = readControlPlane(3);
    const { out } = await runOnTrees([...roots, await createWorker(roots[0]!, "vip.example")], "check");
    expect(out).toMatch(/^Next: .*renew .*--add-san \S*vip\.example/m);
  });

  it.each([
    ["a wildcard", endpoint, "*.example.internal"],
    ["another spelling", "[FD00:0::1]", "fd00::1"],
  ])("is covered by %s", async (_, host, name) => {
    expect(await listMissing(await createCluster(host, name))).toEqual([]);
  });

  it("is replaced by tls-server-name", async () => {
    const roots = await createCluster(endpoint);
    edit(roots[1], kubeletConf, "server:", "tls-server-name: kubernetes\n    server:");
    expect(await listMissing(roots)).toEqual([]);
  });

  it("is ignored if the worker belongs to another cluster", async () => {
    const [master] = await createCluster(endpoint);
    const stranger = await createWorker(fixture("kubeadm-ecdsa-expired/m1"), endpoint);
    expect(await listMissing([master, stranger])).toEqual([]);
  });

  it("is ignored if it may be the name of a control-plane node that was not read", async () => {
    const m3 = fixture("kubeadm-ha-expired/m3");
    expect(await listMissing([m3, await createWorker(m3, getAddress(0))])).toEqual([]);
  });
});
