// The daemon, deployed as docs/daemon/setup.md describes. It runs on the worker w1 and renews the control-plane node m1 over SSH.
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { hashSync } from "bcryptjs";
import { describe, expect, it } from "vitest";
import { shellQuote } from "../../src/report/shell.ts";
import type { RunRow } from "../../src/daemon/views/documents.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import {
  createDaemonClient,
  type Curl,
  makeCertificatesDue,
  patience,
  readServedDaysLeft,
  renderClusterFile,
} from "./cluster/daemon-client.ts";
import { requireSuccess, startCommand } from "./cluster/process.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefault } from "./tags.ts";

const root = resolve(import.meta.dirname, "../..");
const namespace = "perennial";
const password = "correct horse";
const volume = "/var/lib/perennial-volume";

/** Imports the archive that PERENNIAL_E2E_IMAGE names, or else a new build. */
async function importImage(cluster: Cluster): Promise<void> {
  copyFileSync(
    process.env["PERENNIAL_E2E_IMAGE"] ?? (await buildImage()),
    cluster.path("w1", "/root/image.tar"),
  );
  await cluster.exec("w1", "ctr -n k8s.io images import /root/image.tar");
}

async function buildImage(): Promise<string> {
  const out = freshFolder();
  const build = startCommand([process.execPath, join(root, "scripts/image.mjs"), "--out", out]);
  requireSuccess("npm run image", await build.result);
  return join(out, readdirSync(out).find((name) => name.endsWith(".tar")) ?? "");
}

/** Creates the namespace, the Secrets and a local volume. Returns the path of the daemon's TLS certificate. */
async function prepareNamespace(cluster: Cluster): Promise<string> {
  const directory = freshFolder();
  const request =
    "req -x509 -newkey rsa:2048 -nodes -subj /CN=perennial -addext subjectAltName=DNS:perennial";
  execFileSync("openssl", `${request} -keyout tls.key -out tls.crt`.split(" "), {
    cwd: directory,
    stdio: "ignore",
  });
  const read = (path: string): string => readFileSync(resolve(directory, path), "utf8");
  const secret = (name: string, stringData: object) => ({
    kind: "Secret",
    metadata: { name, namespace },
    stringData,
  });
  const web = {
    tls_server_config: { cert_file: "tls.crt", key_file: "tls.key" },
    basic_auth_users: { wang: hashSync(password, 4) },
    perennial_roles: { wang: "admin" },
  };
  const onWorker = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["w1"] }] };
  const items = [
    {
      kind: "Namespace",
      metadata: { name: namespace, labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
    },
    secret("perennial-clusters", { "ha.yaml": renderClusterFile(cluster) }),
    secret("perennial-ssh", {
      id_ed25519: read(`${cluster.directory}/key`),
      known_hosts: read(`${cluster.directory}/known_hosts`),
    }),
    secret("perennial-web", {
      "web.yaml": JSON.stringify(web),
      "tls.crt": read("tls.crt"),
      "tls.key": read("tls.key"),
    }),
    // The kubelet applies fsGroup to a local volume, but not to a hostPath.
    {
      kind: "PersistentVolume",
      metadata: { name: "perennial" },
      spec: {
        capacity: { storage: "1Gi" },
        accessModes: ["ReadWriteOnce"],
        local: { path: volume },
        nodeAffinity: { required: { nodeSelectorTerms: [onWorker] } },
      },
    },
  ].map((item) => ({ apiVersion: "v1", ...item }));
  await cluster.exec("w1", `mkdir -p ${volume}`);
  await cluster.kubectl(["apply", "-f", "-"], {
    input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  });
  return join(directory, "tls.crt");
}

async function installChart(cluster: Cluster): Promise<void> {
  const release = ["perennial", join(root, "deploy/helm/perennial"), "--namespace", namespace];
  const options = [`--kubeconfig=${cluster.directory}/kubeconfig`, "--wait", "--timeout=10m"];
  // The worst case, which some storage drivers impose: every mount adds group permissions to all files.
  const values = ["--set=podSecurityContext.fsGroupChangePolicy=Always"];
  const install = await cluster.net([programPath("helm"), "install", ...release, ...options, ...values]);
  requireSuccess("helm install", install);
}

/** Follows the steps in the documentation, on w1. */
async function installService(cluster: Cluster): Promise<void> {
  const guide = readFileSync(join(root, "docs/daemon/setup.md"), "utf8");
  const section = guide.split(/^## /m).find((text) => text.startsWith("Run as a systemd service")) ?? "";
  const [, address = ""] = /"address":"(.+?)"/.exec(renderClusterFile(cluster)) ?? [];
  const commands = [...section.matchAll(/^ {7}(\S.*)$/gm)].map(([, line = ""]) =>
    line.replace("KEY", "/root/.ssh/id_ed25519").replace("NODE", address),
  );
  await cluster.exec("w1", "mkdir -p /root/deploy /etc/perennial/clusters");
  copyFileSync(join(root, "deploy/perennial.service"), cluster.path("w1", "/root/deploy/perennial.service"));
  writeFileSync(cluster.path("w1", "/etc/perennial/clusters/ha.yaml"), renderClusterFile(cluster));
  await cluster.exec("w1", ["set -e", ...commands].join("\n"));
}

/** Waits until the latest run has taken the lock and started its steps. */
async function waitForJournal(cluster: Cluster, runDirectory: string): Promise<void> {
  const events = cluster.path("w1", `${runDirectory}/events.jsonl`);
  await expect.poll(() => readFileSync(events, "utf8"), { ...patience, interval: 200 }).toContain('"run"');
}

describe("the deployed daemon", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 1 }));

  it(
    "renews from a Helm release, and rolls back, renews and resumes from new pods",
    needs("helm"),
    async () => {
      const cluster = await getCluster({ leavesChange: true });
      const kubectl = (...args: string[]) => cluster.kubectl(["--namespace", namespace, ...args]);
      await Promise.all([makeCertificatesDue(cluster), importImage(cluster)]);
      const certificate = await prepareNamespace(cluster);
      await installChart(cluster);
      copyFileSync(certificate, cluster.path("w1", "/root/tls.crt"));
      const service = await kubectl("get", "service/perennial", "-o=jsonpath={.spec.clusterIP}");
      const connection = [
        "--cacert",
        "/root/tls.crt",
        "--resolve",
        `perennial:9793:${service}`,
        "-u",
        `wang:${password}`,
      ];
      const curl: Curl = (args, path) =>
        cluster.ssh(
          "w1",
          ["curl", ...connection, ...args, `https://perennial:9793${path}`].map(shellQuote).join(" "),
        );
      const daemon = createDaemonClient(curl);
      await expect.poll(async () => (await curl([], "/")).out, patience).toMatch(/<script/);

      const replacePod = async (...flags: string[]): Promise<void> => {
        const readUid = () => kubectl("get", "pod/perennial-0", "-o=jsonpath={.metadata.uid}");
        const previous = await readUid();
        await kubectl("delete", "pod/perennial-0", "--wait=false", ...flags);
        await expect.poll(readUid, patience).not.toBe(previous);
        await expect.poll(() => daemon.request("GET", "/api/runs"), patience).toBeDefined();
      };

      // A pod that is deleted during a run waits for it.
      const first = await daemon.startRenewal();
      await waitForJournal(cluster, `${volume}/serve/runs/${first}`);
      expect(await daemon.request("GET", `/api/runs/${first}`)).toMatchObject({ state: "running" });
      await replacePod();
      expect(await daemon.waitForLatestRun()).toMatchObject({ id: first, state: "succeeded" });
      expect(await readServedDaysLeft(cluster)).toBeGreaterThan(300);
      expect(statSync(cluster.path("w1", `${volume}/journals/perennial/ha/runs`)).mode & 0o7777).toBe(0o2770);

      await daemon.request("POST", `/api/runs/${first}/undo`);
      expect(await daemon.waitForLatestRun()).toMatchObject({ state: "rolled-back" });
      expect(await readServedDaysLeft(cluster)).toBeLessThan(11);

      // A run that outlasts the grace period is killed. The next pod takes over its lock and resumes it.
      const second = await daemon.startRenewal();
      await waitForJournal(cluster, `${volume}/serve/runs/${second}`);
      await cluster.exec("w1", `kill -STOP $(pgrep -f '[a]pply .*/${second}/')`);
      await replacePod("--grace-period=1");
      expect(await daemon.waitForLatestRun()).toMatchObject({ id: second, state: "stopped" });
      await daemon.request("POST", "/api/clusters/ha/resume");
      expect(await daemon.waitForLatestRun()).toMatchObject({ state: "succeeded" });
      expect(await readServedDaysLeft(cluster)).toBeGreaterThan(300);

      // A restarted API server may drop its first connection to a kubelet.
      const check = () =>
        kubectl("exec", "perennial-0", "--", "perennial", "check", "-f", "/etc/perennial/clusters/ha.yaml");
      await expect.poll(check, { ...patience, timeout: 120_000 }).toContain("0 critical");
      await kubectl("scale", "statefulset/perennial", "--replicas=0");
    },
  );

  it("finishes a run although systemd restarts the service", byDefault, async () => {
    const cluster = await getCluster({ leavesChange: true });
    await makeCertificatesDue(cluster);
    await installService(cluster);
    const daemon = createDaemonClient((args, path) =>
      cluster.ssh("w1", ["curl", ...args, `http://127.0.0.1:9793${path}`].map(shellQuote).join(" ")),
    );
    const listRuns = () => daemon.request<readonly RunRow[]>("GET", "/api/runs");
    await expect.poll(listRuns, patience).toEqual([]);

    const run = await daemon.startRenewal();
    await waitForJournal(cluster, `/var/lib/perennial-serve/runs/${run}`);
    await cluster.exec("w1", "systemctl restart perennial");
    const processFile = cluster.path("w1", `/var/lib/perennial-serve/runs/${run}/process.json`);
    const { pid } = JSON.parse(readFileSync(processFile, "utf8")) as { pid: number };
    expect(await cluster.exec("w1", `ps -o args= -p ${pid}`)).toContain(" apply ");

    await expect.poll(listRuns, patience).toHaveLength(1);
    expect(await daemon.waitForLatestRun()).toMatchObject({ id: run, state: "succeeded" });
    expect(await readServedDaysLeft(cluster)).toBeGreaterThan(300);
    await cluster.exec("w1", "systemctl stop perennial");
  });
});
