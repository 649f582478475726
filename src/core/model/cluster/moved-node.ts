// Describes nodes that no longer have an address with which they are configured.
import type { Reason } from "../reason.ts";

export interface BoundAddress {
  readonly address: string;
  readonly component: "etcd" | "kubelet";
  /** Set if the component works without the address. Its loss is no finding, but completes the advice for other moved nodes. */
  readonly isInferred?: true;
}

export interface LostAddress extends BoundAddress {
  /** The node's addresses that may have replaced it. */
  readonly candidates: readonly string[];
}

export interface NetworkFacts {
  /** All IP addresses in canonical form, including those of interfaces that are down. */
  readonly held: readonly string[];
  /** Empty if the interfaces cannot be listed. */
  readonly interfaces: readonly { readonly name: string; readonly cidr: string }[];
  /** The interfaces that have an IPv4 default route. */
  readonly defaultInterfaces: readonly string[];
  /** True if the kubelet's executable is in one of the usual directories. */
  readonly hasKubelet: boolean;
}

export interface MoveAdvice {
  readonly lost: readonly (LostAddress & { readonly node: string })[];
  /** The CAs to renew first, without restarts. Empty unless one has expired. */
  readonly authorities: readonly string[];
  /** Set if nodes were not read, and may have moved too. `control-plane` means that only a worker was read. */
  readonly unread: "control-plane" | "peers" | "workers" | null;
}

/** What a node finds at a TCP address. */
export type AddressProbe =
  /** The connection is refused, has no route, gets no response, or is redirected by a run. */
  | { readonly state: "absent" }
  | { readonly state: "served"; readonly der: Uint8Array }
  /** The connection could not be attempted, or the listener presented no certificate. */
  | { readonly state: "unknown"; readonly reason: Reason };
