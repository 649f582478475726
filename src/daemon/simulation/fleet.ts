// Describes the simulated clusters: one example of each status, and generated ones after those.
import { createHash } from "node:crypto";

export interface SimulatedRenewal {
  readonly journalId: string;
  /** When the certificates were issued. */
  readonly at: number;
  readonly names: readonly string[];
}

export interface SimulatedCluster {
  readonly id: string;
  readonly profile: string;
  readonly controlPlaneNodes: number;
  readonly workers: number;
  /** The days from the start of the simulation until the leaf certificates expire. */
  readonly leafDays: number;
  /** The days from the start of the simulation until the etcd CA expires. */
  readonly authorityDays: number;
  readonly isAutomatic: boolean;
  readonly problem: "not-restarted" | "unreachable" | null;
  /** The runs that have completed and were not rolled back, oldest first. */
  readonly renewals: readonly SimulatedRenewal[];
  /** The journal id of the interrupted run, if there is one. */
  readonly interruptedRun: string | null;
}

const defaults = {
  profile: "kubeadm",
  controlPlaneNodes: 3,
  workers: 0,
  isAutomatic: false,
  problem: null,
  renewals: [],
  interruptedRun: null,
} as const;
const automatic = { ...defaults, isAutomatic: true };

export const examples: readonly SimulatedCluster[] = [
  { ...defaults, id: "pay-prod", leafDays: -0.018, authorityDays: 2871 },
  { ...defaults, id: "tos-sh", profile: "tos", controlPlaneNodes: 1, leafDays: -3.4, authorityDays: 3280 },
  { ...automatic, id: "shop-prod", leafDays: 358, authorityDays: 2300, problem: "not-restarted" },
  { ...defaults, id: "tke-global", profile: "tkestack", leafDays: 18.2, authorityDays: 1940 },
  // Two etcd members lose their quorum during a restart, so this renewal needs an approval.
  { ...automatic, id: "tdh-core", controlPlaneNodes: 2, leafDays: 214, authorityDays: 46.3 },
  { ...defaults, id: "edge-hz", leafDays: 6.4, authorityDays: 2100 },
  {
    ...defaults,
    id: "depot-bj",
    controlPlaneNodes: 1,
    leafDays: 61,
    authorityDays: 2610,
    problem: "unreachable",
  },
  { ...automatic, id: "ci-runners", controlPlaneNodes: 1, leafDays: 74, authorityDays: 3100 },
  { ...automatic, id: "search-prod", leafDays: 132, authorityDays: 2950 },
  { ...automatic, id: "data-lake", profile: "tkestack", leafDays: 203, authorityDays: 2500 },
  { ...defaults, id: "mesh-bj", controlPlaneNodes: 1, leafDays: 290, authorityDays: 3400 },
  {
    ...automatic,
    id: "billing-dev",
    profile: "kubeasz",
    controlPlaneNodes: 1,
    leafDays: 17_900,
    authorityDays: 36_100,
  },
];

/** Returns a number from 0 to 1 that depends only on the arguments. */
export function hashToFraction(...parts: readonly (string | number)[]): number {
  return createHash("sha256").update(parts.join(" ")).digest().readUInt32BE(0) / 2 ** 32;
}

export function createCluster(index: number, seed: string): SimulatedCluster {
  return examples[index] ?? generateCluster(index, seed);
}

function generateCluster(index: number, seed: string): SimulatedCluster {
  const draw = (field: string): number => hashToFraction(seed, index, field);
  const [state, share] = [draw("state"), draw("ends")];
  const prefix = ["shop", "edge", "data", "web", "ml"][Math.floor(draw("name") * 5)] ?? "";
  return {
    ...defaults,
    id: `${prefix}-${String(index + 1).padStart(4, "0")}`,
    profile: draw("profile") < 0.8 ? "kubeadm" : "tkestack",
    controlPlaneNodes: draw("masters") < 0.7 ? 3 : 1,
    // This gives a cluster about a hundred certificates on average.
    workers: 10 + Math.floor(draw("workers") * 60),
    leafDays: state < 0.01 ? -share * 5 : state < 0.05 ? share * 30 : 31 + share * 330,
    authorityDays: 400 + draw("authority") * 3000,
    isAutomatic: draw("alone") < 0.7,
    problem: state > 0.99 ? "unreachable" : state > 0.98 ? "not-restarted" : null,
  };
}
