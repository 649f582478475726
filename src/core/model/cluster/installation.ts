// Describes how a node was installed, so that advice names only commands and files that exist there.
import type { BoundAddress } from "./moved-node.ts";

export interface Installation {
  /** True if kubeadm set up the node, so that its commands and the `kubeadm-config` ConfigMap exist. */
  readonly isKubeadm: boolean;
  /** The addresses that the node must have. An advertised address is not among them, because it may be virtual or behind NAT. */
  readonly boundAddresses?: readonly BoundAddress[];
  readonly kubelet: KubeletSetup;
}

export interface KubeletSetup {
  /** The systemd unit, without the suffix `.service`. */
  readonly unit: string;
  /** The file that `--kubeconfig` names; null if the flags were not found. */
  readonly kubeconfig: string | null;
  /** The file that `--bootstrap-kubeconfig` names; null unless it exists and holds a token. */
  readonly bootstrapKubeconfig: string | null;
  /** The effective value of `serverTLSBootstrap`; null if the configuration was not read. */
  readonly requestsServing: boolean | null;
  /** The file that decides `serverTLSBootstrap`. */
  readonly servingSource: string;
  /** True if that file is a single block-style YAML document, so that a line can be appended to it. */
  readonly isAppendable: boolean;
  /** The container runtime's socket, if the kubelet configures one. */
  readonly runtimeSocket?: string;
}

/** A flag or field, and the file that sets it. */
export interface SettingLocation {
  readonly source: string;
  readonly field: string;
}

/** What is needed to give a kubelet a new bootstrap token. */
export interface KubeletBootstrap {
  /** The bootstrap kubeconfig. */
  readonly path: string;
  readonly unit: string;
  readonly isKubeadm: boolean;
}

/** Returns the TLS bootstrapping settings of a node's kubelet, or null if it has no bootstrap token. */
export function findKubeletBootstrap(installation: Installation | undefined): KubeletBootstrap | null {
  if (installation === undefined) return null;
  const { isKubeadm, kubelet } = installation;
  const { bootstrapKubeconfig: path, unit } = kubelet;
  return path === null ? null : { path, unit, isKubeadm };
}
