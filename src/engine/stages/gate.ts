// Classifies errors of the Kubernetes API, and waits until the controller manager has published the renewed CA certificate.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { CopyStage } from "../../core/model/plan/stage.ts";
import { matchObject, type CopySources } from "../../core/plan/copies/match.ts";
import { clusterCaName } from "../../core/plan/copies/select.ts";
import type { ClusterApi, ClusterApis, ObjectQuery } from "../ports/cluster-api.ts";
import { poll } from "../ports/poll.ts";
import type { RunContext } from "../run/run-context.ts";

const pollMs = 1000;

/**
 * Returns true if the error means that the connection to the API server was lost, as opposed to the failure of a single request.
 */
export function isApiLost(error: unknown): boolean {
  if (isAppError(error, "api-refused")) return error.params.status === 401;
  return (
    isAppError(error, "endpoint-unreachable") ||
    isAppError(error, "host-unreachable") ||
    isAppError(error, "host-lost")
  );
}

export function describeGate({ id, place }: CopyStage): string {
  return id === "copies" ? "kube-apiserver" : place.id === "global" ? "globalCluster" : "tke-platform-api";
}

/** Returns the port for the Kubernetes APIs. @throws TypeError in a files-only run */
function apisOf({ ports }: RunContext): ClusterApis {
  if (ports.apis === undefined) throw new TypeError("only files are worked on");
  return ports.apis;
}

/**
 * Returns true if the error comes from the Kubernetes API: a lost connection or a rejected request. Returns false for local
 * errors.
 */
export function isApiError(error: unknown): error is AppError {
  return isApiLost(error) || isAppError(error, "api-refused");
}

const everywhere = { group: "", namespace: null, name: null } as const;
const publishedCopies: readonly ObjectQuery[] = [
  { ...everywhere, resource: "configmaps", fieldSelector: "metadata.name=kube-root-ca.crt" },
  { ...everywhere, resource: "secrets", fieldSelector: "type=kubernetes.io/service-account-token" },
];

/**
 * Waits until the controller manager has published the renewed CA certificate in the Kubernetes API, because a pod that restarts
 * earlier would load the old certificate. Returns normally on timeout, because the objects that still have the old certificate are
 * reported later.
 */
export async function awaitPublishedCa(
  context: RunContext,
  {
    stage,
    api,
    sources,
  }: { readonly stage: CopyStage; readonly api: ClusterApi; readonly sources: CopySources },
): Promise<void> {
  const ca = sources.authorities.find(({ name }) => name === clusterCaName);
  if (ca?.replaces === undefined || stage.rule.workloads === null) return;
  await poll(() => countLate(api, { authorities: [ca], leaves: [] }), {
    waitingFor: { kind: "api-object", subject: "kube-root-ca.crt" },
    timer: apisOf(context).timer,
    signal: context.signal,
    timeoutMs: stage.gate.timeoutSeconds * 1000,
    intervalMs: pollMs,
    until: (late) => late === 0,
  });
}

async function countLate(api: ClusterApi, sources: CopySources): Promise<number> {
  let late = 0;
  for (const query of publishedCopies) {
    await api
      .scan(query, (object) => void (late += matchObject(object, sources).length))
      .catch((error: unknown) => {
        if (!isAppError(error) || isApiLost(error)) throw error;
      });
  }
  return late;
}
