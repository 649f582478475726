// Surveys what in the Kubernetes API depends on the keys of a rotation. Changes nothing.
import {
  listNewKeyDependants,
  listPodDependants,
  previewRestarts,
  type RestartPreview,
  type Withdrawal,
} from "../../../core/checks/key-rotation/api-workloads.ts";
import type { KeyPolicy, PodSurvey } from "../../../core/checks/key-rotation/pod-credentials.ts";
import { listTokenDependants } from "../../../core/checks/key-rotation/token-secrets.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { BlindSpot, Dependant } from "../../../core/model/plan/key-rotation.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import { findServers } from "../../../core/plan/copies/stages.ts";
import type { ClusterApi } from "../../../engine/ports/cluster-api.ts";
import { readCopies, readPodSurvey, readPods } from "../../../engine/steps/rotation/read-api.ts";
import { openClusterApis } from "../../target/cluster-apis.ts";
import { refuse, type RotationSnapshot } from "./snapshot.ts";

export interface ApiSurvey extends RestartPreview {
  /** Includes the ignored ones. */
  readonly dependants: readonly Dependant[];
  readonly blindSpots: readonly BlindSpot[];
  /** The names of the Node objects. */
  readonly nodes: readonly string[];
}

/** Returns a function that connects to the API, or null if no node has a kubeconfig of an administrator. */
export function findApi({
  target,
  facts,
  live,
  store,
}: RotationSnapshot): (() => Promise<ClusterApi>) | null {
  const servers = findServers({ facts, live, replaced: new Set() });
  if (servers.length === 0) return null;
  return () => openClusterApis(target, store).connect({ id: "cluster", servers }, "/readyz", undefined);
}

const outsideUsers = {
  ca: "outside-kubeconfigs",
  sa: "outside-tokens",
  "etcd-ca": "outside-etcd-clients",
  "front-proxy-ca": "process-memory",
} as const;

/** Lists what depends on the old keys. Each part of the API that cannot be read becomes a blind spot. */
export async function surveyApi(
  connect: ReturnType<typeof findApi>,
  policy: KeyPolicy,
  at: number,
): Promise<ApiSurvey> {
  const codes = [
    ...policy.states.map(({ key }) => outsideUsers[key.name]),
    "other-copies",
    "process-memory",
  ] as const;
  const blindSpots: BlindSpot[] = distinct(codes).map((code) => ({ code }));
  const tryRead = <T>(what: string, reading: Promise<T>): Promise<T | null> =>
    reading.catch((error: unknown) => {
      if (!isAppError(error)) throw error;
      blindSpots.push({ code: "not-read", what, reason: toFailureReason(error) });
      return null;
    });
  const reason: Reason = makeReason("no-admin-kubeconfig");
  if (connect === null) blindSpots.push({ code: "not-read", what: "Kubernetes API", reason });
  const api = connect && (await tryRead("Kubernetes API", connect()));
  try {
    const nodes = api && (await tryRead("nodes", api.listNodeNames()));
    const pods = api && (await tryRead("pods", readPods(api, policy)));
    const objects = api && (await tryRead("configmaps, secrets", readCopies(api, policy, at)));
    const survey: PodSurvey = {
      pods: [],
      tokens: new Map(),
      copies: new Map(),
      timeline: null,
      now: at,
      ...pods,
      ...objects,
    };
    return {
      ...previewRestarts(survey, policy),
      blindSpots,
      nodes: nodes ?? [],
      dependants: [
        ...listPodDependants(survey, policy),
        ...listTokenDependants(survey, "old"),
        ...(objects?.dependants ?? []),
      ],
    };
  } finally {
    api?.close();
  }
}

/** Lists what a rollback would break in the API. @throws AppError `rotation-refused` if the API cannot be read */
export async function listNewKeyUsers(
  connect: ReturnType<typeof findApi>,
  policy: KeyPolicy,
  withdrawal: Withdrawal,
): Promise<readonly Dependant[]> {
  if (connect === null) return [];
  try {
    const api = await connect();
    const survey = await readPodSurvey(api, policy).finally(() => api.close());
    const workloads = listNewKeyDependants(survey, policy, withdrawal);
    if (withdrawal.of === "servers") return workloads;
    const copies = [...survey.copies].flatMap(([name, held]) =>
      held
        .filter(({ signedBy }) => signedBy.includes("new"))
        .map(({ key }): Dependant => ({ kind: "copy", name, key, why: "signed-by-new-key" })),
    );
    return [...workloads, ...listTokenDependants(survey, "new"), ...copies];
  } catch (error) {
    if (!isAppError(error)) throw error;
    throw refuse({ why: "api", what: "pods", reason: toFailureReason(error) });
  }
}
