// Asks an API server which actions it denies to the user of a kubeconfig.
import type { RequiredAccess } from "../../../core/plan/repair/required-access.ts";
import type { PermissionsRequest } from "../../../engine/ports/live.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { withProbe } from "./probe.ts";

/** Implements `ApiServer.listDenied`. */
export async function listDenied(
  { actions, ...login }: PermissionsRequest & NodeLogin,
  signal?: AbortSignal,
): Promise<readonly RequiredAccess[] | null> {
  try {
    return await withProbe(
      login,
      [timeoutSignal(getDeadlineMs("apiOptional")), signal],
      async ({ client, options }) => {
        // A server that has just started denies everything until it has loaded its roles.
        await client.text("/readyz", options);
        const allowed = await Promise.all(
          actions.map((action) =>
            client.isAllowed({ ...action, namespace: action.namespace ?? "" }, options),
          ),
        );
        return actions.filter((_, index) => allowed[index] === false);
      },
    );
  } catch {
    return null;
  }
}
