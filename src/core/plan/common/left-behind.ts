// Reports where an old certificate stays in use after a run: other hard links to its file, programs that were not found, and failed
// units. Pure.
import { listPluginCopiesLeft } from "../../checks/certificates/ca-copies.ts";
import { isKubeletServer } from "../../checks/certificates/kubelet-serving.ts";
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import type { RestartDecision } from "../../model/cluster/live.ts";
import { isDefaultKubeconfig, findKubeconfigFile } from "../../model/pki/kubeconfig-file.ts";
import { findStoreOfAnchor } from "../../model/pki/trust-stores.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { PlannedWrite } from "./planned-write.ts";
import type { PlannedNodeState } from "./still-expired.ts";

/**
 * Returns notices about hard links to files that the plan replaces. A file is replaced by a rename, so its other hard links keep
 * the old content or become separate files.
 */
export function hardLinkNotices(written: readonly PlannedWrite[]): readonly Notice[] {
  const inodes = new Map<string, { readonly first: PlannedWrite["facts"]; readonly paths: Set<string> }>();
  for (const { facts } of written) {
    if (facts.hardLinks === undefined) continue;
    // The hash distinguishes equal inode numbers on different file systems.
    const key = `${facts.address.node} ${facts.hardLinks.inode} ${facts.sha256}`;
    const inode = inodes.get(key) ?? { first: facts, paths: new Set() };
    inode.paths.add(facts.link ?? facts.address.path);
    inodes.set(key, inode);
  }
  return [...inodes.values()].flatMap(({ first: { address, link, hardLinks }, paths }): readonly Notice[] => {
    const others = (hardLinks?.count ?? 0) - paths.size;
    const split: readonly Notice[] =
      paths.size > 1 ? [{ code: "hard-links-split", node: address.node, paths: [...paths].toSorted() }] : [];
    if (hardLinks === undefined || others <= 0) return split;
    const { inode } = hardLinks;
    return [
      ...split,
      {
        code: "hard-links-left",
        node: address.node,
        path: link ?? address.path,
        others,
        inode,
        searchFrom: "/",
      },
    ];
  });
}

/** Returns notices about containers that read a changed certificate and that the plan does not restart. */
export function podRestartNotices(
  facts: Facts,
  changed: readonly SlotFacts[],
  restarts: readonly RestartDecision[],
): readonly Notice[] {
  return facts.inventory.nodes
    .flatMap(({ consumers }) => consumers)
    .filter(
      ({ container, slots }) =>
        container === undefined && changed.some(({ slot }) => slots.includes(slot.id)),
    )
    .filter(
      ({ node, name }) =>
        !restarts.some(
          (one) => one.action === "bounce" && one.consumer === name && (one.node ?? node) === node,
        ),
    )
    .flatMap(({ node, apiPod }) => (apiPod ? { code: "pod-restart-needed", node, ...apiPod } : []));
}

/**
 * Returns notices about changed certificates that no known process reads. Covers certificates of workers, certificates of network
 * plugins, and certificates in explicitly specified files.
 */
export function unknownReaderNotices(facts: Facts, changed: readonly SlotFacts[]): readonly Notice[] {
  const { nodes } = facts.inventory;
  const read = new Set(nodes.flatMap(({ consumers }) => consumers.flatMap(({ slots }) => slots)));
  const workers = new Set(nodes.flatMap(({ node, isWorker }) => (isWorker ? [node] : [])));
  const originals = new Set(changed.flatMap(({ slot }) => slot.copyOf));
  // Unless the profile describes workers, its certificate was copied from the control plane for an unknown program.
  const describesWorkers = facts.profile?.processes === "units";
  const slots = changed
    .map(({ slot }) => slot)
    // kubectl reads this file for every command.
    .filter((slot) => !isDefaultKubeconfig(findKubeconfigFile(slot)?.path ?? ""))
    .filter(
      ({ id, holder, isAdopted }) =>
        (holder.form === "pem" || isAdopted) && !read.has(id) && !originals.has(id),
    )
    .filter(
      (slot) =>
        (slot.isAdopted === true && slot.optional && slot.origin.kind === "kubeconfig") ||
        (slot.origin.kind === "scan" && !hasKnownReaders(slot)) ||
        (workers.has(slot.node) &&
          !describesWorkers &&
          slot.origin.kind === "default" &&
          slot.management === "renew" &&
          !isKubeletServer(slot)),
    )
    .map(({ id }) => id);
  return slots.length === 0 ? [] : [{ code: "readers-unknown", slots }];
}

/** Returns a notice about the updated copies of a CA that only the search has found. No program reads a trust store's anchors. */
export function foundCopyNotices(
  { foundFiles = [] }: Facts,
  written: readonly PlannedWrite[],
): readonly Notice[] {
  const objects = new Set(written.map(({ facts }) => facts));
  const slots = foundFiles
    .filter((file) => file.state === "present" && objects.has(file.object))
    .flatMap(({ address: { node, path } }) => (findStoreOfAnchor(path) ? [] : `${node}${path}`));
  return slots.length === 0 ? [] : [{ code: "readers-unknown", slots }];
}

export function pluginCopyNotices(facts: Facts): readonly Notice[] {
  const slots = listPluginCopiesLeft(facts).map(({ address: { node, path } }) => `${node}${path}`);
  return slots.length === 0 ? [] : [{ code: "plugin-copies-left", slots }];
}

/** Checks whether a certificate is stored in an API object, whose readers are known: the workloads that mount it. */
function hasKnownReaders({ holder }: SlotFacts["slot"]): boolean {
  return holder.form === "pem" && holder.certificate.kind === "object";
}

/**
 * Returns notices about failed systemd units that read a certificate that the plan renews, if the profile does not list the unit.
 */
export function failedUnitNotices({ live, changed }: PlannedNodeState): readonly Notice[] {
  return live.inventory.processes
    .filter(({ isOther, reads }) => isOther === true && reads.some((slot) => changed.has(slot)))
    .filter(({ consumer }) => live.processes.get(consumer)?.hasFailed === true)
    .map(({ node, consumer, unit = consumer }) => ({ code: "unit-failed", node, unit }));
}
