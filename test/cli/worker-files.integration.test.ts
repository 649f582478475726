// A worker that holds a few control-plane files is still a worker, and a cluster never gets a second front-proxy CA by accident.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { isSignedBy } from "../../src/core/pki/verify.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { caTeamOf, signAll } from "../support/ca-team.ts";
import { anyExcept, anyText, catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, factsOf, findingsOf, pki } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { treeCluster } from "../support/tree-cluster.ts";

const pair = (name: string): readonly string[] => [`pki/${name}.crt`, `pki/${name}.key`];
/** What kubespray leaves on a worker if Cilium stores its data in etcd. */
const ciliumFiles = [
  ...pair("apiserver-etcd-client"),
  ...pair("apiserver-kubelet-client"),
  "pki/etcd/ca.crt",
];

/** Turns the expired control-plane node m2 into a worker that keeps only these files below /etc/kubernetes. */
function strip(root: string, kept: readonly string[]): string {
  const directory = join(root, "etc/kubernetes");
  const keep = new Set(["kubelet.conf", "pki/ca.crt", ...kept].map((name) => join(directory, name)));
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (!entry.isDirectory() && !keep.has(path)) rmSync(path);
  }
  rmSync(join(root, "root"), { recursive: true, force: true });
  return root;
}

const workerWith = (kept: readonly string[]): string => strip(fixture("kubeadm-ha-expired/m2"), kept);
const missingOn = async (root: string): Promise<readonly string[]> =>
  (await findingsOf(root)).filter(({ code }) => code.endsWith("-missing")).map(({ name }) => name);

describe("a node without control-plane manifests", () => {
  it.each([
    ["client certificates for Cilium", ciliumFiles],
    ["these and admin.conf", [...ciliumFiles, "admin.conf"]],
    ["a copy of etcd's serving pair", [...pair("etcd/server"), "pki/etcd/ca.crt"]],
    ["the API server's pair and a CA key", [...pair("apiserver"), "pki/ca.key"]],
  ])("is a worker that lacks nothing if it has %s", async (_, kept) => {
    const root = workerWith(kept);
    expect(await missingOn(root)).toEqual([]);
    expect((await factsOf(root)).inventory.nodes).toMatchObject([{ isWorker: true, keyPairs: [] }]);
  });

  it("is a worker if systemd runs etcd next to those client certificates", async () => {
    const root = workerWith([...ciliumFiles, ...pair("etcd/server"), ...pair("etcd/peer")]);
    const etcd = "/etc/kubernetes/pki/etcd";
    const flags = `--cert-file=${etcd}/server.crt --key-file=${etcd}/server.key --trusted-ca-file=${etcd}/ca.crt`;
    mkdirSync(join(root, "etc/systemd/system"), { recursive: true });
    writeFileSync(
      join(root, "etc/systemd/system/etcd.service"),
      `[Service]\nExecStart=/usr/bin/etcd ${flags}\n`,
    );
    expect(await missingOn(root)).toEqual([]);
  });

  it("is a damaged control-plane node if it has three files that only such a node needs", async () => {
    const root = workerWith([...pair("apiserver"), "pki/ca.key", "scheduler.conf"]);
    expect(await missingOn(root)).toEqual(expect.arrayContaining(["sa", "controller-manager.conf"]));
  });
});

describe("a worker with an expired etcd client certificate", () => {
  it.each(["en", "zh"] as const)("is never told to create a CA or to fetch a key (%s)", async (lang) => {
    const root = workerWith(ciliumFiles);
    const commands = [[], ["check"], ["diagnose"], ["plan"], ["plan", "--ca", "etcd-ca"]];
    for (const args of commands) {
      const { out, err } = await runCli([...args, "--root", root], { lang });
      expect(out + err).not.toMatch(
        regex`front-proxy|sa\.key|--ca-key|${en.actions["borrow-ca-key"]}|${zh.actions["borrow-ca-key"]}|${diagnoseEn.harms["api-down"]}|${catalogPattern(diagnoseEn.causes["etcd-unreachable"])}`,
      );
    }
    const { out } = await runCli(["check", "--root", root], { lang });
    expect(out).toContain("perennial renew -f cluster.yaml");
  });

  it("is renewed with -f, and receives no other file", async () => {
    const cluster = treeCluster(["m1", "m2"], ([, worker]) => strip(worker!, ciliumFiles));
    const worker = cluster.roots[1]!;
    const files = (): unknown => readdirSync(join(worker, "etc/kubernetes"), { recursive: true });
    const [filesBefore, old] = [files(), certificateIn(pki(worker, "apiserver-etcd-client.crt"))];
    const run = await runCli(
      cluster.words("renew", "--yes", "--accept-outage", "--key-algorithm", "ECDSA-P256"),
    );
    expect(run).toMatchObject({ code: 0 });
    const renewed = certificateIn(pki(worker, "apiserver-etcd-client.crt"));
    expect(renewed.notAfter).toBeGreaterThan(Date.now());
    expect(renewed.subjectDer).toEqual(old.subjectDer);
    expect(isSignedBy(renewed, certificateIn(pki(worker, "etcd/ca.crt")))).toBe(true);
    expect(files()).toEqual(filesBefore);
    expect(await runCli(cluster.words("check"))).toMatchObject({ code: 0 });
  });

  it("is renewed with a CSR", needs("openssl"), async () => {
    const root = workerWith(ciliumFiles);
    const team = caTeamOf(fixture("kubeadm-ha-expired/m1"), "etcd/ca");
    await runCli(["renew", "apiserver-etcd-client", "--csr-dir", team.requests, "--root", root]);
    signAll(team);
    expect(await runCli(["renew", "--signed", team.answers, "--yes", "--root", root])).toMatchObject({
      code: 0,
    });
    expect(certificateIn(pki(root, "apiserver-etcd-client.crt")).notAfter).toBeGreaterThan(Date.now());
  });
});

describe("a missing front-proxy CA", () => {
  const lose = (...roots: readonly string[]): void => {
    for (const root of roots) for (const half of ["crt", "key"]) rmSync(pki(root, `front-proxy-ca.${half}`));
  };
  const recreate = (name: string): readonly string[] =>
    `renew --yes --accept-outage --key-algorithm ECDSA-P256 --recreate-ca ${name}`.split(" ");
  const authoritiesOn = (roots: readonly string[]): ReadonlySet<string> =>
    new Set(
      roots
        .map((root) => pki(root, "front-proxy-ca.crt"))
        .map((path) => (existsSync(path) ? readFileSync(path, "utf8") : "missing")),
    );

  it("is copied from the node that still has it to every node that lost it", async () => {
    const cluster = treeCluster(["m1", "m2", "m3"], ([m1, , m3]) => lose(m1!, m3!));
    const original = authoritiesOn([cluster.roots[1]!]);
    expect(await runCli(cluster.words(...recreate("front-proxy-ca")))).toMatchObject({ code: 0 });
    expect(authoritiesOn(cluster.roots)).toEqual(original);
    expect(await runCli(cluster.words("check"))).toMatchObject({ code: 0 });
  });

  it("is not created while another node has it", async () => {
    const cluster = treeCluster(["m1", "m2"], ([m1]) => lose(m1!));
    const { code, err } = await runCli(cluster.words(...recreate("front-proxy-ca=new")));
    expect(code).toBe(4);
    expect(err).toMatch(
      catalogPattern(en.refusals["authority-not-recreatable"], {
        address: `${anyText}m2:${anyText}front-proxy-ca.crt`,
        because: "there",
      }),
    );
    expect(cluster.trees()).toEqual(cluster.before);
  });

  it("is created once if every node lost it, and the next run distributes it", async () => {
    const cluster = treeCluster(["m1", "m2"], (roots) => lose(...roots));
    expect(await runCli(cluster.words(...recreate("front-proxy-ca")))).toMatchObject({ code: 3 });
    expect(await runCli(cluster.words(...recreate("front-proxy-ca")))).toMatchObject({ code: 0 });
    expect(authoritiesOn(cluster.roots).size).toBe(1);
    expect(await runCli(cluster.words("check"))).toMatchObject({ code: 0 });
  });

  const authority = "front-proxy-ca";
  const beforeFlag = (text: string): string => text.replace(/--recreate-ca.*/s, "");
  it.each([
    [[], diagnoseEn.recovery.copyAuthority],
    [["check"], en.actions["copy-ca"]],
    [["diagnose"], diagnoseEn.steps.recreate(anyExcept({ authority }))],
    [
      ["renew", "--yes"],
      en.plan.keepReasons["authority-missing"]({ code: "authority-missing", authority, found: null }),
    ],
  ])(
    "makes %j name the other control-plane nodes before the command that can create one",
    async (args, advice) => {
      const root = fixture("kubeadm-valid/m1");
      lose(root);
      rmSync(pki(root, "front-proxy-client.crt"));
      const { out, err } = await runCli([...args, "--root", root, "--state-dir", freshFolder()]);
      const text = out + err;
      expect(text).toContain("--recreate-ca");
      expect(beforeFlag(text)).toContain(beforeFlag(advice));
    },
  );
});
