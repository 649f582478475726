// Derives a case from a seed: a node or a cluster, and one to four faults.
import { createPicker } from "../support/seeded-picker.ts";
import { clusterWideFaults, foreignFaults, missedFaults } from "./faults/between-nodes.ts";
import { damageFaults } from "./faults/damage.ts";
import type { Fault, Strike } from "./faults/fault.ts";
import { historyFaults } from "./faults/history.ts";
import { issuedFaults } from "./faults/issued.ts";
import { unlistedFaults } from "./faults/unlisted.ts";
import type { Topology } from "./layout.ts";
import { topologies } from "./trees.ts";

const pastFaults = [...historyFaults, ...clusterWideFaults, ...missedFaults];
const clusterFaults = [...clusterWideFaults, ...missedFaults, ...foreignFaults];

/** The faults that strike after the operator's last backup. */
export const recentFaults: readonly Fault[] = [...foreignFaults, ...damageFaults, ...unlistedFaults];
export const faults: readonly Fault[] = [...pastFaults, ...issuedFaults, ...recentFaults];

export interface ChosenFault extends Strike {
  readonly fault: Fault;
  readonly node: string;
}

export interface Case {
  readonly topology: Topology;
  /** In the order of `faults`, so that certificates are issued before their files are damaged. */
  readonly strikes: readonly ChosenFault[];
}

export function listStrikes(fault: Fault, { nodes }: Topology): readonly ChosenFault[] {
  const isCluster = nodes.length > 1;
  if ((isCluster ? historyFaults : clusterFaults).includes(fault)) return [];
  const isWide = clusterWideFaults.includes(fault);
  const hasTwins = nodes.filter(({ isWorker }) => isWorker !== true).length > 1;
  return (isWide ? nodes.slice(0, 1) : nodes).flatMap((layout) => {
    const { node, isReadOnly, isWorker } = layout;
    if ((isReadOnly && !fault.isForReadOnly) || (fault.needsTwin && !hasTwins && !isWorker)) return [];
    const prefix = isCluster && !isWide ? `${node}/` : "";
    return fault
      .strikes(layout)
      .map((strike) => ({ ...strike, target: prefix + strike.target, fault, node }));
  });
}

function conflicts(a: ChosenFault, b: ChosenFault): boolean {
  const both = (stage: readonly Fault[]): boolean => stage.includes(a.fault) && stage.includes(b.fault);
  const sharesClaim = a.claims.some((claim) => b.claims.includes(claim));
  // A key that is not on the node cannot be damaged.
  const isAbsent =
    [a, b].some(({ fault }) => fault.name.endsWith("external-ca")) &&
    [a, b].some(({ fault }) => /^ca-(?:key|pair)-/.test(fault.name));
  return (
    both(pastFaults) ||
    formatStrike(a) === formatStrike(b) ||
    (sharesClaim && isAbsent) ||
    (sharesClaim && a.node === b.node && (both(issuedFaults) || both(damageFaults)))
  );
}

/** Topologies with more combinations of faults get more cases. */
const weighted = topologies.flatMap((topology) => {
  const { nodes } = topology;
  return Array<Topology>(nodes.length > 1 ? 5 : nodes[0]?.isReadOnly ? 1 : 3).fill(topology);
});

export function generateCase(seed: number, among: readonly Topology[] = weighted): Case {
  const pick = createPicker(seed);
  const topology = pick(among);
  const strikes: ChosenFault[] = [];
  for (let left = pick([1, 2, 3]); left > 0; left -= 1) {
    // The faults of single files would otherwise crowd out those between nodes.
    const choices = (topology.nodes.length > 1 && left !== 2 && strikes.length === 0 ? clusterFaults : faults)
      .filter((fault) => !unlistedFaults.includes(fault))
      .map((fault) =>
        listStrikes(fault, topology).filter((one) => !strikes.some((other) => conflicts(one, other))),
      )
      .filter((list) => list.length > 0);
    strikes.push(pick(pick(choices)));
  }
  const unlisted = listStrikes(pick(unlistedFaults), topology);
  if (unlisted.length > 0 && pick([true, false])) strikes.push(pick(unlisted));
  return { topology, strikes: strikes.toSorted((a, b) => faults.indexOf(a.fault) - faults.indexOf(b.fault)) };
}

/** Returns the case for a description such as `kubeadm: expired@apiserver, ca-missing@etcd-ca`. */
export function parseCase(description: string): Case {
  const [name, ...wanted] = description.split(/[:,] */).filter(Boolean);
  const topology = topologies.find((one) => one.name === name);
  if (topology === undefined) throw new Error(`unknown topology: ${name}`);
  const all = faults.flatMap((fault) => listStrikes(fault, topology));
  const unknown = wanted.find((one) => !all.some((strike) => formatStrike(strike) === one));
  if (unknown !== undefined) throw new Error(`unknown fault: ${unknown}`);
  return { topology, strikes: all.filter((strike) => wanted.includes(formatStrike(strike))) };
}

function formatStrike({ fault, target }: ChosenFault): string {
  return `${fault.name}@${target}`;
}

export function formatCase({ topology, strikes }: Case): string {
  return `${topology.name}: ${strikes.map(formatStrike).join(", ")}`;
}
