// Runs the command that `diagnose` advises verbatim on the affected tree. It must fix the problem and never
// add one.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { diagnoseNode } from "../../src/app/queries/diagnose/diagnose.ts";
import type { ClockWitness } from "../../src/core/model/cluster/clock.ts";
import { runCli } from "../support/cli.ts";
import { choice, controlPlane, day, nodeAt, today } from "../support/control-plane.ts";
import { type Answer, causes, diagnosed, follow } from "../support/diagnosis.ts";
import { fixture, freshFolder, withoutLoadBalancer } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const expired = "kubeadm-ecdsa-expired/m1";

async function problems(root: string): Promise<readonly string[]> {
  const { out } = await runCli(["check", "--root", root, "-o", "json"]);
  const { findings } = JSON.parse(out) as {
    readonly findings: readonly { readonly code: string; readonly name: string; readonly severity: string }[];
  };
  return findings.filter(({ severity }) => severity !== "info").map(({ code, name }) => `${code} ${name}`);
}

/** Follows the advice until no advised command changes anything. Returns the commands without the root. */
async function followAdvice(root: string, log: string): Promise<readonly string[]> {
  const done: string[] = [];
  for (
    let answer: Answer = await diagnosed(root, log);
    done.length < 5;
    answer = await diagnosed(root, log)
  ) {
    const { command } = answer.next;
    if (command === null || !/renew|^mv|^cp/.test(command)) return done;
    const before = await problems(root);
    await follow(command);
    done.push(command.replaceAll(root, "ROOT"));
    const after = await problems(root);
    expect(after.filter((fault) => !before.includes(fault))).toEqual([]);
    expect(after.length < before.length || before.length === 0).toBe(true);
  }
  throw new Error(`no end: ${done.join("; ")}`);
}

function pki(root: string, path: string): string {
  return join(root, "etc/kubernetes/pki", path);
}

describe("following the advice of diagnose", () => {
  it.each([
    [
      "the kubelet's commonest line",
      "Dec 18 17:33:58 m1 kubelet[15599]: E1218 17:33:58.436269   15599 bootstrap.go:265] part of the existing bootstrap client certificate is expired: 2025-11-01 00:00:00 +0000 UTC",
    ],
    [
      "a missing bootstrap file",
      "unable to load bootstrap kubeconfig: stat /etc/kubernetes/bootstrap-kubelet.conf: no such file or directory",
    ],
    ["an unreachable etcd", "Error: context deadline exceeded"],
    ["a closed port", "dial tcp 127.0.0.1:6443: connect: connection refused"],
  ])("renews a completely expired control-plane node after %s", async (_, line) => {
    const root = withoutLoadBalancer(fixture(expired));
    expect(await followAdvice(root, line)).toEqual(["perennial renew --root ROOT"]);
    expect(await problems(root)).toEqual([]);
  });

  it("restores the files that an incomplete repair lost", async () => {
    const root = fixture("kubeadm-half-done/m1");
    expect(
      await followAdvice(root, "open /etc/kubernetes/pki/apiserver.crt: no such file or directory"),
    ).toEqual(["perennial renew --recreate-ca front-proxy-ca --root ROOT"]);
  });

  it("creates CSRs for certificates that an external CA must sign", async () => {
    const root = fixture("kubeadm-external-ca-expired/m1");
    const { next } = await diagnosed(root, "x509: certificate has expired or is not yet valid");
    expect(next.command).toBe(`perennial renew --root ${root}`);
    const { code } = await runCli(["renew", "--yes", "--root", root]);
    expect(code).not.toBe(4);
    const then = await diagnosed(root, "x509: certificate has expired or is not yet valid");
    expect(then.next.command).toBe(`perennial csr generate --out requests --root ${root}`);
  });

  it("never leads to a renewal that an expired CA makes useless", async () => {
    const root = fixture("kubeadm-valid/m1");
    const at = Date.UTC(2037, 0, 1);
    const { diagnoses, next } = await diagnosed(
      root,
      "x509: certificate has expired or is not yet valid",
      at,
    );
    expect(diagnoses[0]?.cause).toBe("authority-expired");
    const command = `perennial renew --ca ca --ca etcd-ca --ca front-proxy-ca --root ${root}`;
    expect(next.command).toBe(command);
    const renewals = diagnoses.flatMap((one) => one.next).filter((each) => each.includes("renew"));
    expect(renewals.filter((each) => !each.includes("--ca"))).toEqual([]);
  });

  it.each([
    ["dead", "kubeadm-ecdsa-expired/m1", Date.UTC(2026, 10, 1), "date -u"],
    ["healthy", "kubeadm-valid/m1", Date.UTC(2025, 5, 1), "timedatectl set-ntp true && timedatectl status"],
  ])(
    "sets the clock first if it is behind the files of a control-plane node that is %s",
    async (_, name, at, expected) => {
      const line = "x509: certificate has expired or is not yet valid";
      const { diagnoses, next } = await diagnosed(fixture(name), line, at);
      expect(diagnoses.map(({ cause }) => cause)).toContain("clock-wrong");
      expect(next.command).toBe(expected);
      expect(diagnoses.flatMap((one) => one.next).filter((command) => command.includes("renew"))).toEqual([]);
    },
  );

  it("sets the clock first if another machine shows that it is far ahead", async () => {
    const root = await controlPlane();
    const at = today + 500 * day;
    const queryClocks = async (): Promise<readonly ClockWitness[]> =>
      Promise.resolve([{ kind: "peer", endpoint: "https://lb:6443", at: today, askedAt: at }]);
    const inputs = { input: () => Readable.from([]), signal: new AbortController().signal };
    const request = { files: [], choice, at, withinMs: 0 };
    const singleNode = await diagnoseNode(nodeAt(root), request, inputs);
    expect(singleNode.next.code).toBe("init");
    const { diagnoses, next } = await diagnoseNode(
      nodeAt(root),
      { ...request, collectClockWitnesses: queryClocks },
      inputs,
    );
    expect(diagnoses[0]).toMatchObject({ cause: "clock-wrong", certainty: "confirmed" });
    expect(new Set([next, ...diagnoses.map(({ step }) => step)].map(({ code }) => code))).toEqual(
      new Set(["clock"]),
    );
  });

  it("adds the missing name to the right certificate", async () => {
    const root = fixture(expired);
    await follow(`perennial renew --root ${root}`);
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    const { details } = JSON.parse(out) as {
      readonly details: readonly { readonly name: string; readonly sans?: readonly string[] }[];
    };
    const names = (details.find(({ name }) => name === "apiserver")?.sans ?? [])
      .filter((san) => san.startsWith("dns:"))
      .map((san) => san.slice(4));
    const line = `x509: certificate is valid for ${names.join(", ")}, not api.corp.example.org`;
    const answer = await diagnosed(root, line);
    expect(answer.next.command).toBe(
      `perennial renew apiserver --add-san api.corp.example.org --root ${root}`,
    );
    await follow(answer.next.command ?? "");
    expect(causes(await diagnosed(root, line)).join()).not.toContain("wrong-name");
  });

  it(
    "issues the right certificate for a member that presents another member's",
    needs("openssl"),
    async () => {
      const [m1, m3] = [fixture("kubeadm-ha-expired/m1"), fixture("kubeadm-ha-expired/m3")];
      for (const root of [m1, m3]) await follow(`perennial renew --root ${root}`);
      for (const name of ["server", "peer"])
        for (const end of ["crt", "key"])
          copyFileSync(pki(m1, `etcd/${name}.${end}`), pki(m3, `etcd/${name}.${end}`));
      const before = await problems(m3);
      expect(before.join()).toContain("san-missing etcd-peer");
      const sans = execFileSync("openssl", [
        "x509",
        "-noout",
        "-ext",
        "subjectAltName",
        "-in",
        pki(m1, "etcd/peer.crt"),
      ]);
      const names = [...sans.toString().matchAll(/DNS:([\w.-]+)/g)].map((match) => `"${match[1]}"`);
      const answer = await diagnosed(
        m1,
        `rejected connection from "192.0.2.13:5312" (error "tls: \\"192.0.2.13\\" does not match any of DNSNames [${names.join(" ")}]", ServerName "")`,
      );
      expect(answer.diagnoses[0]?.cause).toBe("copied-certificate");
      const renewal = "perennial renew etcd-server etcd-peer -f cluster.yaml";
      expect(answer.next.command).toBe(
        `{ [ -e cluster.yaml ] || perennial init --root ${m1}; } && ${renewal}`,
      );
      const file = join(freshFolder(), "cluster.yaml");
      const nodes = [m1, m3].map((root, index) => `- {name: m${2 * index + 1}, root: ${root}}`);
      const head = ["apiVersion: perennial/v1", "kind: Cluster", "name: c", "nodes:"];
      writeFileSync(file, [...head, ...nodes, ""].join("\n"));
      const shell = (command: string) =>
        localShell()(`cd ${dirname(file)} && ${command} --yes --state-dir state`);
      await typeAdvice(
        "step renew-there: {",
        { code: answer.code, out: JSON.stringify(answer), err: "" },
        { shell },
      );
      expect((await problems(m3)).join()).not.toContain("san-missing");
    },
  );

  it("replaces a previous cluster's kubeconfig with the right one, and keeps the old one next to it", async () => {
    const root = fixture(expired);
    const other = fixture("kubeadm-ha-expired/m1");
    await follow(`perennial renew --root ${root}`);
    await follow(`perennial renew --root ${other}`);
    const own = join(root, "root/.kube/config");
    const old = readFileSync(join(other, "etc/kubernetes/admin.conf"));
    writeFileSync(own, old);
    const line = "Unable to connect to the server: x509: certificate signed by unknown authority";
    const answer = await diagnosed(root, line);
    expect(causes(answer)[0]).toBe("kubeconfig-of-other-cluster confirmed");
    await typeAdvice("step kubeconfig: cp", { code: answer.code, out: JSON.stringify(answer), err: "" });
    expect(readFileSync(own)).toEqual(readFileSync(join(root, "etc/kubernetes/admin.conf")));
    expect(readFileSync(`${own}.old`)).toEqual(old);
    expect(causes(await diagnosed(root, line))).toEqual(["unknown-authority possible"]);
  });

  it("replaces a foreign kubelet certificate with the kubelet's own", async () => {
    const root = fixture(expired);
    await follow(`perennial renew --root ${root}`);
    const directory = join(root, "var/lib/kubelet/pki");
    const rotated = join(directory, "kubelet-client-current.pem");
    mkdirSync(directory, { recursive: true });
    rmSync(rotated, { force: true });
    writeFileSync(
      join(directory, "kubelet-client-2025-11-01-00-00-00.pem"),
      [".crt", ".key"].map((end) => readFileSync(pki(root, `front-proxy-client${end}`), "utf8")).join(""),
      { mode: 0o600 },
    );
    symlinkSync("kubelet-client-2025-11-01-00-00-00.pem", rotated);
    expect(await followAdvice(root, "")).toEqual(["perennial renew --root ROOT"]);
    expect(await problems(root)).toEqual([]);
  });
});
