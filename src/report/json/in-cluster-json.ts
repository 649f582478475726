// Builds the `inCluster` object in the JSON output of `check` and `verify`. It is documented in docs/reference/json.md.
import type { InClusterResult } from "../../core/model/checks/in-cluster-result.ts";
import { limitCertificates } from "../limit-certificates.ts";
import { reasonText } from "../reason-text.ts";
import { formatTimestamp } from "../time.ts";

/** The daemon rejects a scan whose output is too large, and then cannot renew the control plane either. */
export const maxJsonCertificates = 2000;
const maxUsers = 10;

export type InClusterJson = ReturnType<typeof inClusterToJson>;

/** Omits the findings, which are in the top-level `findings` with `inCluster: true`. */
export function inClusterToJson(result: InClusterResult) {
  const { connection, scope, pendingCsrs, confirmedCsrs } = result;
  const certificates = limitCertificates(result.certificates, maxJsonCertificates);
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
    certificates: certificates.map((row) => ({
      ...row,
      users: row.users?.slice(0, maxUsers) ?? null,
      notBefore: formatTimestamp(row.notBefore),
      notAfter: formatTimestamp(row.notAfter),
    })),
    omitted: { certificates: result.certificates.length - certificates.length },
    pendingCsrs,
    ...(confirmedCsrs !== undefined && { confirmedCsrs }),
    unchecked: result.unchecked.map(({ what, reason }) => ({ what, reason: reasonText(reason, "en") })),
  };
}
