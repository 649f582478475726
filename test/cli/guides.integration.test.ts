// Runs the commands of the guides as they are written, on a copy of an expired node.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { fixture } from "../support/fixtures.ts";
import { readCommands, readFencedBlocks } from "../support/guides.ts";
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

describe("the commands of a guide with a cluster file", needs("openssl"), () => {
  /** Runs a script on a cluster of one expired node, `$ROOT`. A copy has no processes, so `check` stands in for `verify`. */
  async function runOnCluster(script: string): Promise<string> {
    const prelude = `set -e
      pki=$ROOT/etc/kubernetes/pki
      perennial() {
        case $1 in verify) shift && set -- check "$@" ;; renew) set -- "$@" --yes ;; esac
        case " $* " in
          *" -f "*) command perennial "$@" --state-dir "$PWD/state" ;;
          *) command perennial "$@" --root "$ROOT" ;;
        esac
      }`;
    const shell = localShell({ environment: { ROOT: fixture("kubeadm-ecdsa-expired/m1") } });
    const { code, out, err } = await shell(`${prelude}\n${script}`);
    expect(code, out + err).toBe(0);
    return out;
  }

  it("recover the cluster", async () => {
    const commands = readCommands("recover.md", "Recover the cluster")
      .replaceAll("sudo ", "")
      .replace(/^perennial$/m, "$& || test $? = 3");
    await runOnCluster(`${commands}\nopenssl verify -CAfile "$pki/ca.crt" "$pki/apiserver.crt"`);
  });

  it("renew certificates that are not due", async () => {
    await runOnCluster(`perennial renew
      cp "$pki/apiserver.crt" old.crt
      ${readCommands("renew.md", "#")}
      if cmp -s "$pki/apiserver.crt" old.crt; then exit 1; fi`);
  });

  it("renew a CA with its key", async () => {
    // A copy has no workloads.
    const commands = readCommands("renew-ca.md", "Renew a CA").replace(" --restart-workloads", "");
    await runOnCluster(`cp "$pki/ca.crt" "$pki/ca.key" .
      ${commands}
      if cmp -s "$pki/ca.crt" ca.crt; then exit 1; fi
      cmp "$pki/ca.key" ca.key
      openssl verify -CAfile ca.crt "$pki/apiserver.crt"`);
  });

  it.each(readCommands("other-certificates.md", "Certificates of other programs").split("\n"))(
    "renew a certificate by its path: %s",
    async (example) => {
      const command = example.replace(/m2:\S+/, "m1:/opt/agent/kubeconfig");
      await runOnCluster(`perennial init
      agent=$ROOT/opt/agent/kubeconfig
      mkdir -p "\${agent%/*}" && cp "$ROOT/etc/kubernetes/scheduler.conf" "$agent"
      ${command}
      awk '/client-certificate-data/ { print $2 }' "$agent" | base64 -d | openssl x509 -noout -checkend 0`);
    },
  );

  it("rehearse a renewal", async () => {
    const [up, renew, down] = readCommands("renew.md", "Rehearse").replaceAll("/tmp/", "").split("\n");
    // The lab has the addresses of the collected node, so the renewal must work only on its files.
    await runOnCluster(`mkdir facts && perennial collect >facts/m1.txt
      command ${up} --files-only
      grep root: rehearsal/cluster.yaml
      ${renew} --no-probe
      openssl x509 -noout -checkend 0 -in rehearsal/m1/etc/kubernetes/pki/apiserver.crt
      command ${down}
      test ! -e rehearsal/m1`);
  });

  it("examine one certificate", async () => {
    // The guide also inspects a listener of the local machine, which a test must not connect to.
    const commands = readCommands("check.md", "Examine one certificate").replace(
      /^perennial inspect (\S+) .*/,
      'command perennial inspect "$ROOT$1" || test $? = 3',
    );
    expect(commands).not.toContain("6443");
    const out = await runOnCluster(`perennial init\n${commands}`);
    expect(out).toMatch(/kubernetes-admin[^]*ca\.key +its private key/);
  });

  it("export metrics, and keep them if a check prints nothing", async () => {
    const service = readCommands("monitoring.md", "Export metrics");
    const [, command = ""] = /^ExecStart=\/bin\/sh -c '(.*)'$/m.exec(service) ?? [];
    const start = `(set +e; ${command.replaceAll("/var/lib/node_exporter", ".")})`;
    const out = await runOnCluster(`${start} || test $? = 3
      (ROOT=$PWD/missing; ${start}) || true
      cat perennial.prom`);
    expect(out).toMatch(/^x509_cert_expired\{.*apiserver\.crt.* 1$/m);
  });

  it("lint and use the example profiles", async () => {
    const page = "distributions/writing-a-profile.md";
    const [mine, toy] = readFencedBlocks(`docs/${page}`, "yaml");
    const commands = readCommands(`../${page}`, "#").match(/^perennial .*/gm) ?? [];
    const out = await runOnCluster(`cat >mine.yaml <<'EOF'\n${mine}EOF
      cat >toy.yaml <<'EOF'\n${toy}EOF
      command perennial profile lint ./toy.yaml
      ${commands.join("\n").replace("perennial profile", "command $&")}`);
    expect(out).toMatch(/profile toy: [^]*profile mine: [^]*gateway/);
  });

  it("decode collected data for a review", async () => {
    const out = await runOnCluster(
      `perennial collect >facts.txt\n${readFencedBlocks("SECURITY.md", "sh").join("")}`,
    );
    expect(out).toContain("BEGIN CERTIFICATE");
    expect(out).not.toContain("PRIVATE KEY");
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
