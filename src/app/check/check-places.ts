// The use case `check`: rows and findings of all places that could be read, a finding for every other, and what runs add.
import { fileAddress } from "../../core/model/address.ts";
import type { CheckResult } from "../../core/model/check.ts";
import { codedError } from "../../core/model/errors.ts";
import type { AnyFinding } from "../../core/model/finding.ts";
import { worstFirst, worstOf } from "../../core/policy/check.ts";
import { checkResult } from "./check.ts";
import { findLocalApiOutage } from "./find-api-outage.ts";
import { gather } from "../read/gather.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";
import { type Keeping, keptRuns } from "../read/kept-runs.ts";
import { leftOverTemporaries } from "../read/left-over.ts";
import {
  factsOf,
  type ReadPlace,
  type ReadPlaces,
  readPlaces,
  type UnreadPlace,
} from "../read/read-places.ts";
import { runFindings } from "./run-findings.ts";
import { type Session, theOnlyPlace } from "../session/session.ts";
import { withUnseenTime } from "../read/unseen-time.ts";
import { whereOf } from "../session/where-of.ts";
import { withNextStep } from "./with-next-step.ts";

export interface CheckRequest {
  /** ms since the epoch. */
  readonly at: number;
  readonly withinMs: number;
  /** Leaves out the health check of this machine's API server, which only the next step depends on. */
  readonly skipsProbe?: boolean;
}

export type StoredPlace = ReadPlace & Keeping;

/** @throws AppError `profiles-differ`; of a lone node whatever it cannot be read for */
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
  const result = await judgeStored(session, places, request);
  const outage = skipsProbe ? undefined : await findLocalApiOutage(session, places, result.findings);
  return withNextStep(result, { session, facts: factsOf(session, places), withinMs, outage });
}

/** Adds the run records to nodes that were read for another purpose than a check. */
export async function withKeptRuns(
  { cluster }: Session,
  { read, unread }: ReadPlaces,
): Promise<ReadPlaces<StoredPlace>> {
  const kept = await inParallel(read, nodesAtOnce, async ({ place, name, facts }) => ({
    place,
    name,
    facts,
    runs: await keptRuns(place, cluster?.name ?? null),
  }));
  return { read: kept, unread };
}

/** Of many nodes nothing is kept but the facts and the journals, and each is left as soon as it was read. */
export function readStored(session: Session, at: number): Promise<ReadPlaces<StoredPlace>> {
  return readPlaces(session, async (place) => {
    try {
      const { facts } = await gather(place, session.choice, at, { wipe: true, remainsIfLost: true });
      const name = facts.inventory.nodes[0]?.node ?? "";
      const seen = withUnseenTime(session, place, facts);
      return { place, name, facts: seen, runs: await keptRuns(place, session.cluster?.name ?? null) };
    } finally {
      await place.close();
    }
  });
}

/** What was read already, judged. */
export async function judgeStored(
  session: Session,
  places: ReadPlaces<StoredPlace>,
  { at, withinMs }: CheckRequest,
): Promise<CheckResult> {
  const { cluster } = session;
  const facts = factsOf(session, places);
  const root = cluster === null ? theOnlyPlace(session).root : "/";
  const stored: CheckResult =
    facts === null
      ? { ...nothingRead, at, profile: cluster?.profile ?? "" }
      : checkResult(facts, { withinMs, root });
  const runs = await runFindings(session, places.read);
  const left = await Promise.all(
    places.read
      .filter(({ place }) => place.isHere)
      .map(({ place, name }) => leftOverTemporaries(place, onlyOf(stored, name), runs.open)),
  );
  const findings = worstFirst([
    ...places.unread.map(unreachable),
    ...runs.findings,
    ...left.flat(),
    ...stored.findings,
  ]);
  const described = cluster && { cluster: cluster.name, nodes: cluster.nodes.map(({ name }) => name) };
  return { ...stored, ...described, findings, worst: worstOf(findings) };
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

/** The rows of one node, without findings. */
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

/** Blindness on a control plane is as bad as what may be there; workers fail one by one. */
export function unreachable({ place: { node }, name, error }: UnreadPlace): AnyFinding {
  const { roles, reach } = node ?? { roles: [], reach: { kind: "local" as const } };
  const isWorker = roles.length > 0 && roles.every((role) => role === "worker");
  return {
    code: "node-unreachable",
    severity: isWorker ? "warning" : "critical",
    node: name,
    slot: null,
    name,
    address: fileAddress(name, "/"),
    params: { reach: reach.kind, where: whereOf(reach), roles, error: codedError(error) },
  };
}
