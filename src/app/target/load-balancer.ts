// Runs the commands of the cluster file's `loadBalancer` on this machine.
import { hostname } from "node:os";
import { join } from "node:path";
import type { NodeName } from "../../core/model/address.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import type { Reason } from "../../core/model/reason.ts";
import { runShellLine, toCommandFailureReason } from "../../drivers/runtime/commands.ts";
import { openLocalHost } from "../../drivers/ssh/local-host.ts";
import { getDeadlineMs } from "../../drivers/system/deadlines.ts";
import type { LoadBalancer } from "../../engine/ports/endpoints.ts";
import type { ClusterTarget } from "./target.ts";

export function openLoadBalancer({
  cluster,
  environment,
  stateDirectory,
}: Pick<ClusterTarget, "cluster" | "environment" | "stateDirectory">): LoadBalancer {
  const { pauseSeconds = 0, commands } = cluster.loadBalancer ?? {};
  if (commands === undefined) return { pauseSeconds };
  const changeBackend = async (action: "remove" | "add", node: NodeName): Promise<Reason | null> => {
    const address = cluster.nodes.find(({ name }) => name === node)?.address ?? node;
    const host = openLocalHost({
      name: hostname(),
      env: { ...environment, NODE_NAME: node, NODE_ADDRESS: address },
    });
    const options = {
      name: `loadBalancer.${action}Backend`,
      timeoutMs: getDeadlineMs("loadBalancerCommand"),
      log: join(stateDirectory, "processes", `load-balancer-${action}.log`),
    };
    const result = await orError(runShellLine(host, commands[action], options));
    await host.close();
    if (isAppError(result)) return toFailureReason(result);
    return result.code === 0 ? null : toCommandFailureReason(result);
  };
  return { pauseSeconds, changeBackend };
}
