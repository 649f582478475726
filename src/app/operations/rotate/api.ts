// The part of a key rotation that works on the Kubernetes API. It is derived from the files on the nodes, and can be repeated.
import type { Dependant, KeyState, RotationRecord } from "../../../core/model/key-rotation.ts";
import type { LiveFacts } from "../../../core/model/live.ts";
import type { Reason } from "../../../core/model/reason.ts";
import { findServers } from "../../../core/plan/copies/stages.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { listNewKeyDependants, type Withdrawal } from "../../../core/policy/key-rotation/api-workloads.ts";
import type { Store } from "../../../engine/ports/store.ts";
import { connectToPlace } from "../../session/cluster-apis.ts";
import { systemTimer } from "../../session/live.ts";
import type { Session } from "../../session/session.ts";
import { alignObjectsAndPods, type ApiSurvey, createEmptySurvey, surveyObjectsAndPods } from "./api-align.ts";
import type { ApiContext } from "./api-context.ts";
import { surveyPods } from "./api-restarts.ts";
import type { RotateOptions } from "./request.ts";

export interface ApiTask {
  readonly session: Session;
  readonly facts: Facts;
  readonly live: readonly LiveFacts[];
  readonly store: Pick<Store, "read">;
  readonly record: RotationRecord;
  readonly states: readonly KeyState[];
  readonly options: Pick<
    RotateOptions,
    "restartsWorkloads" | "namedWorkloads" | "ignored" | "onEvent" | "run"
  >;
}

/** Long enough for a leader election, and for an API server to reload its CA files. */
const timeoutMs = 180_000;

/** Returns null if no node has a kubeconfig of an administrator. */
function createContext({ session, facts, live, store, record, states, options }: ApiTask): ApiContext | null {
  const servers = findServers({ facts, live, replaced: new Set() });
  if (servers.length === 0) return null;
  const { restartsWorkloads, namedWorkloads, ignored, onEvent } = options;
  const { signal } = options.run;
  const place = { id: "cluster", servers } as const;
  return {
    id: record.id,
    policy: { states, revokesNow: record.revokesNow === true, restartsWorkloads, namedWorkloads, ignored },
    connect: () => connectToPlace(session, store, { place, path: "/readyz", ...(signal && { signal }) }),
    timer: systemTimer,
    timeoutMs,
    signal,
    onEvent,
  };
}

/**
 * Makes the objects in the API and the selected workloads agree with `task.states`. Does nothing without an admin kubeconfig.
 * @throws AppError `rotation-refused` if an object or a workload does not reach that state in time
 */
export async function alignApi(task: ApiTask): Promise<void> {
  const context = createContext(task);
  if (context !== null) await alignObjectsAndPods(context);
}

/** Lists what depends on the old keys in the API, without changing it. An API that cannot be read is reported as a blind spot. */
export async function surveyApi(task: ApiTask): Promise<ApiSurvey> {
  const context = createContext(task);
  if (context !== null) return surveyObjectsAndPods(context);
  const survey = createEmptySurvey(task.states);
  const reason: Reason = "no node has a usable admin kubeconfig";
  return {
    ...survey,
    blindSpots: [...survey.blindSpots, { code: "not-read", what: "Kubernetes API", reason }],
  };
}

/** Lists what a rollback would break in the API. @throws AppError `rotation-refused` if the pods cannot be read in time */
export async function listNewKeyWorkloads(
  task: ApiTask,
  withdrawal: Withdrawal,
): Promise<readonly Dependant[]> {
  const context = task.record.keys.some(({ name }) => name === withdrawal.key) ? createContext(task) : null;
  return context === null ? [] : listNewKeyDependants(await surveyPods(context), context.policy, withdrawal);
}
