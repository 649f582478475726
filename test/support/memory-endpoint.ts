// Puts the API servers of an in-memory cluster behind a virtual IP or a load balancer, and records when clients lose the API.
import type { ApiEndpoint } from "../../src/core/model/cluster/api-endpoint.ts";
import type { Endpoint } from "../../src/core/model/cluster/live.ts";
import { bad } from "../../src/core/model/observation.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import type { LiveNodePorts, LiveNodes } from "../../src/engine/ports/live.ts";
import type { ManyWorld } from "./multi-node-simulator.ts";

export type MemoryEndpointKind = "kube-vip" | "keepalived" | "load-balancer" | "local-proxy";

const address = "192.0.2.10";
const local: Endpoint = { scheme: "https", host: "127.0.0.1", port: 6443, serverName: null };
const apiServer = "kube-apiserver";

export class MemoryEndpoint {
  /** The nodes whose API server stopped although clients depended on it, or after which the endpoint had no server. */
  readonly interruptions: string[] = [];
  /** The nodes whose keepalived is stopped, or that a command has removed from the load balancer. */
  readonly out = new Set<string>();
  /** The nodes whose agent runs, but never takes the address. */
  readonly deaf = new Set<string>();
  readonly retained = new Set<string>();
  /** The nodes that refuse connections from other hosts. */
  readonly closed = new Set<string>();
  /** How long the load balancer skips a server after its stop. */
  riseMs = 0;
  isReachable = true;
  lease = "m1";
  private readonly kubeVipHolders = new Set(["m1"]);
  private readonly stoppedAt = new Map<string, number>();
  private turn = 0;
  /** When each kube-vip was stopped, and may have announced the address for the last time. */
  private readonly announcedAt = new Map<string, number>();
  private readonly many: ManyWorld;
  private readonly kind: MemoryEndpointKind;

  constructor(many: ManyWorld, kind: MemoryEndpointKind) {
    this.many = many;
    this.kind = kind;
  }

  addTo(plan: Plan): Plan {
    const { masters } = this.many;
    const usage = { endpoint: { ...local, host: address }, clients: masters.slice(0, 2) };
    const { kind } = this;
    const runBy = {
      consumer: kind,
      manifest: null,
      ...(kind === "keepalived" && { unit: "keepalived.service" }),
    };
    const vip = { ...usage, address, agents: masters.map((node) => ({ node, hostName: node, runBy })) };
    const endpoints: Record<MemoryEndpointKind, ApiEndpoint> = {
      "kube-vip": { ...vip, kind: "kube-vip", lease: { namespace: "kube-system", name: "lock" } },
      keepalived: { ...vip, kind: "keepalived", preempts: true, advertSeconds: 1 },
      "load-balancer": { ...usage, kind: "load-balancer" },
      "local-proxy": { ...usage, kind: "local-proxy" },
    };
    const health = { form: "http", endpoint: local, path: "/readyz" } as const;
    const routing = {
      endpoints: [endpoints[kind]],
      backends: masters.map((node) => ({ node, endpoint: local, health })),
    };
    const routed = { ...plan, nodes: { ...plan.nodes!, routing } };
    return { ...routed, digest: digestOfPlan(routed) };
  }

  /** Returns the nodes that get connections. The first keepalived that runs has the highest priority. */
  listTargets(): readonly string[] {
    if (this.kind === "kube-vip") return [...this.kubeVipHolders];
    const present = this.many.masters.filter((node) => !this.out.has(node) && !this.deaf.has(node));
    if (this.kind === "keepalived") return present.slice(0, 1);
    return present.filter(
      (node) =>
        !this.closed.has(node) &&
        this.many.live(node).isWell(apiServer) &&
        this.many.live(node).elapsedMs - (this.stoppedAt.get(node) ?? -Infinity) >= this.riseMs,
    );
  }

  wrap(ports: EnginePorts): EnginePorts {
    return { ...ports, live: (node) => this.wrapNode(ports.live!, node) };
  }

  private wrapNode(all: LiveNodes, node: string): LiveNodePorts {
    const base = all(node);
    /** Fails like the node's other ports after a crash. */
    const act = async <T>(action: () => T): Promise<T> => {
      await base.processes.observe(apiServer);
      return action();
    };
    const instance = { id: "1", state: "running", startedAt: 0, image: null, pid: 1 } as const;
    return {
      ...base,
      addresses: {
        readFacts: () => Promise.reject(new Error("not simulated")),
        holds: () => act(() => this.listTargets().includes(node)),
        retain: () => act(() => void this.retained.add(node)),
        release: () => act(() => this.release(node)),
        closePort: () => act(() => void this.closed.add(node)),
        openPort: () =>
          act(() => {
            if (this.closed.delete(node) && !this.many.live(node).isWell(apiServer))
              this.interruptions.push(node);
          }),
      },
      api: {
        ...base.api,
        transferLease: ({ successors }) =>
          act(() => {
            const successor = successors.get(this.lease);
            this.lease = successor ?? this.lease;
            if (!this.deaf.has(this.lease)) this.kubeVipHolders.add(this.lease);
            return successor !== undefined;
          }),
      },
      probes: {
        ...base.probes,
        served: async (endpoint) => {
          const targets = this.isReachable ? this.listTargets() : [];
          const target = endpoint.host === address ? targets[this.turn++ % targets.length] : node;
          if (target === undefined) return bad(foreignText("ECONNREFUSED"));
          const served = await all(target).probes.served(endpoint);
          return endpoint.serverName === "apiserver-loopback-client"
            ? { ...served, certificateSha256: target }
            : served;
        },
      },
      processes: {
        ...base.processes,
        observe: (consumer) =>
          consumer === this.kind
            ? act(() => ({ consumer, through: "memory", instances: this.out.has(node) ? [] : [instance] }))
            : base.processes.observe(consumer),
        revive: (consumer, options) =>
          consumer === this.kind
            ? act(() => void this.out.delete(node))
            : base.processes.revive(consumer, options),
        stop: async (consumer, options) => {
          await act(() => this.recordStop(node, consumer));
          return consumer === this.kind ? [instance.id] : base.processes.stop(consumer, options);
        },
      },
    };
  }

  /** Clients follow the latest announcement, which the new holder repeats every 3 s. */
  private release(node: string): void {
    const sinceMs = this.many.live(node).elapsedMs - (this.announcedAt.get(node) ?? -Infinity);
    if (this.retained.delete(node) && sinceMs <= 3000) this.interruptions.push(node);
  }

  private recordStop(node: string, consumer: string): void {
    if (consumer === "keepalived") this.out.add(node);
    if (consumer === "kube-vip") this.announcedAt.set(node, this.many.live(node).elapsedMs);
    // The restarted pod leads again if the Lease is still its own.
    if (consumer === "kube-vip" && this.lease !== node) this.kubeVipHolders.delete(node);
    if (consumer !== apiServer) return;
    const targets = this.listTargets();
    const isNeeded =
      this.kind === "local-proxy"
        ? !this.closed.has(node)
        : this.kind !== "load-balancer" && (targets.includes(node) || this.retained.has(node));
    if (isNeeded || targets.every((one) => one === node)) this.interruptions.push(node);
    this.stoppedAt.set(node, this.many.live(node).elapsedMs);
  }
}
