// Connects to a remote API server while its node is still being probed, so that a plan's preview starts on open connections (ADR 0046).
import { listLostAddresses } from "../../../core/checks/facts.ts";
import { findServers } from "../../../core/plan/copies/stages.ts";
import { readAhead } from "../../../drivers/kubernetes/read-ahead.ts";
import { openThroughNode } from "../../target/cluster-apis.ts";
import { placeOfNode } from "../../target/target.ts";
import type { EarlyApi, LiveNeeds, SnapshotWithFacts } from "../snapshot.ts";
import { readPodGroups } from "./kubelet-risks.ts";

/** Connects to the server that a preview would try first, unless it is on this machine. `signal` closes the connections. */
export function connectEarly(
  snapshot: SnapshotWithFacts,
  { expectsKubeletRestarts }: NonNullable<LiveNeeds["earlyApi"]>,
  signal: AbortSignal,
): EarlyApi | undefined {
  const { target, facts, nodes, store } = snapshot;
  const live = nodes.flatMap((node) => node.live?.facts ?? []);
  const [server] = findServers({ facts, live, replaced: new Set() });
  if (server === undefined || target.kind !== "cluster") return undefined;
  if (placeOfNode(target, server.node).isRemote !== true || listLostAddresses(facts, server.node).length > 0)
    return undefined;
  const client = openThroughNode(target, store, server).then((opened) => readAhead(opened, signal));
  const availability = expectsKubeletRestarts
    ? readPodGroups(snapshot, { through: server.node, of: nodes.map(({ name }) => name) }, signal).then(
        (found) => (found && "failure" in found ? null : found),
      )
    : Promise.resolve(null);
  // After a failure, each reader connects separately and reports its own error.
  return { server, client: client.catch(() => null), availability: availability.catch(() => null) };
}
