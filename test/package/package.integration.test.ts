// The shipped packages: built without network access, unpacked elsewhere, and run in a minimal environment.
import { execFileSync, spawnSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { packageNode } from "../../scripts/bundled-node.mjs";
import { findSourceCommit } from "../../scripts/source-commit.mjs";
import { zh } from "../../src/report/catalog/zh.ts";
import { person } from "../support/age.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { buildPackages, createFakeNode, unpack } from "../support/packages.ts";
import { needs } from "../support/prerequisites.ts";
import { describeBundles } from "./bundles-suite.ts";
import { describeUnsuitableHosts } from "./unsuitable-hosts-suite.ts";

const root = resolve(import.meta.dirname, "../..");
const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };
const commit = findSourceCommit(root)?.hash ?? null;
const versionLine = `perennial ${version}${commit === null ? "" : ` (commit ${commit})`}\n`;

/** Creates a directory that contains only these programs. */
function pathWith(...programs: readonly string[]): string {
  const directory = freshFolder();
  for (const program of programs) {
    const found = program === "node" ? process.execPath : `/usr/bin/${program}`;
    symlinkSync(found, join(directory, program));
  }
  return directory;
}

function run(
  command: string,
  words: readonly string[],
  environment: Readonly<Record<string, string>>,
): { readonly code: number | null; readonly out: string; readonly err: string } {
  const { status, stdout, stderr } = spawnSync(command, words, { encoding: "utf8", env: environment });
  return { code: status, out: stdout, err: stderr };
}

interface Loader {
  cacheOf(name: string): string;
}

describe("the packages", () => {
  let out = "";
  let nodeBinary = "";

  beforeAll(() => {
    nodeBinary = createFakeNode();
    out = buildPackages(nodeBinary);
  });

  describeBundles(() => unpack(join(out, `perennial-${version}.tar.gz`)));

  it("match their listed checksums", () => {
    const sums = spawnSync("sha256sum", ["-c", "SHA256SUMS"], { cwd: out, encoding: "utf8" });
    expect(sums.stdout).toBe(`perennial-${version}.tar.gz: OK\nperennial-${version}-linux-x64.tar.gz: OK\n`);
  });

  it("have sorted, root-owned entries with a single timestamp", () => {
    const archive = join(out, `perennial-${version}.tar.gz`);
    const lines = execFileSync("tar", ["-t", "-v", "--utc", "-f", archive], { encoding: "utf8" })
      .trimEnd()
      .split("\n");
    expect(new Set(lines.map((line) => /\s(\S+)\s+\d+ (\S+ \S+) /.exec(line)?.slice(1).join(" ")))).toEqual(
      new Set(["root/root 2023-11-14 22:13"]),
    );
    const paths = lines.map((line) => line.replace(/^.* /, ""));
    expect(paths).toEqual([...paths].sort());
    const top = `perennial-${version}`;
    for (const path of [
      "bin/perennial",
      "dist/check.cjs",
      "profiles/kubeadm/profile.yaml",
      "LICENSE",
      "README.zh.md",
      "docs/guarantees.md",
      "THIRD-PARTY-LICENSES",
    ])
      expect(paths).toContain(`${top}/${path}`);
    expect(paths.filter((path) => path.endsWith(".cache") || path.includes("node_modules"))).toEqual([]);
  });

  it("check, renew and encrypt with only Node.js on the PATH", async () => {
    const home = unpack(join(out, `perennial-${version}.tar.gz`));
    const environment = { PATH: pathWith("node", "sh", "readlink") };
    const tree = fixture("kubeadm-ha-expired/m1");
    expect(run(join(home, "bin/perennial"), ["version"], environment)).toEqual({
      code: 0,
      out: versionLine,
      err: "",
    });
    const print = (...args: string[]) => run(join(home, "bin/perennial"), args, environment).out;
    expect(JSON.parse(print("version", "-o", "json"))).toMatchObject({ version, commit });
    expect(print("--version")).toBe(`perennial ${version}\n`);
    expect(run(join(home, "bin/perennial"), ["check", "--root", tree], environment).code).toBe(3);
    const renewed = run(join(home, "bin/perennial"), ["renew", "--yes", "--root", tree], environment);
    expect(renewed.err).not.toContain("error:");
    expect(renewed.code).toBe(0);
    const backups = freshFolder();
    const { recipient } = await person();
    const words = ["renew", "scheduler.conf", "--yes", "--root", tree, "--backup-to", backups];
    const saved = run(join(home, "bin/perennial"), [...words, "--backup-recipient", recipient], environment);
    expect(saved).toMatchObject({ code: 0, err: "" });
    expect(readFileSync(join(backups, readdirSync(backups)[0] ?? ""), "latin1")).toMatch(
      /^age-encryption\.org\/v1\n-> X25519 /,
    );
    const checked = run(join(home, "bin/perennial"), ["--lang", "zh", "check", "--root", tree], environment);
    expect(checked.out).not.toContain(zh.check.over);
  });

  it("work through symlinks to the command, under dash and busybox", needs("busybox"), () => {
    const home = unpack(join(out, `perennial-${version}.tar.gz`));
    const bin = freshFolder();
    symlinkSync(join(home, "bin/perennial"), join(bin, "first"));
    symlinkSync("first", join(bin, "perennial"));
    const environment = { PATH: `${pathWith("node", "sh", "readlink", "dash", "busybox")}:${bin}` };
    for (const [command, ...words] of [
      ["perennial"],
      ["dash", join(bin, "perennial")],
      ["busybox", "sh", join(bin, "first")],
    ] as const) {
      expect(run(command, [...words, "version"], environment).out).toBe(versionLine);
    }
  });

  it("print instructions if Node.js is missing or too old", () => {
    const home = unpack(join(out, `perennial-${version}.tar.gz`));
    const without = run(join(home, "bin/perennial"), ["version"], { PATH: pathWith("sh", "readlink") });
    expect(without.code).toBe(1);
    expect(without.err).toContain("error: Node.js is not installed: node was not found\n");
    const old = join(freshFolder(), "old.cjs");
    writeFileSync(old, "Object.defineProperty(process.versions, 'node', { value: '24.24.0' });");
    const result = spawnSync(process.execPath, ["--require", old, join(home, "dist/loader.cjs"), "version"], {
      encoding: "utf8",
    });
    expect(result.status).toBe(1);
    expect(result.stderr).toBe(
      "error: Node.js 24.24.0 is too old\nhint: Perennial needs Node.js 26 or newer; the self-contained package includes it (for CentOS 7: linux-x64-glibc217)\n",
    );
  });

  it("accept an older Node.js only if the package includes it", () => {
    const home = unpack(join(out, `perennial-${version}-linux-x64.tar.gz`));
    const old = join(freshFolder(), "old.cjs");
    writeFileSync(old, "Object.defineProperty(process.versions, 'node', { value: '20.20.2' });");
    const args = ["--require", old, join(home, "dist/loader.cjs"), "version"];
    copyFileSync(process.execPath, join(home, "node/node"));
    expect(spawnSync(join(home, "node/node"), args).status).toBe(0);
    expect(spawnSync(process.execPath, args).status).toBe(1);
  });

  it("print the launcher's and the loader's errors in Chinese in a Chinese locale", () => {
    const home = unpack(join(out, `perennial-${version}.tar.gz`));
    const environment = { PATH: pathWith("sh", "readlink"), LC_ALL: "zh_CN.UTF-8" };
    const launch = () => run(join(home, "bin/perennial"), ["version"], environment).err;
    expect(launch()).toContain("error: 未安装 Node.js：找不到 node\n");
    const old = join(freshFolder(), "old.cjs");
    writeFileSync(old, "Object.defineProperty(process.versions, 'node', { value: '18.20.0' });");
    const loader = join(home, "dist/loader.cjs");
    expect(run(process.execPath, ["--require", old, loader], environment).err).toContain("18.20.0 版本过低");
    rmSync(loader);
    expect(launch()).toContain("error: Perennial 尚未构建\n");
  });

  it("include Node.js in the variants that bundle it", () => {
    const home = unpack(join(out, `perennial-${version}-linux-x64.tar.gz`));
    expect(readFileSync(join(home, "node/node"))).toEqual(readFileSync(nodeBinary));
    expect(statSync(join(home, "node/node")).mode & 0o777).toBe(0o755);
    const environment = { PATH: pathWith("sh", "readlink") };
    expect(run(join(home, "bin/perennial"), ["version"], environment).out).toBe(versionLine);
    const tree = fixture("kubeadm-ha-expired/m1");
    expect(run(join(home, "bin/perennial"), ["check", "--root", tree], environment).code).toBe(3);
  });

  it("include the licences of the bundles, and that of Node.js where it is bundled", () => {
    for (const name of [`perennial-${version}`, `perennial-${version}-linux-x64`]) {
      const home = unpack(join(out, `${name}.tar.gz`));
      const text = readFileSync(join(home, "THIRD-PARTY-LICENSES"), "utf8");
      expect(text).toMatch(/^commander \S+ \(/m);
      expect(text.includes(`Node.js ${packageNode.version}`)).toBe(name.endsWith("x64"));
      expect(existsSync(join(home, "node/LICENSE"))).toBe(name.endsWith("x64"));
    }
  });

  it("ignore a code cache from another processor, which would crash Node.js", () => {
    const home = unpack(join(out, `perennial-${version}.tar.gz`));
    const loader = createRequire(import.meta.url)(join(home, "dist/loader.cjs")) as Loader;
    expect(loader.cacheOf("/dist/check")).toBe(`/dist/check.${process.arch}.cache`);
    const built = readFileSync(join(root, "scripts/code-cache.cjs"), "utf8");
    expect(built).toContain("writeFileSync(cacheOf(");
  });

  describeUnsuitableHosts(version, (suffix) => unpack(join(out, `perennial-${version}${suffix}.tar.gz`)));
});
