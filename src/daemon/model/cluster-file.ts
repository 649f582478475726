// The parts of a cluster file that the daemon uses.
import { createHash } from "node:crypto";
import type { ClusterLabels } from "../../core/model/cluster/labels.ts";
import type { RenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { memoize } from "../../core/model/memoize.ts";
import type { LocalizedText } from "./localized-text.ts";

export interface ClusterFile {
  /** The file name without its extension. The `name` field is no id, because kubeadm names every cluster `kubernetes`. */
  readonly id: string;
  readonly path: string;
  /** The command-line arguments that select this cluster. */
  readonly targetArgs: readonly string[];
  readonly labels: ClusterLabels;
  readonly policy: RenewalPolicy;
  /** The number of different users who must approve a change. The default is 1. */
  readonly requiredApprovals?: number;
  /** A hash of the fields that specify which cluster this is and how to reach it. Null if the file cannot be parsed. */
  readonly target: string | null;
  /** False if the nodes are only directories, without running processes. */
  readonly isLive: boolean;
  /** Set if the file has only a kubeconfig. Its control plane is never renewed, and its journals are on one replica. */
  readonly isScanOnly?: true;
  /** Why the file is invalid, or null. No run starts while it is set. The cluster is still scanned if `target` is known. */
  readonly error: LocalizedText | null;
}

/** Provides the cluster files. */
export interface ClusterSource {
  /** The directory that is shown to users. */
  readonly directory: string;
  readonly list: () => Promise<readonly ClusterFile[]>;
}

/** Checks whether the file's labels and connection settings are known, which can be so for an invalid file. */
export function isParsed({ target }: ClusterFile): boolean {
  return target !== null;
}

/** Identifies a version of a file. The record of a file that cannot be parsed keeps its earlier labels, so those do not count. */
export const hashFile = memoize((file: ClusterFile): string =>
  createHash("sha256")
    .update(JSON.stringify(isParsed(file) ? file : { ...file, labels: {} }))
    .digest("base64url"),
);
