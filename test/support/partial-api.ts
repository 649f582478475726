// A fake of the API port that has only the members that a test expects to be used.
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";

/** Calling any other member throws a TypeError. */
export function partialApi(members: Partial<ClusterApi>): ClusterApi {
  return members as ClusterApi;
}
