// The renewal timer of deploy/, installed by the commands of the guide, and the shipped alerting rules on its metrics.
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { shellQuote } from "../../src/report/shell.ts";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { listFiringAlerts } from "../support/promtool.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const rules = readFileSync(join(import.meta.dirname, "../../deploy/alerts.yaml"), "utf8");
const [init = "", install = "", tryOnce = ""] = readCommands("renew.md", "Renew automatically").split(
  /\n(?=install -m 755|systemctl start perennial-renew.service)/,
);
const metricsFile = "/var/lib/node_exporter/perennial-renew.prom";
const start = "systemctl start perennial-renew";
const failed = ["PerennialTimerFailed"];
const patiently = { interval: 1000, timeout: 300_000 };

const type = (cluster: Cluster, host: string, commands: string): Promise<string> =>
  cluster.exec(host, `set -e; umask 077; cd /usr/local/perennial\n${commands}`);
/** Types commands in a root shell of ops, with the PATH of a login shell. */
const typeWithSudo = (cluster: Cluster, host: string, commands: string) =>
  cluster.run([
    "ssh",
    "-l",
    "ops",
    host,
    `sudo sh -ec ${shellQuote(`PATH=/usr/local/bin:$PATH; cd /usr/local/perennial\n${commands}`)}`,
  ]);
const readLog = (cluster: Cluster, host: string): Promise<string> =>
  cluster.exec(host, "journalctl -u perennial-renew -o cat --no-pager");
const readAdvisedLog = (cluster: Cluster, host: string): Promise<string> =>
  cluster.exec(host, /journalctl -u perennial-renew[^"]*/.exec(rules)![0]);

function readSeries(cluster: Cluster, host: string): readonly string[] {
  return readFileSync(cluster.path(host, metricsFile), "utf8").match(/^\w.*/gm) ?? [];
}

function readMetric(cluster: Cluster, host: string, name: string): number {
  return Number(
    readSeries(cluster, host)
      .find((line) => line.startsWith(`perennial_timer_${name} `))
      ?.split(" ")[1],
  );
}

function listAlerts(cluster: Cluster, host: string): readonly string[] {
  return listFiringAlerts(rules, readSeries(cluster, host))
    .flat()
    .flatMap((label) => /^alertname="(.*)"/.exec(label)?.[1] ?? []);
}

/** Moves the timers of all control-plane nodes to the same second, expects all to succeed, and returns their new log lines. */
async function fireTogether(cluster: Cluster): Promise<string> {
  const at = Math.ceil(Date.now() / 1000) + 8;
  const logs = cluster.controlPlane.map(async (host) => {
    const earlier = await readLog(cluster, host);
    await type(
      cluster,
      host,
      `cd /etc/systemd/system; mkdir -p perennial-renew.timer.d
      date -d @${at} '+[Timer]%nAccuracySec=1ms%nOnCalendar=%nOnCalendar=%F %T' >perennial-renew.timer.d/override.conf
      systemctl daemon-reload; systemctl restart perennial-renew.timer`,
    );
    const readStart = (): number => readMetric(cluster, host, "started_timestamp_seconds");
    await expect.poll(readStart, { timeout: 20_000 }).toBeGreaterThanOrEqual(at);
    expect(readStart()).toBeLessThanOrEqual(at + 2);
    await expect.poll(() => readMetric(cluster, host, "running"), patiently).toBe(0);
    const log = (await readLog(cluster, host)).slice(earlier.length);
    expect(readMetric(cluster, host, "exit_code"), log).toBe(0);
    expect(listAlerts(cluster, host)).toEqual([]);
    return log;
  });
  return (await Promise.all(logs)).join("");
}

/** Returns when the node's certificate was replaced, and when its controller manager was last started. */
async function readRenewalTimes(cluster: Cluster, host: string): Promise<readonly number[]> {
  const replaced = "stat -c %.3Z /etc/kubernetes/pki/apiserver.crt";
  const started = "stat -c %.3Y /var/log/containers/kube-controller-manager-* | sort | tail -1";
  return (await cluster.exec(host, `${replaced}; ${started}`)).trim().split("\n").map(Number);
}

/** Starts the service on m1 with a certificate to renew, and returns once it has replaced the first file. */
async function startRun(cluster: Cluster): Promise<void> {
  const read = (): string =>
    cluster.controlPlane
      .map((host) => statSync(cluster.path(host, "/etc/kubernetes/scheduler.conf")).ino)
      .join();
  const before = read();
  await type(cluster, "m1", `echo RENEW_ARGS=scheduler.conf >>/etc/perennial/renew.env; ${start} --no-block`);
  await expect.poll(read, { timeout: 90_000 }).not.toBe(before);
}

describe("the timers of three hardened control-plane nodes", needs("cluster", "promtool"), () => {
  const getCluster = useCluster(startCluster);
  const prepared = new WeakSet<Cluster>();

  async function getClusterWithTimers(): Promise<Cluster> {
    const cluster = await getCluster({ leavesChange: true });
    if (prepared.has(cluster)) return cluster;
    await cluster.run(["harden"]);
    // The hosts share /usr/local, so they cannot install in parallel.
    for (const host of cluster.controlPlane) await typeWithSudo(cluster, host, `${init}\n${install}`);
    prepared.add(cluster);
    return cluster;
  }

  it("change nothing when nothing is due", async () => {
    const cluster = await getClusterWithTimers();
    const readState = async () => ({
      files: storedFiles(cluster),
      times: await Promise.all(cluster.controlPlane.map((host) => readRenewalTimes(cluster, host))),
    });
    const before = await readState();
    expect(await fireTogether(cluster)).not.toMatch(/run \S+ started/);
    expect(await type(cluster, "m1", tryOnce)).toContain("perennial_timer_exit_code 0");
    expect(await readState()).toEqual(before);
  });

  it("cause one rolling run and no alert when they fire together", async () => {
    const cluster = await getClusterWithTimers();
    await cluster.expire("-soon");
    const before = storedFiles(cluster);

    const log = await fireTogether(cluster);

    expect(log.match(/^\[renew\] run \S+ started/gm), log).toHaveLength(1);
    expect(log.match(/waiting for the run on/g), log).toHaveLength(2);
    expectReplaced(cluster, before, "pki/apiserver.crt");
    const byNode = await Promise.all(cluster.controlPlane.map((host) => readRenewalTimes(cluster, host)));
    const times = byNode.toSorted(([a = 0], [b = 0]) => a - b).flat();
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    await cluster.prove();
  });

  it("raise an alert while a node refuses the login, or the cluster file is missing", async () => {
    const cluster = await getClusterWithTimers();
    for (const [host, path, cause] of [
      ["w1", "/home/ops/.ssh", /error: .*w1/s],
      ["m1", "/etc/perennial/cluster.yaml", /no cluster file was given/],
    ] as const) {
      await cluster.exec(host, `mv ${path} ${path}.off`);
      await cluster.ssh("m1", start);
      expect(listAlerts(cluster, "m1")).toEqual(failed);
      expect(await readAdvisedLog(cluster, "m1")).toMatch(cause);
      await cluster.exec(host, `mv ${path}.off ${path}`);
      await cluster.exec("m1", start);
      expect(listAlerts(cluster, "m1")).toEqual([]);
    }
  });

  // Another node finds an open run (6) after a clean stop, and the lock (5) after a crash.
  it.each([
    ["stopped", "systemctl stop perennial-renew", 6, 6],
    [
      "killed",
      "kill -KILL $(pgrep -P $(pgrep -P $(systemctl show --value -p MainPID perennial-renew)))",
      137,
      5,
    ],
  ])("raise an alert until a %s run is resumed", async (_, interrupt, ownCode, otherCode) => {
    const cluster = await getClusterWithTimers();
    await startRun(cluster);
    await type(cluster, "m1", `${interrupt}; sed -i /RENEW_ARGS/d /etc/perennial/renew.env`);
    await cluster.ssh("m2", start);
    for (const [host, code] of [
      ["m1", ownCode],
      ["m2", otherCode],
    ] as const) {
      expect(readMetric(cluster, host, "exit_code"), await readAdvisedLog(cluster, host)).toBe(code);
      expect(listAlerts(cluster, host)).toEqual(failed);
    }
    await typeWithSudo(cluster, "m1", "perennial resume -f /etc/perennial/cluster.yaml");
    await cluster.exec("m2", start);
    expect(listAlerts(cluster, "m2")).toEqual([]);
  });
});

describe("the timer of a single node", needs("cluster", "promtool"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("is mentioned after a recovery, and renews without a cluster file", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.expire("-reboot");
    // With this lifetime, the certificates are due for the timer.
    const recovery = await cluster.exec("m1", "perennial renew --yes --validity 20d --within 2d");
    expect(recovery).toMatch(/install the timer.*\nTo roll back.*\nDone: /);
    const before = storedFiles(cluster);

    await type(cluster, "m1", install);
    expect(await fireTogether(cluster)).toMatch(/^Done: /m);

    expectReplaced(cluster, before, "pki/apiserver.crt");
    expect(await cluster.exec("m1", /systemctl .* perennial-renew.timer/.exec(rules)![0])).toContain(
      "Active: active",
    );
    await cluster.exec("m1", "perennial verify");
  });
});
