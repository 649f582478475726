// Narrows the refusal to renew a read-only distribution to the certificates that the operator named.
import { chooseProceduresByName } from "../../core/checks/owner-procedures.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { GatherOptions, NodeDiscovery } from "./gather.ts";

/** Returns the node's `not-kubeadm` error with the procedures for the named certificates, because the usual one may omit them. */
export async function withProceduresOfNames(
  discovery: NodeDiscovery,
  { at, names = [], addedNames = [] }: GatherOptions & { readonly addedNames?: readonly string[] },
): Promise<AppError | null> {
  const error = discovery.readOnlyError;
  if (names.length === 0 || !isAppError(error, "not-kubeadm")) return error;
  const { owner } = error.params;
  const ways = chooseProceduresByName(await discovery.readFacts({ at }), owner, names, addedNames);
  return ways === null ? error : new AppError("not-kubeadm", { ...error.params, owner: { ...owner, ways } });
}
