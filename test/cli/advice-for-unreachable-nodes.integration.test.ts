// Runs the advice about an unreachable node against a real sshd, which is reachable only with the SSH
// settings of the cluster file.
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { otherFaultsEn } from "../../src/report/catalog/diagnose-steps/en.ts";
import { issuedAt } from "../support/broken-control-planes.ts";
import { anyCount, catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { type SshdOptions, startSshd } from "../support/sshd.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

/**
 * A node whose sudo lists privileges but runs nothing, so that this machine's files are never read as a
 * node's.
 */
async function nodeWith(options: SshdOptions) {
  const directory = freshFolder();
  const script = (name: string, text: string): void =>
    writeFileSync(join(directory, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  script(
    "sudo",
    '[ "$1" = -l ] && exec echo may run nothing; echo root is not in the sudoers file >&2; exit 1',
  );
  script("person", "echo yes");
  const sshd = await startSshd({ ...options, prelude: `PATH=${directory}:$PATH` });
  onTestFinished(() => sshd.stop());
  const file = join(directory, "prod.yaml");
  const nodes = "nodes: [{name: far, ssh: {host: node, sudo: true}}]";
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nssh: {config: ${sshd.config}}\n${nodes}\n`,
  );
  const local = localShell({
    environment: { SSH_ASKPASS: join(directory, "person"), SSH_ASKPASS_REQUIRE: "force" },
  });
  // This sshd stores its keys in a separate directory, and an agent exits with its command.
  const shell: Shell = (command) =>
    local(
      command
        .replace("/etc/ssh/ssh_host_*_key", `${sshd.folder}/host`)
        .replace(/^ssh-add .*/, `ssh-agent sh -c 'ssh-add ${sshd.folder}/user && $&'`),
    );
  const invoke = (lang: "en" | "zh" = "en") =>
    runCli(["check", "-f", file, "--state-dir", join(directory, "state")], { lang });
  return { ask: invoke, shell, fingerprint: sshd.fingerprint };
}

describe("advice for an unreachable node", needs("ssh-server"), () => {
  it.each([
    ["unknown", "error host-key-unknown: for, ssh"],
    ["other", "error host-key-changed: for, ssh-keygen, ssh"],
  ] as const)(
    "restores access when the host key is %s, then shows what sudo allows",
    async (hostKey, advice) => {
      const { ask: invoke, shell, fingerprint } = await nodeWith({ hostKey });
      const commands = async (lang: "en" | "zh") =>
        (await invoke(lang)).out.match(/\bssh(?: -|-keygen -f)[^,，\n]*/g);
      expect(await commands("zh")).toEqual(await commands("en"));
      expect(await typeAdvice(advice, invoke, { shell })).toContain(fingerprint);
      expect(await typeAdvice("error sudo-refused: ssh", invoke, { shell })).toContain("may run nothing");
    },
  );

  it("shows a refused login", async () => {
    const { ask: invoke, shell } = await nodeWith({
      settings: ["DenyUsers root", "AuthenticationMethods publickey"],
    });
    const output = await typeAdvice("error login-refused: ssh, ssh-add", invoke, {
      shell,
      exits: { ssh: 255 },
    });
    expect(output).toContain("Offering public key");
  });

  it("shows a port on which nothing listens", async () => {
    const { ask: invoke, shell } = await nodeWith({ clientSettings: ["Port 1"] });
    const output = await typeAdvice("error host-unreachable: ssh", invoke, { shell, exits: { ssh: 255 } });
    expect(output).toContain("port 1: Connection refused");
  });

  it("renews the files of a node that has no shell", async () => {
    const { ask: invoke, shell } = await nodeWith({
      settings: ["ForceCommand echo This account is not available; exit 1"],
    });
    const DIR = fixture("kubeadm-ecdsa-expired/m1");
    expect(await typeAdvice("error host-unfit: perennial renew", invoke, { shell, fill: { DIR } })).toMatch(
      catalogPattern(cliEn.done, { issued: anyCount }, undefined, { isLive: false }),
    );
  });
});

it("reads a node's logs over SSH as diagnose advises", needs("ssh-passwords"), async () => {
  const root = await controlPlane({ issuedAt });
  const pod = join(root, "var/log/pods/kube-system_etcd-m1_1/etcd");
  for (const directory of [pod, join(root, "run"), join(root, "home")])
    mkdirSync(directory, { recursive: true });
  writeFileSync(join(pod, "0.log"), `${new Date().toISOString()} stderr F mvcc: database space exceeded\n`);
  for (const path of ["/etc/passwd", "/etc/alternatives"])
    cpSync(path, join(root, path), { recursive: true });
  // The node has the tree's files, but not this machine's processes or network.
  const prelude = `exec unshare -mnpf --mount-proc sh -ec 'for at in etc home root run var; do mount --bind ${root}/$at /$at; done; exec sh -c "$SSH_ORIGINAL_COMMAND"'`;
  const sshd = await startSshd({ prelude, settings: ["DisableForwarding yes"] });
  onTestFinished(() => sshd.stop());
  const file = join(freshFolder(), "prod.yaml");
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nssh: {config: ${sshd.config}}\nnodes: [{name: m1, ssh: {host: node}}]\n`,
  );
  const invoke = () => runCli(["diagnose", "-f", file, "--state-dir", freshFolder()]);
  expect(await typeAdvice("note logs-there: perennial collect", invoke)).toContain(
    otherFaultsEn["etcd-full"],
  );
});

it("advises the package that provides ssh when ssh is missing", needs("ssh-server", "apt-get"), async () => {
  const directory = freshFolder();
  const [file, APT_CONFIG] = [join(directory, "prod.yaml"), join(directory, "apt.conf")];
  writeFileSync(
    file,
    "{apiVersion: perennial/v1, kind: Cluster, name: prod, nodes: [{name: far, ssh: '127.0.0.9:1'}]}",
  );
  // This changes nothing and sees only installed packages, because reading the repository lists takes
  // seconds.
  writeFileSync(
    APT_CONFIG,
    `APT::Get::Simulate "true"; Dir::State::Lists "${directory}"; Dir::Cache "${directory}";\n`,
  );
  const invoke = () => {
    vi.stubEnv("PATH", directory);
    const args = ["check", "-f", file, "--state-dir", join(directory, "state")];
    return runCli(args, { environment: { PATH: directory } }).finally(() => vi.unstubAllEnvs());
  };
  const shell = localShell({ environment: { APT_CONFIG } });
  const [owner] = (await shell("dpkg -S /usr/bin/ssh")).out.split(":");
  expect(await typeAdvice("error ssh-missing: apt-get", invoke, { shell })).toContain(
    `\n${owner} is already the newest version`,
  );
});
