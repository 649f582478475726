// Evaluates the facts from a cluster's API: all findings, ranked by effect, and one row for each certificate and caller. Pure.
import type { AnyFinding, Severity } from "../../model/checks/finding.ts";
import type { InClusterResult } from "../../model/checks/in-cluster-result.ts";
import { accessFindings, accessRows } from "./access-findings.ts";
import { assessStored } from "./assess-stored.ts";
import { backendFindings } from "./backend-findings.ts";
import { backendCertificateRows, callerRows, listFailedProbes } from "./backend-rows.ts";
import { listConfirmedCsrs } from "./confirm-csrs.ts";
import { countServingCsrs, csrFindings } from "./csr-findings.ts";
import { diagnoseBackends } from "./diagnose-backends.ts";
import type { BackendDiagnosis } from "./diagnosis.ts";
import { rankEffect } from "./effects.ts";
import type { InClusterFacts } from "./facts.ts";
import { storedFindings, storedRows } from "./stored-findings.ts";
import { suspendedFindings } from "./suspended-findings.ts";
import { uncheckedBackendFindings } from "./unchecked-backends.ts";

export interface InClusterOptions {
  readonly withinMs: number;
  /** True if the cluster file accepts backends whose certificate cannot be read. */
  readonly acceptsUncheckedBackends?: boolean;
}

const worstFirst: readonly Severity[] = ["critical", "warning", "info"];

/**
 * The findings do not yet say whether `renew` can repair a backend. Commands call `checkInCluster` in core/plan, which adds that.
 * @param diagnoses the diagnoses of `facts`, if the caller already has them
 */
export function evaluateInCluster(
  facts: InClusterFacts,
  options: InClusterOptions,
  diagnoses: readonly BackendDiagnosis[] = diagnoseBackends(facts),
): InClusterResult {
  const { connection, scope, csrs, at } = facts;
  const unchecked = [...facts.unchecked, ...listFailedProbes(diagnoses)];
  const access = accessFindings({ ...facts, unchecked }, options);
  const stored = assessStored(facts, diagnoses);
  const findings = [
    ...access.filter(({ code }) => code !== "in-cluster-not-checked"),
    ...suspendedFindings(facts.callers),
    ...backendFindings(diagnoses, facts, options).toSorted((a, b) => rankByEffect(a) - rankByEffect(b)),
    ...storedFindings(facts, stored, options),
    ...csrFindings(csrs, at),
    ...uncheckedBackendFindings(diagnoses, unchecked, options.acceptsUncheckedBackends === true),
    ...access.filter(({ code }) => code === "in-cluster-not-checked"),
  ];
  return {
    connection: connection && {
      path: connection.path,
      context: connection.context,
      server: connection.server,
      failure: connection.failure,
    },
    scope,
    findings: findings
      .toSorted((a, b) => worstFirst.indexOf(a.severity) - worstFirst.indexOf(b.severity))
      .map((finding) => Object.assign({}, finding, { isInCluster: true } as const)),
    certificates: [...accessRows(facts), ...backendCertificateRows(diagnoses, facts), ...storedRows(stored)],
    callers: diagnoses.flatMap((diagnosis) => callerRows(diagnosis, facts)),
    pendingCsrs: countServingCsrs(csrs),
    ...(csrs.isAutomatic && { confirmedCsrs: listConfirmedCsrs(csrs, at).length }),
    unchecked,
  };
}

function rankByEffect({ params }: AnyFinding): number {
  return rankEffect(("effects" in params ? params.effects[0] : undefined) ?? { code: "none" });
}
