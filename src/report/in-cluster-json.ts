// Builds the `inCluster` object in the JSON output of `check` and `verify`. It is documented in docs/reference/json.md.
import type { InClusterResult } from "../core/model/in-cluster-result.ts";
import { reasonText } from "./reason-text.ts";
import { formatTimestamp } from "./time.ts";

export type InClusterJson = ReturnType<typeof inClusterToJson>;

/** Omits the findings, which are in the top-level `findings` with `inCluster: true`. */
export function inClusterToJson(result: InClusterResult) {
  const { connection, scope, pendingCsrs } = result;
  return {
    connection: connection && {
      ...connection,
      failure: connection.failure === null ? null : reasonText(connection.failure, "en"),
    },
    scope,
    callers: result.callers.map((row) => ({
      ...row,
      notAfter: row.notAfter === null ? null : formatTimestamp(row.notAfter),
    })),
    certificates: result.certificates.map((row) => ({
      ...row,
      notBefore: formatTimestamp(row.notBefore),
      notAfter: formatTimestamp(row.notAfter),
    })),
    pendingCsrs,
    unchecked: result.unchecked.map(({ what, reason }) => ({ what, reason: reasonText(reason, "en") })),
  };
}
