// How clients reach the API servers, and what a rolling run does so that they can while one restarts (ADR 0044).
import type { NodeName } from "../address.ts";
import type { Reason } from "../reason.ts";
import type { Endpoint, HealthCheck, LeaseName, VipProcess } from "./live.ts";

/** A `vrrp_instance` of a running keepalived. */
export interface VrrpInstance {
  readonly addresses: readonly string[];
  readonly preempts: boolean;
  readonly advertSeconds: number;
  /** Null if keepalived has no systemd unit of its own. */
  readonly unit: string | null;
}

/** The network of one node, as far as it decides where connections to the API go. */
export interface EndpointFacts {
  readonly hostName: string;
  /** The addresses of the network interfaces, without loopback and IPVS. Empty if they could not be listed. */
  readonly held: readonly string[];
  /** The addresses of each DNS name that could be resolved. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
  readonly vrrp: readonly VrrpInstance[];
}

/** The process that holds or stands by for a virtual IP on one node. */
export interface VipAgent {
  readonly node: NodeName;
  readonly hostName: string;
  readonly runBy: VipProcess;
}

interface EndpointOfNodes {
  readonly endpoint: Endpoint;
  /** Some of the nodes that use the endpoint. A run checks it from one of them. */
  readonly clients: readonly NodeName[];
}

/** An address that a run can move to another node. */
export type VirtualIp = EndpointOfNodes & {
  readonly address: string;
  readonly agents: readonly VipAgent[];
} & (
    | { readonly kind: "kube-vip"; readonly lease: LeaseName }
    | { readonly kind: "keepalived"; readonly preempts: boolean; readonly advertSeconds: number }
  );

/** Why clients cannot reach the API while an API server restarts. */
export type InterruptionCause =
  | "single-server"
  | "node-address"
  | "no-standby"
  | "routed"
  | "used-for-ssh"
  | "keepalived-uncontrolled"
  | "changed-since-run"
  | "manual-run";

export type ApiEndpoint =
  | VirtualIp
  | (EndpointOfNodes & { readonly kind: "load-balancer" | "local-proxy" | "unknown" })
  /** The endpoint depends on the API server of one of `nodes`. */
  | (EndpointOfNodes & {
      readonly kind: "fixed";
      readonly nodes: readonly NodeName[];
      readonly because: InterruptionCause;
    });

/** An API server behind the endpoints, as its own node reaches it. */
export interface ApiBackend {
  readonly node: NodeName;
  readonly endpoint: Endpoint;
  readonly health: HealthCheck;
}

export interface ApiRouting {
  readonly endpoints: readonly ApiEndpoint[];
  readonly backends: readonly ApiBackend[];
}

/** `loadBalancer` in the cluster file. */
export interface LoadBalancerSettings {
  readonly pauseSeconds: number;
  readonly commands?: { readonly remove: string; readonly add: string };
}

/**
 * What an endpoint did before a node's API server stopped, and must do again afterwards:
 * - `node`: it spread connections over this node and others.
 * - `any`: it responded. A virtual IP or a load balancer that prefers one server may never lead to this node.
 * - `nothing`: it could not be reached from the nodes.
 */
export type Expectation = "node" | "any" | "nothing";

/** What keeps an endpoint from being safe. `subject` is the endpoint, the command's key or the unit. */
export interface EndpointProblem {
  readonly problem:
    | "not-moved"
    | "not-healthy"
    | "unreachable"
    | "backend-unused"
    | "only-backend"
    | "command-failed"
    | "not-started"
    | "not-added";
  readonly node: NodeName;
  readonly subject: string;
  readonly reason: Reason;
}

export type EndpointEvent = { readonly type: "endpoint"; readonly node: NodeName } & (
  | { readonly state: "moved"; readonly address: string; readonly to: NodeName }
  | { readonly state: "removed" | "added" }
  | { readonly state: "verified"; readonly endpoint: string }
  | ({ readonly state: "warning" } & EndpointProblem)
);

export function isVirtualIp(endpoint: ApiEndpoint): endpoint is VirtualIp {
  return "agents" in endpoint;
}
