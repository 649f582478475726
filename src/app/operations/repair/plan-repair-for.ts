// Reads the certificates inside a target's cluster, and plans the repair of webhooks and APIs or the approval of kubelet CSRs.
import { listConfirmedCsrs } from "../../../core/checks/in-cluster/confirm-csrs.ts";
import {
  formatRepairTarget,
  type RepairTarget,
  wholeCluster,
} from "../../../core/model/cluster/in-cluster.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { RenewRequest } from "../../../core/model/plan/plan.ts";
import { refuseShortRequest } from "../../../core/plan/renew/short-lifetime.ts";
import { planRepair } from "../../../core/plan/repair/plan-repair.ts";
import { toRepairPlan, type RepairPlan } from "../../../core/plan/repair/to-plan.ts";
import { type InClusterReading, readInClusterFacts } from "../../snapshot/api/in-cluster.ts";
import { type Target, discardFiles, selectedKubeconfig } from "../../target/target.ts";
import { toolVersion } from "../../version.ts";

export interface RepairRequest {
  readonly targets: readonly RepairTarget[];
  /** The options as the plan records them. Only the validity period, its renewal threshold and `--restart` apply to a repair. */
  readonly request: RenewRequest;
  readonly suspendsWebhooks: boolean;
  /** Replaces `targets` with the CSRs that may be approved without a person. */
  readonly isUnattended?: boolean;
  /** The quoted arguments of the command, which the advice for a refusal repeats. */
  readonly typed: string;
  /** ms since the epoch. */
  readonly at: number;
  readonly signal: AbortSignal;
}

/** A repair does not depend on the profile of the nodes. */
const noProfile = { id: "in-cluster", digest: "" };

/**
 * Returns the plan of a repair. Changes nothing.
 * @throws AppError `repair-refused`, `repair-needs-api`, `lifetime-too-short`, and the errors of `readInClusterFacts`
 */
export async function planRepairFor(target: Target, repairRequest: RepairRequest): Promise<RepairPlan> {
  const { isUnattended, request, suspendsWebhooks, typed, at } = repairRequest;
  const { facts, place, server } = await readCluster(target, repairRequest);
  const targets = isUnattended
    ? listConfirmedCsrs(facts.csrs, at).map(({ name }) => ({ kind: "csr", name }) as const)
    : repairRequest.targets;
  const reason = facts.connection?.failure ?? null;
  if (reason !== null) {
    const refusals = targets.map((one) => ({ code: "not-read", target: one, what: server, reason }) as const);
    throw new AppError("repair-refused", { refusals, typed });
  }
  const existing = facts.stored.flatMap(({ fields }) => fields.flatMap(({ certificates }) => certificates));
  refuseShortRequest(request, { policy: target.cluster?.upkeep, existing });
  const validitySeconds = request.validityIsExplicit ? request.validitySeconds : null;
  const planned = planRepair(facts, {
    targets,
    validitySeconds,
    suspendsWebhooks,
    namedWorkloads: request.namedWorkloads,
  });
  if ("refusals" in planned) throw new AppError("repair-refused", { refusals: planned.refusals, typed });
  const { guards, backends, skippedCsrs, steps } = planned;
  return toRepairPlan({
    toolVersion,
    cluster:
      (target.kind === "kubeconfig" ? target.file : target.cluster)?.name ??
      facts.connection?.context ??
      server,
    root: target.kind !== "cluster" ? (target.places[0]?.root ?? "/") : "/",
    profile: noProfile,
    request: { ...request, names: [] },
    repair: { place, server, targets, guards, backends, skippedCsrs, ...(isUnattended && { isUnattended }) },
    steps,
    at,
  });
}

async function readCluster(
  target: Target,
  { targets, at, signal }: RepairRequest,
): Promise<InClusterReading> {
  // Webhooks outside the targets can share their backend or block the repair, so the scope is never narrowed.
  const probes = targets.some(({ kind }) => kind !== "csr" && kind !== "kubelet-csrs");
  // With the operator's kubeconfig, no snapshot of the nodes follows.
  if (selectedKubeconfig(target) !== null) discardFiles(target);
  try {
    return await readInClusterFacts(target, { at, scope: wholeCluster, probes, signal, isForPlan: true });
  } catch (error) {
    if (!isAppError(error, "needs-probe") && !isAppError(error, "not-a-node")) throw error;
    throw new AppError("repair-needs-api", { targets: targets.map(formatRepairTarget) }, { cause: error });
  }
}
