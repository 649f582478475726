// Handles static pod manifests that were moved away: the plan restores them, or is refused before anything is written. Pure.
import type { Facts, ObjectFacts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { absentObject, type PlannedWrite } from "../common/planned-write.ts";

/**
 * Returns the writes and notices that restore static pod manifests that were moved out of the manifest directory. A static pod
 * without a manifest may keep running while its kubelet cannot reach an API server, and is stopped as soon as the kubelet
 * reconnects (kubernetes/kubernetes#88402). If the manifest were not restored, etcd could stop right after a verified renewal.
 */
export function planManifestRestores({ movedManifests = [] }: Pick<Facts, "movedManifests">): {
  readonly written: readonly PlannedWrite[];
  readonly read: readonly ObjectFacts[];
  readonly notices: readonly Notice[];
} {
  return {
    written: movedManifests.map(({ manifest, found }) => ({
      address: formatAddress(manifest),
      facts: absentObject(manifest, found.permissions?.mode ?? 0o600, found),
      content: { form: "copy", from: formatAddress(found.address) },
      isKey: false,
      isKept: true,
    })),
    read: movedManifests.map(({ found }) => found),
    notices: movedManifests.map(({ manifest: { node, path }, found }) => ({
      code: "manifest-returned",
      node,
      path,
      from: found.address.path,
    })),
  };
}

/**
 * Refuses the plan if the manifest of etcd or the API server is missing and the node's API server is unhealthy, because the API server
 * would not recover after the renewal. The plan is not refused if the API server is healthy, because that shows that etcd
 * is running even without a manifest.
 */
export function manifestRefusals({ inventory }: Facts, live: readonly LiveFacts[]): readonly Refusal[] {
  return live.flatMap(({ inventory: { node }, processes }) => {
    const { state, healthFailure } = processes.get("kube-apiserver") ?? {
      state: "absent",
      healthFailure: null,
    };
    if (state === "running" && healthFailure === null) return [];
    const { missingManifests = [] } = inventory.nodes.find((one) => one.node === node) ?? {};
    return missingManifests.flatMap(({ component, manifest, found }): readonly Refusal[] =>
      found === null && ["etcd", "kube-apiserver"].includes(component)
        ? [{ code: "manifest-missing", nodes: [node], path: manifest, component }]
        : [],
    );
  });
}
