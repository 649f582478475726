// Shortcuts for tests that need one part of a snapshot or of a planned renewal.
import { planFileNeeds, withPlanFacts, type PlanRequest } from "../../src/app/operations/renew/plan.ts";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { checkNeeds } from "../../src/app/queries/check/check.ts";
import { withDiscovery, type GatherOptions, type Gathered } from "../../src/app/snapshot/gather.ts";
import { readSnapshot } from "../../src/app/snapshot/read-snapshot.ts";
import type { Snapshot } from "../../src/app/snapshot/snapshot.ts";
import type { ReadableNode } from "../../src/app/target/place.ts";
import type { ProfileChoice } from "../../src/app/target/profile-registry.ts";
import type { Target } from "../../src/app/target/target.ts";
import type { Facts } from "../../src/core/checks/facts.ts";
import type { LiveInventory } from "../../src/core/model/cluster/live.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { discoverLive } from "../../src/drivers/discovery/processes/live.ts";

export async function planFor(target: Target, request: PlanRequest): Promise<Plan> {
  return (await planRenewal(target, request)).plan;
}

/** Returns the snapshot that `check` reads. */
export function readStored(target: Target, at: number): Promise<Snapshot> {
  return readSnapshot(target, { ...checkNeeds, at, afterRead: "disconnect" });
}

/** Returns the facts that a plan is made from, without contacting a process. */
export async function readPlanFacts(target: Target): Promise<Facts> {
  return withPlanFacts(await readSnapshot(target, { ...planFileNeeds, at: Date.now() })).facts;
}

/** Returns a node's facts and the processes that its configuration describes. */
export function gatherLive(
  node: ReadableNode,
  choice: ProfileChoice,
  options: GatherOptions,
): Promise<Gathered & { readonly live: LiveInventory }> {
  return withDiscovery(node, choice, async (discovery) => {
    const facts = await discovery.readFacts(options);
    return { facts, inventory: facts.inventory, live: await discovery.readProcesses(discoverLive, facts) };
  });
}
