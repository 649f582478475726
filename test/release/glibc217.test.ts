// The real packages on a host with glibc 2.17. This downloads Node.js from npm and conda-forge.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { CondaError, installCondaBuilds } from "../../scripts/conda.mjs";
import { finished, type ProcessResult } from "../support/cli.ts";
import { copyTree, freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { createFakeNode } from "../support/packages.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";
import { createOldHost, type OldHost } from "./old-host.ts";

const ordinary = `perennial-${manifest.version}-linux-x64`;
const name = `${ordinary}-glibc217`;
const perennial = `/opt/${name}/bin/perennial`;
const clusterHead = "apiVersion: perennial/v1\nkind: Cluster\nname: old\n";

function build(out: string, args: readonly string[], env = process.env): Promise<ProcessResult> {
  const script = resolve(import.meta.dirname, "../../scripts/package.mjs");
  return finished(spawn(process.execPath, [script, "--out", out, ...args], { env }));
}

describe("on glibc 2.17", needs("micromamba", "mounts", "gcc", "c-headers", "curl"), () => {
  let host: OldHost;
  const inRoot = (path: string): string => join(host.root, path);
  const run = (command: string): Promise<ProcessResult> => finished(host.start(command));

  beforeAll(async () => {
    host = createOldHost();
    const built = await build(inRoot("opt"), ["--platform", "linux-x64", "--platform", "linux-x64-glibc217"]);
    expect(built.code, built.err).toBe(0);
    for (const each of [ordinary, name])
      execFileSync("tar", ["-xzf", `${each}.tar.gz`], { cwd: inRoot("opt") });
  });

  it("the ordinary package prints the command that switches to the right one", async () => {
    const { code, err } = await run(`/opt/${ordinary}/bin/perennial`);
    expect(code).toBe(1);
    expect(err).toContain("does not run on this host (x86_64, glibc 2.17)\n");
    const advice = /run: (.*)\n$/.exec(err)?.[1];
    const identity = execFileSync("sh", ["-c", `${advice} && cat PACKAGE`], {
      cwd: inRoot("opt"),
      encoding: "utf8",
    });
    expect(identity).toBe(`${manifest.version} linux-x64-glibc217\n`);
    expect((await run(`/opt/${ordinary}/bin/perennial --lang zh`)).err).toContain(
      `请使用安装包 ${name}.tar.gz`,
    );
  });

  it("the README's patterns match only the ordinary package", async () => {
    const { out } = await run("cd /opt; echo perennial-*-linux-x64.tar.gz perennial-*-linux-x64/");
    expect(out).toBe(`${ordinary}.tar.gz ${ordinary}/\n`);
  });

  it.each(["kubeadm-ha-expired", "kubeadm-ecdsa-expired"])(
    "the package checks, renews and rolls back %s",
    async (tree) => {
      copyTree(join(unpackFixtures(), tree, "m1"), inRoot(tree));
      const before = snapshotTree(inRoot(tree));
      const call = (command: string) => run(`${perennial} ${command} --root /${tree}`);
      const expired = /^apiserver .*<invalid>/m;
      expect((await call("check")).out).toMatch(expired);
      const renewed = await call("renew --yes");
      expect(renewed.code, renewed.err).toBe(0);
      expect((await call("check")).out).toMatch(/^apiserver .* 36\dd /m);
      const rolledBack = await call("rollback --yes");
      expect(rolledBack.code, rolledBack.err).toBe(0);
      expect(snapshotTree(inRoot(tree))).toEqual(before);
    },
  );

  it("the daemon serves TLS, opens SQLite (WebAssembly), and scans in a worker process", async () => {
    mkdirSync(inRoot("clusters"));
    copyTree(join(unpackFixtures(), "kubeadm-ecdsa-expired/m1"), inRoot("m1"));
    writeFileSync(inRoot("clusters/old.yaml"), `${clusterHead}nodes: [{name: m1, root: /m1}]\n`);
    expect(await run(`${perennial} renew apiserver --yes --root /m1`)).toMatchObject({ code: 0 });
    const pki = "/m1/etc/kubernetes/pki";
    writeFileSync(
      inRoot("web.yaml"),
      `tls_server_config: {cert_file: ${pki}/apiserver.crt, key_file: ${pki}/apiserver.key}\n`,
    );
    const daemon = host.start(
      `${perennial} serve /clusters --listen 127.0.0.1:0 --web-config /web.yaml 2>&1`,
    );
    onTestFinished(() => void daemon.kill("SIGKILL"));
    let output = "";
    daemon.stdout.on("data", (chunk) => (output += String(chunk)));
    await expect.poll(() => output).toContain("https://");
    const url = `https://127.0.0.1:${/https:\S+:(\d+)/.exec(output)?.[1]}/metrics`;
    const scrape = () => spawnSync("curl", ["-sk", "--noproxy", "*", url], { encoding: "utf8" }).stdout;
    await expect
      .poll(scrape, { interval: 500 })
      .toMatch(/^perennial_cluster_status\{cluster="old",status="down".* 1$/m);
  });

  it("its Node.js loads every bundle that is loaded on demand", async () => {
    const programs = new Set(["loader.cjs", "perennial.cjs", "check.cjs", "version.cjs"]);
    const bundles = readdirSync(inRoot(`opt/${name}/dist`)).filter(
      (file) => file.endsWith(".cjs") && !programs.has(file),
    );
    expect(bundles).toEqual(expect.arrayContaining(["pg-boss.cjs", "oidc.cjs", "databases.cjs"]));
    // Reading the exports also loads the database clients.
    const script = "for (const file of process.argv.slice(1)) Object.values(require(`./${file}`))";
    const loaded = await run(`cd /opt/${name}/dist && ../node/node -e '${script}' ${bundles.join(" ")}`);
    expect(loaded).toMatchObject({ code: 0, err: "" });
  });

  it("ssh inherits no setting for the bundled libraries", async () => {
    writeFileSync(inRoot("bin/ssh"), "#!/bin/sh\nenv >>/tmp/ssh-environment\nexit 255\n", { mode: 0o755 });
    writeFileSync(inRoot("remote.yaml"), `${clusterHead}nodes: [{name: m2, ssh: {host: 127.0.0.2}}]\n`);
    const { err } = await run(`: >/tmp/ssh-environment; ${perennial} check -f /remote.yaml`);
    const environment = readFileSync(inRoot("tmp/ssh-environment"), "utf8");
    expect(environment, err).toMatch(/^PATH=/m);
    expect(environment).not.toMatch(/^(?:LD|OPENSSL|SSL|ICU)_/m);
  });

  it("OpenSSL and ICU use no directory of a build machine", async () => {
    const openssl = readFileSync(inRoot(`opt/${name}/node/lib/libcrypto.so.3`));
    expect(openssl.includes('OPENSSLDIR: "/etc/ssl"')).toBe(true);
    expect([tmpdir(), "_placehold"].filter((path) => openssl.includes(path))).toEqual([]);
    const date =
      'new Date(0).toLocaleString("zh", { timeZone: "Asia/Shanghai", month: "long", hour: "numeric" })';
    expect((await run(`/opt/${name}/node/node -p '${date}'`)).out).toMatch(/[1一]月.*8/);
  });

  it("every bundled library has a license", () => {
    const text = readFileSync(inRoot(`opt/${name}/THIRD-PARTY-LICENSES`), "utf8");
    expect(readdirSync(inRoot(`opt/${name}/node/lib`)).filter((file) => !text.includes(file))).toEqual([]);
    for (const title of ["Node.js is licensed", "UNICODE LICENSE V3", "GCC RUNTIME LIBRARY EXCEPTION"])
      expect(text.includes(title), title).toBe(true);
  });

  it("the package is reproducible byte for byte", async () => {
    const out = freshFolder();
    await build(out, ["--platform", "linux-x64-glibc217"]);
    const archive = `${name}.tar.gz`;
    expect(readFileSync(join(out, archive)).equals(readFileSync(inRoot(`opt/${archive}`)))).toBe(true);
  });
});

describe("the build", () => {
  it("refuses a conda package with another checksum", needs("micromamba"), () => {
    const sha256 = "eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736";
    const zlib = { name: "libzlib", version: "1.3.2", sha256 };
    expect(installCondaBuilds(join(freshFolder(), "env"), [zlib], "/etc")).toMatchObject([zlib]);
    const other = { ...zlib, sha256: "0".repeat(64) };
    expect(() => installCondaBuilds(join(freshFolder(), "env"), [other], "/etc")).toThrow(CondaError);
  });

  it("writes the other packages without micromamba, and names the missing one", async () => {
    const out = freshFolder();
    const { code, err } = await build(out, ["--node-binary", createFakeNode()], { PATH: out });
    expect(err).toMatch(/^warning: the linux-x64-glibc217 .* not built: .*micromamba is not installed$/m);
    expect(code).toBe(0);
    expect(readFileSync(join(out, "SHA256SUMS"), "utf8").match(/perennial.*/g)).toEqual(
      ["", "-linux-x64", "-linux-arm64"].map((suffix) => `perennial-${manifest.version}${suffix}.tar.gz`),
    );
  });

  it("fails without micromamba if --platform names the package", async () => {
    const out = freshFolder();
    const { code, err } = await build(out, ["--platform", "linux-x64-glibc217"], { PATH: out });
    expect(err).toMatch(/^error: .*micromamba is not installed$/m);
    expect(code).toBe(1);
    expect(readdirSync(out)).toEqual([]);
  });
});
