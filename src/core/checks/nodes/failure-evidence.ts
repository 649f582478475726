// Finds the evidence that a process has failed, for the cases in which its own health check has no result (ADR 0041). Pure.
import type { LiveFacts, ProcessSlot, ServedFacts } from "../../model/cluster/live.ts";
import type { MemberReading } from "../../model/cluster/quorum.ts";
import { hasReached } from "../../model/observation.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import { findLeafFault } from "../certificates/damaged-files.ts";
import { type Facts, isSlotRefused, listLostAddresses } from "../facts.ts";
import { countVoters, findUnknownHealth, quorumSize } from "./quorum.ts";

/** Checks whether a process is stopped, reports a failure, or loads or serves a certificate that cannot work. */
export function hasFailureEvidence(facts: Facts, live: LiveFacts, consumer: string): boolean {
  const seen = live.processes.get(consumer);
  const served = listServed(live, consumer);
  // The wrong container runtime may have responded, so a listener outweighs its listing.
  const isStopped =
    (seen?.state === "exited" || seen?.state === "absent") && served.every(({ state }) => state !== "served");
  return (
    isStopped ||
    seen?.healthFailure?.state === "bad" ||
    served.some((one) => one.state === "bad" || (one.state === "served" && isExpired(one, facts.at))) ||
    (findProcess(live, consumer)?.reads ?? []).some((slot) => isUnusable(facts, slot)) ||
    listLostAddresses(facts, live.inventory.node).length > 0
  );
}

/** Checks whether a node's etcd or API server has failed, after which its other processes may hang too. */
export function hasFailedServer(facts: Facts, live: LiveFacts): boolean {
  return ["etcd", "kube-apiserver"].some((consumer) => hasFailureEvidence(facts, live, consumer));
}

/** Checks whether the probes of a process have reached the node's ports, whatever they found there. */
export function isReachable(live: LiveFacts, consumer: string): boolean {
  const served = listServed(live, consumer);
  return served.length === 0 || served.some(hasReached);
}

export interface EtcdObservations {
  readonly live: readonly LiveFacts[];
  readonly members: readonly MemberReading[];
}

/** Returns what is known about etcd's quorum. A member that does not respond counts as down only with other evidence. */
export function assessQuorum(facts: Facts, etcd: EtcdObservations): "good" | "bad" | "unknown" {
  const { healthy, voters } = countVoters(etcd.members);
  if (etcd.members.length === 0 || healthy >= quorumSize(voters)) return "good";
  // One linearizable read shows that members which were not queried are up.
  const unqueried = healthy > 0 ? voters - etcd.members.length : 0;
  return healthy + unqueried + listUnexplainedMembers(facts, etcd).length < quorumSize(voters)
    ? "bad"
    : "unknown";
}

/** Returns the members whose health is unknown, and for whose failure there is no other evidence. */
export function listUnexplainedMembers(
  facts: Facts,
  { live, members }: EtcdObservations,
): readonly MemberReading[] {
  // Members keep their connections after their certificates have expired, which a linearizable read through any of them shows.
  const isWorking = countVoters(members).healthy > 0;
  return members.filter((member) => {
    const own = live.find(({ inventory }) => inventory.node === member.node);
    if (findUnknownHealth(member) === null)
      return isWorking && "unreachable" in member.answer && own !== undefined && mayBeFirewalled(facts, own);
    return isWorking || !own || !(hasFailureEvidence(facts, own, "etcd") || holdsReplacedCa(facts, own));
  });
}

/** A firewall's REJECT rule looks like a closed port. Checks whether that is all that speaks against a running member. */
function mayBeFirewalled(facts: Facts, live: LiveFacts): boolean {
  const served = new Map([...live.served].filter(([, { state }]) => state !== "bad"));
  return (
    live.processes.get("etcd")?.state === "running" &&
    listServed(live, "etcd").some(({ state }) => state === "bad") &&
    !hasFailureEvidence(facts, { ...live, served }, "etcd")
  );
}

/** etcd reads its CA only at startup. If that one has expired, it rejects every client although all files are valid. */
function holdsReplacedCa({ authorities }: Facts, live: LiveFacts): boolean {
  const issuedAt = authorities.get(live.inventory.etcd?.authority ?? "")?.signing?.notBefore ?? 0;
  return issuedAt > (live.processes.get("etcd")?.startedAt ?? Infinity) && isReachable(live, "etcd");
}

function isUnusable(facts: Facts, id: SlotId): boolean {
  const slot = facts.slots.get(id);
  // Only etcd's liveness probe uses this certificate.
  if (slot === undefined || slot.slot.name === "etcd-healthcheck-client") return false;
  const { certificate } = slot;
  return (
    isSlotRefused(facts, id) ||
    (certificate.state === "present" && isNotYetValid(certificate.value.leaf, facts.at)) ||
    findLeafFault(facts, slot) !== null
  );
}

function findProcess({ inventory }: LiveFacts, consumer: string): ProcessSlot | undefined {
  return inventory.processes.find((one) => one.consumer === consumer);
}

function listServed(live: LiveFacts, consumer: string): readonly ServedFacts[] {
  return findProcess(live, consumer)?.endpoints.flatMap(({ id }) => live.served.get(id) ?? []) ?? [];
}
