// Advice names only commands and paths that the node's installation has, and changes the affected file.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { openssl } from "../core/pki/openssl.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, controlPlane, day, today } from "../support/control-plane.ts";
import { causes, diagnosed } from "../support/diagnosis.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import {
  diagnosing,
  shellWithFakes,
  kubeconfigOf,
  newAuthority,
  newLeaf,
  oldToken,
  pairFiles,
  pemOf,
  problemsOf,
  runWithFakes,
  unregisteredWorker,
} from "../support/installations.ts";
import { treeOf } from "../support/owned-node.ts";
import { needs } from "../support/prerequisites.ts";
import { makeUnitsMaster } from "../support/systemd-control-plane.ts";
import { typeAdvice } from "../support/type-advice.ts";

const ofKubeadm = /kubeadm|\/etc\/kubernetes/;
const expired = { notAfter: today - day };

describe("a worker of a binary installation without a kubelet kubeconfig", () => {
  const line =
    "F1228 11:20:07.241530 3310 server.go:233] failed to run Kubelet: cannot create certificate signing request: Unauthorized";

  it("is advised a new bootstrap token, without kubeadm", async () => {
    const problems = await problemsOf(await unregisteredWorker({ hasToken: true }));

    expect(problems.map(({ code }) => code)).toEqual(["kubeconfig-missing"]);
    expect(problems[0]?.actions.map(({ code }) => code)).toEqual([
      "create-bootstrap-token",
      "replace-bootstrap-token",
    ]);
    expect(JSON.stringify(problems)).not.toMatch(ofKubeadm);
  });

  it("has the rejected token as its only cause, and the next command replaces it", async () => {
    const root = await unregisteredWorker({ hasToken: true });
    const path = join(root, "opt/k8s/bootstrap.kubeconfig");
    const before = readFileSync(path, "utf8");

    const answer = await diagnosed(root, line);

    expect(causes(answer)).toEqual(["join-refused confirmed bootstrap"]);
    expect(answer.next.code).toBe("bootstrap-token");
    const token = "123456.fedcba9876543210";
    const typing = { shell: (command: string) => shellWithFakes()(command.replace("TOKEN", token)) };
    expect(await typeAdvice("step bootstrap-token: sed", diagnosing(root, line), typing)).toBe(
      "systemctl restart kube-kubelet",
    );
    expect(readFileSync(path, "utf8")).toBe(before.replace(oldToken, token));
  });

  it.each([
    ["etcdserver: mvcc: database space exceeded", "etcdctl --endpoints"],
    [
      'failed to run Kubelet: misconfiguration: kubelet cgroup driver: "cgroupfs" is different from docker cgroup driver: "systemd"',
      "kube-kubelet.service",
    ],
  ])("gets no path of kubeadm for: %s", async (failure, expected) => {
    const { diagnoses } = await diagnosed(await unregisteredWorker({ hasToken: true }), failure);

    const advice = diagnoses.find(({ cause }) => cause === "other-fault")?.next.join("\n");
    expect(advice).toContain(expected);
    expect(advice).not.toMatch(ofKubeadm);
  });
});

it("advises no kubeadm phase for a lost certificate of systemd units", async () => {
  const root = freshFolder();
  const ports = { api: 6443, client: 2379, peer: 2380 };
  await makeUnitsMaster({
    root,
    programs: "/opt/kube/bin",
    ports,
    notAfter: today + 300 * day,
    lifeDays: 365,
  });
  for (const suffix of [".pem", "-key.pem"])
    rmSync(join(root, `etc/kubernetes/ssl/aggregator-proxy${suffix}`));

  const { code, err } = await runCli(["renew", "front-proxy-client", "--root", root, "--yes"]);

  expect(code).toBe(4);
  expect(err).toContain("cannot be recreated");
  expect(err).not.toContain("kubeadm");
});

describe("MicroK8s files that refresh-certs does not renew", needs("openssl"), () => {
  const snap = "var/snap/microk8s/current";
  const line =
    'error: error sending request: Post "https://192.0.2.44:10250/exec/default/shell/shell": tls: failed to verify certificate: x509: certificate is valid for 192.0.2.11, not 192.0.2.44';

  async function microk8s({ hasCaKey = true, isSchedulerExpired = false } = {}): Promise<string> {
    const ca = await newAuthority("10.152.183.1");
    const sans = [
      { kind: "dns", value: "m1" },
      { kind: "ip", value: "192.0.2.11" },
    ] as const;
    const kubelet = await newLeaf(ca, {
      commonName: "system:node:m1",
      usages: ["serverAuth", "clientAuth"],
      sans,
    });
    const scheduler = await newLeaf(ca, {
      commonName: "system:kube-scheduler",
      usages: ["clientAuth"],
      ...(isSchedulerExpired && expired),
    });
    return treeOf({
      ...(hasCaKey ? pairFiles(`${snap}/certs/ca`, ca) : { [`${snap}/certs/ca.crt`]: pemOf(ca) }),
      ...pairFiles(`${snap}/certs/kubelet`, kubelet),
      ...pairFiles(`${snap}/certs/scheduler`, scheduler),
      [`${snap}/credentials/scheduler.config`]: kubeconfigOf(ca, scheduler),
    });
  }

  function verifyKubelet(root: string, ...options: readonly string[]): string {
    const certs = join(root, snap, "certs");
    return openssl([
      "verify",
      "-CAfile",
      `${certs}/ca.crt`,
      "-purpose",
      "sslserver",
      ...options,
      `${certs}/kubelet.crt`,
    ]);
  }

  it("signs a kubelet certificate with the new address", async () => {
    const root = await microk8s();
    expect(() => verifyKubelet(root, "-verify_ip", "192.0.2.44")).toThrow(/IP address mismatch/);

    const { next } = await diagnosed(root, line);

    expect(next.code).toBe("owner");
    expect(runWithFakes(next.command!)).toEqual(["snap restart microk8s"]);
    expect(verifyKubelet(root, "-verify_ip", "192.0.2.44", "-verify_hostname", "m1")).toContain("OK");
  });

  it("refuses renew with a hint that renews the named file", async () => {
    const root = await microk8s();

    const { code, err } = await runCli([
      "renew",
      `${snap}/certs/kubelet.crt`,
      "--add-san",
      "192.0.2.44",
      "--root",
      root,
      "--yes",
    ]);

    expect(code).toBe(4);
    expect(err).not.toContain("refresh-certs");
    runWithFakes(/openssl x509 .*/.exec(err)![0]);
    expect(verifyKubelet(root, "-verify_ip", "192.0.2.44")).toContain("OK");
  });

  it("renews an expired client certificate together with the kubeconfig that embeds it", async () => {
    const root = await microk8s({ isSchedulerExpired: true });
    const problems = await problemsOf(root);
    const commands = new Set(problems.map(({ actions }) => actions[0]!.command!));
    expect([problems.length, commands.size]).toEqual([2, 1]);

    runWithFakes([...commands].join());

    expect(await problemsOf(root)).toEqual([]);
    const embedded = certificateIn(join(root, snap, "credentials/scheduler.config"));
    expect(embedded.der).toEqual(certificateIn(join(root, snap, "certs/scheduler.crt")).der);
  });

  it("prints no signing command if the node lacks the CA's key", async () => {
    const problems = await problemsOf(await microk8s({ hasCaKey: false, isSchedulerExpired: true }));

    expect(problems.map(({ actions }) => actions.map(({ code }) => code))).toEqual([
      ["owner-documentation"],
      ["owner-documentation"],
    ]);
  });
});

describe("a Talos node without /system/secrets", needs("root"), () => {
  async function talos(clientValidity = {}): Promise<string> {
    const ca = await newAuthority();
    const client = await newLeaf(ca, {
      commonName: "system:node:m1",
      usages: ["clientAuth"],
      ...clientValidity,
    });
    return treeOf({
      "etc/os-release": "ID=talos\n",
      "etc/kubernetes/pki/ca.crt": pemOf(ca),
      "etc/kubernetes/bootstrap-kubeconfig": kubeconfigOf(ca, oldToken),
      "etc/kubernetes/kubeconfig-kubelet": kubeconfigOf(ca, client),
      "var/lib/kubelet/pki/kubelet-client-current.pem": Object.values(pairFiles("client", client)).join(""),
    });
  }

  it("is healthy", async () => {
    const { code, out } = await runCli(["check", "--root", await talos()]);

    expect(code).toBe(0);
    expect(out).toContain("Talos");
    expect(out).not.toContain("kubeadm");
  });

  it("is not advised a user's kubeconfig for the kubelet's certificate", async () => {
    const problems = await problemsOf(await talos(expired));

    expect(problems.flatMap(({ actions }) => actions.map(({ command }) => command))).toEqual([
      "talosctl reboot --nodes NODE",
    ]);
  });
});

describe("a CA without its key", () => {
  async function externallyManaged(root: string): Promise<readonly boolean[]> {
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    const { certificateAuthorities } = JSON.parse(out) as {
      certificateAuthorities: { name: string; externallyManaged: boolean }[];
    };
    return certificateAuthorities.filter(({ name }) => name === "ca").map((row) => row.externallyManaged);
  }

  it("is not external on a worker", async () => {
    const plane = await controlPlane();
    const root = freshFolder();
    runWithFakes(
      `cp -a --parents etc/kubernetes/kubelet.conf etc/kubernetes/pki/ca.crt var/lib/kubelet ${root}`,
      plane,
    );

    expect(await externallyManaged(root)).toEqual([false]);
    expect((await runCli(["check", "--root", root])).out).not.toMatch(/external CA|csr generate/);
  });

  it("is external on a control-plane node", async () => {
    expect(await externallyManaged(fixture("kubeadm-external-ca-expired/m1"))).toEqual([true]);
  });
});
