// Follows the advice to restore a lost CA, from a backup on the node or from another control-plane node. The
// other node is a real sshd that serves that node's files.
import { cpSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane, linesOf, pki } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { type Sshd, startSshd } from "../support/sshd.ts";
import { localShell, typeAdvice, type Typing } from "../support/type-advice.ts";

async function without(...files: readonly string[]) {
  const root = await controlPlane();
  for (const file of files) rmSync(pki(root, file));
  return {
    root,
    answer:
      (...args: readonly string[]) =>
      () =>
        runCli([...args, "--root", root, "-o", "json"]),
  };
}

it("restores a lost CA from a backup on the node", async () => {
  const { root, answer } = await without("ca.crt", "ca.key", "apiserver.crt");
  cpSync(pki(await controlPlane(), ""), join(root, "etc/kubernetes/pki.bak"), { recursive: true });
  await typeAdvice("refusal authority-missing: cp", answer("plan", "apiserver"));
  expect(await answer("renew", "--yes")()).toMatchObject({ code: 0 });
  expect(await linesOf(root, Date.now())).toEqual([]);
});

describe("restoring a lost CA from another control-plane node", needs("ssh-passwords"), () => {
  let sshd: Sshd;
  let typing: Typing;
  beforeAll(async () => {
    const other = await controlPlane();
    cpSync("/etc/passwd", join(other, "etc/passwd"));
    // Its /etc is that of the other control-plane node.
    const prelude = `exec unshare -m sh -c 'mount --bind ${other}/etc /etc && eval "$SSH_ORIGINAL_COMMAND"'`;
    sshd = await startSshd({ prelude, settings: ["Subsystem sftp /usr/lib/openssh/sftp-server"] });
    const shell = (command: string) =>
      localShell()(`scp() { command scp -F ${sshd.config} "$@"; }; ${command}`);
    typing = { shell, fill: { OTHER: sshd.alias } };
  });
  afterAll(() => sshd.stop());

  it("works after check", async () => {
    const { root, answer } = await without("ca.crt");
    await typeAdvice("finding authority-missing: scp", answer("check"), typing);
    expect(await linesOf(root, Date.now())).toEqual([]);
  });

  it("includes the key after a refused renewal", async () => {
    const { root, answer } = await without("ca.crt", "ca.key", "apiserver.crt");
    await typeAdvice("refusal authority-missing: scp", answer("plan", "apiserver"), typing);
    expect(await answer("renew", "--yes")()).toMatchObject({ code: 0 });
    expect(await linesOf(root, Date.now())).toEqual([]);
    expect(statSync(pki(root, "ca.key")).mode & 0o777).toBe(0o600);
  });

  it("includes the key when a new CA was requested", async () => {
    const { root, answer } = await without("etcd/ca.crt", "etcd/ca.key");
    await typeAdvice(
      "refusal authority-not-recreatable: scp",
      answer("plan", "--recreate-ca", "etcd-ca"),
      typing,
    );
    expect(await linesOf(root, Date.now())).toEqual([]);
  });
});
