// What taking a run back would bring back: certificates that have ended since, and the processes that cannot work with them.
import { fileAddress, formatAddress, type NodeName } from "../core/model/address.ts";
import { isAppError } from "../core/model/errors.ts";
import type { SlotId } from "../core/model/inventory.ts";
import type { EndedCertificate, NodeProcess, Outlook } from "../core/model/outlook.ts";
import type { Plan } from "../core/model/plan.ts";
import { diesWith } from "../core/plan/dies-with.ts";
import { allSteps, bounceSteps, nodesOfSteps, stageSteps } from "../core/plan/steps.ts";
import { quorumOf } from "../core/policy/quorum.ts";
import { type Profile, resolveParams, substitute } from "../core/profile/profile.ts";
import { formatObjectName, isSameObject } from "../core/model/api-object.ts";
import { stageOutcomes } from "./stages/outcomes.ts";
import { canBeUndone, type RunView } from "./derive-run.ts";
import { endedBefore, isEtcdAuthority, type KeptRun } from "./expired-before.ts";
import type { EnginePorts } from "./ports/engine-ports.ts";
import { isExpired } from "../core/model/validity.ts";
import { certificateAt } from "../core/codec/pem.ts";

export interface LookedBack extends KeptRun {
  readonly ports: Pick<EnginePorts, "state" | "clock" | "store" | "profileOf">;
}

/**
 * Reads before-images and changes nothing; needs no lock, so that it can be told before anybody is asked. An empty outlook: everything
 * that would come back is still valid, or nothing can be taken back.
 * @throws AppError `store-mismatch` for a damaged before-image, what the state directory throws
 */
export async function outlookOf(kept: LookedBack, view: RunView): Promise<Outlook> {
  const outlook = await outlookOfNodes(kept, view);
  const copies = canBeUndone(view) ? expiredCopies(view, kept.ports.clock.now()) : [];
  return { ...outlook, ended: [...outlook.ended, ...copies] };
}

/** Returns the API objects that the run updated, and whose previous certificates have expired. */
function expiredCopies(view: RunView, now: number): readonly EndedCertificate[] {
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

async function outlookOfNodes(kept: LookedBack, view: RunView): Promise<Outlook> {
  const ended = canBeUndone(view) ? await endedBefore(kept, view) : [];
  const profile = kept.ports.profileOf(kept.plan);
  if (ended.length === 0 || profile === null) return { run: kept.run, ended, dead: [] };
  const lacksQuorum = isQuorumLost(kept.plan, ended);
  const members = lacksQuorum ? (kept.plan.nodes?.members ?? []) : [];
  const nodes = new Set([...ended, ...members].map(({ node }) => node));
  const dead = await Promise.all(
    [...nodes].map((node) => deadOn(kept, profile, { node, ended, lacksQuorum })),
  );
  return { run: kept.run, ended, dead: dead.flat() };
}

/** Members agree with certificates that are valid: with too few of them etcd serves no request, whatever the others have. */
function isQuorumLost(plan: Plan, ended: readonly EndedCertificate[]): boolean {
  const members = plan.nodes?.members ?? [];
  const isMembers = ({ name, slot }: EndedCertificate): boolean =>
    name === "etcd-server" || name === "etcd-peer" || isEtcdAuthority(plan, slot);
  const out = members.filter(({ node }) => ended.some((each) => each.node === node && isMembers(each)));
  return out.length > 0 && members.length - out.length < quorumOf(members.length);
}

interface Ending {
  readonly node: NodeName;
  /** On all nodes. */
  readonly ended: readonly EndedCertificate[];
  readonly lacksQuorum: boolean;
}

async function deadOn(
  { ports, plan }: LookedBack,
  profile: Profile,
  { node, ended, lacksQuorum }: Ending,
): Promise<readonly NodeProcess[]> {
  const own = ended.filter((each) => each.node === node);
  const known = knownOn(plan, node);
  // A manager has the masters' certificates without their processes.
  if (profile.handsOut !== undefined && known.length === 0 && bounceSteps(plan).length > 0) return [];
  const dead = diesWith(profile, {
    ended: new Set(own.map(({ slot }) => nameIn(slot))),
    known,
    inPods: inPodsOf(plan, node),
    hasRotatedClient: await hasRotatedClient(ports, { plan, profile, node, own }),
    lacksQuorum,
  });
  return dead.map((consumer) => ({ node, consumer }));
}

/** Processes that the plan speaks of. */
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
    bounceSteps(plan).flatMap(({ id, consumer, loads }) =>
      loads === undefined || nodes.get(id) !== node ? [] : [[consumer, loads.map(nameIn)] as const],
    ),
  );
}

interface Rotated {
  readonly plan: Plan;
  readonly profile: Profile;
  readonly node: NodeName;
  /** What has ended there. */
  readonly own: readonly EndedCertificate[];
}

/** What lies there now counts unless the run put it there. One that cannot be read is none: who is warned too much is not harmed. */
async function hasRotatedClient(
  { store, clock }: LookedBack["ports"],
  { plan, profile, node, own }: Rotated,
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
