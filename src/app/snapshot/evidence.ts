// Reads the evidence that only certain findings call for, so that the check of a healthy node stays fast.
import { mayExplainOutage } from "../../core/checks/nodes/api-outage.ts";
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import type { Peers } from "../../core/model/checks/next-step.ts";
import type { ApiOutage } from "../../core/model/checks/outage.ts";
import { isThisMachine } from "../target/place.ts";
import type { Snapshot } from "./snapshot.ts";

/** What the choice of the next step needs in addition to a snapshot and its findings. */
export interface Evidence {
  readonly outage?: ApiOutage | undefined;
  /** The other nodes that must be renewed together with a single node. */
  readonly peers?: Peers | null;
}

/**
 * Probes the API server on this machine and describes its outage. Returns undefined if it is healthy. Also returns undefined,
 * without connecting, if this machine is not among `nodes`, has no API server, or if `findings` already explain an outage.
 */
export async function readApiOutage(
  { target, nodes }: Pick<Snapshot, "target" | "nodes">,
  findings: readonly AnyFinding[],
): Promise<ApiOutage | undefined> {
  const node = nodes.find(({ place }) => isThisMachine(place) && place.canConnect);
  if (node === undefined || !target.isMachineClock || mayExplainOutage(findings)) return undefined;
  const { probeApiServer } = await import("./probes/probe-api-server.ts");
  return (await probeApiServer(node)) ?? undefined;
}

/** Returns the other nodes that probably have the same findings as a single node, or null. */
export async function readPeers(
  { target, nodes: [node] }: Snapshot,
  findings: readonly AnyFinding[],
): Promise<Peers | null> {
  if (
    target.kind === "cluster" ||
    node === undefined ||
    findings.every(({ severity }) => severity === "info")
  )
    return null;
  return (await (await import("./peers.ts")).searchPeers(node, findings)).peers;
}
