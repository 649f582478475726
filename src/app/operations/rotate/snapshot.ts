// Reads the state of the nodes from which each step of a rotation is derived.
import { formatAddress } from "../../../core/model/address.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { RotationRefusal, RotationRecord } from "../../../core/model/key-rotation.ts";
import { defaultValiditySeconds, type RenewRequest } from "../../../core/model/plan.ts";
import { listRotationFiles, type RotationFiles } from "../../../core/plan/rotation/files.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import type { Store } from "../../../engine/ports/store.ts";
import { type PlanInputs, readPlanInputs } from "../renew/plan.ts";
import { toObjectFacts } from "../../snapshot/node-view.ts";
import { storeOfNodes } from "../../target/node-ports.ts";
import { withStores, systemPorts } from "../../target/engine-ports.ts";
import type { Session } from "../../target/target.ts";

export interface Snapshot extends PlanInputs {
  readonly session: Session;
  readonly files: RotationFiles;
  readonly store: Pick<Store, "read">;
}

/** The renewal options of every stage. Leaves get new keys, because their old ones may have leaked. */
export const stageRequest: RenewRequest = {
  names: [],
  all: false,
  withinSeconds: 0,
  validitySeconds: defaultValiditySeconds,
  validityIsExplicit: false,
  keepKey: false,
  keyAlgorithm: null,
  addSans: [],
  allowLinksTo: [],
  copies: "none",
};

/** Reads the nodes and runs `action`. The content of the files is zeroed afterwards, because it includes private keys. */
export async function withSnapshot<T>(
  session: Session,
  action: (snapshot: Snapshot) => Promise<T>,
): Promise<T> {
  const inputs = await readPlanInputs(session, { request: stageRequest, at: systemPorts().clock.now() });
  return withStores(inputs.places.read, async (stores) => {
    const store = storeOfNodes(stores);
    const files = await readRotationFiles(inputs.facts, store);
    try {
      return await action({ ...inputs, session, files, store });
    } finally {
      for (const { bytes } of files.values()) bytes.fill(0);
    }
  });
}

async function readRotationFiles(facts: Facts, store: Snapshot["store"]): Promise<RotationFiles> {
  const entries = await Promise.all(
    listRotationFiles(facts).map(async (address) => {
      const found = await store.read(address);
      if (found.state !== "present") return [];
      return [
        [formatAddress(address), { object: toObjectFacts(found, address), bytes: found.bytes }] as const,
      ];
    }),
  );
  return new Map(entries.flat());
}

export function refuse(refusal: RotationRefusal): AppError<"rotation-refused"> {
  return new AppError("rotation-refused", refusal);
}

/** No lock is held between two runs, so another operator may have started a rotation since this one was approved. */
export function refuseOtherRotation({ facts, files }: Snapshot, { id }: Pick<RotationRecord, "id">): void {
  const open = findRotationRecord(facts, files);
  if (open !== null && open.id !== id)
    throw refuse({ why: "already-open", keys: open.keys.map(({ name }) => name) });
}
