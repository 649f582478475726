// Aligns the Kubernetes API with the keys on the nodes, and surveys what in it still depends on the old keys.
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { BlindSpot, Dependant, KeyState } from "../../../core/model/key-rotation.ts";
import { findCopyDependants, listRotatedCas } from "../../../core/policy/key-rotation/api-bundles.ts";
import { listPodDependants, previewRestarts } from "../../../core/policy/key-rotation/api-workloads.ts";
import type { KubeClient } from "../../../drivers/kubernetes/client/client.ts";
import { listNodeNames } from "../../../drivers/kubernetes/rotation-objects.ts";
import type { ApiContext } from "./api-context.ts";
import { alignAuthentication, alignClusterInfo, alignCopies, scanCopies } from "./api-copies.ts";
import { alignPublished, readPodSurvey } from "./api-published.ts";
import { restartStaleWorkloads } from "./api-restarts.ts";

export interface ApiSurvey {
  /** Includes the ignored ones. */
  readonly dependants: Dependant[];
  readonly blindSpots: BlindSpot[];
  /** The names of the Node objects. */
  readonly nodes: string[];
  /** The workloads that the remaining stages restart. */
  readonly restarted: string[];
  /** The workloads that need a restart but are not selected. */
  readonly notSelected: string[];
}

function affectsPods(states: readonly KeyState[]): boolean {
  return states.some(({ key }) => key.name === "ca" || key.name === "sa");
}

/** Updates the objects first, so that the restarted pods load their final content. */
export async function alignObjectsAndPods(context: ApiContext): Promise<void> {
  const { states } = context.policy;
  const cas = listRotatedCas(states);
  const ca = cas.find(({ name }) => name === "ca");
  await alignAuthentication(context, cas);
  await alignCopies(context, cas);
  if (ca !== undefined) await alignClusterInfo(context, ca);
  if (!affectsPods(states)) return;
  await alignPublished(context);
  await restartStaleWorkloads(context);
}

/** Returns a survey that has only the blind spots that every rotation of these keys has. */
export function createEmptySurvey(states: readonly KeyState[]): ApiSurvey {
  const codes = {
    ca: "outside-kubeconfigs",
    sa: "outside-tokens",
    "etcd-ca": "outside-etcd-clients",
    "front-proxy-ca": "process-memory",
  } as const;
  const found = new Set([
    ...states.map(({ key }) => codes[key.name]),
    "other-copies",
    "process-memory",
  ] as const);
  return {
    dependants: [],
    blindSpots: [...found].map((code) => ({ code })),
    nodes: [],
    restarted: [],
    notSelected: [],
  };
}

/** Reads the API once. Each part that cannot be read becomes a blind spot. */
export async function surveyObjectsAndPods(context: ApiContext): Promise<ApiSurvey> {
  const { policy, signal } = context;
  const survey = createEmptySurvey(policy.states);
  const tryRead = async <T>(what: string, read: () => Promise<T>): Promise<T | null> => {
    try {
      return await read();
    } catch (error) {
      signal?.throwIfAborted();
      if (!isAppError(error)) throw error;
      survey.blindSpots.push({ code: "not-read", what, reason: toFailureReason(error) });
      return null;
    }
  };
  const client: KubeClient | null = await tryRead("Kubernetes API", context.connect);
  if (client === null) return survey;
  try {
    const call = { client, options: signal ? { signal } : {} };
    const cas = listRotatedCas(policy.states);
    const copies: Dependant[] = [];
    const nodes = await tryRead("nodes", () => listNodeNames(call));
    const pods = affectsPods(policy.states)
      ? await tryRead("pods", () => readPodSurvey(context, call))
      : null;
    if (cas.length > 0)
      await tryRead("configmaps, secrets", () =>
        scanCopies(call, (object) => copies.push(...findCopyDependants(object, cas))),
      );
    return {
      ...survey,
      ...(pods && previewRestarts(pods, policy)),
      nodes: nodes ?? [],
      dependants: [
        ...(pods ? listPodDependants(pods, policy) : []),
        ...copies.toSorted((a, b) => a.name.localeCompare(b.name)),
      ],
    };
  } finally {
    client.close();
  }
}
