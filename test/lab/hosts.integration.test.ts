// A lab of three control-plane nodes and a worker, each with its own root, processes and address. Covers the
// shared etcd, rolling renewals, real outages, recovery and cleanup.
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { makeReason } from "../../src/core/model/reason.ts";
import { runTool } from "../../src/daemon/commands/child-process.ts";
import { createWorkerPool } from "../../src/daemon/commands/worker-pool.ts";
import { readLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { builtCli, startCli } from "../support/cli.ts";
import { etcdctl } from "../support/etcd-server.ts";
import { forceLabDown, lab, quickLab, statusOf, stored, traces } from "../support/hosts-lab.ts";
import { needs } from "../support/prerequisites.ts";
import { describeRecovery, describeRolls } from "./recovery-suite.ts";

const base = mkdtempSync(join(tmpdir(), "hosts-"));
const masters = ["m1", "m2", "m3"] as const;

function queryEtcd(dir: string, host: string, ...words: readonly string[]): string {
  const pki = join(dir, host, "etc/kubernetes/pki/etcd");
  const { address, ports } = readLab(dir).hosts.find(({ name }) => name === host)!;
  const client = ["healthcheck-client.crt", "healthcheck-client.key"].map((name) => join(pki, name));
  return etcdctl(
    `--cacert=${join(pki, "ca.crt")}`,
    `--cert=${client[0] ?? ""}`,
    `--key=${client[1] ?? ""}`,
    `--endpoints=${address ?? ""}:${ports.etcd}`,
    ...words,
  );
}

describe("hosts in separate namespaces", needs("lab-hosts"), () => {
  const dir = join(base, "a b");
  const ssh = (host: string, script: string): string =>
    execFileSync("ssh", ["-F", join(dir, "ssh/config"), host, script], {
      encoding: "utf8",
      timeout: 180_000,
    });

  beforeAll(async () => {
    expect(await lab(dir, "up", "--hosts", "3", "--workers", "1", ...quickLab)).toMatchObject({
      code: 0,
      err: "",
    });
  }, 900_000);

  afterAll(() => forceLabDown(dir));

  it("are all healthy: three members, three API servers, and one Ready worker", async () => {
    expect(await statusOf(dir)).toMatchObject({
      kind: "rooms",
      etcd: { members: 3, healthy: 3, hasQuorum: true },
      apiServers: { count: 3, healthy: 3 },
      workers: { count: 1, ready: 1 },
    });
  });

  it("give a reused scan worker the same result as the command", async () => {
    const tool = { program: process.execPath, args: [builtCli()] };
    const args = ["verify", "--read-only", "-f", join(dir, "cluster.yaml"), "-o", "json"];
    const options = { signal: new AbortController().signal, deadlineMs: 180_000, maxBytes: 2 ** 26 };
    const pool = createWorkerPool(tool, { maxResidentBytes: Infinity });
    onTestFinished(pool.close);
    // The start of a process is calculated from two clocks, so two scans can round it to different seconds.
    const withoutTimes = ({ code, out }: { code: number | null; out: string }): unknown => ({
      code,
      document: JSON.parse(out, (key, value: unknown) =>
        ["at", "residualTime", "startedAt"].includes(key) ? undefined : value,
      ) as unknown,
    });
    const expected = withoutTimes(await runTool(tool, args, options));
    expect(expected).toHaveProperty("document.proofs.0.outcome");
    expect(withoutTimes(await pool.run(args, options))).toEqual(expected);
    expect(withoutTimes(await pool.run(args, options))).toEqual(expected);
  }, 600_000);

  it("share one etcd cluster: a write through one member is read through another", () => {
    expect(queryEtcd(dir, "m1", "member", "list").trim().split("\n")).toHaveLength(3);
    queryEtcd(dir, "m1", "put", "/trial", "written");
    expect(queryEtcd(dir, "m3", "get", "--print-value-only", "/trial").trim()).toBe("written");
  });

  it("accept logins without ~/.ssh, and each sees its own root and processes", () => {
    for (const host of [...masters, "w1"]) {
      const [name, digest, first, usr] = ssh(
        host,
        "cat /proc/sys/kernel/hostname; sha256sum < /var/lib/kubelet/config.yaml; tr '\\0' ' ' < /proc/1/cmdline; echo; touch /usr/x 2>&1 || :",
      ).split("\n");
      const config = readFileSync(join(dir, host, "var/lib/kubelet/config.yaml"));
      expect(config.toString()).toContain(readLab(dir).hosts.find((one) => one.name === host)?.address);
      const expected = execFileSync("sha256sum", { input: config, encoding: "utf8" }).trim();
      expect({ name, digest, first }).toEqual({
        name: host,
        digest: expected,
        first: "/bin/sh -eu /lab/init ",
      });
      expect(usr).toContain("Read-only file system");
    }
    expect(
      ssh("m1", "ls /etc/kubernetes/pki/etcd/*.key; ssh m2 cat /etc/hostname").trim().split("\n").at(-1),
    ).toBe("m2");
    expect(() => ssh("w1", "ls /etc/kubernetes/pki/ca.key 2>&1")).toThrow();
  });

  it("are described in cluster.yaml", () => {
    const text = readFileSync(join(dir, "cluster.yaml"), "utf8");
    expect(text).toContain(join(dir, "ssh/config"));
    expect(text.match(/name: (m1|m2|m3|w1)$/gm)).toHaveLength(4);
  });

  it("cannot be created twice in the same directory", async () => {
    const again = await lab(dir, "up", "--hosts", "3");
    expect(again.code).toBe(2);
    expect(again.err).toContain(reasonText(makeReason("expect-empty-directory"), "en"));
  });

  it("lose a worker whose kubelet is stopped, and get it back", { timeout: 900_000 }, async () => {
    const ready = async (): Promise<number | null> => (await statusOf(dir)).workers.ready;
    ssh(
      "w1",
      "systemctl stop kubelet; systemctl show -p MainPID,ActiveState kubelet.service | grep inactive",
    );
    await expect.poll(ready, { timeout: 180_000, interval: 500 }).toBe(0);
    ssh("w1", "systemctl restart kubelet && systemctl is-active kubelet");
    await expect.poll(ready, { timeout: 180_000, interval: 500 }).toBe(1);
  });

  describeRolls(dir);

  it(
    "coexist with another lab, which is fully removed although its `up` was killed halfway",
    { timeout: 900_000 },
    async () => {
      const half = join(base, "c d");
      const child = startCli(["lab", "up", "--hosts", "1", "--ipv6", ...quickLab, "--dir", half]);
      const isUnderWay = (): boolean =>
        existsSync(join(half, "lab.json")) &&
        findLabProcesses(readLab(half)).some(({ name }) => name === "etcd");
      while (!isUnderWay() && child.exitCode === null) await sleep(20);
      child.kill("SIGKILL");
      const known = readLab(half);
      expect(known.network?.link ?? "").toMatch(/^pl[0-9a-f]{8}$/);
      // Nothing that is mounted there is ever removed.
      const mounted = join(half, "m1/var/tmp");
      execFileSync("mount", ["-t", "tmpfs", "none", mounted]);
      const refused = await lab(half, "down");
      execFileSync("umount", [mounted]);
      expect(refused.err).toContain(reasonText(makeReason("contains-mount", { path: mounted }), "en"));
      expect(existsSync(join(half, "m1/etc/hostname"))).toBe(true);
      expect(await lab(half, "down")).toMatchObject({ code: 0, err: "" });
      expect(traces(known)).toEqual([]);
      await expect
        .poll(async () => (await statusOf(dir)).etcd.healthy, { timeout: 180_000, interval: 700 })
        .toBe(3);
    },
  );

  it(
    "are down once everything has expired: names and keys kept, no quorum, no API, no kubelet",
    { timeout: 900_000 },
    async () => {
      const before = stored(dir, "m2", "etcd/server.crt");
      expect((await lab(dir, "expire")).code).toBe(0);
      const after = stored(dir, "m2", "etcd/server.crt");
      expect(Date.parse(after.validTo)).toBeLessThan(Date.now());
      expect([
        after.subject,
        after.subjectAltName,
        after.publicKey.export({ type: "spki", format: "pem" }),
      ]).toEqual([
        before.subject,
        before.subjectAltName,
        before.publicKey.export({ type: "spki", format: "pem" }),
      ]);
      const { etcd, apiServers, workers, hosts } = await statusOf(dir);
      expect({ etcd, apiServers, workers }).toEqual({
        etcd: { members: 3, healthy: 0, hasQuorum: false },
        apiServers: { count: 3, healthy: 0 },
        workers: { count: 1, ready: null },
      });
      const kubelets = hosts.map(({ parts }) => parts.find(({ name }) => name === "kubelet")?.ailment);
      expect(kubelets.every((ailment) => ailment !== null)).toBe(true);
      expect(() =>
        queryEtcd(dir, "m1", "--dial-timeout=1s", "--command-timeout=2s", "get", "/trial"),
      ).toThrow();
    },
  );

  it("are not renewed from one node alone, whose etcd member would have no quorum", () => {
    const before = stored(dir, "m1", "etcd/peer.crt").serialNumber;
    const out = ssh("m1", 'perennial renew --yes -o json 2>/dev/null; echo "exit $?"');
    expect(out).toMatch(/"code": ?"members-missing"[^]*^exit 4$/m);
    expect(stored(dir, "m1", "etcd/peer.crt").serialNumber).toBe(before);
  });

  describeRecovery(dir);

  it("still have their etcd data after the recovery", needs("openssl"), () => {
    expect(queryEtcd(dir, "m2", "get", "--print-value-only", "/trial").trim()).toBe("written");
  });

  it("leave nothing behind, though a runtime and a whole host were killed", async () => {
    const known = readLab(dir);
    const victims = findLabProcesses(known).filter(
      ({ host, name }) => (host === "m1" && name === "runtime") || (host === "m2" && name === "unshare"),
    );
    expect(victims.length).toBeGreaterThanOrEqual(2);
    for (const { pid } of victims) process.kill(pid, "SIGKILL");
    expect(await lab(dir, "down")).toMatchObject({ code: 0, err: "" });
    expect(traces(known)).toEqual([]);
  });
});
