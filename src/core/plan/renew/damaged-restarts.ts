// Refuses to restart a process that could not load its CA or service account key files. Pure.
import { listDamagedSharedFiles } from "../../checks/certificates/damaged-files.ts";
import type { Facts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Phase } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { listNodeSteps } from "../common/steps.ts";
import { refuseSharedFile } from "./wrong-shared-files.ts";

/**
 * Returns a refusal for each damaged shared file that a running process needs for its restart, unless the plan replaces the file.
 * A CA's private key is exempt: only the leading controller-manager needs it, which must not delay a renewal.
 */
export function refuseDamagedRestarts(
  facts: Facts,
  phases: readonly Phase[],
  live: readonly LiveFacts[],
): readonly Refusal[] {
  const steps = listNodeSteps({ phases });
  const addresses = listDamagedSharedFiles(facts).flatMap(({ kind, address, readers }) => {
    const own = steps.flatMap(({ node, step }) => (node === address.node ? step : []));
    const processes = live.find(({ inventory }) => inventory.node === address.node)?.processes;
    const isReplaced = own.some((step) => step.kind === "swap" && step.object === formatAddress(address));
    const isStopped = readers.some(
      (reader) =>
        processes?.get(reader)?.state === "running" &&
        own.some((step) => step.kind === "bounce" && step.consumer === reader),
    );
    return kind !== "ca-key" && isStopped && !isReplaced ? address : [];
  });
  return distinctBy(addresses, formatAddress).map(refuseSharedFile);
}
