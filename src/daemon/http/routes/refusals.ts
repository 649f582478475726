// Adds the refused requests of authenticated users to the history.
import { isAppError } from "../../../core/model/errors.ts";
import type { RefusedRequest } from "../../model/events.ts";
import { localizeError } from "../../model/localized-text.ts";
import type { Service } from "../../service.ts";
import { refusal } from "../refusal.ts";
import type { Route } from "../route.ts";

/** A client that repeats a request gets one entry in this time, so that it cannot flood the history. */
const repeatMs = 60_000;
/** The requests that can start a run. For the others, only a missing role is recorded. */
const approvals: ReadonlySet<RefusedRequest> = new Set(["approve", "undo", "resume"]);

/** `findCluster` returns the cluster of the object that the request names, whether or not the user may see it. */
export function recordRefusals(
  route: Route,
  what: RefusedRequest,
  {
    service,
    findCluster,
  }: { readonly service: Service; readonly findCluster: (id: string) => Promise<string | undefined> },
): Route {
  const recordedAt = new Map<string, number>();
  const record = async (error: unknown, by: string, id: string): Promise<void> => {
    const fault = isAppError(error, "request-refused") ? error.params.fault : null;
    const conflict = isAppError(error, "not-now") && approvals.has(what) ? error.params.why : null;
    if (fault !== "role" && fault !== "not-there" && conflict === null) return;
    const cluster = await findCluster(id);
    const key = JSON.stringify([by, cluster, fault ?? conflict]);
    for (const [old, at] of recordedAt) if (Date.now() >= at + repeatMs) recordedAt.delete(old);
    if (cluster === undefined || recordedAt.has(key)) return;
    recordedAt.set(key, Date.now());
    // An existing object is "not found" only for a user who has no role for its cluster.
    const reason = localizeError(fault === "not-there" ? refusal("role", route.role ?? "") : error, "");
    await service.recordRefusal(cluster, { kind: "refused", what, by, reason });
  };
  return {
    ...route,
    respond: (c, access) =>
      route.respond(c, access).catch(async (error: unknown) => {
        const user = c.get("principal")?.user;
        // During a database outage, the client still gets the refusal, and the log still records it.
        if (user !== undefined) await record(error, user, c.req.param("id") ?? "").catch(() => {});
        throw error;
      }),
  };
}
