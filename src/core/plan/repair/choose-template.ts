// Chooses the certificate whose subject, names and CA a new serving certificate keeps.
import type { BackendDiagnosis, ServingSecret } from "../../checks/in-cluster/diagnosis.ts";
import { listServed } from "../../checks/in-cluster/replaced-secret.ts";
import { hasServerName, verifyServing } from "../../checks/in-cluster/tls-fault.ts";
import { backendServerName } from "../../model/cluster/in-cluster.ts";
import type { BackendGroup } from "./select-backends.ts";

export type Template = Pick<ServingSecret, "leaf" | "intermediates">;

/**
 * Returns the Secret's certificate, unless a pod still serves a better one. Otherwise the CA would sign the names of a certificate
 * that was stored by mistake, and the new certificate would lack the other names of the right one.
 */
export function chooseTemplate({ secret, diagnoses }: BackendGroup, at: number): Template {
  const better = diagnoses.flatMap(({ backend, callers, stalePods }) => {
    if (callers.every(({ problem }) => problem === null || problem.cause === "stale-pod")) return [];
    const serverName = backendServerName(backend.address);
    const anchors = callers.flatMap(({ caller }) => caller.bundle.certificates);
    return listServed({ pods: stalePods }).filter((served) =>
      hasServerName(secret.leaf, serverName)
        ? verifyServing({ ...served, anchors, serverName, at }).fault === null
        : hasServerName(served.leaf, serverName),
    );
  });
  const { leaf, intermediates } = better[0] ?? secret;
  return { leaf, intermediates };
}

/** Checks whether a backend works only because its pods have not loaded their Secret. */
export function breaksOnRestart({ callers }: BackendDiagnosis): boolean {
  return callers.some(({ problem }) => problem?.isLatent === true && problem.seenIn === "secret");
}
