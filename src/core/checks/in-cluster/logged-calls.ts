// Uses the API server's log as evidence about the webhooks whose certificates could not be read, such as those with a URL. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { formatBackend } from "../../model/cluster/in-cluster.ts";
import { foreignText } from "../../model/reason.ts";
import type { Caller, InClusterFacts } from "./facts.ts";

/** Marks the calls as failed that an API server has just logged with a certificate error. */
export function withLoggedCalls(facts: InClusterFacts, findings: readonly AnyFinding[]): InClusterFacts {
  const lines = findings.flatMap(({ code, params }) =>
    code === "log-unauthorized" && params.container === "kube-apiserver" && params.state === undefined
      ? params.line
      : [],
  );
  // A probe is newer than the log, and may show that the certificate has been replaced.
  const probed = new Set(
    facts.backends.flatMap(({ address, pods }) =>
      pods.some(({ served }) => served.state === "served") ? formatBackend(address) : [],
    ),
  );
  const update = (caller: Caller): Caller => {
    const line = lines.find((one) => findWebhookName(one) === caller.ref.webhook);
    if (line === undefined || probed.has(formatBackend(caller.address))) return caller;
    return { ...caller, call: { state: "failed", message: foreignText(line) } };
  };
  return { ...facts, callers: facts.callers.map(update) };
}

function findWebhookName(line: string): string | undefined {
  return /failed calling webhook(?:, failing (?:closed|open) | \\?")([\w.-]+)/i.exec(line)?.[1];
}
