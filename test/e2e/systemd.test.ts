// A control plane under systemd, with kubeasz's layout. `prove` also judges Calico's files, Secret and pods; see cluster/README.md.
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { initOnM1 } from "./cluster/planned-change.ts";
import { storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefault } from "./tags.ts";

async function expectAllNodes(cluster: Cluster, enter: string): Promise<void> {
  const roles = ["control-plane", "etcd"];
  expect(parse(await cluster.exec("m1", `${enter} && cat cluster.yaml`))).toMatchObject({
    nodes: [...cluster.controlPlane.map((name) => ({ name, roles })), { name: "w1", roles: ["worker"] }],
  });
}

/** Returns a line for Calico's Secret and for every file with a leaf certificate. The line changes with the content. */
async function listLeaves(cluster: Cluster): Promise<readonly string[]> {
  const search =
    "grep -rlI --exclude=ca.pem -e 'BEGIN CERTIFICATE' -e client-certificate-data /etc /root/.kube/config";
  const files = await Promise.all(
    cluster.nodes.map((host) => cluster.exec(host, `${search} | xargs sha256sum | sed 's/^/${host} /'`)),
  );
  const secret = await cluster.kubectl([
    "get",
    "-nkube-system",
    "secret/calico-etcd-secrets",
    "-ojsonpath={.data.etcd-cert}",
  ]);
  return [...files.join("").trim().split("\n"), secret];
}

describe("a cluster with kubeasz's layout", needs("cluster", "cfssl", "nginx-stream"), () => {
  const getCluster = useCluster(() => startCluster({ layout: "systemd" }));

  it("is found by init, and is referred to its installer by rotate", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    await expectAllNodes(cluster, enter);
    const before = storedFiles(cluster);

    const { code, out, err } = await cluster.ssh(
      "m1",
      `${enter} && perennial rotate ca -f cluster.yaml --yes`,
    );

    expect(code, out + err).toBe(4);
    expect(err).toContain("ezctl kca-renew");
    expect(storedFiles(cluster)).toEqual(before);
  });

  it("gets every leaf certificate replaced by renew --all", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const before = await listLeaves(cluster);

    console.log(await cluster.exec("m1", `${enter} && perennial renew --all -f cluster.yaml --yes`));

    expect.soft((await listLeaves(cluster)).filter((line) => before.includes(line))).toEqual([]);
    await cluster.prove();
  });

  it("is recovered after expiry and a power cut by the advised commands", byDefault, async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    await expect(cluster.prove({ only: "every certificate below" })).rejects.toThrow("FALSE");
    const enter = enterNewDirectory();

    const steps = await followAdvice(cluster, "m1", { enter });

    console.log(transcript(steps));
    expect
      .soft(steps.map(({ command }) => command))
      .toEqual(["perennial", "perennial init", "perennial renew -f cluster.yaml"]);
    await expectAllNodes(cluster, enter);
    await cluster.prove();
  });

  it("is recovered by the advised commands although its CA has expired and files are damaged", async () => {
    const cluster = await getCluster();
    await cluster.expire("-ca");
    await cluster.exec("m1", "truncate -s 600 /etc/kubernetes/ssl/aggregator-proxy.pem");
    await cluster.exec("m2", "rm /etc/kubernetes/ssl/ca-key.pem");
    await cluster.exec(
      "w1",
      "rm /etc/kubernetes/ssl/kubelet-key.pem; rm /etc/calico/ssl/calico.pem; truncate -s 3000 /etc/kubernetes/kube-proxy.kubeconfig",
    );
    const enter = enterNewDirectory();

    const checked = await followAdvice(cluster, "m1", { enter });
    const renewal = "perennial renew --ca ca --ca etcd-ca --ca front-proxy-ca -f cluster.yaml --yes";
    const premature = await cluster.ssh("m1", `${enter} && ${renewal}`);
    const [, repair = "false"] = /then check again: (.+)/.exec(checked.at(-1)?.output ?? "") ?? [];
    console.log(transcript(await followAdvice(cluster, "m1", { enter, first: repair })));

    expect.soft(premature.code, premature.err).toBe(4);
    expect.soft(premature.err).toContain("kube-apiserver on m1 cannot restart");
    // The repair keeps the truncated files, and `prove` judges every file in /etc.
    for (const host of ["m1", "w1"]) await cluster.exec(host, "rm $(find /etc -name '*.damaged')");
    await cluster.prove();
  });
});
