// kubeasz installs one etcd certificate and key on all nodes, so another node can replace a damaged certificate.
import { cpSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { day, edit, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { makeKubeaszCluster } from "../support/kubeasz-cluster.ts";
import { makeUnitsMaster } from "../support/systemd-control-plane.ts";
import { put } from "../support/unlisted-leaves.ts";

const ssl = "etc/kubernetes/ssl";

/** Returns the JSON output of `check` for equal control-plane nodes, after `damage` has changed them. */
async function checkNodes(
  { within, count = 2 }: { readonly within: string; readonly count?: number },
  damage: (m1: string, m2: string) => void,
): Promise<string> {
  const [m1, m2, directory] = [freshFolder(), freshFolder(), freshFolder()];
  const roots = [m1, m2, freshFolder()].slice(0, count);
  const ports = { api: 6443, client: 2379, peer: 2380 };
  await makeUnitsMaster({
    root: m1,
    programs: "/opt/kube/bin",
    ports,
    notAfter: today + 10 * day,
    lifeDays: 365,
  });
  for (const root of roots.slice(1)) cpSync(m1, root, { recursive: true });
  damage(m1, m2);
  const nodes = roots.map((root, index) => ({ name: `m${index + 1}`, root }));
  put(directory, "c.yaml", JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "c", nodes }));
  const target = ["-f", join(directory, "c.yaml"), "--state-dir", join(directory, "state")];
  return (await runCli(["check", ...target, "-o", "json", "--within", within])).out;
}

it.each([
  ["etcd-key.pem", "repair-files"],
  ["ca-key.pem", "restore-certificates"],
])("advises a step for a truncated certificate whose key is that in %s: %s", async (key, code) => {
  const out = await checkNodes({ within: "1d" }, (m1, m2) => {
    truncateSync(join(m2, ssl, "etcd.pem"), 300);
    cpSync(join(m1, ssl, key), join(m2, ssl, "etcd-key.pem"));
  });

  expect(JSON.parse(out).nextStep.code).toBe(code);
  // Typed after the copy, these commands would remove the restored file.
  expect(out.includes('"move-damaged-aside"')).toBe(code !== "repair-files");
});

describe("a truncated certificate with its own key, as after a renewal", () => {
  const [certificate, key] = [`${ssl}/aggregator-proxy.pem`, `${ssl}/aggregator-proxy-key.pem`];
  const checkAfter = async (change: (m1: string, m2: string) => void): Promise<unknown> => {
    const out = await checkNodes({ within: "30d", count: 3 }, (m1, m2) => {
      truncateSync(join(m2, certificate), 300);
      cpSync(join(m2, ssl, "etcd-key.pem"), join(m2, key));
      change(m1, m2);
    });
    return JSON.parse(out).nextStep;
  };

  it("is replaced with another node's pair if all other nodes have the same identity", async () => {
    const command = expect.stringMatching(/aggregator-proxy-key\.pem.*aggregator-proxy\.pem/) as unknown;

    expect(await checkAfter(() => undefined)).toMatchObject({ code: "repair-files", actions: [{ command }] });
  });

  it("is not replaced if the other nodes' identities differ", async () => {
    const step = await checkAfter((m1) => {
      cpSync(join(m1, ssl, "etcd.pem"), join(m1, certificate));
      cpSync(join(m1, ssl, "etcd-key.pem"), join(m1, key));
    });

    expect(JSON.stringify(step)).not.toContain("aggregator-proxy-key.pem");
  });

  it("is not replaced on a node without the CA's key", async () => {
    const step = await checkAfter((_, m2) => rmSync(join(m2, ssl, "ca-key.pem")));

    expect(JSON.stringify(step)).not.toContain("aggregator-proxy-key.pem");
  });
});

it("advises copying a missing CA key before a renewal, because that key also signs tokens", async () => {
  const out = await checkNodes({ within: "30d" }, (_, m2) => rmSync(join(m2, ssl, "ca-key.pem")));

  expect(JSON.parse(out).nextStep).toMatchObject({
    code: "repair-files",
    actions: [{ command: expect.stringContaining("ca-key.pem") as unknown }],
  });
});

it("advises a check of all nodes before the renewal if a renewal cannot recreate this node's file", async () => {
  const { m1 } = await makeKubeaszCluster();
  edit(
    m1,
    "etc/systemd/system/etcd.service",
    "--initial-cluster=",
    "--initial-cluster=m2=https://192.0.2.2:2380,",
  );
  const readNext = async () => /^Next.*/m.exec((await runCli(["--root", m1])).out)?.[0];
  expect(await readNext()).toMatch(/; then perennial renew -f cluster.yaml$/);

  truncateSync(join(m1, ssl, "etcd.pem"), 300);

  expect(await readNext()).toMatch(/; then perennial -f cluster.yaml$/);
});
