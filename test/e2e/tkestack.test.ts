// TKEStack's runbook as one command: the nodes, tke/certs, the platform API and the ClusterCredential.
import { describe, expect, it } from "vitest";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { storedFiles } from "./cluster/stored-files.ts";
import { startTkeStack, type TkeStack } from "./cluster/tkestack.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefaultAndOnAllPlatforms } from "./tags.ts";

async function expectAllFacts(cluster: TkeStack, count: number, output = ""): Promise<void> {
  const { passed, failed } = await cluster.facts();
  expect(failed, output).toEqual([]);
  expect(passed).toHaveLength(count);
}

describe("a TKEStack global cluster", needs("cluster"), () => {
  const getCluster = useCluster(startTkeStack);

  it("is recovered by renew --yes --copies all", byDefaultAndOnAllPlatforms, async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    const output = await cluster.exec("m1", "perennial renew --yes --copies all");
    await expectAllFacts(cluster, 7, output);
    await cluster.prove();
    await cluster.exec("m1", "perennial verify");
  });

  it("keeps only Prometheus's copy without that flag, and advises it", async () => {
    const cluster = await getCluster();
    await cluster.expire();

    const output = await cluster.exec("m1", "perennial renew --yes");

    expect((await cluster.facts()).failed, output).toEqual([
      expect.stringContaining("Secret monitoring/etcd-client-cert"),
      expect.stringContaining("prometheus was restarted"),
    ]);
    expect(output.trimEnd().split("\n").at(-1)).toBe("Next: perennial renew --copies all");
    const steps = await followAdvice(cluster, "m1", { first: "perennial verify" });
    await expectAllFacts(cluster, 7, transcript(steps));
  });

  it("restarts a platform API whose in-memory certificate has expired", async () => {
    const cluster = await getCluster();
    await cluster.expireLoopback();
    const steps = await followAdvice(cluster, "m1", { first: "perennial verify" });
    await expectAllFacts(cluster, 8, transcript(steps));
  });

  it("renews a CA in files, cluster-info, tke/certs and a caBundle with a snapshot, and rolls all of it back", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const enter = enterNewDirectory();
    const caBundle = await cluster.exec(
      "m1",
      `${enter} && perennial init >&2 && base64 -w0 /etc/kubernetes/pki/ca.crt`,
    );
    const webhook = {
      name: "a.example.com",
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      clientConfig: { url: "https://127.0.0.1:1", caBundle },
    };
    const input = JSON.stringify({
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name: "hook" },
      webhooks: [webhook],
    });
    await cluster.kubectl(["apply", "-f", "-"], { input });
    const get = (path: string, ...object: readonly string[]) =>
      cluster.kubectl(["get", ...object, "-o", `jsonpath={${path}}`]);
    const read = async () => [
      storedFiles(cluster),
      await get(".data.kubeconfig", "-n", "kube-public", "configmap", "cluster-info"),
      await get(".data", "-n", "tke", "configmap", "certs"),
      await get(".webhooks", "validatingwebhookconfiguration", "hook"),
    ];
    const before = await read();

    const authorities = "--ca ca --ca etcd-ca --accept-outage";
    const output = await cluster.exec(
      "m1",
      `${enter} && perennial renew -f cluster.yaml ${authorities} --copies all --yes`,
    );

    expect(output).toMatch(/^\[snapshot\] /m);
    for (const [index, value] of (await read()).entries()) expect(value, output).not.toEqual(before[index]);
    await cluster.exec("m1", `${enter} && perennial rollback last -f cluster.yaml --yes`);
    expect(await read()).toEqual(before);
  });

  it("gets its renewed CAs into all copies", async () => {
    const cluster = await getCluster();
    await cluster.expire("-ca");
    const steps = await followAdvice(cluster, "m1");
    await expectAllFacts(cluster, 11, transcript(steps));
    await cluster.prove();
  });
});

describe("a TKEStack standalone cluster", needs("cluster"), () => {
  const getCluster = useCluster(() => startTkeStack({ standalone: true }));

  it("updates its ClusterCredential in the global cluster that the cluster file names", async () => {
    const cluster = await getCluster();
    await cluster.expire("-copies");
    const enter = enterNewDirectory();
    const keys =
      "globalCluster: {kubeconfig: /root/global.kubeconfig}\\ncopies: [secret/monitoring/etcd-client-cert]\\n";
    await cluster.exec("m1", `${enter} && perennial init && printf '${keys}' >>cluster.yaml`);

    const output = await cluster.exec(
      "m1",
      `${enter} && ${readCommands("../distributions/tkestack.md")} --yes`,
    );

    await expectAllFacts(cluster, 5, output);
  });
});
