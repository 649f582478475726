// `diagnose` leads to the command that solves a logged problem, on one node and with a cluster file.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane, edit } from "../support/control-plane.ts";
import { damagedCluster, makeTrees } from "../support/damaged-cluster.ts";
import { type Answer, causes, diagnosed } from "../support/diagnosis.ts";

const unknown = "x509: certificate signed by unknown authority";

it.each([
  [
    "migrate-kubelets",
    `E0101 01:10:02.000000 1 scraper.go:149] "Failed to scrape node" err="Get \\"https://m1:10250/metrics/resource\\": ${unknown}"`,
  ],
  ["check-backends", `failed calling webhook "v.example.com": Post "https://v.gateway.svc:443/": ${unknown}`],
  [
    "api-services",
    `v1beta1.metrics.k8s.io failed with: failing or missing response from https://10.0.1.7:8443/apis: ${unknown}`,
  ],
  ["secrets", `Get "https://guard.istio-system.svc:443/": ${unknown}`],
])("advises %s for %s", async (code, line) => {
  const root = await controlPlane();
  writeFileSync(
    join(root, "var/lib/kubelet/config.yaml"),
    "kind: KubeletConfiguration\nrotateCertificates: true\n",
  );
  expect((await diagnosed(root, line)).next.code).toBe(code);
});

it("reports an address that etcd cannot bind, unless etcd now has another", async () => {
  const root = await controlPlane();
  const line = "listen tcp 192.0.2.11:2380: bind: cannot assign requested address";
  const { code, out } = await runCli(["diagnose", "-", "--root", root], { input: Buffer.from(line) });
  expect([code, out]).toEqual([3, expect.stringContaining("change-address 192.0.2.11=NEW")]);
  expect(causes(await diagnosed(root, line.replace(".11", ".7")))).toEqual([]);
});

describe("with several nodes", () => {
  let trees: Awaited<ReturnType<typeof makeTrees>>;
  beforeAll(async () => {
    trees = await makeTrees();
  });
  const nodes = ["m1", "m2", "m3", "w1"] as const;

  async function diagnoseCluster(target: readonly string[], log: string): Promise<readonly Answer[]> {
    const { out } = await runCli(["diagnose", "-", ...target, "-o", "json"], { input: Buffer.from(log) });
    return (JSON.parse(out) as { readonly nodes: readonly Answer[] }).nodes;
  }

  it("compares the CAs if etcd rejects a member", async () => {
    const files = ["ca", "server", "peer"].flatMap((name) =>
      ["crt", "key"].map((end) => `etc/kubernetes/pki/etcd/${name}.${end}`),
    );
    const { folder, target } = damagedCluster(trees, nodes, [{ node: "m1", files, how: "foreign" }]);
    const m2 = join(folder, "m2");
    edit(
      m2,
      "etc/kubernetes/manifests/etcd.yaml",
      "--initial-cluster=",
      "--initial-cluster=m1=https://192.0.2.11:2380,",
    );
    const line = `Jan 01 01:10:02 m2 etcd[912]: rejected connection from "192.0.2.11:40112" (error "tls: failed to verify client certificate: ${unknown}")`;

    expect((await diagnosed(m2, line)).next.code).toBe("compare-nodes");
    const answers = await diagnoseCluster(target, line);
    expect(causes(answers[0]!)).toContain("unknown-authority confirmed");
    expect(answers.map(({ next }) => next.code)).toEqual(nodes.map(() => "replace"));
  });

  it("reports a line only for the node whose files confirm it", async () => {
    const { target } = damagedCluster(trees, nodes, [
      { node: "m3", files: ["etc/kubernetes/scheduler.conf"], how: "expired" },
    ]);
    const answers = await diagnoseCluster(
      target,
      "error retrieving resource lock kube-system/kube-scheduler: Unauthorized",
    );
    expect(answers.map(causes)).toEqual([
      [],
      [],
      ["certificate-expired confirmed", "credentials-refused confirmed"],
      [],
    ]);
  });

  it("reports a line that is about no node once", async () => {
    const answers = await diagnoseCluster(
      damagedCluster(trees, nodes, []).target,
      `Get "https://shop.example/": ${unknown}`,
    );
    expect(answers.map((one) => causes(one).length)).toEqual([1, 0, 0, 0]);
  });

  it("restarts the readers of a kubeconfig whose server it changes, but not with --root", async () => {
    const { folder, target } = damagedCluster(trees, ["m1", "w1"], []);
    const m1 = join(folder, "m1");
    for (const name of ["etcd", "kube-apiserver"])
      edit(m1, `etc/kubernetes/manifests/${name}.yaml`, "192.0.2.11", "192.0.2.77");
    const restart =
      /sed .* && \{ .*==kube-scheduler.*systemctl restart kubelet|sed .* && \{ .*systemctl restart kubelet.*==kube-scheduler/;
    for (const command of ["check", "diagnose"]) {
      expect((await runCli([command, ...target])).out).toMatch(restart);
      expect((await runCli([command, "--root", m1])).out).not.toContain("systemctl");
    }
  });
});
