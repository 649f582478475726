// The cluster of production.test.ts with Kubespray's paths, owners and names, and etcd under systemd.
import { describe } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { testProductionCluster } from "./production-suite.ts";
import { byDefault } from "./tags.ts";

describe(
  "a production cluster with Kubespray's layout",
  { ...needs("cluster", "coredns"), ...byDefault },
  () => {
    testProductionCluster({
      layout: "kubespray",
      leaves: ["kubernetes/ssl/apiserver.crt", "ssl/etcd/ssl/member-m2.pem"],
      cas: ["kubernetes/ssl/ca.crt", "ssl/etcd/ssl/ca.pem"],
    });
  },
);
