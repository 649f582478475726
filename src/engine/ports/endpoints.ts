// The interfaces to the virtual IP and the load balancer in front of the API servers.
import type { NodeName } from "../../core/model/address.ts";
import type { EndpointFacts } from "../../core/model/cluster/api-endpoint.ts";
import type { Reason } from "../../core/model/reason.ts";

/** The addresses of one node. All methods throw the node's errors. */
export interface NodeAddresses {
  /** Reads the node's network, and resolves `names` as its programs do. */
  readFacts(names: readonly string[]): Promise<EndpointFacts>;
  /** Checks whether a network interface has the address. A retained address does not count. */
  holds(address: string): Promise<boolean>;
  /**
   * Keeps accepting packets for an address after it has left the network interface, until clients have found its new node. The
   * kernel ends this after `seconds`, even if this process dies. Does nothing on a host that does not support it.
   */
  retain(address: string, seconds: number): Promise<void>;
  /** Ends `retain`. If the address has moved, resets its connections on `port`, which would otherwise hang until a timeout. */
  release(address: string, port: number): Promise<void>;
  /**
   * Refuses new connections from other hosts to a TCP port. The kernel enforces the period, which counts from now. Does nothing
   * on a host that does not support it.
   */
  closePort(
    port: number,
    period: { readonly fromSeconds: number; readonly untilSeconds: number },
  ): Promise<void>;
  openPort(port: number): Promise<void>;
}

/** The settings come from the current cluster file. A plan can come from a node, so it must not name commands for this machine. */
export interface LoadBalancer {
  readonly pauseSeconds: number;
  /** Runs the operator's command. Returns null on success, otherwise the reason. Absent if there are no commands. */
  readonly changeBackend?: (action: "remove" | "add", node: NodeName) => Promise<Reason | null>;
}
