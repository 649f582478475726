// Probes a node of a read-only distribution. It only fetches the certificates that the standard listeners present.
import type { Facts } from "../../../core/checks/facts.ts";
import { isStored } from "../../../core/checks/verify/verify.ts";
import type { RunningState } from "../../../core/model/checks/verification.ts";
import type {
  ProcessFacts,
  ProcessSlot,
  ServedFacts,
  ServingEndpoint,
} from "../../../core/model/cluster/live.ts";
import type { Probes } from "../../../engine/ports/live.ts";

/**
 * The standard Kubernetes ports (https://kubernetes.io/docs/reference/networking/ports-and-protocols/), and MicroK8s' API server
 * port (https://microk8s.io/docs/services-and-ports).
 */
const listeners: readonly (readonly [consumer: string, port: number])[] = [
  ["kube-apiserver", 6443],
  ["kube-apiserver", 16443],
  ["etcd", 2379],
  ["kubelet", 10250],
  ["kube-controller-manager", 10257],
  ["kube-scheduler", 10259],
];

type RespondingEndpoint = ServingEndpoint & {
  readonly served: Extract<ServedFacts, { readonly state: "served" }>;
};

/**
 * Probes the control-plane ports of a node whose distribution renews its own certificates, and returns the certificates served.
 * A port that does not respond is omitted, because Perennial does not know which ports should be open on such a node.
 */
export async function probeReadOnlyNode(
  facts: Facts,
  node: string,
  probes: Pick<Probes, "served">,
): Promise<RunningState> {
  const probed = new Map<string, ServedFacts>();
  const results = await Promise.all(
    listeners.map(async ([consumer, port]): Promise<readonly RespondingEndpoint[]> => {
      const endpoint = { scheme: "https", host: "127.0.0.1", port, serverName: null } as const;
      const served = await probes.served(endpoint);
      const id = `${node}/${consumer}/127.0.0.1:${port}`;
      if (served.state !== "bad") probed.set(id, served);
      if (served.state !== "served") return [];
      const stored = [...facts.slots.values()].find(
        ({ slot, certificate }) =>
          slot.node === node && certificate.state === "present" && isStored(certificate.value.leaf, served),
      );
      return [{ id, consumer, endpoint, slot: stored?.slot.id ?? null, served }];
    }),
  );
  const answered = results.flat();
  const consumers = [...new Set(answered.map(({ consumer }) => consumer))];
  const processes = consumers.map((consumer): ProcessSlot => ({
    node,
    consumer,
    manifest: null,
    version: null,
    reads: [],
    endpoints: answered.filter((one) => one.consumer === consumer),
    health: { form: "none" },
    graceSeconds: 0,
  }));
  return {
    live: {
      inventory: { node, processes, etcd: null, runtimeEndpoint: null },
      processes: new Map(processes.map((process) => [process.consumer, seenBy(process)])),
      served: probed,
    },
    restarts: [],
    etcd: { state: "skipped" },
    write: { state: "skipped" },
    sweep: { state: "skipped" },
  };
}

/** Reports a process as running because it completed a TLS handshake. */
function seenBy({ consumer, endpoints }: ProcessSlot): ProcessFacts {
  const through = endpoints.map(({ endpoint }) => `127.0.0.1:${endpoint.port}`).join(", ");
  return { consumer, state: "running", through, startedAt: null, healthFailure: null };
}
