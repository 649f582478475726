// Runs the commands of the guides as they are written, on a copy of an expired node.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { fixture } from "../support/fixtures.ts";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell } from "../support/type-advice.ts";

/** Runs a script in which `perennial` works on `$ROOT` and needs no confirmation, and expects it to renew that node. */
async function expectRenewal(script: string): Promise<void> {
  const root = fixture("kubeadm-ha-expired/m1");
  const readExpiry = (): number =>
    Date.parse(new X509Certificate(readFileSync(join(root, "etc/kubernetes/pki/apiserver.crt"))).validTo);
  expect(readExpiry()).toBeLessThan(Date.now());
  const prelude = `set -e
    perennial() {
      case $1 in csr | apply | renew | rollback) set -- "$@" --yes ;; esac
      case "$*" in "runs close") set -- "$@" --yes ;; esac
      command perennial "$@" --root "$ROOT"
    }`;

  const { code, out, err } = await localShell({ environment: { ROOT: root } })(`${prelude}\n${script}`);

  expect(code, out + err).toBe(0);
  expect(readExpiry()).toBeGreaterThan(Date.now());
}

const interruptRenewal =
  "if (export PERENNIAL_FAILPOINT=run.after-swap:1; perennial renew --keep-key); then exit 1; fi";

describe("the commands of a guide", needs("openssl"), () => {
  it("renew with an external CA", async () => {
    const takeCa = 'cp "$ROOT/etc/kubernetes/pki/ca.crt" . && mv "$ROOT/etc/kubernetes/pki/ca.key" .';
    await expectRenewal(`${takeCa}\n${readCommands("external-ca.md")}`);
  });

  it("apply an approved plan, and report its ticket", async () => {
    const commands = readCommands("renew.md", "Have a plan approved")
      .replace("--out m1.plan", "$& >shown")
      .replace("sha256:DIGEST", "$(grep -om1 'sha256:[0-9a-f]*' shown)");
    await expectRenewal(`${commands}\ngrep CHG-1234 report.html`);
  });

  it("resume an interrupted run, and roll it back", async () => {
    const certificate = '"$ROOT/etc/kubernetes/pki/apiserver.crt"';
    await expectRenewal(`cp ${certificate} old.crt
      ${interruptRenewal}
      ${readCommands("resume-and-roll-back.md", "#")}
      cmp ${certificate} old.crt
      perennial renew --keep-key`);
  });

  it("close an interrupted run, and renew the rest", async () => {
    await expectRenewal(`${interruptRenewal}\n${readCommands("resume-and-roll-back.md", "Close a run")}`);
  });

  it("recreate the front proxy's CA", async () => {
    const ca = '"$ROOT"/etc/kubernetes/pki/front-proxy-ca';
    await expectRenewal(`rm ${ca}.*
      ${readCommands("renew-ca.md", "Restore a CA").replace(" -f cluster.yaml", "")}
      openssl verify -CAfile ${ca}.crt "$ROOT/etc/kubernetes/pki/front-proxy-client.crt"`);
  });

  it("restore the files and their modes from an encrypted backup", needs("age"), async () => {
    const listFiles = `(cd "$ROOT" && find . -path ./var -prune -o -printf '%p %m %U\\n' -type f -exec cksum {} + | sort)`;
    const commands = readCommands("renew.md", "Keep an encrypted backup")
      .replace("mountpoint -q", "mkdir")
      .replaceAll("/mnt/backup", "backup")
      .replace("umask", `${listFiles} >renewed; rm -r "$ROOT/var/lib/perennial"; $&`)
      .replace("perennial-m1-RUN", "backup/$&")
      .replaceAll("RUN", "*")
      .replace(/ \/\)$/, ' "$ROOT")');
    // The guide copies into the root directory, which a test must never do.
    expect(commands).toMatch(/cp -a \. "\$ROOT"\)$/);
    await expectRenewal(`${listFiles} >before
      ${commands}
      if cmp -s before renewed; then exit 1; fi
      ${listFiles} | cmp - before
      perennial renew --keep-key`);
  });

  it("renew a host without Node.js", async () => {
    const commands = readCommands("hosts-without-nodejs.md", "Renew the node");
    await expectRenewal(commands.replaceAll(/--root \S+/g, '--root "$ROOT"').replace("apply", "apply --yes"));
  });
});

describe("the read-only commands of a guide", needs("openssl"), () => {
  /** Runs the commands one by one in the same directory, each after `prelude`. `$ROOT` is an expired node. */
  async function runEach(commands: string, prelude: string) {
    const shell = localShell({ environment: { ROOT: fixture("kubeadm-ha-expired/m1") } });
    const results = [];
    for (const command of commands.split("\n")) results.push(await shell(`${prelude}\n${command}`));
    return results;
  }

  it("diagnose the node, a log file and piped logs", async () => {
    const results = await runEach(
      readCommands("check.md", "Diagnose an error"),
      `perennial() { command perennial "$@" --root "$ROOT"; }
      journalctl() { echo 'E0102 00:00:00.000000 1 authentication.go:73] x509: certificate has expired or is not yet valid'; }
      journalctl >kube-apiserver.log`,
    );
    expect(results.map(({ code }) => code)).toEqual([3, 3, 3]);
    expect(results.map(({ out }) => out.includes("x509: certificate has expired"))).toEqual([
      false,
      true,
      true,
    ]);
    for (const { out } of results) expect(out).toMatch(/^CONFIRMED .*expired/m);
  });

  it("check a host without Node.js", async () => {
    const results = await runEach(
      readCommands("hosts-without-nodejs.md", "Check the node"),
      `cp '${join(import.meta.dirname, "../../bin/perennial-collect")}' .`,
    );
    expect(results.map(({ code }) => code)).toEqual([0, 3, 3]);
    for (const { out } of results.slice(1)) expect(out).toMatch(/apiserver.*expired|expired.*apiserver/is);
  });
});
