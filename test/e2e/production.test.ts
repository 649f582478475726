// kubeadm with stacked etcd, CoreDNS, CA-signed kubelet certificates and production workloads.
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { expectAvailable, initOnM1 } from "./cluster/planned-change.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { testProductionCluster } from "./production-suite.ts";
import { byDefault, onAllPlatforms } from "./tags.ts";

describe("a production cluster with stacked etcd", { ...needs("cluster", "coredns"), ...byDefault }, () => {
  const getCluster = useCluster(() => startCluster({ workers: 2, isProduction: true }));

  it("stays available during renew --all", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const before = storedFiles(cluster);

    const load = await cluster.underLoad(() =>
      cluster.exec("m1", `${enter} && perennial renew --all -f cluster.yaml --yes`),
    );

    expectAvailable(load);
    for (const file of ["pki/apiserver.crt", "pki/etcd/peer.crt"]) expectReplaced(cluster, before, file);
    await cluster.prove();
  });

  it("loses no request while a renewal and its rollback restart all kubelets", onAllPlatforms, async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);

    for (const command of ["renew kubelet.conf", "rollback"]) {
      const events = await cluster.exec(
        "m1",
        `${enter} && perennial ${command} -f cluster.yaml --yes -o json 2>&1`,
      );
      expect(events).toContain("pods-awaited");
      expect(events).not.toContain("pods-not-ready");
    }

    await cluster.prove();
  });

  testProductionCluster(getCluster, ["kubernetes/pki/ca.crt", "kubernetes/pki/etcd/ca.crt"]);
});
