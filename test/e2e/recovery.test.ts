// The advice leads to a healthy cluster from every state of expiry.
import { copyFileSync, truncateSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { expectRecovery } from "./cluster/expect-recovery.ts";
import { enterNewDirectory } from "./cluster/operator.ts";
import { expireKubeletServing } from "./cluster/unlisted-leaves.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { onAllPlatforms } from "./tags.ts";

describe("three control-plane nodes and a worker", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  // The remaining combinations are readme-recovery.test.ts (rebooted, from m1) and the next test (running, from m1).
  for (const { state, flags, host, options } of [
    { state: "expired while running", flags: [], host: "m2", options: onAllPlatforms },
    { state: "expired while running", flags: [], host: "w1", options: {} },
    { state: "expired and rebooted", flags: ["-reboot"], host: "m2", options: {} },
    { state: "expired and rebooted", flags: ["-reboot"], host: "w1", options: {} },
    { state: "about to expire", flags: ["-soon"], host: "m1", options: {} },
    { state: "about to expire", flags: ["-soon"], host: "m2", options: {} },
    { state: "about to expire", flags: ["-soon"], host: "w1", options: onAllPlatforms },
  ] as const)
    it(`${state}: the advice that starts on ${host} recovers the cluster`, options, async () => {
      const cluster = await getCluster();
      await cluster.expire(...flags);
      await expectRecovery(cluster, host);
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
});
