// Reads the state of the nodes from which each step of a rotation is derived.
import type { Facts } from "../../../core/checks/facts.ts";
import { formatAddress } from "../../../core/model/address.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { RotationRefusal, RotationRecord } from "../../../core/model/plan/key-rotation.ts";
import { listRotationFiles, type RotationFiles } from "../../../core/plan/rotation/files.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import { toObjectFacts } from "../../snapshot/node-view.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { SnapshotWithFacts, LiveNeeds } from "../../snapshot/snapshot.ts";
import { systemPorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";
import { planFileNeeds, withPlanFacts } from "../renew/plan.ts";

export interface RotationSnapshot extends SnapshotWithFacts {
  readonly files: RotationFiles;
}

/**
 * Reads the nodes and runs `action`. The content of the files is zeroed afterwards, because it includes private keys.
 * @param live what to read in addition to the files; by default, everything that the plan of a stage needs
 */
export function withRotationSnapshot<T>(
  target: Target,
  action: (snapshot: RotationSnapshot) => Promise<T>,
  live: LiveNeeds = {
    processes: "probed",
    members: target.kind === "cluster",
    outsideMembers: true,
    endpoints: true,
    clocks: true,
    validity: true,
  },
): Promise<T> {
  return withSnapshot(
    target,
    { ...planFileNeeds, issuedUsers: true, at: systemPorts().clock.now(), live },
    async (read) => {
      const snapshot = withPlanFacts(read);
      const files = await readRotationFiles(snapshot.facts, snapshot.store);
      try {
        return await action({ ...snapshot, files });
      } finally {
        for (const { bytes } of files.values()) bytes.fill(0);
      }
    },
  );
}

async function readRotationFiles(facts: Facts, store: RotationSnapshot["store"]): Promise<RotationFiles> {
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
export function refuseOtherRotation(
  { facts, files }: RotationSnapshot,
  { id }: Pick<RotationRecord, "id">,
): void {
  const open = findRotationRecord(facts, files);
  if (open !== null && open.id !== id)
    throw refuse({ why: "already-open", keys: open.keys.map(({ name }) => name) });
}
