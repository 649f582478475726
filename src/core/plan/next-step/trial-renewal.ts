// Runs the planner on stored files only, to find out whether a renewal would be accepted before recommending it. Pure.
import { adoptNamed } from "../../checks/certificates/adoption.ts";
import { type Facts, type SlotFacts, type Stored } from "../../checks/facts.ts";
import type { Address } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { type Renewal, type NodeFile } from "../../model/checks/next-step.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { defaultValiditySeconds, type Plan, type RenewRequest } from "../../model/plan/plan.ts";
import { refusedNames, type Refusal } from "../../model/plan/refusal.ts";
import type { ClusterPlanInput } from "../common/arrange.ts";
import { buildPlan } from "../renew/build.ts";
import { refuseUnprovenCsr, type WorkerScope } from "../renew/worker-identities.ts";

/** The planner's input from a cluster file: the workers and the unreachable nodes. */
export type ClusterScope = Pick<ClusterPlanInput, "unreachable" | "workers">;

/**
 * A function that plans a renewal. It returns null if the renewal request is invalid. The files in `removed` are treated
 * as missing.
 */
export type Planner = (renewal: Renewal, removed?: readonly NodeFile[]) => Plan | null;

/**
 * Returns a function that plans renewals for the nodes in `facts`. The function returns null for an invalid request, such as one
 * with an unknown certificate name.
 */
export function trialPlanner(facts: Facts, cluster: ClusterScope | null): Planner {
  return (renewal, removed = []) => {
    const { skipsUnreachable } = renewal;
    // Running processes are not known here, so neither restarts nor the quorum are planned.
    const clusterInput = cluster && {
      ...cluster,
      live: [],
      members: [],
      takesSnapshot: false,
      acceptOutage: true,
      skipsUnreachable,
    };
    const [planned, request] = [withoutFiles(adoptNamed(facts, renewal.slots), removed), toRequest(renewal)];
    const plan = attempt(() =>
      buildPlan(planned, request, {
        toolVersion: "",
        root: "/",
        ...(clusterInput && { clusterInput }),
      }),
    );
    if (isAppError(plan)) return null;
    const scope = { request, workers: cluster?.workers ?? [] };
    return {
      ...plan,
      refusals: plan.refusals.flatMap((refusal) => withCsrRefusals(refusal, planned, scope)),
    };
  };
}

/** A missing CA key leads to the advice to write CSRs. Replaces that refusal for the certificates whose CSR would be refused too. */
function withCsrRefusals(refusal: Refusal, facts: Facts, scope: WorkerScope): readonly Refusal[] {
  if (refusal.code !== "externally-managed") return [refusal];
  const unproven = refusal.slots.flatMap((id) => {
    const slot = facts.slots.get(id);
    return slot?.certificate.state === "present" ? refuseUnprovenCsr(facts, slot, scope) : [];
  });
  if (unproven.length === 0) return [refusal];
  const slots = refusal.slots.filter((id) => !unproven.flatMap(refusedNames).includes(id));
  return slots.length === 0 ? unproven : [{ ...refusal, slots }, ...unproven];
}

function withoutFiles(facts: Facts, removed: readonly NodeFile[]): Facts {
  if (removed.length === 0) return facts;
  const isRemoved = (address: Address): boolean =>
    removed.some(({ node, path }) => node === address.node && path === address.path);
  const without = <T>(stored: Stored<T>): Stored<T> =>
    stored.state !== "present" && isRemoved(stored.address)
      ? { state: "missing", address: stored.address, danglingLink: null }
      : stored;
  const slots = [...facts.slots].map(([id, slot]): readonly [string, SlotFacts] => [
    id,
    {
      ...slot,
      certificate: without(slot.certificate),
      key: without(slot.key),
      objects: slot.objects.filter(({ address }) => !isRemoved(address)),
    },
  ]);
  return { ...facts, slots: new Map(slots) };
}

function toRequest({
  slots,
  addSans,
  authorities,
  recreatedAuthorities,
  withinSeconds,
  acceptsClock,
}: Renewal): RenewRequest {
  return {
    names: slots,
    all: false,
    withinSeconds,
    validitySeconds: defaultValiditySeconds,
    validityIsExplicit: false,
    keepKey: false,
    keyAlgorithm: null,
    addSans,
    allowLinksTo: [],
    ...(acceptsClock && { acceptClock: true }),
    authorities,
    recreateAuthorities: recreatedAuthorities.map((name) => ({ name, anew: false })),
  };
}

/** Returns the default renewal, which selects everything that expires within `withinSeconds`. */
export function renewalOfDue(withinSeconds: number): Renewal {
  return {
    authorities: [],
    recreatedAuthorities: [],
    slots: [],
    addSans: [],
    withinSeconds,
    skipsUnreachable: false,
  };
}

/** For each finding about a leaf certificate, adds the reasons why `renew NAME` would be refused for that certificate. */
export function withRefusals(
  findings: readonly AnyFinding[],
  facts: Facts,
  plan: Planner,
): readonly AnyFinding[] {
  const slots = new Set(
    findings.flatMap(({ slot, unwritten }) =>
      slot !== null && unwritten === undefined && facts.slots.has(slot) ? slot : [],
    ),
  );
  if (slots.size === 0) return findings;
  const { refusals = [] } = plan({ ...renewalOfDue(0), slots: [...slots], skipsUnreachable: true }) ?? {};
  return findings.map((finding) => {
    if (finding.slot === null || !slots.has(finding.slot)) return finding;
    // A refusal that is not about one certificate applies to all of them, except that its advice for a CA is meant for that CA's node.
    const own = refusals.filter((refusal) =>
      refusedNames(refusal).some(
        (name) =>
          name === finding.slot ||
          (!facts.slots.has(name) &&
            (facts.authorities.get(name)?.slot.node ?? finding.node) === finding.node),
      ),
    );
    return own.length === 0 ? finding : { ...finding, refusals: own };
  });
}
