// Observes which API servers an endpoint leads to. A server is recognized by the certificate that it presents.
import { isDnsName } from "../../../core/checks/nodes/api-endpoints.ts";
import type { NodeName } from "../../../core/model/address.ts";
import {
  type ApiBackend,
  type ApiEndpoint,
  type EndpointProblem,
  type Expectation,
  isVirtualIp,
} from "../../../core/model/cluster/api-endpoint.ts";
import { type Endpoint, hostPort, type ServedFacts } from "../../../core/model/cluster/live.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { isFailure } from "../../../core/model/observation.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import { noReason, type Reason } from "../../../core/model/reason.ts";
import { poll } from "../../ports/poll.ts";
import { checkProcessHealth } from "../../steps/processes/live-checks.ts";
import { livePortsForNode, type RunContext } from "../run-context.ts";
import { stopUnlessAccepted, warnAbout } from "./problems.ts";

/** A Network Load Balancer on AWS needs five successful checks, 30 s apart, by default. */
const returnMs = 180_000;
const pollMs = 500;
/** With three connections per round, a random choice among three servers misses one in less than 1% of the samples. */
const sampleRounds = 4;

export function listBackends({ plan }: RunContext): readonly ApiBackend[] {
  return plan.nodes?.routing?.backends ?? [];
}

/** Checks whether a node's API server is ready, with a certificate that has not expired. */
export async function readApiHealth(
  context: RunContext,
  node: NodeName,
): Promise<"good" | "bad" | "unknown"> {
  const backend = listBackends(context).find((one) => one.node === node);
  if (backend === undefined) throw new TypeError(`${node} has no API server`);
  const live = livePortsForNode(context, node);
  const [failure, served] = await Promise.all([
    checkProcessHealth(context, live, { consumer: "kube-apiserver", check: backend.health, access: null }),
    live.probes.served(backend.endpoint, context.signal),
  ]);
  return served.state === "served" && isExpired(served, context.ports.clock.now())
    ? "bad"
    : (failure?.state ?? "good");
}

/** Samples an endpoint before the node's API server stops. */
export async function readExpectation(
  context: RunContext,
  endpoint: ApiEndpoint,
  node: NodeName,
): Promise<Expectation> {
  const sample = await createSampler(context, endpoint, node);
  const problem = { node, subject: hostPort(endpoint.endpoint), reason: noReason };
  let [reachesNode, reachesOther] = [false, false];
  for (let round = 0; round < sampleRounds; round++) {
    const found = await sample();
    if (found.failure !== null && round === 0) {
      warnAbout(context, { ...problem, problem: "unreachable", reason: found.failure });
      return "nothing";
    }
    if (isVirtualIp(endpoint)) return "any";
    reachesNode ||= found.reachesNode;
    reachesOther ||= found.reachesOther;
    if (reachesNode && reachesOther) return "node";
  }
  if (!reachesOther && endpoint.kind !== "local-proxy")
    warnAbout(context, { ...problem, problem: "only-backend" });
  return "any";
}

/** Waits until an endpoint works as it did before the node's API server stopped. @throws AppError `endpoint-not-ready` */
export async function awaitEndpoint(
  context: RunContext,
  endpoint: ApiEndpoint,
  { node, expected }: { readonly node: NodeName; readonly expected: Expectation },
): Promise<void> {
  if (expected === "nothing") return;
  const subject = hostPort(endpoint.endpoint);
  const { last, isTimedOut } = await poll(await createSampler(context, endpoint, node), {
    waitingFor: { kind: "api-endpoint", subject },
    timer: livePortsForNode(context, node).timer,
    signal: context.signal,
    timeoutMs: returnMs,
    intervalMs: pollMs,
    until: ({ reachesNode, failure }) => (expected === "node" ? reachesNode : failure === null),
  });
  if (!isTimedOut) return context.emit({ type: "endpoint", state: "verified", node, endpoint: subject });
  const problem: EndpointProblem =
    last.failure === null
      ? { problem: "backend-unused", node, subject, reason: noReason }
      : { problem: "unreachable", node, subject, reason: last.failure };
  stopUnlessAccepted(context, problem);
}

interface Sample {
  readonly reachesNode: boolean;
  readonly reachesOther: boolean;
  /** Null if any connection succeeded. */
  readonly failure: Reason | null;
}

/** Returns a function that opens one connection through the endpoint for each API server. */
async function createSampler(
  context: RunContext,
  { endpoint, clients }: ApiEndpoint,
  node: NodeName,
): Promise<() => Promise<Sample>> {
  const backends = listBackends(context);
  const probe = (from: NodeName, to: Endpoint, serverName: string | null): Promise<ServedFacts> =>
    livePortsForNode(context, from).probes.served({ ...to, serverName }, context.signal);
  const hostName = isDnsName(endpoint.host) ? endpoint.host : null;
  const usual = listHashes(await Promise.all(backends.map((one) => probe(one.node, one.endpoint, hostName))));
  // Some installers give all API servers one certificate. Each process still generates its own for this name.
  const serverName = distinct(usual).length === usual.length ? hostName : "apiserver-loopback-client";
  // Many cloud load balancers cannot connect a node to itself.
  const client = clients.find((one) => one !== node) ?? node;
  return async () => {
    const [direct, found] = await Promise.all([
      Promise.all(
        backends.filter((one) => one.node === node).map((one) => probe(node, one.endpoint, serverName)),
      ),
      Promise.all(backends.map(() => probe(client, endpoint, serverName))),
    ]);
    const [[own], hashes] = [listHashes(direct), listHashes(found)];
    return {
      reachesNode: hashes.some((hash) => hash === own),
      reachesOther: hashes.some((hash) => hash !== own),
      failure: hashes.length > 0 ? null : (found.find(isFailure)?.reason ?? noReason),
    };
  };
}

function listHashes(found: readonly ServedFacts[]): readonly string[] {
  return found.flatMap((one) => (one.state === "served" ? one.certificateSha256 : []));
}
