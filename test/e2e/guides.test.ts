// Types the commands of the guides on a real node.
import { describe, expect, it } from "vitest";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { enterNewDirectory, typeCommand } from "./cluster/operator.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { deployScenario } from "./cluster/webhooks.ts";

/** Exit code 3 only reports findings. A single node needs no cluster file. */
async function typeAll(cluster: Cluster, commands: string): Promise<string> {
  let output = "";
  const enter = enterNewDirectory();
  for (const command of commands.replaceAll(" -f cluster.yaml", "").split("\n")) {
    const { code, out } = await typeCommand(cluster, "m1", `${enter} && ${command}`);
    expect([0, 3], `${command}\n${out}`).toContain(code);
    output += out;
  }
  return output;
}

describe("the commands of a guide", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("repair a webhook and roll the repair back", async () => {
    const cluster = await getCluster();
    const webhook = await deployScenario(cluster, "mismatched");
    const [check, repair, rollBack = ""] = readCommands("in-cluster.md", "#")
      .replace("NAME", webhook.name)
      .split("\n");
    await typeAll(cluster, `${check}\n${repair}`);
    expect(await webhook.request()).toMatchObject({ failed: 0 });
    await typeAll(cluster, rollBack);
    await expect.poll(() => webhook.request(), { interval: 1000 }).toMatchObject({ failed: 1 });
  });

  it("repair a webhook that blocks itself", async () => {
    const cluster = await getCluster();
    const webhook = await deployScenario(cluster, "self-blocking");
    await typeAll(
      cluster,
      readCommands("in-cluster.md", "A webhook that blocks").replace("NAME", webhook.name),
    );
    expect(await webhook.request()).toMatchObject({ failed: 0 });
  });

  it("verify and inspect a node, and find no CSR to approve", async () => {
    const cluster = await getCluster();
    await typeAll(cluster, readCommands("check.md", "Verify a running"));
    expect(await typeAll(cluster, readCommands("check.md", "Examine one"))).toContain("kube-apiserver");
    expect(await typeAll(cluster, readCommands("in-cluster.md", "Approve the CSRs"))).toContain("CSR");
  });

  it("export metrics with a timer", async () => {
    const cluster = await getCluster();
    const [service = "", timer = ""] = readCommands("monitoring.md", "Export metrics").split(/(?=\[Timer\])/);
    for (const [kind, input] of Object.entries({ service, timer }))
      await cluster.exec("m1", `cat >/etc/systemd/system/perennial-check.${kind}`, { input });
    const metrics = await cluster.exec(
      "m1",
      `set -e; mkdir -p /var/lib/node_exporter; systemctl enable --now perennial-check.timer
      systemctl start perennial-check.service; systemctl disable --now perennial-check.timer; cat /var/lib/node_exporter/perennial.prom`,
    );
    expect(metrics).toContain("x509_cert_not_after{");
  });

  it("update the copies in the API, and reissue a certificate in a Secret", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const pair = "/etc/kubernetes/pki/etcd/healthcheck-client";
    const secrets = ["-n monitoring etcd-client", "-n kube-system calico-etcd-secrets"];
    await cluster.kubectl(["create", "namespace", "monitoring"]);
    for (const secret of secrets)
      await cluster.exec("m1", `kubectl create secret tls ${secret} --cert ${pair}.crt --key ${pair}.key`);
    await typeAll(cluster, "perennial renew etcd-healthcheck-client");
    const renewed = await cluster.exec("m1", `base64 -w0 ${pair}.crt`);
    const compareCopies = () =>
      Promise.all(
        secrets.map(async (secret) =>
          (await cluster.exec("m1", `kubectl get secret ${secret} -o json`)).includes(renewed),
        ),
      );
    const [one = "", all = ""] = readCommands("other-certificates.md", "Update copies").split("\n");

    await typeAll(cluster, one);
    expect(await compareCopies()).toEqual([true, false]);
    await typeAll(cluster, all);
    expect(await compareCopies()).toEqual([true, true]);
    await typeAll(cluster, readCommands("other-certificates.md", "Reissue a certificate"));
    expect(await compareCopies()).toEqual([true, false]);
  });

  it("restart the kubelet with another init system's commands", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const input =
      "#!/bin/sh\necho $1 >>/tmp/sv.log\ncase $1 in up) systemctl start $2 ;; down) systemctl stop $2 ;; esac\n";
    await cluster.exec("m1", "cat >/tmp/sv && chmod +x /tmp/sv", { input });
    const command = readCommands("recover.md", "Control how").replaceAll("\\\n", "");
    await typeAll(cluster, `${command.replaceAll("'sv ", "'/tmp/sv ")} kubelet-server`);
    expect(await cluster.exec("m1", "cat /tmp/sv.log")).toBe("down\nup\n");
  });

  it("renew a CA", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.mark();
    const readCa = () => cluster.exec("m1", "cat /etc/kubernetes/pki/ca.crt");
    const old = await readCa();
    await typeAll(cluster, readCommands("renew-ca.md", "Renew a CA"));
    expect(await readCa()).not.toBe(old);
    expect(await cluster.kubectl(["get", "--raw", "/readyz"])).toBe("ok");
  });

  const finish = "\nperennial rotate finish --restart-workloads";
  it.each([
    { heading: "Plan a rotation", rolled: ["ca"], before: "", after: "" },
    { heading: "Revoke a leaked kubeconfig", rolled: ["ca"], before: "", after: finish },
    { heading: "Replace a leaked key", rolled: [], before: "", after: "" },
    {
      heading: "Recover from a lost CA key",
      rolled: ["ca"],
      before: "rm /etc/kubernetes/pki/ca.key\n",
      after: finish,
    },
  ])("rotate keys: $heading", async ({ heading, rolled, before, after }) => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.mark();
    await typeAll(cluster, before + readCommands("rotate.md", heading) + after);
    await cluster.prove({ rolled });
  });
});
