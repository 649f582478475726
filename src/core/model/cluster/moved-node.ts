// Describes nodes that no longer have an address with which they are configured.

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
