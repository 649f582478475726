// Lists the operations that a user can request for a cluster, and their open plans.
import { formatRepairTarget, repairTargetFor } from "../../core/model/cluster/in-cluster.ts";
import { distinct } from "../../core/model/distinct.ts";
import { rotatedKeyNames } from "../../core/model/plan/key-rotation.ts";
import {
  type OperationName,
  operationNames,
  operationTraits,
} from "../../core/model/plan/operation-request.ts";
import type { Language } from "../../report/language.ts";
import { type ClusterRecord, isOpenPlan } from "../model/records.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { listFindings } from "../policy/findings.ts";
import type { OperationsView } from "./documents.ts";
import { toPlanRow } from "./plan.ts";

export function toOperationsView(
  { file, scan, operationPlans }: ClusterRecord,
  now: number,
  lang: Language,
): OperationsView {
  const choices = scan === null || !file.isLive ? null : listChoices(scan);
  return {
    offered: operationNames.flatMap((operation) => {
      const [names, { options, role }] = [choices?.[operation], operationTraits[operation]];
      return names ? [{ operation, names, options, role }] : [];
    }),
    plans: operationPlans.filter(isOpenPlan).map((plan) => toPlanRow(plan, { now, scan, file }, lang)),
  };
}

/** Returns the names that the scan suggests for each operation, or null if it has no use. The operation decides what it accepts. */
function listChoices(scan: ScanResult): Record<OperationName, readonly string[] | null> {
  const { callers = [], pendingCsrs = 0 } = scan.inCluster ?? {};
  const objects = distinct(callers.map(({ caller }) => formatRepairTarget(repairTargetFor(caller))));
  const [open] = listFindings(scan, "rotation-open");
  const authorities = new Set(
    scan.certificates.flatMap(({ management, authority }) => (management === "renew" ? authority : [])),
  );
  const keys =
    open?.params.keys ?? rotatedKeyNames.filter((name) => authorities.has(name === "sa" ? "ca" : name));
  return {
    repair: objects.length > 0 ? objects : null,
    "approve-csrs": pendingCsrs ? [] : null,
    rotate: keys.length > 0 && !scan.storesObjects ? keys : null,
    "finish-rotation": open ? [] : null,
  };
}
