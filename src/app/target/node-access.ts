// Describes how the operator reaches a node without Perennial, for advice.
import type { NodeAccess, NodeFile } from "../../core/model/checks/next-step.ts";
import type { Cluster } from "../../core/model/cluster/cluster.ts";
import { describeManualSsh } from "../../drivers/ssh/ssh-arguments.ts";

/** Adds to a file the SSH arguments or the root directory of its node. */
export function withNodeAccess({ nodes }: Cluster, file: NodeFile): NodeFile {
  const reach = nodes.find(({ name }) => name === file.node)?.reach;
  if (reach === undefined || reach.kind === "local") return file;
  const access: NodeAccess =
    reach.kind === "root"
      ? { root: reach.root }
      : {
          ...describeManualSsh({ reach, sshConfig: reach.sshConfig ?? undefined }),
          sudo: reach.sudo,
        };
  return { ...file, access };
}
