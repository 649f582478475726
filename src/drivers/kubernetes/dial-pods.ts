// Connects to ports inside pods. A target's host is the name of a workload.
import { isRunning } from "../../core/model/cluster/pod.ts";
import { controllerKinds } from "../../core/model/cluster/workload.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";
import type { Dial } from "../network/dial.ts";
import type { KubeClient } from "./client/client.ts";
import { listSelectedPods, readController } from "./resources/workloads.ts";

/**
 * Returns a function that connects to a workload's newest running pod, or else to its newest pod. Readiness is ignored, because
 * the caller checks health.
 */
export function dialPods(client: KubeClient, namespace: string): Dial {
  return async (target, signal) => {
    if (target.kind !== "tcp") throw new TypeError("a pod has no sockets of files");
    const { host, port } = target;
    try {
      const found = controllerKinds.map(async (kind) =>
        listSelectedPods(client, await readController(client, { namespace, kind, name: host }, { signal }), {
          signal,
        }),
      );
      const pods = (await Promise.all(found)).flat();
      const pod = pods.find(isRunning) ?? pods[0];
      if (pod === undefined) throw unreachable(`${host}:${port}`, makeReason("pod-not-found"));
      return await client.connect({ namespace, name: pod.name, port }, signal);
    } catch (error) {
      throw isAppError(error, "api-refused") ? unreachable(`${host}:${port}`, toFailureReason(error)) : error;
    }
  };
}

function unreachable(endpoint: string, detail: Reason): AppError<"endpoint-unreachable"> {
  return new AppError("endpoint-unreachable", { endpoint, reason: "closed", detail });
}
