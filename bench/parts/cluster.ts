// Measures recovery and maintenance on a real cluster. Requires root and the programs that `npm run test:e2e` installs.
import { type PartData, readResults } from "../results.ts";
import { canStartCluster } from "../support/can-start-cluster.ts";
import { runWorker } from "../support/commands.ts";
import { usePackage } from "../support/package.ts";
import { roundsFor } from "../support/timing.ts";

type ClusterPart = "recover-one" | "recover-three" | "load-all" | "load-authority" | "load-rotate";

export function measureCluster<Name extends ClusterPart>(name: Name): PartData[Name] | null {
  if (!canStartCluster()) return null;
  usePackage();
  const method = process.env["PERENNIAL_BENCH_METHOD"] ?? "";
  const rounds = runWorker("cluster", [name, String(roundsFor("CLUSTER", 3)), method]) as unknown[];
  const recorded: readonly unknown[] =
    process.env["PERENNIAL_BENCH_APPEND"] === "1" ? (readResults()[name]?.data ?? []) : [];
  return [...recorded, ...rounds] as PartData[Name];
}

export function measureMesh(): PartData["recover-mesh"] | null {
  if (!canStartCluster()) return null;
  usePackage();
  return runWorker("mesh", [String(roundsFor("CLUSTER", 3))]) as PartData["recover-mesh"];
}
