// Renders the lines that state what a check inside the cluster covered.
import type { CheckResult } from "../../../core/model/checks/check.ts";
import { formatBackend } from "../../../core/model/cluster/in-cluster.ts";
import { distinctBy } from "../../../core/model/distinct.ts";
import { safeData } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";

/** Returns no line if the API was not read, or if it was read through a node and has nothing to check. */
export function coverageLines({ inCluster, skippedNodes }: CheckResult, lang: Language): readonly string[] {
  if (inCluster === undefined) return [];
  const words = messagesFor(lang).inClusterCheck;
  const { connection, callers, certificates, pendingCsrs, scope } = inCluster;
  const counts = { callers: callers.length, certificates: certificates.length, pendingCsrs };
  const hasRead = connection === null ? Object.values(counts).some(Boolean) : connection.failure === null;
  const backends = distinctBy(callers, ({ backend }) => formatBackend(backend));
  const unprobed = backends.reduce((sum, { pods, podsChecked }) => sum + pods - podsChecked, 0);
  return [
    ...(hasRead ? [words.checked(counts, safeData(scope))] : []),
    ...(unprobed > 0 ? [words.podsNotProbed(unprobed)] : []),
    ...(skippedNodes === undefined ? [] : [words.skippedNodes(skippedNodes)]),
  ];
}
