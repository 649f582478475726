// Verifies that an API server accepts writes, by creating and deleting a ConfigMap.
import { isAppError } from "../../../core/model/errors.ts";
import { type Failure, bad, unknown } from "../../../core/model/observation.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { WriteCheckRequest } from "../../../engine/ports/live.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import { refusalStatus } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { classifyProbeError, describeRefusal, withProbe } from "./probe.ts";

const namespace = "kube-system";
const collection = `/api/v1/namespaces/${namespace}/configmaps`;
/** A denied or throttled request does not show whether the API accepts the writes of other clients. */
const inconclusiveStatuses: ReadonlySet<number> = new Set([401, 403, 429]);

/** Returns why a write failed, or null. Implements `ApiServer.writeFailure`. */
export async function checkWrite(
  { name, ...login }: WriteCheckRequest & NodeLogin,
  signal?: AbortSignal,
): Promise<Failure | null> {
  const deadline = timeoutSignal(getDeadlineMs("apiWriteCheck"));
  let operation = "creating an object";
  try {
    return await withProbe(login, [deadline, signal], async ({ client, options }) => {
      await client.create(collection, configMap(name), options).catch((error: unknown) => {
        // 409 means that an interrupted run left the object behind. Deleting it still verifies write access.
        if (refusalStatus(error) !== 409) throw error;
      });
      operation = "deleting an object";
      const isDeleted = await client.remove(`${collection}/${name}`, options);
      return isDeleted ? null : bad(describeRefusal(operation, { status: 404 }));
    });
  } catch (error) {
    if (!isAppError(error, "api-refused")) return classifyProbeError(error, deadline);
    const reason = describeRefusal(operation, error.params);
    return inconclusiveStatuses.has(error.params.status) ? unknown(reason) : bad(reason);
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
