// Probes the API server of the node that this program runs on.
import type { AnyFinding } from "../../core/model/finding.ts";
import type { ApiOutage } from "../../core/model/outage.ts";
import { mayExplainOutage } from "../../core/policy/api-outage.ts";
import type { Facts } from "../../core/policy/facts.ts";
import type { Place } from "../target/place.ts";
import type { ReadPlaces } from "./snapshot.ts";
import type { Session } from "../target/target.ts";

export interface CheckedNode {
  readonly place: Place;
  readonly facts: Facts;
  readonly findings: readonly AnyFinding[];
}

/**
 * Probes the API server on this machine and describes its outage. Returns null if the API server is healthy.
 * Also returns null, without connecting, if the node is a directory or another machine, has no API server, or already has a
 * finding that explains an outage.
 */
export async function findApiOutage(session: Session, node: CheckedNode): Promise<ApiOutage | null> {
  const { place, findings } = node;
  const isRunningHere = place.isLocal === true && place.root === "/" && place.canConnect;
  if (!isRunningHere || !session.isMachineClock || mayExplainOutage(findings)) return null;
  const { probeApiServer } = await import("./probes/probe-api-server.ts");
  return probeApiServer(node, session.choice);
}

/**
 * Probes the API server on this machine, if this machine is one of the nodes in `read`, and describes the outage if the server is
 * unhealthy. `findings` are the problems found in the files of all nodes.
 */
export async function findLocalApiOutage(
  session: Session,
  { read }: ReadPlaces,
  findings: readonly AnyFinding[],
): Promise<ApiOutage | undefined> {
  const outages = await Promise.all(read.map((node) => findApiOutage(session, { ...node, findings })));
  return outages.find((outage) => outage !== null);
}
