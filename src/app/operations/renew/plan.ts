// Plans a renewal, or the installation of externally signed certificates, from a snapshot.
import type { Facts, SlotFacts } from "../../../core/checks/facts.ts";
import { formatAddress } from "../../../core/model/address.ts";
import { listUnknowns } from "../../../core/model/cluster/live.ts";
import type { BatchSize, MinReady } from "../../../core/model/cluster/readiness.ts";
import { distinct, distinctBy } from "../../../core/model/distinct.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, codedError, isAppError } from "../../../core/model/errors.ts";
import { isIssued } from "../../../core/model/pki/inventory.ts";
import { findKubeconfigFile, isInUserHome } from "../../../core/model/pki/kubeconfig-file.ts";
import type { Plan, RenewRequest } from "../../../core/model/plan/plan.ts";
import { hasReason } from "../../../core/model/reason.ts";
import type { ClusterPlanInput } from "../../../core/plan/common/arrange.ts";
import { isLimitedToNames, isNamed } from "../../../core/plan/common/named.ts";
import { refuseUnreachableNode } from "../../../core/plan/common/plan-nodes.ts";
import { hasChanges } from "../../../core/plan/common/steps.ts";
import {
  adoptRequested,
  matchSignedCertificates,
} from "../../../core/plan/external-ca/match-signed-certificates.ts";
import { type PlanFrame, buildPlan } from "../../../core/plan/renew/build.ts";
import {
  refuseShortLifetimes,
  refuseShortRequest,
  type LifetimeContext,
} from "../../../core/plan/renew/short-lifetime.ts";
import type { Needs, Snapshot, SnapshotWithFacts, UnreadNode } from "../../snapshot/snapshot.ts";
import { withStores, type Stores } from "../../target/engine-ports.ts";
import type { KeyPregenerator } from "../../target/key-pregenerator.ts";
import { type Target, singlePlace, listWorkers } from "../../target/target.ts";
import { toolVersion } from "../../version.ts";
import { mergeByNode, type PreflightFailure } from "../run/file-preflight.ts";
import { withoutUnwritableCopies } from "./unwritable-copies.ts";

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
}

type PlanChoices = Omit<PlanRequest, "at">;

/** What every plan needs from the files. */
export const planFileNeeds = { requiresRenewable: true, recreationSources: "always" } as const;

/** Returns what {@link planFrom} needs in its snapshot. */
export function listPlanNeeds(
  { kind }: Target,
  { request, at, keys, signed, onWait, acceptOutage }: PlanRequest,
): Needs {
  return {
    ...planFileNeeds,
    at,
    names: request.names,
    addedNames: request.addSans.map(({ value }) => value),
    onFiles: (facts) => keys?.expect(facts, request),
    live: {
      processes: "probed",
      commands: request.processes,
      members: kind === "cluster",
      outsideMembers: acceptOutage !== true,
      endpoints: true,
      clocks: true,
      validity: !request.validityIsExplicit,
      authorityKey: request.authorityKey,
      signed,
      onWait,
    },
  };
}

/**
 * Adds the clock evidence and a supplied CA key to the facts. Every planner gets its facts here.
 * @throws AppError `refused` if no node could be read, `tunnel-refused` if a node has no means to reach its listeners
 */
export function withPlanFacts(snapshot: Snapshot): SnapshotWithFacts {
  const { facts, clock, authorityKey } = snapshot;
  if (facts === null) throw new AppError("refused", { refusals: unreachableNodes(snapshot) });
  const nodes = snapshot.live
    .filter((live) =>
      listUnknowns(live).some(({ failure }) => hasReason(failure.reason, "ssh-forwarding-disabled")),
    )
    .map(({ inventory }) => inventory.node);
  if (nodes.length > 0) throw new AppError("tunnel-refused", { nodes });
  return { ...snapshot, facts: { ...facts, ...(clock && { clock }), ...(authorityKey && { authorityKey }) } };
}

export interface DraftedPlan {
  readonly plan: Plan;
  /** An error for each node on which the plan skips certificates that are not in the profile and cannot be written. */
  readonly unwritable: readonly AppError[];
}

/**
 * Returns the plan for a snapshot. The steps on the nodes are a pure function of it. Two reads depend on those steps: whether the
 * files of unlisted certificates are writable, and the preview of the API stages.
 */
export async function planFrom(snapshot: SnapshotWithFacts, choices: PlanChoices): Promise<DraftedPlan> {
  const { target, signed, nodes } = snapshot;
  const stored = await withoutUnwritableCopies(snapshot, choices.request);
  const facts = signed ? adoptRequested(stored, signed) : stored;
  const frame = { ...buildFrame(snapshot, choices), forced: choices.forced };
  const pairing = signed && matchSignedCertificates(facts, signed, choices.request);
  const request = withConfiguredValidity(choices.request, snapshot);
  const build = (from: Facts): Plan => buildPlan(from, request, frame, pairing);
  const unwritable: AppError[] = [];
  const addStages = async (plan: Plan): Promise<Plan> => {
    const { planStages } = await import("./plan-stages.ts");
    return planStages(snapshot, plan, choices.isByHand === true);
  };
  const plan =
    target.kind === "cluster"
      ? await withStores(nodes, (stores) =>
          planWithoutUnwritable(facts, stores, { build, addStages }, (errors) => unwritable.push(...errors)),
        )
      : build(facts);
  if (signed === undefined) refuseShortLifetimes(plan, toLifetimeContext(target, facts));
  choices.keys?.expectPlan(plan);
  return { plan: await addStages(plan), unwritable };
}

/** Unlike `--validity`, a configured lifetime that exceeds the CA's expiry date is shortened instead of being refused. */
export function withConfiguredValidity(request: RenewRequest, { validity }: Snapshot): RenewRequest {
  if (request.validityIsExplicit || !validity) return request;
  return { ...request, validitySeconds: validity.seconds, validitySource: validity.source };
}

/** Checks the configured lifetime ahead of the plan that will use it. @throws AppError `lifetime-too-short` */
export function checkConfiguredLifetime(snapshot: SnapshotWithFacts, request: RenewRequest): void {
  refuseShortRequest(
    withConfiguredValidity(request, snapshot),
    toLifetimeContext(snapshot.target, snapshot.facts),
  );
}

function toLifetimeContext({ cluster }: Target, { slots, authorities }: Facts): LifetimeContext {
  const leaves = [...slots.values()].flatMap(({ certificate }) =>
    certificate.state === "present" ? [certificate.value.leaf] : [],
  );
  const cas = [...authorities.values()].flatMap(({ signing }) => signing ?? []);
  return { policy: cluster?.upkeep, existing: [...leaves, ...cas] };
}

/** Returns, for each node that could not be read, a refusal (a reason not to apply the plan). */
export function unreachableNodes({ unread }: Snapshot): readonly ReturnType<typeof refuseUnreachableNode>[] {
  return unread.map((place) => refuseUnreachableNode(asData(place)));
}

/** Workers alone know few of a cluster's CAs and certificates. @throws AppError `refused` if no other node could be read */
export function refuseUnreadControlPlane(snapshot: SnapshotWithFacts): void {
  if (snapshot.unread.length > 0 && snapshot.facts.inventory.nodes.every(({ isWorker }) => isWorker))
    throw new AppError("refused", { refusals: unreachableNodes(snapshot) });
}

function asData({ name, error }: UnreadNode): Parameters<typeof refuseUnreachableNode>[0] {
  return { node: name, reason: toFailureReason(error), error: codedError(error) };
}

/** Returns what the planner needs to know in addition to the facts. Pure. */
export function buildFrame(snapshot: Snapshot, asked: PlanChoices): PlanFrame {
  const { target, nodes, unread, live, members } = snapshot;
  const outsideMembers = asked.acceptOutage === true ? [] : snapshot.outsideMembers;
  const restartsSilent = asked.acceptOutage === true;
  const takesSnapshot =
    asked.request.noSnapshot !== true && nodes.every(({ place }) => place.canKeepSnapshot !== false);
  if (target.kind !== "cluster") {
    const [own] = live;
    const { root } = singlePlace(target);
    return {
      toolVersion,
      root,
      ...(own ? { live: { facts: own, takesSnapshot, outsideMembers, restartsSilent } } : {}),
    };
  }
  const { acceptOutage = false, skipsUnreachable = false, minReady, batch } = asked;
  const many = {
    live,
    takesSnapshot,
    members,
    outsideMembers,
    acceptOutage,
    restartsSilent,
    unreachable: unread.map(asData),
    skipsUnreachable,
    workers: listWorkers(target),
    endpoints: snapshot.endpoints,
    loadBalancer: target.cluster.loadBalancer,
    isByHand: asked.isByHand,
    ...(asked.isDown === true && { isDown: true }),
    ...(minReady === undefined ? {} : { minReady }),
    ...(batch === undefined ? {} : { batch }),
  };
  return { toolVersion, root: "/", clusterInput: many };
}

interface Planner {
  /** Plans the steps on the nodes. */
  readonly build: (facts: Facts) => Plan;
  /** Adds the changes in the Kubernetes API, if there are any. */
  readonly addStages: (plan: Plan) => Promise<Plan>;
}

/**
 * Builds a plan that omits unlisted certificates and users' kubeconfigs whose files cannot be written. `onLeftOut` receives one error
 * per affected node. If the operator named such a certificate, or nothing else needs a change on the nodes or in the API, the
 * certificate stays in the plan, and applying the plan fails before the first write.
 */
export async function planWithoutUnwritable(
  facts: Facts,
  stores: Stores,
  { build, addStages }: Planner,
  onLeftOut?: (errors: readonly AppError[]) => void,
): Promise<Plan> {
  const plan = build(facts);
  const unlisted = plan.decisions
    .flatMap(({ slot, action }) => (action === "renew" ? (facts.slots.get(slot) ?? []) : []))
    .filter(({ slot }) => slot.isAdopted === true && !isNamed(slot, plan.request));
  const optional = distinct([...unlisted, ...listWrittenInHomes(facts, plan)]);
  const failures = (await Promise.all(optional.map((slot) => findUnwritable(slot, stores)))).flat();
  if (failures.length === 0) return plan;
  const slots = new Map(facts.slots);
  for (const { slot, error } of failures.toReversed())
    slots.set(slot.slot.id, { ...slot, unwritable: error.params.cause });
  const rest = build({ ...facts, slots });
  if (!hasChanges(rest) && !hasChanges(await addStages(rest))) return plan;
  onLeftOut?.(mergeByNode(failures));
  return rest;
}

/** Returns the users' kubeconfigs that get a copy of a certificate or a CA. A request by name must update all of its copies. */
function listWrittenInHomes({ slots }: Facts, { guards, request }: Plan): readonly SlotFacts[] {
  if (isLimitedToNames(request)) return [];
  const written = new Set(guards.flatMap(({ use, address }) => (use === "written" ? address : [])));
  return [...slots.values()].filter((one) => {
    const address = findKubeconfigFile(one.slot);
    return (
      !isIssued(one.slot) &&
      address !== null &&
      isInUserHome(address.path) &&
      written.has(formatAddress(address))
    );
  });
}

interface Unwritable extends PreflightFailure {
  readonly slot: SlotFacts;
  readonly error: AppError<"store-write-failed">;
}

async function findUnwritable(slot: SlotFacts, stores: Stores): Promise<readonly Unwritable[]> {
  const { holder, node } = slot.slot;
  const { cluster } = slot;
  const files = holder.form === "kubeconfig" ? [holder.file] : [holder.certificate, holder.key ?? []].flat();
  const addresses = [...files, ...(cluster?.isEmbedded ? [cluster.object.address] : [])];
  const errors = await Promise.all(
    distinctBy(addresses, ({ path }) => path).map(async (file) => stores.get(node)?.preflight(file)),
  );
  return errors.flatMap((error) => (isAppError(error, "store-write-failed") ? [{ slot, node, error }] : []));
}
