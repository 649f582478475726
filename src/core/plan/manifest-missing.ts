// Handles static pod manifests that were moved away: the plan restores them, or is refused before anything is written. Pure.
import { formatAddress } from "../model/address.ts";
import type { LiveFacts } from "../model/live.ts";
import type { Notice } from "../model/notice.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Facts, ObjectFacts } from "../policy/facts.ts";
import { absentObject, type PlannedWrite } from "./planned-write.ts";

/**
 * Returns the writes and notices that restore moved manifests. A pod without a manifest may run for hours while its kubelet
 * cannot reach an API server, and is stopped once it can (kubernetes/kubernetes#88402). Without this, etcd could disappear right
 * after a verified renewal.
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
 * Refuses the plan if a manifest cannot be found and the node's API server is unhealthy, because it would not recover. A healthy
 * API server shows that etcd is running, however it was started.
 */
export function manifestRefusals({ inventory }: Facts, live: readonly LiveFacts[]): readonly Refusal[] {
  return live.flatMap(({ inventory: { node }, processes }) => {
    const { state, ailment } = processes.get("kube-apiserver") ?? { state: "absent", ailment: null };
    if (state === "running" && ailment === null) return [];
    const { missingManifests = [] } = inventory.nodes.find((one) => one.node === node) ?? {};
    return missingManifests.flatMap(({ component, manifest, found }): readonly Refusal[] =>
      found === null ? [{ code: "manifest-missing", nodes: [node], path: manifest, component }] : [],
    );
  });
}
