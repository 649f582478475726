// Refuses a plan whose restarts need a damaged file. Pure.
import { listDamagedSharedFiles } from "../../checks/certificates/damaged-files.ts";
import type { Facts } from "../../checks/facts.ts";
import { addressOf } from "../../checks/readable-slot.ts";
import { formatAddress } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Phase } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import type { LiveSteps } from "../common/live-steps.ts";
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

/**
 * Refuses to recover a cluster if an API server that cannot restart would keep running without etcd. It loads its renewed serving
 * certificate, so clients stay connected to it, and a load balancer that only checks the port keeps using it.
 */
export function refuseStrandedApiServer(
  facts: Facts,
  { restarts }: LiveSteps,
  { inventory, processes }: LiveFacts,
): readonly Refusal[] {
  const process = processes.get("kube-apiserver");
  const [reason] = restarts.find(({ consumer }) => consumer === "kube-apiserver")?.reasons ?? [];
  const damaged = reason?.code === "cannot-load" ? facts.slots.get(reason.slot) : undefined;
  if (process?.state !== "running" || damaged === undefined || damaged.slot.name === "apiserver") return [];
  const hasOldCa = facts.authorities.get(`${inventory.node}/etcd-ca`)?.plannedIssue?.isRenewed === true;
  if (!hasOldCa && damaged.slot.name !== "apiserver-etcd-client") return [];
  const address = addressOf(damaged);
  const { through, container } = process;
  return [
    {
      code: "api-server-stranded",
      nodes: [inventory.node],
      address: formatAddress(address),
      path: address.path,
      process: { through, ...(container && { container }) },
    },
  ];
}
