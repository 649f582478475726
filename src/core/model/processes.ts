// Processes of a control plane as their own configuration tells them: where each was found, and every file that it names.
import type { NodeName } from "./address.ts";
import type { ReasonOrText } from "./reason.ts";

export const components = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "kubelet",
  "kube-proxy",
  "etcd",
] as const;

export type Component = (typeof components)[number];

/** What the process does with a file. A `token-key` signs or verifies service-account tokens: it is never replaced. */
export type FileRole = "certificate" | "authority" | "kubeconfig" | "token-key";

/** A file that a process names by a flag, a variable, or a field of a file that it was given. */
export interface NamedFile {
  readonly role: FileRole;
  /**
   * Of a certificate: `serving`, `peer`, `etcd-client`, `kubelet-client`, `front-proxy-client`, `client`. Of an authority: whose certificates the
   * process verifies with it (`client`, `etcd`, `requestheader-client`), or `cluster-signing`. Of a kubeconfig `client`.
   */
  readonly purpose: string;
  /** Absolute, on the node. */
  readonly path: string;
  /** The private key that is named with it; null where nothing names one. */
  readonly key: string | null;
  /** The CA file that the other side verifies this certificate with, where a process of this node names it. */
  readonly verifiedWith: string | null;
  /** The file that says so, and the flag or field in it. */
  readonly source: string;
  readonly field: string;
  /** Set for a file that may be missing: the process makes it, or does without. */
  readonly isOptional?: true;
}

/** Something that a process names and that could not be read. */
export interface UnreadName {
  readonly path: string;
  readonly source: string;
  readonly field: string;
  readonly reason: ReasonOrText;
  /** No command on the node shows it: it is inside a container, or its name is not known. */
  readonly isHidden?: true;
}

/** A program that runs on the node outside of containers, as the system shows it. */
export interface RunningCommand {
  readonly pid: number;
  readonly words: readonly string[];
  /** Where its relative paths begin; empty when that may not be seen. */
  readonly folder: string;
  /** Variables of etcd's own. */
  readonly environment: ReadonlyMap<string, string>;
  /** The unit of systemd that it runs in; null outside of any. */
  readonly unit: string | null;
}

export type RunBy = "static-pod" | "unit" | "arguments-file" | "container" | "process";

export interface NamingProcess {
  readonly node: NodeName;
  /** As it is called where it was found: the pod's name, the unit's, the container's, the program's. */
  readonly name: string;
  /** null for a program that is none of Kubernetes' own and names certificates of the control plane. */
  readonly component: Component | null;
  readonly runBy: RunBy;
  /** The manifest, unit, file of arguments or of a container's configuration; `/proc/PID/cmdline` of what somebody started by hand. */
  readonly source: string;
  /** Of a unit that does not run as root. */
  readonly user?: string;
  readonly files: readonly NamedFile[];
  readonly unread: readonly UnreadName[];
}
