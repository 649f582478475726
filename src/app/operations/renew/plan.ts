// Implements `plan`: reads files, processes and clocks, and plans a renewal or the installation of externally signed
// certificates.
import type { NodeName } from "../../../core/model/address.ts";
import { AppError, codedError } from "../../../core/model/errors.ts";
import type { Plan, RenewRequest } from "../../../core/model/plan.ts";
import type { MemberReading } from "../../../core/model/quorum.ts";
import type { BatchSize, MinReady } from "../../../core/model/readiness.ts";
import type { ClusterPlanInput } from "../../../core/plan/arrange.ts";
import { type PlanFrame, buildPlan } from "../../../core/plan/build.ts";
import { withPathsResolved, withNamedSecrets } from "../../../core/plan/named.ts";
import {
  type SignedMatchResult,
  matchSignedCertificates,
} from "../../../core/plan/match-signed-certificates.ts";
import { refuseUnreachableNode } from "../../../core/plan/plan-nodes.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { readSignedCertificates } from "../../snapshot/signed-certificates.ts";
import { withAuthorityKey } from "../../snapshot/authority-key.ts";
import { collectClockEvidence, toClockSource } from "../../snapshot/clock-evidence.ts";
import { withConfiguredValidity } from "../../snapshot/configured-validity.ts";
import { storeOfNodes } from "../../target/node-ports.ts";
import { probeOutsideMembers } from "../../snapshot/probes/outside-members.ts";
import { mergePlaceFacts, type ReadPlaces, type UnreadPlace } from "../../snapshot/snapshot.ts";
import { readEtcd, readRunning, type RunningPlace, type RunningRequest } from "../../snapshot/live.ts";
import { pendingStates, type Session, singlePlace } from "../../target/target.ts";
import { buildReaders, type Stores, withStores, systemPorts } from "../../target/engine-ports.ts";
import { withClockGaps } from "../../snapshot/clock-gaps.ts";
import { toolVersion } from "../../version.ts";
import type { KeyPregenerator } from "../../target/key-pregenerator.ts";
import type { NextStep } from "../../../core/model/next-step.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { planWithoutUnwritable } from "./unwritable-leaves.ts";
import { checkStored, withRunRecords } from "../../queries/check/check.ts";
import {
  refuseShortLifetimes,
  refuseShortRequest,
  type LifetimeContext,
} from "../../../core/plan/short-lifetime.ts";

export interface PlanRequest {
  readonly request: RenewRequest;
  /** The time of the plan, in ms since the epoch. */
  readonly at: number;
  /** `--accept-outage`: plans the renewal even if it interrupts the control plane. */
  readonly acceptOutage?: boolean;
  readonly skipsUnreachable?: boolean;
  /** How many nodes must be ready before the controller-managers start. Null disables waiting, and undefined uses the default. */
  readonly minReady?: MinReady | null;
  /** How many workers are renewed in parallel. */
  readonly batch?: BatchSize;
  /** A directory of certificates that an external CA has signed. If set, the plan installs them and issues nothing. */
  readonly signed?: string;
  /** True for a script or a runbook. The plan then previews the changes to Kubernetes API objects, but has no steps for them. */
  readonly isByHand?: boolean;
  /** Called with the name of a process that has not responded for a second. */
  readonly onWait?: (process: string) => void;
  /** The processes to restart even if none of their certificates changes. */
  readonly forced?: PlanFrame["forced"];
  readonly isDown?: ClusterPlanInput["isDown"];
  /** Pregenerates keys. Set only if the plan will be applied immediately. */
  readonly keys?: KeyPregenerator;
  /** Receives the recommended next step, which is derived from the same data as the plan. */
  readonly onNextStep?: (step: NextStep) => void;
  /** Receives an error for each node on which the plan skips certificates that are not in the profile and cannot be written. */
  readonly onUnwritable?: (errors: readonly AppError[]) => void;
}

/**
 * Reads the session's nodes and returns a plan. Changes nothing.
 * @throws AppError `refused` if no node could be read; `profiles-differ`, `input-unreadable`, `name-unknown`, `value-invalid`
 */
export async function planFor(session: Session, planRequest: PlanRequest): Promise<Plan> {
  const { request } = planRequest;
  const found = await readPlanInputs(session, planRequest);
  planRequest.onNextStep?.(await nextStepOfPlan(session, found, planRequest));
  const resolved = withNamedSecrets(found.facts, withPathsResolved(found.facts, request));
  return planFrom(session, { ...planRequest, request: resolved }, found);
}

/** Reads the files, processes, clocks and etcd members of the session's nodes. */
export function readPlanInputs(session: Session, planRequest: PlanRequest): Promise<PlanInputs> {
  const { request, at } = planRequest;
  const readOptions = {
    at,
    commands: request.processes ?? {},
    names: request.names,
    onStored: (facts: Facts) => planRequest.keys?.expect(facts, request),
  };
  return readForPlan(session, readOptions, async (places, facts) =>
    session.cluster === null ? [] : readMembers({ request: planRequest, places, facts }),
  );
}

async function nextStepOfPlan(
  session: Session,
  { places }: PlanInputs,
  { at, request }: PlanRequest,
): Promise<NextStep> {
  const withinMs = request.withinSeconds * 1000;
  const { next } = await checkStored(session, await withRunRecords(session, places), { at, withinMs });
  return next ?? { code: "none" };
}

export interface PlanInputs {
  readonly places: ReadPlaces<RunningPlace>;
  readonly facts: Facts;
  /** The state of the etcd members, for a cluster session. */
  readonly extraResult?: readonly MemberReading[];
}

/** Returns a plan for nodes that {@link readForPlan} has already read. */
export async function planFrom(
  session: Session,
  planRequest: PlanRequest,
  { places, facts: found, extraResult: members = [] }: PlanInputs,
): Promise<Plan> {
  const { request, signed } = planRequest;
  return withStores(places.read, async (stores) => {
    const facts = await withAuthorityKey(found, request.authorityKey, stores);
    const frame = await frameOf(session, { request: planRequest, places, facts, members });
    const pairing =
      signed === undefined ? undefined : await pairingOf(session, signed, { facts, places, request, stores });
    const nodes = { facts, places: places.read, store: storeOfNodes(stores) };
    const configured = await withConfiguredValidity(request, session, nodes);
    const build = (from: Facts): Plan =>
      buildPlan(from, configured, { ...frame, forced: planRequest.forced }, pairing);
    const plan =
      session.cluster === null
        ? build(facts)
        : await planWithoutUnwritable(facts, stores, build, planRequest.onUnwritable);
    if (signed === undefined) refuseShortLifetimes(plan, toLifetimeContext(session, facts));
    const live = places.read.flatMap((each) => each.live?.facts ?? []);
    const { planStages } = await import("./plan-stages.ts");
    return planStages(session, plan, { facts, live, store: nodes.store }, planRequest.isByHand === true);
  });
}

/** Checks the configured lifetime ahead of the plan that will use it. @throws AppError `lifetime-too-short` */
export function checkConfiguredLifetime(
  session: Session,
  request: RenewRequest,
  { places, facts }: PlanInputs,
): Promise<void> {
  return withStores(places.read, async (stores) => {
    const nodes = { facts, places: places.read, store: storeOfNodes(stores) };
    refuseShortRequest(
      await withConfiguredValidity(request, session, nodes),
      toLifetimeContext(session, facts),
    );
  });
}

function toLifetimeContext({ cluster }: Session, { slots, authorities }: Facts): LifetimeContext {
  const leaves = [...slots.values()].flatMap(({ certificate }) =>
    certificate.state === "present" ? [certificate.value.leaf] : [],
  );
  const cas = [...authorities.values()].flatMap(({ signing }) => signing ?? []);
  return { policy: cluster?.upkeep, existing: [...leaves, ...cas] };
}

/**
 * Reads the certificates, process states and clocks that planning needs. The optional function `extraQuery` runs in parallel with
 * the clock queries, and its result is returned in the field `extraResult`.
 * @throws AppError `refused` if no node could be read; `profiles-differ`
 */
export async function readForPlan<T>(
  session: Session,
  readOptions: RunningRequest,
  extraQuery?: (places: ReadPlaces<RunningPlace>, facts: Facts) => Promise<T>,
): Promise<{ readonly places: ReadPlaces<RunningPlace>; readonly facts: Facts; readonly extraResult?: T }> {
  const places = await readRunning(session, readOptions);
  const facts = mergePlaceFacts(session, places);
  if (facts === null) throw new AppError("refused", { refusals: unreachableNodes(places) });
  const nodes = places.read.map(({ place, facts: own }) => toClockSource(place, own));
  // Query in parallel so that timeouts do not add up.
  const [clock, extraResult] = await Promise.all([
    collectClockEvidence(session, nodes),
    extraQuery?.(places, facts),
  ]);
  const factsWithClock = clock === undefined ? facts : { ...facts, clock };
  const [first] = places.read;
  const seen = first === undefined ? factsWithClock : withClockGaps(session, first.place, factsWithClock);
  return { places, facts: seen, ...(extraResult === undefined ? {} : { extraResult }) };
}

/** Queries the etcd member of every node. */
async function readMembers({
  request: asked,
  places,
  facts,
}: Omit<FrameInputs, "members">): Promise<readonly MemberReading[]> {
  return withStores(places.read, async (stores) => {
    const ports = { ...systemPorts(), store: storeOfNodes(stores) };
    const whole = await withAuthorityKey(facts, asked.request.authorityKey, stores);
    return readEtcd(ports, whole, places, asked.onWait);
  });
}

/** Returns, for each node that could not be read, a refusal (a reason not to apply the plan). */
export function unreachableNodes({
  unread,
}: ReadPlaces): readonly ReturnType<typeof refuseUnreachableNode>[] {
  return unread.map((place) => refuseUnreachableNode(asData(place)));
}

function asData({ name, error }: UnreadPlace): Parameters<typeof refuseUnreachableNode>[0] {
  return { node: name, reason: toFailureReason(error), error: codedError(error) };
}

interface FrameInputs {
  readonly request: PlanRequest;
  readonly places: ReadPlaces<RunningPlace>;
  readonly facts: Facts;
  readonly members: readonly MemberReading[];
}

export async function frameOf(session: Session, framed: FrameInputs): Promise<PlanFrame> {
  const { request: asked, places, facts, members } = framed;
  const readings = async (): Promise<readonly MemberReading[]> =>
    session.cluster === null ? readMembers(framed) : members;
  const outsideMembers =
    asked.acceptOutage === true ? [] : await probeOutsideMembers(facts, places.read, readings);
  const takesSnapshot =
    asked.request.noSnapshot !== true && places.read.every(({ place }) => place.canKeepSnapshot !== false);
  const live = places.read.flatMap((each) => each.live?.facts ?? []);
  if (session.cluster === null) {
    const [own] = live;
    const { root } = singlePlace(session);
    return { toolVersion, root, ...(own ? { live: { facts: own, takesSnapshot, outsideMembers } } : {}) };
  }
  const { acceptOutage = false, skipsUnreachable = false, minReady, batch } = asked;
  const many = {
    live,
    takesSnapshot,
    members,
    outsideMembers,
    acceptOutage,
    unreachable: places.unread.map(asData),
    skipsUnreachable,
    workers: workersOf(session),
    ...(asked.isDown === true && { isDown: true }),
    ...(minReady === undefined ? {} : { minReady }),
    ...(batch === undefined ? {} : { batch }),
  };
  return { toolVersion, root: "/", clusterInput: many };
}

export function workersOf({ cluster }: Session): readonly NodeName[] {
  return (cluster?.nodes ?? [])
    .filter(({ roles }) => roles.every((role) => role === "worker"))
    .map(({ name }) => name);
}

/** Matches the signed certificates on this machine with the pending keys in the nodes' state directories. */
async function pairingOf(
  session: Session,
  directory: string,
  {
    facts,
    places,
    request,
    stores,
  }: Pick<FrameInputs, "places" | "facts"> & { readonly request: RenewRequest; readonly stores: Stores },
): Promise<SignedMatchResult> {
  const nodes = [...stores.keys()];
  const signedInput = await readSignedCertificates({
    directory,
    answersNode: session.cluster === null ? (nodes[0] ?? "") : "",
    nodes,
    places: pendingStates(session, places.read).map((state) => ({
      state,
      read: buildReaders(session, stores).pending,
    })),
  });
  return matchSignedCertificates(facts, signedInput, request);
}
