// The advice leads to a healthy cluster from every state of expiry.
import { copyFileSync, truncateSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { expectRecovery } from "./cluster/expect-recovery.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { initOnM1 } from "./cluster/planned-change.ts";
import { expireKubeletServing } from "./cluster/unlisted-leaves.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { onAllPlatforms } from "./tags.ts";

describe("three control-plane nodes and a worker", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  // The sites start on m1 after a reboot. The tests below start on m1 and m3.
  for (const { state, flags, host, options } of [
    { state: "expired while running", flags: [], host: "m2", options: onAllPlatforms },
    { state: "expired and rebooted", flags: ["-reboot"], host: "w1", options: {} },
    { state: "about to expire", flags: ["-soon"], host: "m2", options: {} },
    { state: "about to expire", flags: ["-soon"], host: "w1", options: {} },
  ] as const)
    it(`${state}: the advice that starts on ${host} recovers the cluster`, options, async () => {
      const cluster = await getCluster();
      await cluster.expire(...flags);
      await expectRecovery(cluster, host);
    });

  it("running, with files of other nodes and roles: the advice repairs the files and the processes", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const client = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    await cluster.exec(
      "m2",
      `cd /etc/kubernetes && cp scheduler.conf controller-manager.conf && scp ${client} w1:${client}`,
    );
    await cluster.exec("w1", "systemctl restart kubelet");
    await cluster.exec(
      "m3",
      "cd /etc/kubernetes/pki && openssl genrsa -out sa.key && openssl pkey -pubout -in sa.key -out sa.pub",
    );
    await cluster.reboot("m3");
    const ready = "kubectl --kubeconfig /etc/kubernetes/scheduler.conf get --raw /readyz";
    await expect
      .poll(() => cluster.ssh("m3", ready), { interval: 1000, timeout: 180_000 })
      .toMatchObject({ code: 0 });

    const { out } = await cluster.ssh("m1", `${enter} && perennial -f cluster.yaml`);
    const [, first = "false"] = /then check again: (.+)/.exec(out) ?? [];
    const steps = await followAdvice(cluster, "m1", { enter, first });

    expect(steps.length, transcript(steps)).toBeLessThanOrEqual(3);
    // If m3 signed its token, kube-proxy reads the new one within a minute, and backs off for up to another.
    await expect
      .poll(() => cluster.prove({ only: "programs a new Service" }), { timeout: 120_000 })
      .toBeUndefined();
    await cluster.prove();
  });

  it("expired while running, with the kubelets' serving certificates: one renewal replaces these too", async () => {
    const cluster = await getCluster();
    for (const host of cluster.nodes) await expireKubeletServing(cluster, "self-signed", host);
    await cluster.expire();
    // `prove` checks that every kubelet serves its stored, valid certificate.
    await expectRecovery(cluster, "m1");
  });

  it(
    "expired and rebooted, with truncated files and a half-finished manual renewal: one renewal recovers the cluster",
    onAllPlatforms,
    async () => {
      const cluster = await getCluster();
      await cluster.expire("-reboot");
      await cluster.exec("m2", "kubeadm certs renew etcd-peer");
      for (const path of ["crt", "key"].map((ending) => `/etc/kubernetes/pki/etcd/peer.${ending}`))
        copyFileSync(cluster.path("m2", path), cluster.path("m3", path));
      truncateSync(cluster.path("m2", "/etc/kubernetes/scheduler.conf"));
      truncateSync(cluster.path("m2", "/etc/kubernetes/pki/etcd/peer.key"));
      truncateSync(cluster.path("m3", "/etc/kubernetes/pki/apiserver-etcd-client.crt"), 200);

      const enter = enterNewDirectory();
      await cluster.exec("m3", `${enter} && perennial init`);
      const diagnosis = await cluster.ssh("m3", `${enter} && perennial diagnose -f cluster.yaml -o json`);
      expect(JSON.parse(diagnosis.out)).toMatchObject({ unreachable: [] });

      // Without --yes, a second question asks to confirm the recreated files.
      await cluster.exec("m3", `${enter} && perennial renew -f cluster.yaml --yes`);

      await cluster.prove();
    },
  );

  it(
    "with expired CAs and rebooted, with manifests and a certificate moved away: the advice also restarts the workloads",
    onAllPlatforms,
    async () => {
      const cluster = await getCluster();
      await cluster.expire("-ca", "-reboot");
      await cluster.exec(
        "m2",
        "cd /etc/kubernetes && mkdir off && mv manifests/*.yaml off/ && mv pki/apiserver.* /root/",
      );

      // The recreated certificate adds a second question.
      const first =
        "perennial init && perennial renew --ca ca --ca etcd-ca --ca front-proxy-ca -f cluster.yaml --yes";
      const steps = transcript(await followAdvice(cluster, "m1", { first }));

      expect(steps).not.toContain("These problems remain");
      expect(steps).toContain("3 workloads restarted");
      await cluster.prove();
    },
  );

  it("expired and rebooted, with one container runtime stopped: the plan is refused until it runs", async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    await cluster.exec("m3", "systemctl stop containerd");
    const enter = enterNewDirectory();
    await cluster.exec("m1", `${enter} && perennial init`);

    const refused = await cluster.ssh("m1", `${enter} && perennial renew -f cluster.yaml --yes`);

    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(/failed to check m3\/etcd.*no socket found/);
    const [, list = "false"] = /^hint: on m3: .*: (systemctl .*)/m.exec(refused.err) ?? [];
    expect(await cluster.exec("m3", list)).toMatch(/containerd.*inactive/);
    await cluster.exec("m3", "systemctl start containerd");
    await cluster.exec("m1", `${enter} && perennial renew -f cluster.yaml --yes`);
    await cluster.prove();
  });

  it("expired and rebooted, with one node's files regenerated without the endpoint: one renewal adds it", async () => {
    const cluster = await getCluster();
    cluster.setReusable(false);
    await cluster.expire("-reboot");
    const options = `--kubernetes-version ${cluster.version} --apiserver-advertise-address 10.78.0.21`;
    await cluster.exec(
      "m1",
      "cd /etc/kubernetes && rm pki/apiserver.crt pki/apiserver.key *.conf && " +
        `kubeadm init phase certs apiserver ${options} && kubeadm init phase kubeconfig all ${options}`,
    );
    // At its next start, the kubelet stores the new certificate, which would make a plan stale.
    await cluster.exec(
      "m1",
      "systemctl restart kubelet && timeout 60 sh -c 'until openssl x509 -noout -checkend 0 " +
        "-in /var/lib/kubelet/pki/kubelet-client-current.pem; do sleep 1; done'",
    );
    const enter = enterNewDirectory();
    await cluster.exec("m2", `${enter} && perennial init`);

    const checked = await cluster.ssh("m2", `${enter} && perennial check -f cluster.yaml`);
    await cluster.exec("m2", `${enter} && perennial renew -f cluster.yaml --yes`);

    expect(checked.out).toMatch(/missing the SAN IP:10\.78\.0\.10 /);
    // `prove` checks that no certificate has lost a name.
    await cluster.prove();
  });

  it("expired and rebooted, with certificates on a data disk: a killed recovery is resumed", async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    for (const node of ["m1", "m2"])
      await cluster.exec(
        node,
        "cd /etc/kubernetes && mkdir /etc/data-disk && mv pki /etc/data-disk/ && ln -s /etc/data-disk/pki pki",
      );
    const enter = enterNewDirectory();
    await cluster.exec("m1", `${enter} && perennial init`);
    const refused = await cluster.ssh("m1", `${enter} && perennial renew -f cluster.yaml --yes`);
    const [option = ""] = /--allow-links-to .*(?= to allow)/.exec(refused.err) ?? [];
    expect(option).toBe("--allow-links-to /etc/data-disk/pki");
    const killed = await cluster.ssh(
      "m1",
      `${enter} && PERENNIAL_FAILPOINT=run.after-swap:3 perennial renew -f cluster.yaml --yes ${option}`,
    );
    expect(killed.code).not.toBe(0);

    expect(await cluster.exec("m1", `${enter} && perennial resume -f cluster.yaml`)).toContain("Done:");

    for (const node of ["m1", "m2"])
      await cluster.exec(
        node,
        "cd /etc/kubernetes && rm pki && mv /etc/data-disk/pki . && rmdir /etc/data-disk",
      );
    await cluster.prove();
  });

  it("expired and rebooted, with manifests moved away and an API server that fails: the worker is not left to be evicted", async () => {
    const cluster = await getCluster();
    const manifests = "/etc/kubernetes/manifests";
    await cluster.expire("-reboot");
    // The controller manager of m1 now starts as soon as the API does.
    await cluster.exec("m1", "kubeadm certs renew all && systemctl restart kubelet");
    await cluster.exec("m2", `mkdir /root/moved && mv ${manifests}/*.yaml /root/moved/`);
    await cluster.exec(
      "m3",
      `cd ${manifests} && sed 's#--etcd-servers=.*#--etcd-servers=https://127.0.0.1:1#' kube-apiserver.yaml >../copy && mv ../copy kube-apiserver.yaml.bak`,
    );
    const enter = enterNewDirectory();
    await cluster.exec("m1", `${enter} && perennial init`);

    const failed = await cluster.ssh("m1", `${enter} && perennial renew -f cluster.yaml --yes`);

    expect(failed.err).toMatch(/error: kube-apiserver on m3 /);
    const ready = `kubectl get nodes m2 w1 -o 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'`;
    expect(await cluster.exec("m1", ready)).toBe("True True");
    for (const [, command = ""] of failed.err.matchAll(/^hint: on m3: .*?: ((?:mkdir|systemctl) .*)/gm))
      await cluster.exec("m3", command);
    await cluster.exec("m1", `${enter} && perennial resume -f cluster.yaml`);
    await cluster.prove();
  });
});
