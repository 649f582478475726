// Reports the probes of a running node that have no result. Pure.
import type { RunningState } from "../../model/checks/verification.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Unknown } from "../../model/observation.ts";
import type { Reason } from "../../model/reason.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A probe of the process was denied, timed out or was interrupted. `isSilent`: its listener accepted the connection. */
    "health-unknown": { readonly consumer: string; readonly reason: Reason; readonly isSilent?: true };
  }
}

/** Returns one unknown probe for each process that may be running. A silent listener is preferred, because it shows the most. */
export function listUnknownHealth({
  live,
  etcd,
  write,
}: RunningState): readonly (Unknown & { readonly consumer: string })[] {
  const listeners = live.inventory.processes.flatMap(({ endpoints }) => endpoints);
  const probes = [
    ...[...live.served].map(([id, result]) => ({
      // A read-only distribution lists only the processes that have responded.
      consumer: listeners.find((one) => one.id === id)?.consumer ?? id.split("/")[1] ?? id,
      result,
    })),
    ...[...live.processes.values()]
      .filter(({ state }) => state === "running")
      .map(({ consumer, healthFailure }) => ({ consumer, result: healthFailure })),
    { consumer: "etcd", result: etcd.state === "seen" ? etcd.value.readFailure : etcd },
    { consumer: "kube-apiserver", result: write },
  ];
  const unknowns = probes
    .flatMap(({ consumer, result }) => (result?.state === "unknown" ? { ...result, consumer } : []))
    .filter(({ consumer }) =>
      ["running", "unknown"].includes(live.processes.get(consumer)?.state ?? "unknown"),
    );
  return distinctBy(
    [...unknowns.filter(({ isSilent }) => isSilent), ...unknowns],
    ({ consumer }) => consumer,
  );
}
