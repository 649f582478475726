// A key rotation on the cluster of kubespray.test.ts.
import { describe } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { testProductionRotation } from "./production-rotation.ts";

describe(
  "a key rotation with production workloads and Kubespray's layout",
  needs("cluster", "coredns"),
  () => {
    testProductionRotation("kubespray");
  },
);
