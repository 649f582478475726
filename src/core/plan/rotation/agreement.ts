// Detects nodes that have missed stages of a key rotation. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { RotationRecord } from "../../model/plan/key-rotation.ts";
import type { RotationFiles } from "./files.ts";
import { listKeyPlaces, listTrustHolders } from "./holders.ts";

/** What the files of one node say about one key. */
export interface NodeKeyState {
  readonly isWorker: boolean;
  readonly trustsOld: boolean;
  readonly trustsNew: boolean;
  /** Null if the node stores no private key. */
  readonly signs: "old" | "new" | null;
}

/** Checks whether some nodes have completed a stage that others have not. */
export function hasLaggingNode(nodes: readonly NodeKeyState[]): boolean {
  const signers = new Set(nodes.flatMap(({ signs }) => signs ?? []));
  const isRevoked = nodes.some(({ isWorker, trustsOld }) => !isWorker && !trustsOld);
  return (
    signers.size > 1 ||
    new Set(nodes.map(({ trustsNew }) => trustsNew)).size > 1 ||
    (isRevoked && nodes.some(({ trustsOld }) => trustsOld))
  );
}

/** While the nodes disagree, the combined state of their files looks like a rollback, so the API must not follow it. */
export function doNodesDisagree(facts: Facts, files: RotationFiles, record: RotationRecord): boolean {
  return record.keys.some((key) => {
    const holders = listTrustHolders(facts, files, key);
    const places = listKeyPlaces(facts, files, key);
    return hasLaggingNode(
      facts.inventory.nodes.flatMap(({ node, isWorker }): readonly NodeKeyState[] => {
        const own = holders.filter(({ object }) => object.address.node === node);
        const state = {
          isWorker: isWorker === true,
          trustsOld: own.some(({ trustsOld }) => trustsOld),
          trustsNew: own.every(({ trustsNew }) => trustsNew),
          signs: places.find(({ object }) => object.address.node === node)?.holds ?? null,
        };
        return own.length === 0 ? [] : [state];
      }),
    );
  });
}
