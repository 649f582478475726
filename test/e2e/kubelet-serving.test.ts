// Migrates self-signed kubelets under the production workloads, and lets the daemon approve their later requests.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { startServe } from "../support/serve.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { expectAvailable, initOnM1 } from "./cluster/planned-change.ts";
import { expectKubeadmWorks, interruptTwice, openWorkstation, succeed } from "./cluster/reconfigure.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const forgetCertificate = "rm /var/lib/kubelet/pki/kubelet-server-*.pem && systemctl restart kubelet";
const scrapeError =
  "scraper.go:140] Failed to scrape node: Get https://$(hostname -i):10250/metrics/resource: x509: cannot validate certificate for $(hostname -i) because it doesn't contain any IP SANs";
const slowly = { interval: 2000, timeout: 180_000 };

/** Returns the nodes whose metrics a client can read if it verifies the kubelet with the cluster CA, as metrics-server does. */
async function listVerifiedKubelets(cluster: Cluster): Promise<string> {
  const curl =
    "curl -sfo /dev/null --cacert ca.crt --cert apiserver-kubelet-client.crt --key apiserver-kubelet-client.key";
  const url = "https://$(getent hosts $node | cut -d' ' -f1):10250/metrics/resource";
  const script = `cd /etc/kubernetes/pki; for node in ${cluster.nodes.join(" ")}; do ! ${curl} ${url} || echo -n "$node "; done`;
  return (await cluster.exec("m1", script)).trim();
}

/** Creates a Service that is named like a node and has node addresses, as bare-metal ingress does. */
async function shareNamesWithService(cluster: Cluster): Promise<void> {
  const externalIPs = await Promise.all(
    ["m2", "w1"].map(async (node) => (await cluster.exec(node, "hostname -i")).trim()),
  );
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "w1" },
    spec: { externalIPs, ports: [{ port: 8099 }] },
  };
  await cluster.kubectl(["apply", "-f", "-"], { input: JSON.stringify(service) });
}

describe("the serving certificates of kubelets", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ workers: 2, isProduction: true }));

  it("are migrated from self-signed ones", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await shareNamesWithService(cluster);
    const shell = openWorkstation(cluster);
    await cluster.exec(
      "m1",
      "kubectl -n kube-system get configmap kubelet-config -o yaml | sed /serverTLSBootstrap/d | kubectl replace -f -",
    );
    for (const node of cluster.nodes)
      await cluster.exec(
        node,
        `sed -i /serverTLSBootstrap/d /var/lib/kubelet/config.yaml && ${forgetCertificate}`,
      );
    await cluster.prove({ only: "renew their leases|every production pod" });
    expect(await listVerifiedKubelets(cluster)).toBe("");
    await cluster.mark();
    const command = readCommands("kubeconfigs.md", "Give kubelets");
    const enter = await initOnM1(cluster);
    const onNode = (line: string) => cluster.ssh("m1", `${enter} && ${line}`);
    await typeAdvice(
      "finding kubelet-self-signed: perennial csr",
      await onNode("perennial check -f cluster.yaml -o json"),
      { shell: (advised) => onNode(`${advised} --dry-run`) },
    );
    await typeAdvice(
      "step migrate-kubelets: {",
      await onNode(`echo "${scrapeError}" | perennial diagnose - -o json`),
      { shell: (advised) => cluster.ssh("m1", `cd $(mktemp -d) && ${advised} --dry-run`) },
    );
    expect((await onNode("perennial check -f cluster.yaml")).out.trimEnd().split("\n").at(-1)).toContain(
      command,
    );

    expectAvailable(
      await cluster.underLoad(() =>
        interruptTwice(cluster, shell, command, {
          rollback: "kubelet.after-approval:2",
          resume: "run.after-bounce:4",
        }),
      ),
    );

    expect(await listVerifiedKubelets(cluster)).toBe(cluster.nodes.join(" "));
    await cluster.prove();
    await succeed(shell, "perennial check -f cluster.yaml");
    await expectKubeadmWorks(cluster, "m3");
  });

  it("are approved by the daemon, unless a node requests another's name", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await shareNamesWithService(cluster);
    const clusters = freshFolder();
    const file = readFileSync(join(cluster.directory, "cluster.yaml"), "utf8").replace(
      "ssh_config",
      join(cluster.directory, "ssh_config"),
    );
    writeFileSync(join(clusters, "ha.yaml"), `${file}renewalPolicy: {kubeletCsrs: auto}\n`);
    const forged = ["m2", "kubernetes"];
    for (const name of forged) {
      const request = await cluster.exec(
        "w2",
        `openssl req -new -newkey rsa:2048 -nodes -keyout /dev/null -subj /O=system:nodes/CN=system:node:w2 -addext subjectAltName=DNS:${name} | base64 -w0`,
      );
      const spec = {
        request,
        signerName: "kubernetes.io/kubelet-serving",
        usages: ["digital signature", "server auth"],
      };
      const input = JSON.stringify({
        apiVersion: "certificates.k8s.io/v1",
        kind: "CertificateSigningRequest",
        metadata: { name },
        spec,
      });
      await cluster.exec(
        "w2",
        "kubectl --kubeconfig /etc/kubernetes/kubelet.conf create --validate=false -f -",
        { input },
      );
    }
    for (const node of ["m2", "w1"]) await cluster.exec(node, forgetCertificate);
    expect(await listVerifiedKubelets(cluster)).toBe("m1 m3 w2");

    const { address } = await startServe(clusters, { args: ["--scan-interval", "1m"] });

    await expect.poll(() => listVerifiedKubelets(cluster), slowly).toBe(cluster.nodes.join(" "));
    expect((await cluster.kubectl(["get", "csr", ...forged])).match(/Pending/g)).toHaveLength(2);
    expect(await (await fetch(`http://${address}/api/clusters/ha`)).text()).toContain("kubelet-csr-rejected");
    await cluster.kubectl(["delete", "csr", ...forged]);
  });
});
