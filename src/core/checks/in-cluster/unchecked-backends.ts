// Reports the backends whose serving certificate was read neither from a Secret nor from a pod. Pure.
import { fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { formatBackend } from "../../model/cluster/in-cluster.ts";
import { groupBy } from "../../model/group-by.ts";
import type { UncheckedItem } from "../../model/plan/stage.ts";
import { hasReason, makeReason, type Reason } from "../../model/reason.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { callersInScope, isVerified } from "./backend-state.ts";
import type { BackendDiagnosis } from "./diagnosis.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** `backends` are the first of `count` addresses. All lack a permission, or all have the same `reason`. */
    "backend-not-checked": {
      readonly backends: readonly string[];
      readonly count: number;
      readonly reason: Reason;
      readonly isForbidden: boolean;
    };
  }
}

const maxBackends = 20;

/**
 * Returns one finding for each cause. It is a warning, because such a certificate may already have expired. It is a note if
 * `isAccepted`, or if the backend is external, which no permission or retry would change.
 */
export function uncheckedBackendFindings(
  diagnoses: readonly BackendDiagnosis[],
  unchecked: readonly UncheckedItem[],
  isAccepted: boolean,
): readonly AnyFinding[] {
  const report = createFindingFactory({ id: "cluster", node: "", name: "cluster" }, fileAddress("", ""));
  const unread = diagnoses.filter(lacksEvidence).flatMap((diagnosis) => {
    const cause = findCause(diagnosis, unchecked);
    return cause === undefined ? [] : { ...cause, backend: formatBackend(diagnosis.backend.address) };
  });
  const groups = groupBy(unread, ({ isForbidden, reason }) => (isForbidden ? "" : String(reason)));
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map(({ reason, isForbidden = false }) =>
      report(
        "backend-not-checked",
        isAccepted || hasReason(reason, "backend-external") ? "info" : "warning",
        {
          backends: group.slice(0, maxBackends).map(({ backend }) => backend),
          count: group.length,
          reason,
          isForbidden,
        },
      ),
    ),
  );
}

/** A backend whose `caBundle` alone shows a problem already has a finding. */
function lacksEvidence(diagnosis: BackendDiagnosis): boolean {
  return (
    diagnosis.secret === null &&
    diagnosis.backend.pods.every(({ served }) => served.state !== "served") &&
    callersInScope(diagnosis).some((caller) => isVerified(caller, diagnosis) && caller.problem === null)
  );
}

/** Returns why the certificate was not read. A backend without a Ready pod serves none. */
function findCause(
  { backend: { address, state, lacksPort, pods } }: BackendDiagnosis,
  unchecked: readonly UncheckedItem[],
): Pick<UncheckedItem, "reason" | "isForbidden"> | undefined {
  if (address.kind === "url" || state === "external") return { reason: makeReason("backend-external") };
  if (lacksPort === true) return undefined;
  const findFailedRead = (resource: string): UncheckedItem | undefined =>
    unchecked.find(({ what }) => what === resource || what === `${resource}/${address.namespace}`);
  if (state === "unknown") return findFailedRead("services") ?? findFailedRead("pods");
  const served = pods.find(({ isReady }) => isReady)?.served;
  if (served === undefined || served.state === "served") return undefined;
  // With `--no-probe`, the operator has chosen to check only the Secrets.
  return served.reason.code === "pods-not-probed" ? findFailedRead("secrets") : served;
}
