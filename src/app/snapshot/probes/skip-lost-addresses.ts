// Keeps health checks away from the addresses that a node has lost. Whatever responds there is another machine.
import type { Endpoint } from "../../../core/model/cluster/live.ts";
import { type Bad, bad } from "../../../core/model/observation.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { LiveNodePorts, Probes } from "../../../engine/ports/live.ts";

export function skipLostAddresses(port: LiveNodePorts, lost: readonly string[]): LiveNodePorts {
  if (lost.length === 0) return port;
  const isLost = ({ host }: Endpoint): boolean => lost.includes(host);
  const gone = ({ host }: Endpoint): Bad => bad(makeReason("address-gone", { name: host }));
  const guard = (probes: Probes): Probes => ({
    served: async (endpoint, signal) => (isLost(endpoint) ? gone(endpoint) : probes.served(endpoint, signal)),
    checkHealth: async (endpoint, path, signal) =>
      isLost(endpoint) ? gone(endpoint) : probes.checkHealth(endpoint, path, signal),
  });
  return {
    ...port,
    probes: guard(port.probes),
    shortTimeoutProbes: guard(port.shortTimeoutProbes ?? port.probes),
    etcd: {
      ...port.etcd,
      readStatus: (target, signal) =>
        port.etcd.readStatus(
          { ...target, endpoints: target.endpoints.filter((one) => !isLost(one)) },
          signal,
        ),
    },
  };
}
