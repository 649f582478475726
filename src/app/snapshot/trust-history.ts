// Reads from the stored runs which CAs a cluster has had, and when its API objects were updated.
import type { TrustHistory } from "../../core/checks/verify/pod-trust.ts";
import { formatObjectName, isSameObject } from "../../core/model/cluster/api-object.ts";
import { distinctBy } from "../../core/model/distinct.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import type { RunView } from "../../engine/journal/derive-run.ts";
import { stateSubdirectory } from "../../engine/journal/runs.ts";
import { stageOutcomes } from "../../engine/stages/outcomes.ts";
import { readRunPlan } from "../target/run-copies.ts";
import { remembered } from "./run-records.ts";
import type { Snapshot } from "./snapshot.ts";
import { listRunViews } from "./stored-runs.ts";

/** Skips unreadable runs, which `check` reports. */
export async function readTrustHistory({ target, state, nodes }: Snapshot): Promise<TrustHistory> {
  const directory = clusterStateSubdirectory(target.cluster?.name ?? "");
  const copies = (target.kind === "cluster" ? nodes : []).map(({ name, place, runs }) => ({
    node: name,
    state: runs ? stateSubdirectory(runs.state, directory) : remembered(place.state(directory)),
  }));
  const places = [{ node: null, state }, ...copies];
  const views = await orError(listRunViews(places));
  if (isAppError(views)) return { rotations: [], updates: [] };
  // Every rotation has a stage that issues no certificate, so the plans of renewals need not be read.
  const plans = await Promise.all(
    views.filter(({ issued }) => issued.size === 0).map(({ run }) => orError(readRunPlan(places, run))),
  );
  const records = plans.flatMap((plan) => (isAppError(plan) ? [] : (plan.rotation?.record ?? [])));
  return {
    rotations: distinctBy(records, ({ id }) => id),
    updates: views.filter((view) => view.state === "succeeded").flatMap(listUpdates),
  };
}

function listUpdates(view: RunView): TrustHistory["updates"] {
  // The API truncates the start time of a container to seconds.
  const at = Math.floor(view.startedAt / 1000) * 1000;
  return stageOutcomes(view).flatMap(({ survey, updated }) =>
    survey.copies
      .filter(({ object }) => updated.some((one) => isSameObject(one, object)))
      .map(({ object, notAfter }) => ({ object: formatObjectName(object), at, notAfter })),
  );
}
