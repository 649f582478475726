// The first control-plane node's manifest names only itself. While etcd and the API are down, the other nodes come from etcd's database.
import { copyFileSync, lutimesSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it, vi } from "vitest";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { etcdctl, startEtcd } from "../support/etcd-server.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs } from "../support/prerequisites.ts";

const expired = { now: Date.UTC(2026, 10, 22, 16) };
const expiring = { now: Date.UTC(2025, 9, 25) };
const database = "member/snap/db";

/** Runs a real etcd cluster with these members and stores a worker in it. Returns the first member's data directory. */
async function etcdData(names: readonly string[], hasWorker = true): Promise<string> {
  const ports = await freePorts(names.length * 2);
  const peerUrl = (index: number): string => `http://127.0.0.${11 + index}:${ports[index * 2 + 1]}`;
  const cluster = `--initial-cluster=${names.map((name, index) => `${name}=${peerUrl(index)}`).join(",")}`;
  const members = await Promise.all(
    names.map((name, index) =>
      startEtcd({
        name,
        ports: ports.slice(index * 2, index * 2 + 2),
        more: [
          cluster,
          `--listen-peer-urls=${peerUrl(index)}`,
          `--initial-advertise-peer-urls=${peerUrl(index)}`,
        ],
      }),
    ),
  );
  const status = { addresses: [{ type: "InternalIP", address: "192.0.2.21" }] };
  const worker = JSON.stringify({ kind: "Node", metadata: { name: "w1" }, status });
  const endpoint = `--endpoints=127.0.0.1:${members[0]!.port}`;
  etcdctl(
    endpoint,
    "put",
    "/registry/minions/m1",
    JSON.stringify({ kind: "Node", metadata: { name: "m1" } }),
  );
  etcdctl(endpoint, "put", "/registry/minions/w1", worker);
  if (!hasWorker) etcdctl(endpoint, "del", "/registry/minions/w1");
  const last = "the last write";
  etcdctl(endpoint, "put", "/last", last);
  // etcd commits to its database up to 100 ms after it has responded.
  await vi.waitUntil(() => readFileSync(join(members[0]!.dataDir, database)).includes(last), 60_000);
  await Promise.all(members.map((member) => member.stop()));
  return members[0]!.dataDir;
}

function firstNodeWith(dataDir: string): string {
  const root = fixture("kubeadm-ha-expired/m1");
  mkdirSync(join(root, "var/lib/etcd/member/snap"), { recursive: true });
  copyFileSync(join(dataDir, database), join(root, "var/lib/etcd", database));
  // No file may be newer than the simulated dates.
  for (const name of readdirSync(root, { recursive: true, encoding: "utf8" }))
    lutimesSync(join(root, name), new Date("2024-11-01"), new Date("2024-11-01"));
  return root;
}

describe("the first of three control-plane nodes", needs("etcd", "etcdctl"), () => {
  let root: string;
  beforeAll(async () => {
    root = firstNodeWith(await etcdData(["m1", "m2", "m3"]));
  });

  it("gets a cluster file with all members and workers", async () => {
    const file = join(freshFolder(), "cluster.yaml");
    const { out } = await runCli(["init", "--root", root, "--out", file], expired);
    const text = readFileSync(file, "utf8");
    expect(parseCluster(text, file).nodes.map(({ name, roles }) => [name, ...roles].join(" "))).toEqual([
      "m1 control-plane etcd",
      "m2 control-plane etcd",
      "m3 control-plane etcd",
      "w1 worker",
    ]);
    expect(text).toContain(`address: 127.0.0.13 # etcd's database /var/lib/etcd/${database}`);
    expect(out).toContain(`\nNext: perennial renew -f ${file}\n`);
  });

  it.each([
    ["expired", expired],
    ["about to expire", expiring],
  ])("is advised to renew all nodes when its certificates are %s", async (_, options) => {
    const { out } = await runCli(["--root", root], options);
    expect(out).toContain(diagnoseEn.recovery.together(3));
    expect(out).toContain(`Next: perennial init --root ${root}; then perennial renew -f cluster.yaml\n`);
  });
});

describe("a single control-plane node behind a load balancer", needs("etcd", "etcdctl"), () => {
  let root: string;
  beforeAll(async () => {
    root = firstNodeWith(await etcdData(["m1"]));
  });

  it("is advised to renew itself while its kubelet's certificate is valid", async () => {
    expect((await runCli(["--root", root], expiring)).out).toContain(
      `Next: perennial renew --root ${root}\n`,
    );
  });

  it("is advised to renew its workers too after its kubelet's certificate has expired", async () => {
    const { out } = await runCli(["--root", root], expired);
    expect(out).toContain(diagnoseEn.recovery.withWorkers(2));
    expect(out).toContain(`Next: perennial init --root ${root}; then perennial renew -f cluster.yaml\n`);
  });

  it("is advised to renew itself after that expiry if it has no worker", async () => {
    const alone = firstNodeWith(await etcdData(["m1"], false));
    expect((await runCli(["--root", alone], expired)).out).toContain(
      `Next: perennial renew --root ${alone}\n`,
    );
  });

  it.each([[[]], [["check"]], [["plan"]], [["renew", "--yes"]]])(
    "is advised by %j to renew an expired CA on its workers too",
    async (command) => {
      const { out, err } = await runCli([...command, "--root", root], { now: Date.UTC(2040, 0, 1) });
      const renewals = `${out}${err}`.replaceAll(/ *\\?\n +/g, " ").match(/perennial renew .*--ca.*/g);
      expect(renewals, out + err).not.toBeNull();
      expect(
        renewals?.filter((renewal) => !renewal.includes("-f cluster.yaml")),
        out + err,
      ).toEqual([]);
    },
  );
});

describe("a healthy control-plane node", needs("etcd", "etcdctl"), () => {
  it.each([true, false])("reports unchecked nodes only if a worker is registered (%s)", async (hasWorker) => {
    const root = firstNodeWith(await etcdData(["m1"], hasWorker));
    // This copy of admin.conf is outdated.
    rmSync(join(root, "root/.kube/config"));
    for (const command of [[], ["renew"]]) {
      const { code, out } = await runCli([...command, "--root", root], { now: Date.UTC(2025, 0, 1) });
      expect([code, catalogPattern(cliEn.bare.otherNodes).test(out)], out).toEqual([0, hasWorker]);
    }
  });
});
