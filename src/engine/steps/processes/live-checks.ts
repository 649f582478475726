// Checks a running node: every listener must serve the expected certificate, and every process must be healthy.
import type { HealthCheck } from "../../../core/model/cluster/live.ts";
import { type Failure, bad } from "../../../core/model/observation.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { EtcdAccess, ServedExpectation } from "../../../core/model/plan/live-step.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import type { PollOptions } from "../../ports/poll.ts";
import { type RunContext, currentRunView } from "../../run/run-context.ts";
import { withEtcd } from "./etcd-target.ts";

/** A failed check, described for the operator. */
export type FailedLiveCheck = Failure & {
  readonly what: "served" | "health";
  /** Id of the endpoint, or name of the consumer */
  readonly where: string;
};

/** Checks that the endpoint serves the expected certificate and that it has not expired. Returns null on success. */
export async function checkServedCertificate(
  context: RunContext,
  live: LiveNodePorts,
  expectation: ServedExpectation,
): Promise<FailedLiveCheck | null> {
  const served = await live.probes.served(expectation.endpoint, context.signal);
  const fail = (reason: Reason): FailedLiveCheck => ({
    ...bad(reason),
    what: "served",
    where: expectation.id,
  });
  if (served.state !== "served") return { ...served, what: "served", where: expectation.id };
  const issued = expectation.slot === null ? undefined : currentRunView(context).issued.get(expectation.slot);
  const expected = issued?.certificateSha256 ?? expectation.sha256;
  if (expected !== null && served.certificateSha256 !== expected)
    return fail(
      issued === undefined
        ? makeReason("served-differs-from-file", { served: served.serialHex })
        : makeReason("served-serial-differs", { served: served.serialHex, expected: issued.serialHex }),
    );
  if (isExpired(served, context.ports.clock.now()))
    return fail(makeReason("served-certificate-expired", { time: new Date(served.notAfter).toISOString() }));
  return null;
}

/** Runs a process's health check. Returns null if it is healthy. */
export async function checkProcessHealth(
  context: RunContext,
  live: LiveNodePorts,
  { consumer, check, access }: ProcessHealthRequest,
): Promise<FailedLiveCheck | null> {
  const problem = await runHealthCheck(context, live, { consumer, check, access });
  return problem === null ? null : { ...problem, what: "health", where: consumer };
}

export interface ProcessHealthRequest {
  readonly consumer: string;
  readonly check: HealthCheck;
  readonly access: EtcdAccess | null;
}

async function runHealthCheck(
  context: RunContext,
  live: LiveNodePorts,
  { consumer, check, access }: ProcessHealthRequest,
): Promise<Failure | null> {
  if (check.form === "supervisor") {
    const lack = await live.processes.describeWait?.(
      consumer,
      context.signal ? { signal: context.signal } : {},
    );
    if (lack || access === null) return lack ? bad(lack) : null;
  }
  if (check.form === "http") return live.probes.checkHealth(check.endpoint, check.path, context.signal);
  if (check.form === "none" || access === null) return null;
  return withEtcd(context, access, (target) => live.etcd.checkHealth(target, context.signal));
}

/**
 * Returns the options for polling a check until it returns null. The interval grows over time, because an API server rereads its
 * files only once a minute and each poll costs a TLS handshake.
 */
export function healthPolling(
  { timer }: LiveNodePorts,
  timeoutMs: number | (() => number),
  signal?: AbortSignal,
): PollOptions<unknown> {
  return {
    timer,
    signal,
    timeoutMs,
    intervalMs: (_, { waitedMs }) => Math.min(Math.max(shortestPollMs, waitedMs / 15), longestPollMs),
    until: (failure) => failure === null,
  };
}

const shortestPollMs = 100;
const longestPollMs = 1000;
