// Predicts the effect of a rollback: which restored certificates have expired, and which processes would fail with them.
import { quorumSize } from "../../core/checks/nodes/quorum.ts";
import { certificateAt } from "../../core/codec/pem.ts";
import { fileAddress, formatAddress, type NodeName } from "../../core/model/address.ts";
import { formatObjectName, isSameObject } from "../../core/model/cluster/api-object.ts";
import { formatWorkload } from "../../core/model/cluster/workload.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { SlotId } from "../../core/model/pki/inventory.ts";
import { isExpired } from "../../core/model/pki/validity.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type {
  ExpiredBackupCertificate,
  NodeProcess,
  RollbackImpact,
} from "../../core/model/run/rollback-impact.ts";
import { findFailingProcesses } from "../../core/plan/common/failing-processes.ts";
import {
  allSteps,
  listRestartSteps,
  nodesOfSteps,
  stageSteps,
  listNodeSteps,
} from "../../core/plan/common/steps.ts";
import { type Profile, resolveParams, substitute } from "../../core/profile/profile.ts";
import { canBeUndone, type RunView } from "../journal/derive-run.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import type { StoredRun } from "../run/run-context.ts";
import { stageOutcomes } from "../stages/outcomes.ts";
import { findExpiredBackups, isEtcdAuthority } from "./expired-before.ts";

export interface RollbackForecastInput extends StoredRun {
  readonly ports: Pick<EnginePorts, "state" | "clock" | "store" | "findPlanProfile">;
}

/**
 * Predicts the effect of a rollback from the run's backups. It is read-only and needs no lock, so the result can be shown before
 * the confirmation prompt. The result is empty if all restored certificates are valid or nothing can be rolled back.
 * @throws AppError `store-mismatch` for a damaged backup, and the state directory's errors
 */
export async function forecastRollback(input: RollbackForecastInput, view: RunView): Promise<RollbackImpact> {
  const impact = withPlannedFailures(await forecastNodeImpact(input, view), input.plan);
  const copies = canBeUndone(view) ? expiredCopies(view, input.ports.clock.now()) : [];
  if (copies.length === 0) return impact;
  const workloads = stageOutcomes(view)
    .flatMap(({ survey }) => survey.workloads)
    .filter(({ loads }) => copies.some(({ name }) => loads.includes(name)))
    .map(({ workload }) => formatWorkload(workload));
  return { ...impact, ended: [...impact.ended, ...copies], workloads };
}

function withPlannedFailures(impact: RollbackImpact, plan: Plan): RollbackImpact {
  const planned = listNodeSteps(plan)
    .flatMap(({ node, step }) =>
      step.kind === "bounce" && step.failsAfterRollback ? [{ node, consumer: step.consumer }] : [],
    )
    .filter(
      ({ node, consumer }) => !impact.dead.some((one) => one.node === node && one.consumer === consumer),
    );
  return { ...impact, dead: [...impact.dead, ...planned] };
}

/** Returns the API objects that the run updated, and whose previous certificates have expired. */
function expiredCopies(view: RunView, now: number): readonly ExpiredBackupCertificate[] {
  return stageOutcomes(view).flatMap(({ survey, updated }) =>
    survey.copies
      .filter((copy) => isExpired(copy, now) && updated.some((object) => isSameObject(object, copy.object)))
      .map(({ object, notAfter }) => ({
        slot: formatObjectName(object),
        node: "",
        name: formatObjectName(object),
        notAfter,
      })),
  );
}

async function forecastNodeImpact(input: RollbackForecastInput, view: RunView): Promise<RollbackImpact> {
  const expired = canBeUndone(view) ? await findExpiredBackups(input, view) : [];
  const profile = input.ports.findPlanProfile(input.plan);
  if (expired.length === 0 || profile === null) return { run: input.run, ended: expired, dead: [] };
  const lacksQuorum = isQuorumLost(input.plan, expired);
  const members = lacksQuorum ? (input.plan.nodes?.members ?? []) : [];
  const nodes = new Set([...expired, ...members].map(({ node }) => node));
  const dead = await Promise.all(
    [...nodes].map((node) => deadOn(input, profile, { node, ended: expired, lacksQuorum })),
  );
  return { run: input.run, ended: expired, dead: dead.flat() };
}

/** Returns true if too few etcd members would have valid certificates to form a quorum. */
function isQuorumLost(plan: Plan, expired: readonly ExpiredBackupCertificate[]): boolean {
  const members = plan.nodes?.members ?? [];
  const isMembers = ({ name, slot }: ExpiredBackupCertificate): boolean =>
    name === "etcd-server" || name === "etcd-peer" || isEtcdAuthority(plan, slot);
  const out = members.filter(({ node }) => expired.some((each) => each.node === node && isMembers(each)));
  return out.length > 0 && members.length - out.length < quorumSize(members.length);
}

interface NodeExpiry {
  readonly node: NodeName;
  /** The expired certificates of all nodes. */
  readonly ended: readonly ExpiredBackupCertificate[];
  readonly lacksQuorum: boolean;
}

async function deadOn(
  { ports, plan }: RollbackForecastInput,
  profile: Profile,
  { node, ended, lacksQuorum }: NodeExpiry,
): Promise<readonly NodeProcess[]> {
  const own = ended.filter((each) => each.node === node);
  const known = knownOn(plan, node);
  // A node that only distributes certificates stores those of the control plane, but runs none of its processes.
  if (profile.distributorFiles !== undefined && known.length === 0 && listRestartSteps(plan).length > 0)
    return [];
  const dead = findFailingProcesses(profile, {
    ended: new Set(own.map(({ slot }) => nameIn(slot))),
    known,
    inPods: inPodsOf(plan, node),
    hasRotatedClient: await hasRotatedClient(ports, { plan, profile, node, own }),
    lacksQuorum,
  });
  return dead.map((consumer) => ({ node, consumer }));
}

/** Returns the node's processes that the plan mentions. */
function knownOn(plan: Plan, node: NodeName): readonly string[] {
  const nodes = nodesOfSteps(plan);
  const all = allSteps(plan).flatMap((step) => {
    if (nodes.get(step.id) !== node) return [];
    if (step.kind === "prove-live") return step.health.map(({ consumer }) => consumer);
    return step.kind === "bounce" ? [step.consumer] : [];
  });
  return [...new Set(all)];
}

function nameIn(slot: SlotId): string {
  return slot.slice(slot.indexOf("/") + 1);
}

function inPodsOf(plan: Plan, node: NodeName): ReadonlyMap<string, readonly string[]> {
  const nodes = nodesOfSteps(plan);
  return new Map(
    listRestartSteps(plan).flatMap(({ id, consumer, loads }) =>
      loads === undefined || nodes.get(id) !== node ? [] : [[consumer, loads.map(nameIn)] as const],
    ),
  );
}

interface RotatedClientQuery {
  readonly plan: Plan;
  readonly profile: Profile;
  readonly node: NodeName;
  /** The expired certificates of this node. */
  readonly own: readonly ExpiredBackupCertificate[];
}

/**
 * Returns true if the kubelet has a valid rotated client certificate that the rollback would not replace. An unreadable one
 * counts as missing, because an unnecessary warning does no harm.
 */
async function hasRotatedClient(
  { store, clock }: RollbackForecastInput["ports"],
  { plan, profile, node, own }: RotatedClientQuery,
): Promise<boolean> {
  const path = substitute(profile.kubelet.rotatedClient, resolveParams(profile, {}), profile.id);
  const address = fileAddress(node, path);
  const isOfRun = stageSteps(plan).some(
    ({ object, content }) =>
      object === formatAddress(address) && "slot" in content && own.some(({ slot }) => slot === content.slot),
  );
  if (isOfRun) return false;
  try {
    const found = await store.read(address);
    if (found.state === "absent") return false;
    const { notAfter } = certificateAt(found.bytes, 0);
    found.bytes.fill(0);
    return !isExpired({ notAfter }, clock.now());
  } catch (error) {
    if (isAppError(error)) return false;
    throw error;
  }
}
