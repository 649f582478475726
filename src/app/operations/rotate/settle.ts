// Makes the API agree with the files on the nodes, and tests the running processes.
import type { RotationRecord } from "../../../core/model/key-rotation.ts";
import { awaitsClients, listExpiredLeaves } from "../../../core/plan/rotation/outage.ts";
import { findPrivateKey, readKeyStates } from "../../../core/plan/rotation/progress.ts";
import { alignApi, type ApiTask } from "./api.ts";
import { awaitListeners } from "./gate.ts";
import type { Snapshot } from "./snapshot.ts";

export function toApiTask(
  { session, facts, files, places, store }: Snapshot,
  record: RotationRecord,
  options: ApiTask["options"],
): ApiTask {
  const live = places.read.flatMap((place) => place.live?.facts ?? []);
  // `resume` inherits `--ignore node/NAME`, but the pods of a node that has returned must be restarted like all others.
  const ignored = options.ignored.filter((item) => !places.read.some(({ name }) => item === `node/${name}`));
  const states = readKeyStates(facts, files, record);
  return { session, facts, live, store, record, states, options: { ...options, ignored } };
}

/** @throws AppError `rotation-refused` if an object, a workload or a process does not follow the files in time */
export async function settle(
  snapshot: Snapshot,
  record: RotationRecord,
  options: ApiTask["options"],
): Promise<void> {
  const { facts, files, places, store } = snapshot;
  const { signal } = options.run;
  const task = toApiTask(snapshot, record, options);
  // The API comes first, because schedulers and controller-managers also trust the CAs that it publishes.
  if (!awaitsClients(record, listExpiredLeaves(facts, record))) await alignApi(task);
  const probes = await awaitListeners({
    places,
    facts,
    store,
    states: task.states,
    privateKey: (key, which) => findPrivateKey(facts, files, key, which),
    ...(signal && { signal }),
  });
  options.onEvent({ type: "gate-passed", probes });
}
