// Decides whether the arguments of `plan` and `renew` select a repair inside the cluster, or certificates on nodes.
import { type SortedNames, sortNames } from "../app/repair/repair-targets.ts";
import type { Session } from "../app/session/session.ts";
import { AppError } from "../core/model/errors.ts";
import { formatRepairTarget } from "../core/model/in-cluster.ts";
import { flags } from "../report/flags.ts";
import { messagesFor } from "../report/messages.ts";
import type { Io } from "./io.ts";
import { refuseUnusedOptions, type RepairOptions } from "./repair-options.ts";

/**
 * Returns the repair targets, or null if the arguments select certificates on nodes.
 * @throws AppError `usage` if they select both, or if an option has no effect on the selection
 */
export async function findRepair(
  names: readonly string[],
  { options, io, session }: { readonly options: RepairOptions; readonly io: Io; readonly session: Session },
): Promise<SortedNames | null> {
  const sorted = await sortNames(session, names, io.now());
  const [first] = sorted.targets;
  if (first === undefined) {
    refuseSuspendFlag(options, "needsTarget", io);
    return null;
  }
  // For a hosted control plane, the kubeconfig selects the hosting cluster, so the target would be ambiguous.
  if (session.places.some(({ storesObjects }) => storesObjects)) {
    const reason = messagesFor(io.lang).repair.usage.noEffect(flags.profile, formatRepairTarget(first));
    throw new AppError("usage", { reason });
  }
  refuseUnusedOptions(sorted, options, io);
  return sorted;
}

/** Rejects `--suspend-webhooks` for a renewal of certificates on nodes. @throws AppError `usage` */
export function refuseSuspendFlag(
  { suspendWebhooks }: RepairOptions,
  message: "needsTarget" | "notRepairPlan",
  { lang }: Io,
): void {
  if (suspendWebhooks === true)
    throw new AppError("usage", { reason: messagesFor(lang).repair.usage[message](flags.suspendWebhooks) });
}
