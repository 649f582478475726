// The daemon, deployed as docs/daemon/setup.md describes. It renews the control-plane node m1 over SSH.
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { hashSync } from "bcryptjs";
import { describe, expect, it } from "vitest";
import { toolVersion } from "../../src/app/version.ts";
import type { HistoryPage, PlanView, RunRow } from "../../src/daemon/views/documents.ts";
import { shellQuote } from "../../src/report/shell.ts";
import { previousRelease } from "../support/build-release.ts";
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
import { deployScenario } from "./cluster/webhooks.ts";
import { byDefault } from "./tags.ts";

const root = resolve(import.meta.dirname, "../..");
const namespace = "perennial";
const password = "correct horse";
const volume = "/var/lib/perennial-volume";

async function importImage(cluster: Cluster, host: string, archive: string): Promise<void> {
  copyFileSync(archive, cluster.path(host, "/root/image.tar"));
  await cluster.exec(host, "ctr -n k8s.io images import /root/image.tar");
}

/** Returns the archive that PERENNIAL_E2E_IMAGE names, or else a new build. */
async function provideImage(): Promise<string> {
  return process.env["PERENNIAL_E2E_IMAGE"] ?? (await buildImage(root));
}

/** Checks out the previous release, and builds its image unless PERENNIAL_E2E_PREVIOUS_IMAGE names one. */
async function providePreviousRelease(): Promise<{ checkout: string; image: string }> {
  const checkout = freshFolder();
  execFileSync("git", ["clone", "--quiet", "--shared", "--no-checkout", root, checkout]);
  execFileSync("git", ["checkout", "--quiet", previousRelease.commit], { cwd: checkout });
  const image = process.env["PERENNIAL_E2E_PREVIOUS_IMAGE"];
  if (image !== undefined) return { checkout, image };
  const install = startCommand(["npm", "ci", "--ignore-scripts", "--no-audit", "--prefix", checkout]);
  requireSuccess("npm ci", await install.result);
  return { checkout, image: await buildImage(checkout) };
}

async function buildImage(checkout: string): Promise<string> {
  const out = freshFolder();
  const build = startCommand([process.execPath, join(checkout, "scripts/image.mjs"), "--out", out]);
  requireSuccess("npm run image", await build.result);
  return join(out, readdirSync(out).find((name) => name.endsWith(".tar")) ?? "");
}

/** Creates the namespace, the Secrets and local volumes on the host, which also gets the daemon's certificate. */
async function prepareNamespace(cluster: Cluster, host: string, volumes: readonly string[]): Promise<void> {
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
  const onHost = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [host] }] };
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
    ...volumes.map((path, index) => ({
      kind: "PersistentVolume",
      metadata: { name: `perennial-${index}` },
      spec: {
        capacity: { storage: "1Gi" },
        accessModes: ["ReadWriteOnce"],
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [onHost] } },
      },
    })),
  ].map((item) => ({ apiVersion: "v1", ...item }));
  await cluster.exec(host, `mkdir -p ${volumes.join(" ")}`);
  await cluster.kubectl(["apply", "-f", "-"], {
    input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  });
  copyFileSync(join(directory, "tls.crt"), cluster.path(host, "/root/tls.crt"));
}

/** Installs or upgrades the release, and waits for its pods. */
async function deployChart(cluster: Cluster, checkout: string, values: object): Promise<void> {
  const release = ["perennial", join(checkout, "deploy/helm/perennial"), "--namespace", namespace];
  const options = [`--kubeconfig=${cluster.directory}/kubeconfig`, "--wait", "--timeout=10m", "--values=-"];
  const command = [programPath("helm"), "upgrade", "--install", ...release, ...options];
  requireSuccess("helm upgrade", await cluster.net(command, { input: JSON.stringify(values) }));
}

/** Returns a curl that runs on the host, and connects to the address of the Service or of a pod. */
function createCurl(cluster: Cluster, host: string, address: string): Curl {
  const curl = [
    "curl",
    "--cacert",
    "/root/tls.crt",
    "--resolve",
    `perennial:9793:${address}`,
    "-u",
    `wang:${password}`,
  ];
  return (args, path) =>
    cluster.ssh(host, [...curl, ...args, `https://perennial:9793${path}`].map(shellQuote).join(" "));
}

function readNodeAddress(cluster: Cluster): string {
  return /"address":"(.+?)"/.exec(renderClusterFile(cluster))?.[1] ?? "";
}

/** Starts PostgreSQL on m1, and returns its URL. The hosts have this machine's programs. */
async function startPostgresql(cluster: Cluster): Promise<string> {
  const bin = `setpriv --reuid=5432 --regid=5432 --clear-groups ${dirname(programPath("postgres"))}`;
  const script = `set -e
    echo 'postgres:*:5432:5432::/var/lib/postgresql:/bin/sh' >>/etc/passwd
    install -d -o 5432 /var/lib/postgresql
    cd /var/lib/postgresql
    ${bin}/initdb -D data -A trust -E UTF8 --locale=C --no-sync
    echo 'host all all all trust' >>data/pg_hba.conf
    ${bin}/pg_ctl -D data -l log -o '-h 0.0.0.0 -k /tmp -F' start`;
  await cluster.exec("m1", script);
  return `postgres://postgres@${readNodeAddress(cluster)}/postgres`;
}

/** Follows the steps in the documentation, on w1. */
async function installService(cluster: Cluster): Promise<void> {
  const guide = readFileSync(join(root, "docs/daemon/setup.md"), "utf8");
  const section = guide.split(/^## /m).find((text) => text.startsWith("Run as a systemd service")) ?? "";
  const address = readNodeAddress(cluster);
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
      await Promise.all([
        makeCertificatesDue(cluster),
        provideImage().then((image) => importImage(cluster, "w1", image)),
      ]);
      await prepareNamespace(cluster, "w1", [volume]);
      // The worst case, which some storage drivers impose: every mount adds group permissions to all files.
      await deployChart(cluster, root, { podSecurityContext: { fsGroupChangePolicy: "Always" } });
      const service = await kubectl("get", "service/perennial", "-o=jsonpath={.spec.clusterIP}");
      const curl = createCurl(cluster, "w1", service);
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

describe("a Helm release with two replicas", needs("cluster", "helm", "postgres"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it(`keeps its rejection and history in an upgrade from ${previousRelease.commit}, and then renews`, async () => {
    const [previous, image] = [await providePreviousRelease(), await provideImage()];
    const cluster = await getCluster({ leavesChange: true });
    const kubectl = (...args: string[]) => cluster.kubectl(["--namespace", namespace, ...args]);
    const connect = async (pod: string) =>
      createDaemonClient(
        createCurl(cluster, "m1", await kubectl("get", "pod", pod, "-o=jsonpath={.status.podIP}")),
      );
    const importImages = async (): Promise<void> => {
      // Both images can have the same version.
      const name = "docker.io/library/perennial";
      await importImage(cluster, "m1", previous.image);
      await cluster.exec(
        "m1",
        `ctr -n k8s.io images tag ${name}:${previousRelease.version} ${name}:previous`,
      );
      await importImage(cluster, "m1", image);
      await cluster.exec("m1", `ctr -n k8s.io images tag ${name}:${toolVersion} ${name}:current`);
    };
    const [url] = await Promise.all([startPostgresql(cluster), makeCertificatesDue(cluster), importImages()]);
    await prepareNamespace(cluster, "m1", [`${volume}-0`, `${volume}-1`]);
    await kubectl("create", "secret", "generic", "database", `--from-literal=url=${url}`);
    const values = { replicaCount: 2, database: { secretName: "database" } };
    await deployChart(cluster, previous.checkout, { ...values, image: { tag: "previous" } });

    const old = await connect("perennial-0");
    const listPlans = () => old.request<readonly { id: string }[]>("GET", "/api/plans");
    await expect.poll(listPlans, patience).toHaveLength(1);
    const plan = `/api/plans/${(await listPlans())[0]?.id}`;
    await old.request("POST", `${plan}/reject`, { reason: "change freeze" });
    const { rejection } = await old.request<PlanView>("GET", plan);
    expect(rejection?.reason).toBe("change freeze");
    const history = await old.request<HistoryPage>("GET", "/api/history");
    expect(JSON.stringify(history)).toContain("change freeze");
    const listImages = async () =>
      (await kubectl("get", "pods", "-o=jsonpath={..containerStatuses[*].imageID}")).split(" ");
    const [oldImage] = await listImages();

    await expect(
      deployChart(cluster, root, { ...values, ownCluster: { enabled: true, clusterRoles: ["missing"] } }),
    ).rejects.toThrow("the ClusterRole missing does not exist");
    const api = await cluster.kubectl(["get", "service/kubernetes", "-o=jsonpath={.spec.clusterIP}"]);
    await deployChart(cluster, root, {
      ...values,
      image: { tag: "current" },
      ownCluster: { enabled: true, roles: ["repair"] },
      // The cluster has no DNS. It validates a NetworkPolicy, but does not enforce it.
      hostAliases: [{ ip: api, hostnames: ["kubernetes.default.svc"] }],
      networkPolicy: { enabled: true, from: [{ podSelector: {} }] },
    });
    await kubectl("rollout", "status", "statefulset/perennial", "--timeout=10m");
    expect((await listImages()).map((id) => id === oldImage)).toEqual([false, false]);
    await expect
      .poll(() => kubectl("get", "pdb/perennial", "-o=jsonpath={.status.disruptionsAllowed}"), patience)
      .toBe("1");

    const [first, second] = [await connect("perennial-0"), await connect("perennial-1")];
    for (const { request } of [first, second]) {
      expect(await request("GET", plan)).toMatchObject({ state: "rejected", answeredBy: "wang", rejection });
      const { entries } = await request<HistoryPage>("GET", "/api/history");
      expect(entries.slice(-history.entries.length)).toMatchObject(
        history.entries.map(({ id, at }) => ({ id, at })),
      );
      expect(JSON.stringify(entries)).toContain("change freeze");
      expect(await request("GET", "/api/runs")).toEqual([]);
    }

    await first.request("POST", `${plan}/reopen`);
    const run = await first.startRenewal();
    expect(await first.waitForLatestRun()).toMatchObject({ id: run, state: "succeeded" });
    expect(await second.waitForLatestRun()).toMatchObject({ id: run, state: "succeeded" });
    expect(await readServedDaysLeft(cluster)).toBeGreaterThan(300);

    // The chart's roles suffice for a repair.
    const webhook = await deployScenario(cluster, "expired");
    expect(await webhook.request()).toMatchObject({ failed: 1 });
    const inPod = (...args: string[]) => kubectl("exec", "perennial-0", "--", "perennial", ...args);
    // A restarted API server may drop its first connection to a kubelet.
    await expect.poll(() => inPod("--version"), patience).toContain(toolVersion);
    await inPod("repair", webhook.target, "--yes", "-f", "/etc/perennial/clusters/local.yaml");
    expect(await webhook.request()).toMatchObject({ failed: 0 });
  });
});
