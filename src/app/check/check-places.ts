// The use case `check` for a session: the certificates and findings of all readable nodes, plus findings about unreachable nodes
// and about runs.
import { fileAddress } from "../../core/model/address.ts";
import type { CheckResult } from "../../core/model/check.ts";
import { codedError } from "../../core/model/errors.ts";
import type { AnyFinding } from "../../core/model/finding.ts";
import { worstFirst, findWorstSeverity } from "../../core/policy/check.ts";
import { checkResult } from "./check.ts";
import { findLocalApiOutage } from "./find-api-outage.ts";
import { gather } from "../read/gather.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { type NodeRunRecords, readRunRecords } from "../read/run-records.ts";
import { leftOverTemporaries } from "../read/leftover-files.ts";
import {
  mergePlaceFacts,
  type ReadPlace,
  type ReadPlaces,
  readPlaces,
  type UnreadPlace,
} from "../read/read-places.ts";
import { runFindings } from "./run-findings.ts";
import { type Session, singlePlace } from "../session/session.ts";
import { withClockGaps } from "../read/clock-gaps.ts";
import { formatReach } from "../session/format-reach.ts";
import { withNextStep } from "./with-next-step.ts";

export interface CheckRequest {
  /** The time to check against, in ms since the epoch. */
  readonly at: number;
  readonly withinMs: number;
  /** Leaves out the health check of this machine's API server, which only the next step depends on. */
  readonly skipsProbe?: boolean;
}

export type StoredPlace = ReadPlace & NodeRunRecords;

/**
 * Reads the session's nodes, and returns their certificates, findings and next step.
 * @throws AppError `profiles-differ`, or the error that prevents reading a single node
 */
export async function checkPlaces(session: Session, request: CheckRequest): Promise<CheckResult> {
  return checkStored(session, await readStored(session, request.at), request);
}

/** Returns the findings and the next step for nodes that have been read. */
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

/** Reads the journals and the lock of each node in `read`, so that nodes that another command has read can also be checked. */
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
 * As soon as a node has been read, its connection is closed and the contents of its files are erased from memory.
 */
export function readStored(session: Session, at: number): Promise<ReadPlaces<StoredPlace>> {
  return readPlaces(session, async (place) => {
    try {
      const { facts } = await gather(place, session.choice, at, { wipe: true, remainsIfLost: true });
      const name = facts.inventory.nodes[0]?.node ?? "";
      const seen = withClockGaps(session, place, facts);
      return { place, name, facts: seen, runs: await readRunRecords(place, session.cluster?.name ?? null) };
    } finally {
      await place.close();
    }
  });
}

/** Evaluates nodes that have already been read. Unlike {@link checkStored}, it does not decide the next step. */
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
      .map(({ place, name }) => leftOverTemporaries(place, onlyOf(stored, name), runs.open)),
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

/** Returns the rows of one node, without findings. */
function onlyOf(result: CheckResult, node: string): CheckResult {
  return {
    ...result,
    nodes: [node],
    certificates: result.certificates.filter((row) => row.node === node),
    authorities: result.authorities.filter((row) => row.node === node),
    findings: [],
    worst: null,
  };
}

/** Returns the finding for an unreachable node: a warning for a worker, and critical otherwise, because it may hide an outage. */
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
