// The launcher's advice where a package cannot start. Scripts stand in for the programs that describe the host;
// test/release/glibc217.test.ts uses a real old C library.
import { spawnSync } from "node:child_process";
import { chmodSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

const shells = ["dash", "bash --posix", "busybox sh"];
const languages = [
  ["LANG=zh_CN.UTF-8", ""],
  ["PERENNIAL_LANG=zh", ""],
  ["", "check --lang zh"],
];

function runShell(script: string, cwd: string, programs: Readonly<Record<string, string>> = {}) {
  const bin = freshFolder();
  for (const [name, body] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  return spawnSync("sh", ["-c", script], { cwd, env: { PATH: `${bin}:/usr/bin:/bin` }, encoding: "utf8" });
}

function fakeHost(machine: string, libc: string): Record<string, string> {
  const uname = `echo ${machine}`;
  return libc === "musl"
    ? { uname, getconf: "exit 1", ldd: `echo 'musl libc (${machine})' >&2; exit 1` }
    : { uname, getconf: `echo ${libc}` };
}

const lastLine = (text: string): string => text.trimEnd().split("\n").at(-1) ?? "";

/** `unpackPackage` returns the directory of a fresh copy of the package whose name has this suffix. */
export function describeUnsuitableHosts(version: string, unpackPackage: (suffix: string) => string): void {
  describe("a package that cannot start", () => {
    const centos = fakeHost("x86_64", "glibc 2.17");
    const oldPackage = `perennial-${version}-linux-x64-glibc217.tar.gz`;
    let broken = "";

    beforeAll(() => {
      broken = unpackPackage("-linux-x64");
      writeFileSync(join(broken, "node/node"), "#!/bin/sh\necho 'file too short' >&2\nexit 127\n");
    });

    it.each([
      ["x86_64", "glibc 2.17", "-linux-x64-glibc217"],
      ["x86_64", "glibc 2.27", "-linux-x64-glibc217"],
      ["x86_64", "glibc 2.12", ""],
      ["x86_64", "musl", ""],
      ["aarch64", "glibc 2.28", "-linux-arm64"],
      ["aarch64", "glibc 2.17", ""],
      ["loongarch64", "glibc 2.36", ""],
    ])("names the package for %s with %s", (machine, libc, suffix) => {
      const { status, stderr } = runShell("bin/perennial", broken, fakeHost(machine, libc));
      expect(status).toBe(1);
      expect(stderr).toContain(
        `(linux-x64, glibc 2.28 or newer) does not run on this host (${machine}, ${libc})\n`,
      );
      expect(lastLine(stderr)).toContain(`perennial-${version}${suffix}.tar.gz`);
      expect(stderr.includes("bin/perennial-collect")).toBe(suffix === "");
    });

    it.each(languages)("names it in Chinese with %s%s", (variable, args) => {
      const { stderr } = runShell(`${variable} bin/perennial ${args}`, broken, centos);
      expect(stderr).toContain(`请使用安装包 ${oldPackage}`);
    });

    it("names it on a host without getconf", () => {
      const host = { ...centos, getconf: "exit 127", ldd: "echo 'ldd (GNU libc) 2.17'" };
      expect(runShell("bin/perennial", broken, host).stderr).toContain(oldPackage);
    });

    it("names it if the host has no Node.js", () => {
      const { stderr } = runShell("PATH=${PATH%%:*} bin/perennial", unpackPackage(""), centos);
      expect(lastLine(stderr)).toContain(oldPackage);
    });

    it.each(["glibc 2.28", ""])(
      "prints the system's error if the C library (%j) does not explain it",
      (libc) => {
        const { stderr } = runShell("bin/perennial", broken, fakeHost("x86_64", libc));
        expect(stderr).toMatch(/^error: failed to start the bundled Node\.js .*: file too short\n/);
        expect(stderr).not.toContain(".tar.gz");
      },
    );

    it("prints a command that restores lost permissions, whatever the directory's name", () => {
      const home = join(freshFolder(), "operator's 工具");
      renameSync(unpackPackage("-linux-x64"), home);
      for (const path of ["bin/perennial", "node/node"]) chmodSync(join(home, path), 0o644);
      const host = { ...fakeHost("x86_64", "glibc 2.28"), sudo: 'exec "$@"' };
      const advice = lastLine(runShell("SUDO_USER=ops sh bin/perennial", home, host).stderr);
      expect(advice).toMatch(/^hint: run: sudo chmod /);
      const script = `${advice.replace("hint: run: ", "")} && bin/perennial --version`;
      expect(runShell(script, home, host).stdout).toBe(`perennial ${version}\n`);
    });

    it(
      "prints a command that moves it out of a noexec directory",
      needs("mounts", "bash", "dash", "busybox"),
      () => {
        const home = unpackPackage("-linux-x64");
        // The private /opt would hide a Node.js that is installed there.
        writeFileSync(join(home, "node/node"), "#!/bin/sh\necho started\n");
        writeFileSync(join(home, "PACKAGE"), `${version} linux-${process.arch}\n`);
        for (const shell of shells) {
          const script = `mount -t tmpfs tmpfs /opt; mount --bind -o noexec "$PWD" "$PWD"; cd "$PWD"
          advice=$(${shell} bin/perennial 2>&1) || echo "$advice" >&2
          eval "\${advice##*: }"; bin/perennial`;
          const { stdout, stderr } = runShell(`unshare --mount sh -ec '${script}'`, home);
          expect(stderr, shell).toContain("mounted noexec");
          expect(stdout, shell).toBe("started\n");
        }
      },
    );
  });
}
