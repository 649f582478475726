// Measures `check --kubeconfig` on a cluster with many Secrets. Requires kube-apiserver, etcd and kubectl.
import { addFetchedProgramsToPath, locateProgram } from "../../scripts/programs.mjs";
import { runWorker } from "../support/commands.ts";
import type { InClusterResult } from "../workers/in-cluster.ts";

export function measureInCluster(): InClusterResult | null {
  addFetchedProgramsToPath();
  const isMissing = (["kubernetes", "etcd", "kubectl"] as const).some((name) => locateProgram(name) === null);
  return isMissing ? null : (runWorker("in-cluster", []) as InClusterResult);
}
