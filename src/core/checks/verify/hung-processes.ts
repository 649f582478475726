// Distinguishes a process that hangs from a slow probe or a slow connection. Pure.
import type { RunningState } from "../../model/checks/verification.ts";
import type { ProcessSlot } from "../../model/cluster/live.ts";
import { type Bad, bad, isFailure } from "../../model/observation.ts";

/**
 * Returns `state` with the unknown results of hung processes marked as bad. A process hangs if all its listeners accept a connection
 * and stay silent, its health check has no result either, and another listener of the node has responded.
 */
export function withHungProcesses(state: RunningState): RunningState {
  const { live, etcd, write } = state;
  if (![...live.served.values()].some((one) => one.state === "served")) return state;
  const hung = live.inventory.processes.filter((process) => isUnresponsive(process, state));
  const hangs = (name: string): boolean => hung.some(({ consumer }) => consumer === name);
  const listeners = new Set(hung.flatMap(({ endpoints }) => endpoints.map(({ id }) => id)));
  const served = [...live.served].map(([id, one]) => [id, listeners.has(id) ? toBad(one) : one] as const);
  const processes = new Map(live.processes);
  for (const [name, one] of live.processes) {
    if (hangs(name) && one.state === "running" && one.healthFailure !== null)
      processes.set(name, { ...one, healthFailure: toBad(one.healthFailure) });
  }
  return {
    ...state,
    live: { ...live, served: new Map(served), processes },
    etcd: hangs("etcd") ? toBad(etcd) : etcd,
    write: hangs("etcd") || hangs("kube-apiserver") ? toBad(write) : write,
  };
}

function isUnresponsive({ consumer, endpoints }: ProcessSlot, { live, etcd }: RunningState): boolean {
  const health = consumer === "etcd" ? etcd : live.processes.get(consumer)?.healthFailure;
  const listeners = endpoints.map(({ id }) => live.served.get(id));
  return (
    health?.state === "unknown" &&
    listeners.length > 0 &&
    listeners.every((one) => one?.state === "unknown" && one.isSilent === true)
  );
}

function toBad<T extends { readonly state: string }>(result: T): T | Bad {
  return isFailure(result) ? bad(result.reason) : result;
}
