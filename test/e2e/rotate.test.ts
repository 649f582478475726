// Key rotations on a running cluster.
import { X509Certificate } from "node:crypto";
import { copyFileSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { expectAvailable } from "./cluster/planned-change.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, tryPerennial } from "./cluster/workstation.ts";
import { byDefault } from "./tags.ts";

const flags = "--restart-workloads --yes";
const caPath = "/etc/kubernetes/pki/ca.crt";

function readCa(cluster: Cluster, host: string): X509Certificate {
  return new X509Certificate(readFileSync(cluster.path(host, caPath)));
}

/** Takes a host off the network until it reboots. */
async function disconnect(cluster: Cluster, host: string): Promise<void> {
  await cluster.run(["net", "ip", "link", "set", `v-${host}`, "down"]);
}

async function removeCaKeys(cluster: Cluster): Promise<void> {
  for (const host of cluster.controlPlane) await cluster.exec(host, "rm /etc/kubernetes/pki/ca.key");
}

describe("a key rotation", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  // The sites rotate all keys together. dashboard.test.ts rotates `front-proxy-ca`, and rotate-jwks.test.ts rotates `sa`.
  it("replaces etcd-ca while the API stays available", async () => {
    const cluster = await getCluster();
    await cluster.mark();

    const load = await cluster.underLoad(() => perennial(cluster, `rotate etcd-ca --finish ${flags}`));

    await cluster.prove({ rolled: ["etcd-ca"] });
    expectAvailable(load);
  });

  it("installs a supplied CA, after which kubeadm joins a node with the printed hash", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.mark();
    await cluster.exec(
      "m1",
      `openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=supplied-${Date.now()} -keyout own.key -out own.crt`,
    );
    const [certificate, key] = [cluster.path("m1", "/root/own.crt"), cluster.path("m1", "/root/own.key")];

    const out = await perennial(
      cluster,
      `rotate ca --new-ca-cert ${certificate} --new-ca-key ${key} --finish ${flags}`,
    );

    const { fingerprint256 } = new X509Certificate(readFileSync(certificate));
    expect(readCa(cluster, "m2").fingerprint256).toBe(fingerprint256);
    await cluster.prove({ rolled: ["ca"] });
    const hash = /--discovery-token-ca-cert-hash \S+/.exec(out)?.[0];
    const join = await cluster.exec("m1", "kubeadm token create --print-join-command");
    expect(join).toContain(hash);
    await cluster.exec(
      "w1",
      "systemctl stop kubelet && rm -r /etc/kubernetes/*.conf /etc/kubernetes/pki /var/lib/kubelet/pki",
    );
    await cluster.kubectl(["delete", "node", "w1"]);
    await cluster.exec(
      "w1",
      `${join.trim()} --skip-phases=preflight --cri-socket unix:///run/containerd/containerd.sock`,
    );
    await cluster.kubectl(["wait", "--for=condition=Ready", "node/w1", "--timeout=120s"]);
    expect(readCa(cluster, "w1").fingerprint256).toBe(fingerprint256);
  });

  it(
    "refuses a leaked kubeconfig after --revoke-now, while a pod from before keeps working",
    byDefault,
    async () => {
      const cluster = await getCluster();
      await cluster.mark();
      const listPods = (): Promise<string> => cluster.kubectl(["-n", "clients", "get", "pods", "-o", "name"]);
      const pods = await listPods();
      await cluster.exec("m1", "cp /etc/kubernetes/admin.conf leaked");

      await perennial(cluster, "rotate ca --revoke-now --yes");
      await perennial(cluster, "renew apiserver --yes");

      const thief = await cluster.ssh("m1", "kubectl --kubeconfig leaked get --raw /api");
      expect(thief.err).toContain("You must be logged in");
      expect(await listPods()).toBe(pods);
      await cluster.prove({ only: "the client with" });
      expect((await tryPerennial(cluster, "rotate finish --yes")).err).toContain("deployment/clients/client");
      await perennial(cluster, `rotate finish ${flags}`);
      await cluster.prove({ rolled: ["ca"] });
    },
  );

  it("repairs the nodes whose files kubeadm rewrote during the pause, and then finishes", async () => {
    const cluster = await getCluster();
    await cluster.mark();
    await cluster.exec("m1", "cp /etc/kubernetes/admin.conf old.conf");
    const request = "kubectl --kubeconfig old.conf --server https://m1:6443 get --raw /api";
    const isServed = async (): Promise<boolean> => (await cluster.ssh("m1", request)).code === 0;
    await perennial(cluster, "rotate ca --yes");
    expect(await isServed()).toBe(true);
    // `kubeadm upgrade` runs these two steps. m2 also loses the files that a joined node lacks.
    const input = readFileSync(cluster.path("m1", "/root/kubeadm.yaml"), "utf8");
    await cluster.exec("m2", "cat >kubeadm.yaml", { input });
    for (const host of ["m1", "m2"])
      await cluster.exec(
        host,
        "kubeadm certs renew apiserver && kubeadm init phase control-plane controller-manager --config kubeadm.yaml",
      );
    await cluster.exec(
      "m2",
      "cd /etc/kubernetes/pki && rm perennial-rotation.json ca.key.standby ca-signing.crt",
    );
    await expect.poll(isServed, { timeout: 90_000, interval: 2000 }).toBe(false);

    const { out } = await tryPerennial(cluster, "check");
    expect(out.trimEnd().split("\n").at(-1)).toContain("perennial resume");
    await perennial(cluster, "resume");

    await expect.poll(isServed, { timeout: 90_000, interval: 2000 }).toBe(true);
    await perennial(cluster, `rotate finish ${flags}`);
    await cluster.prove({ rolled: ["ca"] });
  });

  it("continues without an offline node only if it is named, and lets the node catch up", async () => {
    const cluster = await getCluster();
    await cluster.mark();
    await disconnect(cluster, "m3");
    await perennial(cluster, `rotate ca --ignore node/m3 ${flags}`);
    await cluster.reboot("m3");
    await perennial(cluster, "resume");
    await disconnect(cluster, "w1");

    const refused = await tryPerennial(cluster, `rotate finish ${flags}`);

    expect(refused.code).not.toBe(0);
    expect(refused.err).toContain("node/w1 is unreachable");
    await perennial(cluster, `rotate finish --ignore node/w1 ${flags}`);
    await cluster.reboot("w1");
    const { out } = await tryPerennial(cluster, "check");
    const commands = [...new Set(out.match(/kubectl config set-cluster .*|systemctl restart kubelet/g))];
    expect(commands, out).toHaveLength(2);
    copyFileSync(cluster.path("m1", caPath), cluster.path("w1", caPath));
    for (const command of commands) await cluster.exec("w1", command);
    await cluster.kubectl(["delete", "pods", "-n", "clients", "--all"]);
    await cluster.kubectl(["delete", "pods", "-n", "kube-system", "--field-selector", "spec.nodeName=w1"]);
    await cluster.kubectl([
      "wait",
      "--for=condition=Ready",
      "pods",
      "-n",
      "clients",
      "--all",
      "--timeout=120s",
    ]);
    await cluster.prove({ rolled: ["ca"] });
  });

  it("replaces a lost CA key while the API stays available", async () => {
    const cluster = await getCluster();
    await cluster.mark();
    await removeCaKeys(cluster);

    const load = await cluster.underLoad(() => perennial(cluster, `rotate ca --lost-key --finish ${flags}`));

    await cluster.prove({ rolled: ["ca"] });
    expectAvailable(load);
  });

  it("replaces a lost CA key whose certificates have expired", async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    await removeCaKeys(cluster);
    const rotate = `rotate ca --lost-key --finish ${flags}`;
    expect((await tryPerennial(cluster, rotate)).err).toContain("--accept-outage");

    await perennial(cluster, `${rotate} --accept-outage`);

    await cluster.prove({ rolled: ["ca"] });
  });
});
