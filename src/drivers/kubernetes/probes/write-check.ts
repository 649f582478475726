// Verifies that an API server accepts writes, by creating and deleting a ConfigMap.
import type { Reason } from "../../../core/model/reason.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { WriteCheckRequest } from "../../../engine/ports/live.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import { refusalStatus } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { describeProbeError, describeRefusal, failAs, withProbe } from "./probe.ts";

const namespace = "kube-system";
const collection = `/api/v1/namespaces/${namespace}/configmaps`;

/** Returns why a write failed, or null. Implements `ApiServer.writeFailure`. */
export async function checkWrite(
  { name, ...login }: WriteCheckRequest & NodeLogin,
  signal?: AbortSignal,
): Promise<Reason | null> {
  const deadline = timeoutSignal(getDeadlineMs("apiWriteCheck"));
  try {
    return await withProbe(login, [deadline, signal], async ({ client, options }) => {
      await client.create(collection, configMap(name), options).catch((error: unknown) => {
        // 409 means that an interrupted run left the object behind. Deleting it still verifies write access.
        if (refusalStatus(error) !== 409) failAs("creating an object", error);
      });
      const isDeleted = await client
        .remove(`${collection}/${name}`, options)
        .catch((error: unknown) => failAs("deleting an object", error));
      return isDeleted ? null : describeRefusal("deleting an object", { status: 404 });
    });
  } catch (error) {
    return describeProbeError(error, deadline);
  }
}

function configMap(name: string): Json {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace, labels: { "app.kubernetes.io/managed-by": "perennial" } },
    data: { why: "written and deleted to prove that the API accepts writes" },
  };
}
