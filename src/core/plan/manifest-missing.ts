// Manifests that somebody has moved away: put back by the plan, or refused before anything is written on a node that runs. Pure.
import { formatAddress } from "../model/address.ts";
import type { LiveFacts } from "../model/live.ts";
import type { Notice } from "../model/notice.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Facts, ObjectFacts } from "../policy/facts.ts";
import { absentObject, type Written } from "./written.ts";

/**
 * A pod whose manifest is gone may run on for hours, as long as its kubelet has not heard from an API server, and ends when that is back
 * (kubernetes/kubernetes#88402): everything would be renewed and proved, and then etcd would be gone.
 */
export function returnedManifests({ movedManifests = [] }: Pick<Facts, "movedManifests">): {
  readonly written: readonly Written[];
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
 * What lies nowhere cannot be put back, and an API server that does not answer will not come back without it. One that answers has its etcd,
 * in whatever way that is started.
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
