// A key rotation on the cluster of production.test.ts.
import { describe } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { testProductionRotation } from "./production-rotation.ts";

describe("a key rotation with production workloads and stacked etcd", needs("cluster", "coredns"), () => {
  testProductionRotation("kubeadm");
});
