// Reads from the stored runs which CAs a cluster has had, and when its API objects were updated.
import { formatObjectName, isSameObject } from "../../core/model/api-object.ts";
import { distinctBy } from "../../core/model/distinct.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { TrustHistory } from "../../core/policy/verify/pod-trust.ts";
import type { RunView } from "../../engine/journal/derive-run.ts";
import { stageOutcomes } from "../../engine/stages/outcomes.ts";
import { listRunViews } from "./stored-runs.ts";
import { readRunPlan, runPlaces } from "../target/run-copies.ts";
import type { Session } from "../target/target.ts";
import { orError } from "./run-records.ts";

/** Skips unreadable runs, which `check` reports. */
export async function readTrustHistory(session: Session): Promise<TrustHistory> {
  const views = await orError(listRunViews(session));
  if (isAppError(views)) return { rotations: [], updates: [] };
  // Every rotation has a stage that issues no certificate, so the plans of renewals need not be read.
  const plans = await Promise.all(
    views
      .filter(({ issued }) => issued.size === 0)
      .map(({ run }) => orError(readRunPlan(runPlaces(session), run))),
  );
  const records = plans.flatMap((plan) => (isAppError(plan) ? [] : (plan.rotation?.record ?? [])));
  return {
    rotations: distinctBy(records, ({ id }) => id),
    updates: views.filter(({ state }) => state === "succeeded").flatMap(listUpdates),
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
