// The cluster of production.test.ts with Kubespray's paths, owners and names, and etcd under systemd.
import { describe } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { testProductionCluster } from "./production-suite.ts";
import { byDefault } from "./tags.ts";

describe(
  "a production cluster with Kubespray's layout",
  { ...needs("cluster", "coredns"), ...byDefault },
  () => {
    const getCluster = useCluster(() =>
      startCluster({ workers: 2, layout: "kubespray", isProduction: true }),
    );

    // The sites renew all leaf certificates of this layout under load.
    testProductionCluster(getCluster, ["kubernetes/ssl/ca.crt", "ssl/etcd/ssl/ca.pem"]);
  },
);
