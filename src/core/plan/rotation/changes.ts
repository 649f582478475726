// The file changes and restarts of one stage of a key rotation.
import type { ObjectFacts } from "../../checks/facts.ts";
import type { NodeName } from "../../model/address.ts";
import type { SlotId } from "../../model/pki/inventory.ts";

/** The complete new content of one file. If the file does not exist yet, `object` describes it as absent. */
export interface SuppliedWrite {
  readonly object: ObjectFacts;
  readonly bytes: Uint8Array;
  /** True if the content includes a private key. */
  readonly isKey: boolean;
}

export interface StageChanges {
  /** The files of one node are replaced in this order, with no other step in between. */
  readonly writes: readonly SuppliedWrite[];
  /** Files to delete after all restarts have been verified. */
  readonly removals: readonly ObjectFacts[];
  /** Processes to restart. A consumer that the node lacks is ignored. */
  readonly restarts: readonly { readonly node: NodeName; readonly consumer: string }[];
  /** Pods that only a live scan finds, such as flannel on TOS, are restarted if they read one of these certificates. */
  readonly readers?: readonly SlotId[];
}
