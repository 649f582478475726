// Implements `check`: lists the certificates of all readable nodes, and reports problems, unreachable nodes and unfinished runs.
import { fileAddress } from "../../../core/model/address.ts";
import type { CheckResult } from "../../../core/model/check.ts";
import { codedError } from "../../../core/model/errors.ts";
import type { AnyFinding } from "../../../core/model/finding.ts";
import { worstFirst, findWorstSeverity } from "../../../core/policy/check.ts";
import { checkResult } from "./check-result.ts";
import { findLocalApiOutage } from "../../snapshot/evidence.ts";
import { gather } from "../../snapshot/gather.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import { type NodeRunRecords, readRunRecords } from "../../snapshot/run-records.ts";
import { leftOverTemporaries } from "../../snapshot/leftover-files.ts";
import {
  mergePlaceFacts,
  type ReadPlace,
  type ReadPlaces,
  readPlaces,
  type UnreadPlace,
} from "../../snapshot/snapshot.ts";
import { runFindings } from "./run-findings.ts";
import { type Session, singlePlace } from "../../target/target.ts";
import { withClockGaps } from "../../snapshot/clock-gaps.ts";
import { formatReach } from "../../target/format-reach.ts";
import { withNextStep } from "./with-next-step.ts";

export interface CheckRequest {
  /** The time to check against, in ms since the epoch. */
  readonly at: number;
  readonly withinMs: number;
  /** Skips the health check of this machine's API server. That check affects only the recommended next step. */
  readonly skipsProbe?: boolean;
}

export type StoredPlace = ReadPlace & NodeRunRecords;

/**
 * Reads the selected nodes, and returns their certificates, the problems found and the recommended next step.
 * @throws AppError `profiles-differ`, or the error that prevents reading a single node
 */
export async function checkPlaces(session: Session, request: CheckRequest): Promise<CheckResult> {
  return checkStored(session, await readStored(session, request.at), request);
}

/** Checks the certificate data that has already been read from nodes, and returns the problems and the recommended next step. */
export async function checkStored(
  session: Session,
  places: ReadPlaces<StoredPlace>,
  request: CheckRequest,
): Promise<CheckResult> {
  const { withinMs, skipsProbe = false } = request;
  const result = await evaluateStored(session, places, request);
  const outage = skipsProbe ? undefined : await findLocalApiOutage(session, places, result.findings);
  return withNextStep(result, { session, facts: mergePlaceFacts(session, places), withinMs, outage });
}

/** Adds each node's run journals and run lock to the certificate data in `read`, which {@link checkStored} needs as its input. */
export async function withRunRecords(
  { cluster }: Session,
  { read, unread }: ReadPlaces,
): Promise<ReadPlaces<StoredPlace>> {
  const kept = await inParallel(read, maxConcurrentNodes, async ({ place, name, facts }) => ({
    place,
    name,
    facts,
    runs: await readRunRecords(place, cluster?.name ?? null),
  }));
  return { read: kept, unread };
}

/**
 * Reads the certificate data and the journals of every node.
 * As soon as a node has been read, the contents of its files are erased from memory. Its connection is closed too, unless the
 * caller has more to read.
 */
export function readStored(
  session: Session,
  at: number,
  { staysConnected = false } = {},
): Promise<ReadPlaces<StoredPlace>> {
  return readPlaces(session, async (place) => {
    try {
      const { facts } = await gather(place, session.choice, at, {
        wipe: true,
        recreationSourcesOnlyIfLost: true,
      });
      const name = facts.inventory.nodes[0]?.node ?? "";
      const seen = withClockGaps(session, place, facts);
      return { place, name, facts: seen, runs: await readRunRecords(place, session.cluster?.name ?? null) };
    } finally {
      if (!staysConnected) await place.close();
    }
  });
}

/**
 * Finds the problems in the certificate data that has already been read from nodes. Unlike {@link checkStored}, it does not
 * recommend a next step.
 */
export async function evaluateStored(
  session: Session,
  places: ReadPlaces<StoredPlace>,
  { at, withinMs }: CheckRequest,
): Promise<CheckResult> {
  const { cluster } = session;
  const facts = mergePlaceFacts(session, places);
  const root = cluster === null ? singlePlace(session).root : "/";
  const stored: CheckResult =
    facts === null
      ? { ...nothingRead, at, profile: cluster?.profile ?? "" }
      : checkResult(facts, { withinMs, root });
  const runs = await runFindings(session, places.read);
  const left = await Promise.all(
    places.read
      .filter(({ place }) => place.isLocal)
      .map(({ place, name }) => leftOverTemporaries(place, rowsOfNode(stored, name), runs.open)),
  );
  const findings = worstFirst([
    ...places.unread.map(unreachableNodeFinding),
    ...runs.findings,
    ...left.flat(),
    ...stored.findings,
  ]);
  const described = cluster && { cluster: cluster.name, nodes: cluster.nodes.map(({ name }) => name) };
  return { ...stored, ...described, findings, worst: findWorstSeverity(findings) };
}

const nothingRead = {
  cluster: "",
  nodes: [],
  root: "/",
  certificates: [],
  authorities: [],
  findings: [],
  worst: null,
} as const;

/** Returns a copy of `result` that has only the certificate and CA rows of `node`, and no findings. */
function rowsOfNode(result: CheckResult, node: string): CheckResult {
  return {
    ...result,
    nodes: [node],
    certificates: result.certificates.filter((row) => row.node === node),
    authorities: result.authorities.filter((row) => row.node === node),
    findings: [],
    worst: null,
  };
}

/**
 * Returns the finding that reports an unreachable node. It is a warning for a worker. For any other node it is critical, because
 * the control plane may be down.
 */
export function unreachableNodeFinding({ place: { node }, name, error }: UnreadPlace): AnyFinding {
  const { roles, reach } = node ?? { roles: [], reach: { kind: "local" as const } };
  const isWorker = roles.length > 0 && roles.every((role) => role === "worker");
  return {
    code: "node-unreachable",
    severity: isWorker ? "warning" : "critical",
    node: name,
    slot: null,
    name,
    address: fileAddress(name, "/"),
    params: { reach: reach.kind, where: formatReach(reach), roles, error: codedError(error) },
  };
}
