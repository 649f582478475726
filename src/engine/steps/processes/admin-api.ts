// Calls a node's API server as its administrator, with the kubeconfig as it is stored at that moment.
import { toCodeReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { ApiAccess, VerifyLiveStep } from "../../../core/model/plan/live-step.ts";
import { makeReason, type Reason } from "../../../core/model/reason.ts";
import { allSteps } from "../../../core/plan/common/steps.ts";
import type { ApiServer, WriteCheckRequest } from "../../ports/live.ts";
import { livePortsForNode, nodeOf, type RunContext } from "../../run/run-context.ts";

export type AdminAccess = NonNullable<VerifyLiveStep["api"]>;
export type AdminLogin = Omit<WriteCheckRequest, "name">;

/**
 * Returns the plan's settings for accessing the API server as an administrator, on the node of the given step. Returns null if
 * that node has no usable admin kubeconfig.
 */
export function adminAccessFor(context: RunContext, { id }: { readonly id: string }): AdminAccess | null {
  const node = nodeOf(context, id);
  const proofs = allSteps(context.plan).filter((step) => step.kind === "prove-live");
  return proofs.find((step) => nodeOf(context, step.id) === node)?.api ?? null;
}

/**
 * Reads the admin kubeconfig, passes it to `call`, and then erases it from memory. Returns undefined if the kubeconfig does not
 * exist.
 */
export async function asAdmin<T>(
  { ports }: Pick<RunContext, "ports">,
  { kubeconfig: address, user, endpoint }: AdminAccess,
  call: (login: AdminLogin) => Promise<T>,
): Promise<T | undefined> {
  const observation = await ports.store.read(parseAddress(address));
  if (observation.state === "absent") return undefined;
  const { bytes: kubeconfig } = observation;
  try {
    return await call({ kubeconfig, user, endpoint });
  } finally {
    kubeconfig.fill(0);
  }
}

/** Queries one API server as its administrator. An unreachable node is returned as a failure, because another may respond. */
export async function queryAsAdmin<T>(
  context: RunContext,
  access: ApiAccess,
  query: (api: ApiServer, login: AdminLogin) => Promise<T>,
): Promise<T | { readonly failure: Reason }> {
  try {
    const response = await asAdmin(context, access, (login) =>
      query(livePortsForNode(context, access.node).api, login),
    );
    return response ?? { failure: makeReason("does-not-exist", { name: access.kubeconfig }) };
  } catch (error) {
    if (isAppError(error) && error.code !== "interrupted" && error.code !== "lock-lost")
      return { failure: toCodeReason(error) };
    throw error;
  }
}
