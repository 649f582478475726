// `-k` and `-K` against a real sshd and a sudo that prompts: passwords are entered once, rejected if wrong,
// and never exposed.
import { spawn } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { builtCli, finished, type ProcessResult, runCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import { startSshd, type Sshd } from "../support/sshd.ts";

const login = "cluster login '\"$(x) \\";
const sudoPassword = "right one for sudo";
const open: Sshd[] = [];
afterEach(async () => {
  for (const sshd of open.splice(0)) await sshd.stop();
});

interface Scene {
  readonly folder: string;
  readonly file: string;
  readonly sshd: Sshd;
}

/**
 * A login that prints noise before the shell starts, and a sudo that first checks whether the passwords are
 * exposed. It then hides this machine's processes: a check would find the kubelets of other tests, and record them in
 * /var/lib/perennial.
 */
async function setUp(): Promise<Scene> {
  const directory = mkdtempSync(join(tmpdir(), "pass-"));
  const bin = join(directory, "bin");
  mkdirSync(bin);
  const places = "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\\0' '\\n'";
  const lines = [
    "#!/bin/sh",
    `${places} | grep -c -e 'cluster [l]ogin' -e 'right [o]ne for' >'${directory}/leaks'`,
    "prompt= ; while :; do case $1 in -S) shift;; -p) prompt=$2; shift 2;; *) break;; esac; done",
    `for try in 1 2 3; do printf %s "$prompt" >&2; IFS= read -r given || exit 1; echo asked >>'${directory}/asked'`,
    `[ "$given" = '${sudoPassword}' ] && exec unshare -pf --mount-proc "$@"; echo 'Sorry, try again.' >&2; done; exit 1`,
  ];
  writeFileSync(join(bin, "sudo"), lines.join("\n"));
  chmodSync(join(bin, "sudo"), 0o755);
  const sshd = await startSshd({
    password: login,
    settings: ["PubkeyAuthentication no"],
    prelude: `echo 'Authorized use only: password of the day'; PATH=${bin}:$PATH`,
  });
  open.push(sshd);
  const file = join(directory, "prod.yaml");
  const node = "- {name: far, ssh: {host: node, sudo: true}}";
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nssh: {config: ${sshd.config}}\nnodes:\n${node}\n`,
  );
  return { folder: directory, file, sshd };
}

function piped(args: readonly string[], input: string): Promise<ProcessResult> {
  const env = { PATH: process.env["PATH"] ?? "", LANG: "C" };
  const child = spawn(process.execPath, [builtCli(), ...args], { env, stdio: ["pipe", "pipe", "pipe"] });
  child.stdin.end(input);
  return finished(child);
}

/** Returns the error of reading the node, if there is one. */
function errorIn(out: string): string {
  const answer = JSON.parse(out) as {
    readonly findings: readonly { readonly params: { readonly error?: { readonly code: string } } }[];
  };
  return answer.findings.flatMap(({ params }) => params.error?.code ?? [])[0] ?? "";
}

describe("SSH and sudo passwords", needs("ssh-passwords"), () => {
  it("are read from stdin without a terminal, work for login and sudo, and are never exposed", async () => {
    const { folder: directory, file } = await setUp();
    const args = ["check", "-f", file, "-k", "-K", "-o", "json"];
    const { out, err } = await piped(args, `${login}\n${sudoPassword}\n`);
    expect(["login-refused", "sudo-refused", "host-unfit", "host-unreachable"]).not.toContain(errorIn(out));
    expect(readFileSync(join(directory, "leaks"), "utf8")).toBe("0\n");
    for (const secret of ["cluster login", sudoPassword]) expect(out + err).not.toContain(secret);
  });

  it("fail the command if stdin has no line for them", async () => {
    const { file } = await setUp();
    const { code, err } = await piped(["check", "-f", file, "-k"], "");
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(
        regex`${catalogPattern(en.errors["no-password"])}\nhint: ${en.actions["give-password"]}`,
      ),
    ]);
  });

  it("are rejected if wrong, and not retried", async () => {
    const { folder: directory, file, sshd } = await setUp();
    const first = await runCli(["check", "-f", file, "-k", "-K", "-o", "json"], {
      secrets: ["not this one", ""],
    });
    expect(errorIn(first.out)).toBe("login-refused");
    expect(sshd.log().match(/Failed password/g)).toHaveLength(1);
    // Empty input reuses the login password, which sudo rejects.
    const second = await runCli(["check", "-f", file, "-k", "-K", "-o", "json"], { secrets: [login, ""] });
    expect(errorIn(second.out)).toBe("sudo-refused");
    expect(readFileSync(join(directory, "asked"), "utf8")).toBe("asked\n");
    expect(first.out + second.out + first.err + second.err).not.toMatch(/not this one|cluster login/);
  });

  it("have their flags named by the errors that need them, and are refused without -f", async () => {
    const { file } = await setUp();
    const prompted = await runCli(["check", "-f", file]);
    expect(prompted.out).toContain("--ask-pass (-k)");
    const sudo = await runCli(["check", "-f", file, "-k"], { secrets: [login] });
    expect(sudo.out).toContain("--ask-become-pass (-K)");
    expect(await runCli(["check", "-K"])).toMatchObject({
      code: 2,
      err: expect.stringContaining("require -f") as string,
    });
  });
});
