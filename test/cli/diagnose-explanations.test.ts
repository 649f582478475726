// What `diagnose` and `check` advise when a line or a node's state shows more than the stored certificates. The lines are made up.
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane, findingsOf, pki } from "../support/control-plane.ts";
import { diagnosed } from "../support/diagnosis.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { expired, issueCertificatePem, k3sTls, selfSignedChainPem, treeOf } from "../support/owned-node.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const diagnosing = (root: string, line: string) => () =>
  runCli(["diagnose", "-", "--root", root, "-o", "json"], { input: Buffer.from(line) });

async function problemsOf(root: string) {
  return (await findingsOf(root)).filter(({ severity }) => severity !== "info");
}

async function proceduresOf(root: string): Promise<readonly (string | undefined)[]> {
  return (await findingsOf(root)).flatMap(({ params }) =>
    "obstacle" in params && params.obstacle?.code === "owned"
      ? [params.obstacle.owner.ways[0]?.run.join(" && ")]
      : [],
  );
}

describe("on a healthy control-plane node", () => {
  const root = fixture("kubeadm-valid/m1");
  const now = Date.UTC(2026, 11, 25, 12);
  const kubelet = "Dec 25 08:00:00 m1 kubelet[8]:";
  const untrusted = "x509: certificate signed by unknown authority";

  it("an expired client of the kubelet is an API server that was not restarted", async () => {
    const line = `${kubelet} Unable to authenticate the request due to an error: x509: certificate has expired or is not yet valid`;
    expect((await diagnosed(root, line, now)).diagnoses[0]).toMatchObject({
      cause: "renewed-not-loaded",
      certainty: "likely",
      certificates: [{ name: "apiserver-kubelet-client" }],
    });
  });

  it("an unknown CA at the load balancer leads to the certificate that it presents", async () => {
    const answer = await diagnosed(
      root,
      `${kubelet} Get "https://lb.example.internal:6443/api/v1/nodes": ${untrusted}`,
      now,
    );
    expect(answer.diagnoses[0]).toMatchObject({ certainty: "likely", explanation: { code: "intermediary" } });
    expect(answer.next.command).toBe("perennial inspect lb.example.internal:6443");
  });

  it("an unknown CA at its own address is not blamed on a load balancer", async () => {
    const answer = await diagnosed(
      root,
      `${kubelet} Get "https://192.0.2.11:6443/api/v1/nodes": ${untrusted}`,
      now,
    );
    expect(answer.diagnoses[0]).toMatchObject({ explanation: { code: "unknown-issuer" } });
  });
});

describe("the command for log text alone", () => {
  it("adds the missing name on a control-plane node", async () => {
    const otherNode = await controlPlane();
    const line =
      "Unable to connect to the server: x509: certificate is valid for 10.96.0.1, 192.0.2.11, not 203.0.113.7";
    const shell = (command: string) => localShell()(`${command} --root ${otherNode}`);
    await typeAdvice("step add-name-there: perennial renew", diagnosing(freshFolder(), line), { shell });
    expect(new X509Certificate(readFileSync(pki(otherNode, "apiserver.crt"))).checkIP("203.0.113.7")).toBe(
      "203.0.113.7",
    );
  });

  it("diagnoses the node that wrote the line", async () => {
    const otherNode = fixture("kubeadm-ha-expired/m3");
    const shell = (command: string) => localShell()(`${command} --root ${otherNode} -o json`);
    const answer = diagnosing(freshFolder(), "tls: private key does not match public key");
    expect(
      JSON.parse(await typeAdvice("step diagnose-writer: perennial diagnose", answer, { shell })),
    ).toMatchObject({
      perennial: { node: "m3" },
    });
  });

  it("shows the proxy settings", async () => {
    const answer = diagnosing(
      freshFolder(),
      "proxyconnect tcp: tls: first record does not look like a TLS handshake",
    );
    const shell = localShell({ environment: { https_proxy: "https://proxy.example" } });
    expect(await typeAdvice("step proxy-settings: env", answer, { shell })).toContain("proxy.example");
  });

  it.each(["en", "zh"])("is the remedy itself where no command helps (%s)", async (lang) => {
    const input = Buffer.from(
      'Get "https://images.example:5000/v2/": http: server gave HTTP response to HTTPS client',
    );
    const { code, out } = await runCli(["diagnose", "-", "--root", freshFolder(), "--lang", lang], { input });
    expect([code, out.trimEnd().split("\n").at(-1)]).toEqual([
      3,
      expect.stringContaining("insecure-registries"),
    ]);
  });
});

describe("on a read-only distribution", () => {
  async function k3sWithUnits(...units: readonly string[]): Promise<string> {
    return treeOf({
      [`${k3sTls}/client-scheduler.crt`]: await issueCertificatePem(expired),
      "var/lib/rancher/k3s/agent/client-kubelet.crt": await issueCertificatePem({ sans: [] }),
      ...Object.fromEntries(units.map((unit) => [`etc/systemd/system/${unit}.service`, "[Service]\n"])),
    });
  }

  it("the files of a former k3s server do not make an agent a server", async () => {
    const root = await k3sWithUnits("k3s-agent");
    expect(await proceduresOf(root)).toEqual([]);
    const line =
      "Node certificates require attention - restart k3s on this node: scheduler/client-scheduler.crt: certificate CN=x expired at 2026-01-01T00:00:00Z";
    await typeAdvice("step move-leftover: mv", diagnosing(root, line));
    expect([k3sTls, `${k3sTls}.unused`].map((path) => existsSync(join(root, path)))).toEqual([false, true]);
  });

  it.each([[["k3s", "k3s-agent"]], [[]]])("a node with the units %j stays a server", async (units) => {
    expect(await proceduresOf(await k3sWithUnits(...units))).toEqual(["systemctl restart k3s"]);
  });

  it("one procedure covers every expired file", async () => {
    const tls = "var/lib/rancher/rke2/server/tls";
    const root = treeOf({
      [`${tls}/kube-scheduler/kube-scheduler.crt`]: await selfSignedChainPem(),
      [`${tls}/kube-controller-manager/kube-controller-manager.crt`]: await selfSignedChainPem(),
    });
    const { command } = (await diagnosed(root, "")).next;
    expect(command?.match(/(?<=--name )[\w-]+/g)).toEqual(["kube-controller-manager", "kube-scheduler"]);
  });

  it.each([
    ["etc/kubernetes/pki/kube-apiserver/etcd-client.crt", " --instance-group-roles=master --cloudonly"],
    ["srv/kubernetes/kubelet-server.crt", ""],
  ])("kOps skips validation only if the API is down: %s", async (path, options) => {
    const root = treeOf({
      "opt/kops/conf/kube_env.yaml": "",
      [path]: await issueCertificatePem({ ...expired, sans: [], usages: ["clientAuth"] }),
    });
    expect(await proceduresOf(root)).toEqual([`kops rolling-update cluster${options} --force --yes`]);
  });

  it(
    "a MicroK8s kubelet with an old address is this node's, and the snap's link is no problem",
    needs("root"),
    async () => {
      const sans = [{ kind: "ip", value: "192.0.2.11" }] as const;
      const root = treeOf({ "var/snap/microk8s/7/certs/kubelet.crt": await issueCertificatePem({ sans }) });
      symlinkSync("7", join(root, "var/snap/microk8s/current"));
      expect(await problemsOf(root)).toEqual([]);
      const line =
        'Get "https://192.0.2.77:10250/containerLogs/a/b/c": x509: certificate is valid for 192.0.2.11, not 192.0.2.77';
      expect((await diagnosed(root, line)).diagnoses[0]).toMatchObject({
        cause: "wrong-name",
        certainty: "confirmed",
        certificates: [{ path: "/var/snap/microk8s/current/certs/kubelet.crt" }],
      });
    },
  );
});
