// Rereads the objects that a plan relies on, and compares them with their state at planning time.
import type { PlanDifference } from "../../core/model/faults.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Guard } from "../../core/model/plan/plan.ts";
import { guardedValues } from "../../core/model/run/file-record.ts";
import type { Observation, Store } from "../ports/store.ts";

export interface GuardReport {
  /** The objects that were read, keyed by `formatAddress`. */
  readonly found: ReadonlyMap<string, Observation>;
  readonly differences: readonly PlanDifference[];
}

/**
 * Rereads the files and other objects that a plan depends on, and compares each with the state that the plan recorded for it.
 * @throws AppError the store's read errors
 */
export async function readGuards(
  store: Store,
  guards: readonly Guard[],
  signal?: AbortSignal,
): Promise<GuardReport> {
  const observations = await Promise.all(
    guards.map(({ address, use }) => {
      // The backup of a written object includes its labels.
      const options = { labels: use === "written", ...(signal === undefined ? {} : { signal }) };
      return store.read(parseAddress(address), options);
    }),
  );
  const pairs = guards.flatMap((guard, index) => {
    const observation = observations[index];
    return observation === undefined ? [] : [{ guard, observation }];
  });
  return {
    found: new Map(pairs.map(({ guard, observation }) => [guard.address, observation])),
    differences: pairs.flatMap(({ guard, observation }) => compareGuard(guard, observation)),
  };
}

/** Returns every difference from the guard, with the planned and the current value. */
function compareGuard(guard: Guard, observation: Observation): readonly PlanDifference[] {
  const { address } = guard;
  if (guard.presence !== observation.state) {
    return [{ address, what: "presence", planned: guard.presence, found: observation.state }];
  }
  if (observation.state === "absent") return [];
  const compared = [
    { address, what: "bytes", planned: guard.sha256, found: observation.sha256 },
    ...guardedValues(guard, observation.attributes).map((each) => ({ address, ...each })),
    { address, what: "link", planned: guard.link ?? "none", found: observation.link ?? "none" },
  ] as const satisfies readonly PlanDifference[];
  return compared.filter(({ planned, found }) => planned !== found);
}
