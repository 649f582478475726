// A cluster as the operator describes it in `cluster.yaml`: its nodes and how to connect to each.
import type { NodeName } from "../address.ts";
import type { ConfigProblem } from "../config-problem.ts";
import type { LoadBalancerSettings } from "./api-endpoint.ts";
import type { ObjectName } from "./api-object.ts";
import type { InClusterScope } from "./in-cluster.ts";
import type { RenewalPolicy } from "./renewal-policy.ts";

export type NodeRole = "control-plane" | "etcd" | "worker";

/** How a node is accessed. Paths are on the local machine. */
export type NodeConnection =
  | { readonly kind: "local" }
  /** A directory that holds the node's files. No network connection is made to the node. */
  | { readonly kind: "root"; readonly root: string }
  | {
      readonly kind: "ssh";
      /** A host name, an IP address, or a host alias from the SSH configuration. */
      readonly host: string;
      readonly user: string | null;
      readonly port: number | null;
      readonly identityFile: string | null;
      /** The jump host, in the syntax of `ssh -J`. */
      readonly jump: string | null;
      /** The file to pass to `ssh -F`, or null to use the default SSH configuration. */
      readonly sshConfig: string | null;
      /** True if the SSH user is not root, so that all commands run through sudo. */
      readonly sudo: boolean;
      /** The file with the sudo password, for unattended runs. */
      readonly sudoPasswordFile?: string;
      /** True if, under sudo, ssh runs as the invoking user instead of root. */
      readonly asInvokingUser?: boolean;
    };

export interface ClusterNode {
  readonly name: NodeName;
  /** The address that other nodes use for this node; null if unknown. */
  readonly address: string | null;
  readonly roles: readonly NodeRole[];
  readonly reach: NodeConnection;
}

/** The kubeconfig and context of a cluster. null selects kubectl's default. */
export interface KubeconfigSelection {
  readonly kubeconfig: string | null;
  readonly context: string | null;
}

export interface Cluster {
  readonly name: string;
  /** The id of a built-in profile, or the absolute path of a profile file. If null, it is detected from each node's files. */
  readonly profile: string | null;
  /** Parameters of the profile, as `--set`. */
  readonly params: Readonly<Record<string, string>>;
  /** Empty if `api` is set. */
  readonly nodes: readonly ClusterNode[];
  /** Set for a control plane that another cluster runs in pods, and for a file with only a kubeconfig. */
  readonly api?: KubeconfigSelection;
  /** Set for a file with only a kubeconfig: the part of the cluster that is checked. */
  readonly scope?: InClusterScope;
  /** Set if a webhook or aggregated API whose certificate cannot be read is only a note. */
  readonly acceptsUncheckedBackends?: true;
  /** Objects in the cluster's Kubernetes API that hold certificate copies, and are updated when the nodes are renewed. */
  readonly copies?: readonly ObjectName[];
  /** The TKEStack management cluster that stores this cluster's ClusterCredential. */
  readonly globalCluster?: KubeconfigSelection;
  readonly loadBalancer?: LoadBalancerSettings;
  /** The lifetime of new certificates, unless `--validity` is given. */
  readonly validitySeconds?: number;
  /** Labels by which `perennial serve` selects clusters for replicas, waves, permissions and notifications. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The number of different users who must approve a plan in `perennial serve`. The default is 1. */
  readonly requiredApprovals?: number;
  /** The renewal policy that `perennial serve` applies to this cluster. */
  readonly upkeep: RenewalPolicy;
  /** Settings that would make a renewal do harm. The daemon scans such a cluster, and starts no run. */
  readonly unsafeSettings?: readonly ConfigProblem[];
}

/** How a node is accessed. `where` is the target, such as `ops@10.0.0.12` or `/mnt/m2`; empty for the local machine. */
export interface NodeTarget {
  readonly reach: NodeConnection["kind"];
  readonly where: string;
}
