// kubeadm with stacked etcd, CoreDNS, CA-signed kubelet certificates and production workloads.
import { describe } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { testProductionCluster } from "./production-suite.ts";
import { byDefault } from "./tags.ts";

describe("a production cluster with stacked etcd", { ...needs("cluster", "coredns"), ...byDefault }, () => {
  testProductionCluster({
    layout: "kubeadm",
    leaves: ["kubernetes/pki/apiserver.crt", "kubernetes/pki/etcd/peer.crt"],
    cas: ["kubernetes/pki/ca.crt", "kubernetes/pki/etcd/ca.crt"],
  });
});
