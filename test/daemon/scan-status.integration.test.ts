// The status, metrics and notifications that follow from real scans of directories.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, it, onTestFinished } from "vitest";
import { machineClock } from "../../src/daemon/clock.ts";
import { openClusterDirectory } from "../../src/daemon/cluster-directory.ts";
import { realCommands } from "../../src/daemon/commands/real-commands.ts";
import { startDaemon } from "../../src/daemon/daemon.ts";
import { createLocalEngine } from "../../src/daemon/jobs/local-engine.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { openSqlite } from "../../src/daemon/store/sqlite.ts";
import { makeAuthorities } from "../../src/lab/control-plane.ts";
import { builtCli } from "../support/cli.ts";
import { controlPlane, day, today } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { expired, issueCertificatePem, k3sTls, treeOf } from "../support/owned-node.ts";
import { listNotifications } from "./fake-fleet.ts";

const timeout = 120_000;

/** Starts a daemon for one cluster with these directories as m1, m2 and so on, and waits for its first scan. */
async function scanCluster(roots: readonly string[], policy = "") {
  const directory = freshFolder();
  const nodes = roots.map((root, index) => `{name: m${index + 1}, root: ${root}}`).join(", ");
  writeFileSync(
    join(directory, "prod.yaml"),
    `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [${nodes}]\n${policy}`,
  );
  const commands = realCommands({
    tool: { program: process.execPath, args: [builtCli()] },
    stateDirectory: freshFolder(),
  });
  const daemon = await startDaemon({
    hasRole: () => true,
    source: openClusterDirectory(directory, []),
    commands: policy !== "" ? commands : { ...commands, plan: async () => ({ nothing: true }) },
    openSql: openSqlite(":memory:"),
    engine: createLocalEngine(),
    replica: null,
    stateDirectory: null,
    settings: defaultSettings,
    clock: machineClock,
    random: Math.random,
    log: () => {},
  });
  onTestFinished(daemon.close);
  const view = () => daemon.cluster("prod", "en")!;
  await expect.poll(() => view().row.status, { timeout }).not.toBe("unknown");
  return {
    daemon,
    view,
    notifications: () => daemon.store.database.read(({ all }) => listNotifications({ query: all })),
    samples: (name: string) =>
      gunzipSync(daemon.metrics())
        .toString()
        .split("\n")
        .filter((line) => line.startsWith(`${name}{`)),
  };
}

it("reports a k3s server with expired certificates as down", { timeout }, async () => {
  const pem = await issueCertificatePem(expired);
  const names = ["serving-kube-apiserver", "client-scheduler", "client-controller"];
  const { view, notifications, samples } = await scanCluster([
    treeOf(Object.fromEntries(names.map((name) => [`${k3sTls}/${name}.crt`, pem]))),
  ]);
  expect(view().row).toMatchObject({
    status: "down",
    headline: expect.stringMatching(/^3 certificates expired /),
  });
  expect(view().findings).toContainEqual(
    expect.objectContaining({ code: "certificate-expired", severity: "critical" }),
  );
  expect(await notifications()).toMatchObject([{ kind: "status", severity: "critical" }]);
  expect(samples("perennial_cluster_status")).toEqual([expect.stringContaining('status="down"')]);
});

it("only warns of an expired kubeconfig of root on a healthy node", { timeout }, async () => {
  const authorities = await makeAuthorities({ issuedAt: today - 1000 * day, keySpec: "ECDSA-P256" });
  const root = await controlPlane({ authorities, issuedAt: today - day });
  const old = await controlPlane({ authorities, issuedAt: today - 500 * day });
  mkdirSync(join(root, "root/.kube"), { recursive: true });
  renameSync(join(old, "etc/kubernetes/admin.conf"), join(root, "root/.kube/config"));
  const { view, notifications } = await scanCluster([root]);
  expect(view().findings).toContainEqual(
    expect.objectContaining({ severity: "warning", sentence: expect.stringContaining("expired") }),
  );
  expect(view().row.status).not.toBe("down");
  expect((await notifications()).map(({ severity }) => severity)).not.toContain("critical");
});

it("does not attribute the first expiry date to certificates that expired later", { timeout }, async () => {
  const { view } = await scanCluster(["m1", "m2", "m3"].map((node) => fixture(`kubeadm-ha-expired/${node}`)));
  expect(view().row.headline).toMatch(
    /^33 certificates and 3 copies have expired, the first on Nov \d+, 2024\b/,
  );
});

it(
  "keeps the certificates of a node that becomes unreachable, with the time they were read",
  { timeout },
  async () => {
    const authorities = await makeAuthorities({ issuedAt: today - 1000 * day, keySpec: "ECDSA-P256" });
    const roots = await Promise.all(
      [1, 1, 360].map((age, index) =>
        controlPlane({
          node: `m${index + 1}`,
          address: `192.0.2.${11 + index}`,
          authorities,
          issuedAt: today - age * day,
        }),
      ),
    );
    const { daemon, view, samples } = await scanCluster(roots);
    const onM3 = (name: string) =>
      samples(name)
        .filter((line) => line.includes('"m3"'))
        .toSorted();
    const [{ row }, expiries] = [view(), onM3("x509_cert_not_after")];
    expect(row.status, row.detail).toBe("due");
    expect(expiries.length).toBeGreaterThan(5);

    renameSync(roots[2]!, join(freshFolder(), "moved"));
    await daemon.scan("prod", { user: "wei", role: "approver" });
    await expect
      .poll(() => view().findings.map(({ code }) => code), { timeout })
      .toContain("node-unreachable");
    expect(view().row).toMatchObject({ status: "due", headline: row.headline, marks: row.marks });
    expect(onM3("x509_cert_not_after")).toEqual(expiries);
    expect(onM3("perennial_node_last_read_timestamp_seconds")).toEqual([
      expect.stringMatching(` ${Math.floor(row.readAt! / 1000)}(\\.\\d+)?$`),
    ]);
  },
);

it(
  "does not warn about an embedded kubelet certificate that a scheduled plan renews",
  { timeout },
  async () => {
    const weekday = new Date(Date.now() + 4 * day).toUTCString().slice(0, 3).toLowerCase();
    const { daemon, view, notifications } = await scanCluster(
      [await controlPlane({ issuedAt: today - 340 * day, kubelet: "embedded" })],
      `renewalPolicy: {renew: auto, windows: [{days: [${weekday}], from: "02:00", to: "04:00", zone: UTC}]}`,
    );
    await expect.poll(() => daemon.plans("en")).toMatchObject([{ state: "approved" }]);
    expect([view().row.status, await notifications()]).toEqual(["healthy", []]);

    const { id, title } = daemon.plans("en")[0]!;
    await daemon.reject(id, "", { user: "wei", role: "approver" });
    expect(view().row.headline).toContain(`${/\d+ certificates/.exec(title)?.[0]} expire`);
  },
);
