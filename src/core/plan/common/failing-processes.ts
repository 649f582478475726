// Determines which processes of a node fail because of expired certificates. Pure.
import { sortByRestartOrder, findConsumerKind } from "../../checks/nodes/consumers.ts";
import type { Profile } from "../../profile/profile.ts";
import { nonVitalSlotNames } from "./still-expired.ts";

export interface NodeExpiryState {
  /** The profile's names of the expired certificates and CAs. */
  readonly ended: ReadonlySet<string>;
  /** The processes known to exist on the node, in addition to those that load an expired certificate. */
  readonly known: readonly string[];
  /** The certificate names that the pods of each workload load, by process. Empty for an ordinary node. */
  readonly inPods: ReadonlyMap<string, readonly string[]>;
  /** True if the kubelet has a valid rotated client certificate, in which case it ignores the one in its kubeconfig. */
  readonly hasRotatedClient: boolean;
  /** True if too many other etcd members are down for this one to serve requests. */
  readonly lacksQuorum: boolean;
}

/**
 * Returns the processes that fail because of the expired certificates, in start order. Includes processes that fail indirectly,
 * such as an API server whose etcd is down or a scheduler whose API server is down.
 */
export function findFailingProcesses(
  {
    consumers,
    declared = [],
    certificates,
    kubeconfigs,
  }: Pick<Profile, "consumers" | "declared" | "certificates" | "kubeconfigs">,
  { ended, known, inPods, hasRotatedClient, lacksQuorum }: NodeExpiryState,
): readonly string[] {
  const kubelets = kubeconfigs.find(({ role }) => role === "kubelet")?.authority ?? "";
  const authorities = new Map([
    ...[...certificates, ...kubeconfigs].map(({ name, authority }) => [name, authority] as const),
    ["kubelet-client", kubelets] as const,
  ]);
  // A certificate counts as expired if its CA has expired.
  const hasExpired = (name: string): boolean => ended.has(name) || ended.has(authorities.get(name) ?? "");
  const causesFailure = (name: string): boolean => hasExpired(name) && !nonVitalSlotNames.includes(name);
  const loaded = new Map([
    ...[...consumers, ...declared].map(({ name, reads }) => [name, reads] as const),
    ...inPods,
  ]);
  const own = [...loaded].flatMap(([name, reads]) => (reads.some(causesFailure) ? [name] : []));
  // Other pods that mount control-plane certificates are assumed to be clients of the API server.
  const needOf = (name: string): string =>
    declared.find((one) => one.name === name)?.needs ??
    findConsumerKind(name)?.needs ??
    (findConsumerKind(name) === undefined && inPods.has(name) ? "kube-apiserver" : "");
  const isKubeletDown =
    causesFailure("kubelet-client") ||
    (!hasRotatedClient && kubeconfigs.some(({ name, role }) => role === "kubelet" && causesFailure(name)));
  const isEtcdDown = lacksQuorum && known.includes("etcd");
  const dead = new Set([...own, ...(isKubeletDown ? ["kubelet"] : []), ...(isEtcdDown ? ["etcd"] : [])]);
  for (const name of sortByRestartOrder(known, declared)) if (dead.has(needOf(name))) dead.add(name);
  return sortByRestartOrder([...dead], declared);
}
