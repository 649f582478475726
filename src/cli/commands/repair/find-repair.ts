// Decides whether the arguments of `plan` and `renew` select a repair inside the cluster, or certificates on nodes.
import { type SortedNames, sortNames } from "../../../app/operations/repair/repair-targets.ts";
import type { Target } from "../../../app/target/target.ts";
import { formatRepairTarget, type RepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { flags } from "../../../report/flags.ts";
import { messagesFor } from "../../../report/messages.ts";
import type { Io } from "../../terminal/io.ts";
import { refuseUnusedOptions, type RepairOptions } from "./repair-options.ts";

/**
 * Returns the repair targets, or null if the arguments select certificates on nodes.
 * @throws AppError `usage` if they select both, or if an option has no effect on the selection
 */
export async function findRepair(
  names: readonly string[],
  { options, io, target }: { readonly options: RepairOptions; readonly io: Io; readonly target: Target },
): Promise<SortedNames | null> {
  const sorted = await sortNames(target, names, io.now());
  if (sorted.targets.length === 0) {
    refuseSuspendFlag(options, "needsTarget", io);
    return null;
  }
  refuseHostedProfile(sorted.targets, target, io);
  refuseUnusedOptions(sorted, options, io);
  return sorted;
}

/** Rejects a hosted control plane. Its kubeconfig selects the hosting cluster, so the targets would be ambiguous. @throws AppError `usage` */
export function refuseHostedProfile(
  targets: readonly RepairTarget[],
  { places }: Target,
  { lang }: Io,
): void {
  if (!places.some(({ storesObjects }) => storesObjects)) return;
  const { usage, terms } = messagesFor(lang).repair;
  throw new AppError("usage", {
    reason: foreignText(usage.noEffect(flags.profile, terms.list(targets.map(formatRepairTarget)))),
  });
}

/** Rejects `--suspend-webhooks` for a renewal of certificates on nodes. @throws AppError `usage` */
export function refuseSuspendFlag(
  { suspendWebhooks }: RepairOptions,
  message: "needsTarget" | "notRepairPlan",
  { lang }: Io,
): void {
  if (suspendWebhooks === true)
    throw new AppError("usage", {
      reason: foreignText(messagesFor(lang).repair.usage[message](flags.suspendWebhooks)),
    });
}
