// Wraps the ports of an in-memory cluster, so that chosen reads and probes have no result.
import { AppError } from "../../src/core/model/errors.ts";
import type { Unknown } from "../../src/core/model/observation.ts";
import { foreignText, makeReason } from "../../src/core/model/reason.ts";
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import type { LiveNodePorts } from "../../src/engine/ports/live.ts";

export const readFaults = ["denied", "slow", "cut off"] as const;
export type ReadFault = (typeof readFaults)[number];

/** Receives the name of each read, such as `m1 served 6443`, and returns how it fails. */
export type ChooseFault = (read: string) => ReadFault | null;

const failures: Readonly<Record<ReadFault, Unknown>> = {
  denied: { state: "unknown", reason: foreignText("EACCES") },
  slow: { state: "unknown", reason: makeReason("timed-out"), isSilent: true },
  "cut off": { state: "unknown", reason: foreignText("ECONNRESET") },
};
const apiReads = new Set([
  "scan",
  "read",
  "readJson",
  "listPods",
  "probePods",
  "call",
  "checkKubelet",
  "readCsrs",
]);

export function withFailingReads(ports: EnginePorts, choose: ChooseFault): EnginePorts {
  const { store, live, api, apis } = ports;
  const failure = (read: string): Unknown | null => {
    const fault = choose(read);
    return fault && failures[fault];
  };
  const wrapApi = (real: ClusterApi): ClusterApi =>
    new Proxy(real, {
      get(_, name: keyof ClusterApi) {
        const detail = apiReads.has(name) ? failure(`api ${name}`)?.reason : undefined;
        if (detail === undefined) return real[name];
        return () =>
          Promise.reject(new AppError("endpoint-unreachable", { endpoint: "api", reason: "closed", detail }));
      },
    });
  return {
    ...ports,
    store: {
      ...store,
      async read(address, options) {
        const found = failure(`${address.node} file`);
        if (found) throw new AppError("host-lost", { host: address.node, reason: found.reason });
        return store.read(address, options);
      },
    },
    ...(live && { live: (node: string) => wrapNode(live(node), (read) => failure(`${node} ${read}`)) }),
    ...(api && { api: wrapApi(api) }),
    ...(apis && { apis: { ...apis, connect: async (...args) => wrapApi(await apis.connect(...args)) } }),
  };
}

function wrapNode(live: LiveNodePorts, failure: (read: string) => Unknown | null): LiveNodePorts {
  const { processes, probes, etcd, api } = live;
  const failedQuery = (read: string) => {
    const found = failure(read);
    return found && { failure: found.reason };
  };
  return {
    ...live,
    processes: {
      ...processes,
      async observe(consumer) {
        const found = failure(`process ${consumer}`);
        if (found) throw new AppError("process-unknowable", { consumer, tried: [found.reason] });
        return processes.observe(consumer);
      },
    },
    probes: {
      served: async (endpoint) => failure(`served ${endpoint.port}`) ?? probes.served(endpoint),
      checkHealth: async (endpoint, path) =>
        failure(`health ${endpoint.port}`) ?? probes.checkHealth(endpoint, path),
    },
    etcd: {
      ...etcd,
      checkHealth: async (target) => failure("health etcd") ?? etcd.checkHealth(target),
      listPeers: async (target) => failedQuery("peers") ?? etcd.listPeers(target),
      async readStatus(target) {
        const unreachable = failure("status");
        return unreachable ? { unreachable } : etcd.readStatus(target);
      },
    },
    api: {
      ...api,
      writeFailure: async (request) => failure("write") ?? api.writeFailure(request),
      nodeReports: async (request) => failedQuery("nodes") ?? api.nodeReports(request),
      availability: async (request) => failedQuery("pods") ?? api.availability(request),
    },
  };
}
