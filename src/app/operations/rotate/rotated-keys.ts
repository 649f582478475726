// Derives from the files on the nodes the state that the API and the running processes must follow.
import type { KeyPolicy } from "../../../core/checks/key-rotation/pod-credentials.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { RotationRecord, StageOptions } from "../../../core/model/plan/key-rotation.ts";
import { doNodesDisagree } from "../../../core/plan/rotation/agreement.ts";
import { awaitsClients, listExpiredLeaves } from "../../../core/plan/rotation/outage.ts";
import { findPrivateKey, readKeyStates, listOldLeaves } from "../../../core/plan/rotation/progress.ts";
import { unreadApiName } from "../../../core/plan/rotation/sequence.ts";
import type { RotatedKeys } from "../../../engine/ports/key-objects.ts";
import { awaitListeners } from "../../snapshot/probes/key-listeners.ts";
import { withStores } from "../../target/engine-ports.ts";
import { storeOfNodes } from "../../target/node-ports.ts";
import type { Target } from "../../target/target.ts";
import { findApi } from "./api.ts";
import { isOutage } from "./plan-stage.ts";
import type { RotateOptions } from "./request.ts";
import { refuseOtherRotation, type RotationSnapshot, withRotationSnapshot } from "./snapshot.ts";

export function readKeyPolicy(
  { facts, files, nodes }: RotationSnapshot,
  record: RotationRecord,
  {
    finishes = false,
    restartsWorkloads = false,
    namedWorkloads = [],
    ignored = [],
    approvedLeaves,
  }: Partial<StageOptions>,
): KeyPolicy {
  return {
    record,
    states: readKeyStates(facts, files, record),
    areServersReplaced: !listOldLeaves(facts, record).some(({ isRenewable }) => isRenewable),
    finishes,
    restartsWorkloads,
    namedWorkloads,
    approvedLeaves,
    // `resume` inherits `--ignore node/NAME`, but the pods of a node that has returned must be restarted like all others.
    ignored: ignored.filter((item) => !nodes.some(({ name }) => item === `node/${name}`)),
  };
}

/** Nothing can follow the files during an outage, and the files of disagreeing nodes look like a rollback. */
export function canFollowFiles(snapshot: RotationSnapshot, record: RotationRecord): boolean {
  return !isOutage(snapshot, record) && !doNodesDisagree(snapshot.facts, snapshot.files, record);
}

/** Implements `RunOptions.readKeys`. */
export function readRotatedKeys(
  target: Target,
  record: RotationRecord,
  options: RotateOptions,
): Promise<RotatedKeys | null> {
  const derive = async (snapshot: RotationSnapshot): Promise<RotatedKeys | null> => {
    refuseOtherRotation(snapshot, record);
    if (!canFollowFiles(snapshot, record)) return null;
    const { facts, files, nodes } = snapshot;
    const policy = readKeyPolicy(snapshot, record, options);
    const privateKeys = new Map(
      record.keys.map((key) => [
        key.name,
        { old: findPrivateKey(facts, files, key, "old"), new: findPrivateKey(facts, files, key, "new") },
      ]),
    );
    const privateKey: RotatedKeys["privateKey"] = (name, which) => privateKeys.get(name)?.[which] ?? null;
    const isSkipped = policy.ignored.includes(unreadApiName) && !(await canConnect(snapshot));
    return {
      policy,
      privateKey,
      usesApi: !isSkipped && !awaitsClients(record, listExpiredLeaves(facts, record)),
      testListeners: () =>
        withStores(nodes, async (stores) => {
          const probes = await awaitListeners({
            nodes,
            facts,
            store: storeOfNodes(stores),
            states: policy.states,
            privateKey: ({ name }, which) => privateKey(name, which),
            signal: options.run.signal,
          });
          options.onEvent({ type: "gate-passed", probes });
        }),
    };
  };
  // No plan follows, so etcd and the clocks are not queried.
  return withRotationSnapshot(target, derive, { processes: "probed" });
}

async function canConnect(snapshot: RotationSnapshot): Promise<boolean> {
  try {
    const api = await findApi(snapshot)?.();
    api?.close();
    return api !== undefined;
  } catch (error) {
    if (isAppError(error)) return false;
    throw error;
  }
}
