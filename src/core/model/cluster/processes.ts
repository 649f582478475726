// The control-plane processes found in a node's configuration, and the files that each refers to.
import type { NodeName } from "../address.ts";
import type { Reason } from "../reason.ts";
import type { SettingLocation } from "./installation.ts";

export const components = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "kubelet",
  "kube-proxy",
  "etcd",
] as const;

export type Component = (typeof components)[number];

/** How a process uses a file. A `token-key` signs or verifies service account tokens, and is never replaced. */
export type FileRole = "certificate" | "authority" | "kubeconfig" | "token-key";

/** A file that a process refers to in a flag, an environment variable or a configuration file. */
export interface NamedFile {
  readonly role: FileRole;
  /**
   * For a certificate: `serving`, `peer`, `etcd-client`, `kubelet-client`, `front-proxy-client` or `client`.
   * For a CA: the peers that it verifies (`client`, `etcd`, `requestheader-client`), or `cluster-signing`.
   * For a kubeconfig: `client`.
   */
  readonly purpose: string;
  /** Absolute, on the node. */
  readonly path: string;
  /** The path of the corresponding private key; null if none is configured. */
  readonly key: string | null;
  /** The CA file with which the peer verifies this certificate, if a process on this node refers to that file. */
  readonly verifiedWith: string | null;
  /** The file that contains the reference. `field` is the flag or field in it. */
  readonly source: string;
  readonly field: string;
  /** Set if the file may be missing, because the process creates it or does not need it. */
  readonly isOptional?: true;
}

/** Checks whether a process signs with this CA file, instead of verifying peers with it. */
export function isSigningFile({ role, purpose }: Pick<NamedFile, "role" | "purpose">): boolean {
  return role === "authority" && purpose.includes("signing");
}

/** A file that a process refers to and that could not be read. */
export interface UnreadableReference {
  readonly path: string;
  readonly source: string;
  readonly field: string;
  readonly reason: Reason;
  /** Set if no command on the node can display the file, because it is inside a container or its name is unknown. */
  readonly isHidden?: true;
}

/** A program that runs on the node outside of containers, as reported by the operating system. */
export interface RunningCommand {
  readonly pid: number;
  readonly words: readonly string[];
  /** Its working directory; empty if that cannot be read. */
  readonly folder: string;
  /** Its etcd-specific environment variables. */
  readonly environment: ReadonlyMap<string, string>;
  /** Its systemd unit; null if it has none. */
  readonly unit: string | null;
  /** The real user ID. Set only for a program that is listed because of its options. */
  readonly uid?: number;
}

export type RunBy = "static-pod" | "unit" | "arguments-file" | "container" | "process" | "cron";

/** An API server's `--service-account-*` flags that can refer to a system outside the cluster. */
export interface TokenSettings {
  readonly issuer: string | undefined;
  readonly jwksUri: string | undefined;
  readonly signingEndpoint: string | undefined;
}

export interface ConfiguredProcess {
  readonly node: NodeName;
  /** The name of its pod, unit, container or program. */
  readonly name: string;
  /** null for a non-Kubernetes program that uses certificates of the control plane. */
  readonly component: Component | null;
  readonly runBy: RunBy;
  /** Its manifest, unit file, arguments file or container configuration; `/proc/PID/cmdline` if it was started manually. */
  readonly source: string;
  /** The user of a unit that does not run as root. */
  readonly user?: string;
  readonly tokens?: TokenSettings;
  /** For an API server: the setting that denies anonymous clients the `cluster-info` ConfigMap. */
  readonly anonymousDeniedBy?: SettingLocation;
  readonly files: readonly NamedFile[];
  readonly unread: readonly UnreadableReference[];
}
