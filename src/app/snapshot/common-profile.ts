// Extends the profile of a control plane that systemd runs to the nodes that have none of its identifying files.
import type { Facts } from "../../core/checks/facts.ts";
import { distinct } from "../../core/model/distinct.ts";

/**
 * Returns the ID of the profile with which a generic node has to be read again, or null if it keeps its own.
 */
export function findCommonProfile(node: Facts, cluster: readonly Facts[]): string | null {
  const ofUnits = cluster.filter(({ profile }) => profile?.processes === "units");
  const specific = ofUnits.filter((one) => !isGeneric(one));
  const [id, ...others] = distinct((specific.length > 0 ? specific : ofUnits).map(getProfileId));
  return id === undefined || others.length > 0 || id === getProfileId(node) ? null : id;
}

function getProfileId({ inventory }: Facts): string {
  return inventory.profile.id;
}

/**
 * Checks for a worker or an etcd host that has nothing but units, which look the same with every installer. A host with only an
 * etcd unit is detected as the external etcd of kubeadm.
 */
export function isGeneric(facts: Facts): boolean {
  const processes = facts.inventory.nodes.flatMap((node) => node.processes ?? []);
  const isEtcdHost =
    processes.length > 0 &&
    processes.every(({ component, runBy }) => component === "etcd" && runBy !== "static-pod");
  return getProfileId(facts) === "units" || (getProfileId(facts) === "kubeadm" && isEtcdHost);
}
